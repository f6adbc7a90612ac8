"""dns.py ADDRESS FILE: a name server at ADDRESS, which gives the same answer for every name.

It reads FILE for each question.  The file has a delay in seconds, and then the IPv4 and IPv6
addresses.  Without an address, the name does not exist.  If the file is empty, there is no answer.
FILE.log gets the line "up" when the server listens, and then "asked" and "answered".
"""
import ipaddress
import sched
import select
import socket
import struct
import sys

TYPES = {4: 1, 6: 28}  # A and AAAA
NO_ERROR, NO_SUCH_NAME = 0x8180, 0x8183


def log(line):
    with open(sys.argv[2] + ".log", "a") as file:
        print(line, file=file)


def reply_to(query, addresses):
    question = query[12:query.index(0, 12) + 5]
    kind = question[-3]
    # A pointer to the name in the question, type, class, TTL and length.
    answers = [struct.pack("!HHHIH", 0xC00C, kind, 1, 0, len(ip.packed)) + ip.packed
               for ip in map(ipaddress.ip_address, addresses) if TYPES[ip.version] == kind]
    header = struct.pack("!5H", NO_ERROR if addresses else NO_SUCH_NAME, 1, len(answers), 0, 0)
    return query[:2] + header + question + b"".join(answers)


def send(reply, client):
    server.sendto(reply, client)
    log("answered")


server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
server.bind((sys.argv[1], 53))
log("up")
replies = sched.scheduler(delayfunc=lambda _: None)  # select does the waiting
while True:
    if not select.select([server], [], [], replies.run(blocking=False))[0]:
        continue
    query, client = server.recvfrom(512)
    with open(sys.argv[2]) as file:
        words = file.read().split()
    log("asked")
    if words:
        replies.enter(float(words[0]), 0, send, (reply_to(query, words[1:]), client))
