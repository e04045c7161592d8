"""A process whose parent reads no log, or has blocked the signals."""
import fcntl
import select
import signal
import subprocess
import unittest

from support import http
from support.shop import BIN, TIMEOUT_S, Shop, wait_until


class CarelessParent(unittest.TestCase):
    def start_frontend(self) -> subprocess.Popen:
        """Its log goes to a pipe, and all signals are blocked."""
        self.shop = self.enterContext(Shop(catalogs=1, orders=1, frontends=1))
        before = signal.pthread_sigmask(signal.SIG_BLOCK, signal.valid_signals())
        process = subprocess.Popen([BIN / 'bookstored', '--instance=frontend-0', f'--config={self.shop.config}',
                                    f'--data-dir={self.shop.folder}/own', '--log-level=debug'], stderr=subprocess.PIPE)
        signal.pthread_sigmask(signal.SIG_SETMASK, before)
        self.enterContext(process)
        self.addCleanup(process.kill)
        wait_until(self.shop.frontend().readiness, what='an answer')
        return process

    def test_a_full_pipe_and_blocked_signals_stop_neither_answers_nor_the_end(self) -> None:
        process = self.start_frontend()
        fcntl.fcntl(process.stderr, fcntl.F_SETPIPE_SZ, 16384)
        for _ in range(400):
            self.assertEqual(404, http.request(self.shop.frontend().address, 'GET', '/v1/nothing').status)
        with open(f'/proc/{process.pid}/fd/2', 'w') as log:
            self.assertEqual([], select.select([], [log], [], 0)[1], 'the pipe is full')
        process.terminate()
        self.assertEqual(0, process.wait(TIMEOUT_S))


if __name__ == '__main__':
    unittest.main()
