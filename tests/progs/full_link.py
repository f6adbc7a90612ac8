"""full_link.py: a TCP server that takes only a few kilobytes from each client, like a full link.

It prints its port, and "accepted" for each connection.  After SIGUSR1, it reads each connection to
its end, and prints how that ended ("reset" or "closed") and the number of bytes.
"""
import signal
import socket
import threading

listener = socket.socket()
listener.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 2048)
listener.bind(("127.0.0.1", 0))
listener.listen()
clients = []


def accept_all() -> None:
    while True:
        clients.append(listener.accept()[0])
        print("accepted", flush=True)


def drain(client: socket.socket) -> str:
    count = 0
    try:
        while data := client.recv(65536):
            count += len(data)
    except ConnectionResetError:
        return f"reset {count}"
    return f"closed {count}"


signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
threading.Thread(target=accept_all, daemon=True).start()
print(listener.getsockname()[1], flush=True)
signal.sigwait([signal.SIGUSR1])
for each in clients[:]:
    print(drain(each), flush=True)
