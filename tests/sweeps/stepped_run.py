# SPDX-License-Identifier: MIT
"""stepped_run.py: runs rlock in turns with the addresses, on the clock of progs/stepped_clock.c.

Whenever rlock is idle, the first address that has something to do gets a turn.  If none has, the
clock jumps to rlock's next timer.  So the order of the answers is fixed, no timeout expires while
an answer is under way, and the load of the machine has no say in the result.
"""
import os
import select
import signal
import socket
import time
from contextlib import suppress

from address import HOST
from plain_run import HANG_SECONDS, PlainRun, is_alive, state_of, wait_until
from sweep import cleanup, expect, expect_equal

# A busy kernel delivers loopback packets later, but on one processor in order.  A TCP handshake
# is then complete after so many turns.
QUIET_TURNS = 3
PROCESSORS = sorted(os.sched_getaffinity(0))
os.sched_setaffinity(0, {PROCESSORS[os.getpid() % len(PROCESSORS)]})


def threads_of(pid):
    """All but the first."""
    with suppress(OSError):
        return os.listdir(f"/proc/{pid}/task")[1:]
    return []


class SteppedRun(PlainRun):
    def __init__(self, words, addresses, **variables):
        self.addresses = addresses
        self.now_ms = time.clock_gettime_ns(time.CLOCK_BOOTTIME) // 1000000
        self.worker = None  # its process ID
        self.asker, self.due_ms = None, 0  # of the question that the worker waits with

        self.clock = cleanup.enter_context(socket.socket(type=socket.SOCK_DGRAM))
        self.clock.bind((HOST, 0))
        super().__init__(
            words, **variables, LD_PRELOAD=os.environ["RLOCK_PROGS"] + "/stepped_clock",
            STEPPED_FROM=str(self.now_ms), STEPPED_PORT=str(self.clock.getsockname()[1]),
            ASAN_OPTIONS=os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0")

    def close(self):
        if self.asker and is_alive(self.worker):
            os.kill(self.worker, signal.SIGKILL)
        super().close()

    def has_ended(self):
        return self.process.poll() is not None and not (self.worker and is_alive(self.worker))

    def let_rlock_act(self):
        """Returns whether the worker is idle again."""
        if self.asker:
            self.clock.sendto(b"%d" % self.now_ms, self.asker)
            self.asker = None
        if not select.select([self.clock], [], [], 0.001)[0]:
            return False

        question, self.asker = self.clock.recvfrom(100)
        self.worker, self.due_ms = map(int, question.split())
        return True

    def let_address_act(self):
        """Returns whether one had something to do."""
        owners = {end: address for address in self.addresses for end in address.sockets()}
        ready = select.select(list(owners), [], [], 0)[0]
        if ready:
            owners[ready[0]].serve(ready)
        return bool(ready)

    def let_others_act(self):
        """Returns whether the front, the command or a thread of the worker is busy."""
        others = [self.process.pid, self.command, *threads_of(self.worker)]
        is_busy = any(state_of(pid) in "RD" for pid in others if pid)
        if is_busy:
            time.sleep(0.0005)
        return is_busy

    def settle(self):
        """Takes turns until nothing more happens without a timer."""
        quiet, limit = 0, time.monotonic() + HANG_SECONDS
        while quiet < QUIET_TURNS:
            expect(time.monotonic() < limit, "rlock does not come to rest")
            if not self.let_rlock_act() and not self.has_ended():
                continue
            is_first_or_last = quiet in (0, QUIET_TURNS - 1)
            has_acted = self.let_address_act() or (is_first_or_last and self.let_others_act())
            quiet = 0 if has_acted else quiet + 1

    def pass_time(self, seconds, until=lambda: False):
        end_ms = self.now_ms + int(seconds * 1000)
        self.settle()
        while self.now_ms < end_ms and not until() and not self.has_ended():
            self.now_ms = min(self.due_ms or end_ms, end_ms)
            self.settle()

    def status(self, within=120):
        """Lets rlock end, and returns its exit status as a shell would."""
        self.pass_time(within)
        expect(self.has_ended(), f"rlock has not ended after {within} s")
        code = self.process.returncode
        return code if code >= 0 else 128 - code

    def expect_status(self, wanted):
        expect_equal("the exit status", self.status(), wanted)

    def await_fact(self, is_true, complaint):
        """Takes turns until then.  No time passes for rlock."""
        def is_over():
            self.settle()
            return is_true() or self.has_ended()

        wait_until(is_over, complaint)
        expect(is_true(), complaint)

    def await_work(self):
        self.await_fact(self.has_started, "the command does not start")
        return super().await_work()

    def suspend(self):
        """As by Ctrl-Z."""
        self.process.send_signal(signal.SIGTSTP)
        self.await_fact(lambda: state_of(self.process.pid) == "T", "rlock is not suspended")

    def resume(self):
        self.process.send_signal(signal.SIGCONT)
