#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""own_pty.py COMMAND...: a stand-in for sudo with use_pty.

It runs the command in the foreground of a new terminal, relays input and output, and suspends its
own job while the command is suspended.  It refuses to run in the background."""
import os
import select
import signal
import sys
import termios
import tty


def monitor(argv):
    """Lead the new session, and be the command's parent."""
    signal.signal(signal.SIGTTOU, signal.SIG_IGN)
    command = os.fork()
    if command == 0:
        os.setpgid(0, 0)
        os.tcsetpgrp(0, os.getpid())
        signal.signal(signal.SIGTTOU, signal.SIG_DFL)
        os.execvp(argv[0], argv)
    while os.WIFSTOPPED(status := os.waitpid(command, os.WUNTRACED)[1]):
        os.kill(os.getpid(), signal.SIGSTOP)
        os.killpg(command, signal.SIGCONT)
    os._exit(os.waitstatus_to_exitcode(status))


def relay(child, master, modes):
    """Copy in both directions, until reading fails because the new terminal is closed."""
    tty.setraw(0, termios.TCSADRAIN)
    while True:
        for fd in select.select([0, master], [], [], 0.02)[0]:
            os.write(1 if fd == master else master, os.read(fd, 4096))
        event = os.waitid(os.P_PID, child, os.WSTOPPED | os.WEXITED | os.WNOHANG | os.WNOWAIT)
        if event and event.si_code == os.CLD_STOPPED:
            termios.tcsetattr(0, termios.TCSADRAIN, modes)
            os.killpg(0, signal.SIGTSTP)
            tty.setraw(0, termios.TCSADRAIN)
            os.kill(child, signal.SIGCONT)


def main():
    if os.tcgetpgrp(0) != os.getpgrp():
        sys.exit("a password is required")
    modes = termios.tcgetattr(0)
    child, master = os.forkpty()
    if child == 0:
        monitor(sys.argv[1:])
    try:
        relay(child, master, modes)
    except OSError:
        termios.tcsetattr(0, termios.TCSADRAIN, modes)
    sys.exit(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]))


main()
