"""The scripts that kill and restart replicas, as other scripts use them."""
import fcntl
import os
import random
import re
import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor

from support.local import LocalShopTest, processes_in
from support.shop import TEST_ALL, TIMEOUT_S, TOP, environment, wait_until

NAMES = ['catalog-0', 'catalog-1', 'order-0', 'order-1', 'frontend-0']
ROUNDS = 100 if TEST_ALL else 4


class Scripts(LocalShopTest):
    def setUp(self) -> None:
        super().setUp()
        self.environment |= environment('[consensus]\nelection-ms = 600\n[cache]\nlease-ms = 1000\n')
        self.shop_folder = self.folder / 'run'

    def launch(self, *command: object, **more) -> subprocess.Popen:
        return subprocess.Popen([TOP / 'scripts' / command[0], *command[1:]], stdout=subprocess.PIPE,
                                stderr=subprocess.STDOUT, text=True, env=self.environment, **more)

    def twice_at_once(self, *command: object) -> list[tuple[int, str]]:
        both = [self.launch(*command) for _ in range(2)]
        return sorted((one.wait(3 * TIMEOUT_S), one.communicate()[0]) for one in both)

    def assert_pid_files_are_right(self) -> None:
        named = {int(file.read_text()): file.parent / 'data' for file in self.shop_folder.glob('*/pid')}
        self.assertEqual(named, processes_in(self.shop_folder))

    def test_kill_all_and_restart_each_in_turn(self) -> None:
        self.script('run-local', self.shop.config)
        for names in (NAMES, NAMES[::-1]):
            for name in names:
                self.script('kill-replica', name, '-9')
            self.assertRegex(self.script('status', status=1), r'(?s)ROLE.*\ncatalog +0 +\S+ +down.*\nfrontend +0')
            self.assertIn('cannot elect one', self.script('kill-replica', 'order-leader', status=1))
            said = [self.script('restart-replica', name) for name in names]
            self.assertRegex(said[0], f'{names[0]} runs .* when more of these run: .*catalog-1')
            self.assertIn('serves again', said[-1])
            self.assertTrue(self.shop.frontend().ready())
            self.assertEqual('Bought RPCs for Dummies', self.shop.post('/buy?item=2').text.strip())

    def test_a_wait_says_its_reason(self) -> None:
        self.script('run-local', self.shop.config, '--consensus.election-ms=600')
        with self.launch('restart-replica', 'order-1', '--consensus.election-ms=700') as waiting:    # they ignore it
            self.assertRegex(next(line for line in waiting.stdout if 'not listen' not in line and 'to end' not in line),
                             r'waiting for order-1: resyncing')
            self.script('kill-replica', 'order-1', '-9')
            self.assertIn('another script has ended order-1', waiting.stdout.read())
        self.assertEqual(1, waiting.returncode)

    def test_scripts_run_side_by_side(self) -> None:
        winner, loser = self.twice_at_once('run-local', self.shop.config)
        self.assertEqual((0, 1), (winner[0], loser[0]), winner + loser)
        self.assertIn('runs already', loser[1])
        self.assert_pid_files_are_right()
        for status, said in self.twice_at_once('restart-replica', 'order-1'):
            self.assertEqual(0, status, said)
        self.assert_pid_files_are_right()

        def kill_and_restart(seed: int) -> None:
            choice = random.Random(seed).choice
            for _ in range(ROUNDS):
                for command in (('kill-replica', choice(NAMES), choice(['-9', '-TERM'])),
                                ('restart-replica', choice(NAMES))):
                    with self.launch(*command) as script:
                        said = script.stdout.read()
                    if script.returncode != 0:
                        self.assertRegex(said, 'is not running|another script has ended', f'seed {seed}')
        with ThreadPoolExecutor(2) as threads:
            list(threads.map(kill_and_restart, (1, 2)))
        self.assert_pid_files_are_right()
        for name in NAMES:
            if not (self.shop_folder / name / 'pid').exists():
                self.script('restart-replica', name)
        self.script('status')
        self.script('run-local', '--stop')
        self.assertEqual({}, processes_in(self.shop_folder))
        self.assert_pid_files_are_right()

    def test_the_configuration_may_be_a_pipe_and_no_descriptor_leaks(self) -> None:
        with open(self.folder / 'lock', 'w') as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            high = fcntl.fcntl(lock, fcntl.F_DUPFD, 100)
            with self.launch('run-local', '/dev/stdin', stdin=subprocess.PIPE, pass_fds=(lock.fileno(), high)) as start:
                said = start.communicate(self.shop.config.read_text())[0]
            os.close(high)
        self.assertEqual(0, start.returncode, said)
        with open(self.folder / 'lock') as lock:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        self.assertTrue(self.shop.frontend().ready())

    def test_the_names_of_leaders_and_the_remedy(self) -> None:
        self.script('run-local', self.shop.config)
        paused = self.script('kill-replica', 'order-leader', '-STOP').split()[0]
        self.assertIn(paused, self.script('kill-replica', 'order-leader', '-CONT'))
        leader = wait_until(lambda: re.search(r'(?m)^catalog +(\d) .*leader', self.script('status', status=None)))[1]
        self.assertIn(f'catalog-{leader} ', self.script('kill-replica', 'catalog-leader', '-9'))
        self.assertRegex(self.script('status', status=1), rf'catalog +{leader} +\S+ +down')
        remedy = wait_until(lambda: [finding['remedy'] for finding in self.shop.get('/v1/findings').json()['findings']
                                     if finding['code'] == 'replica-down'])[0]
        self.assertIn('scripts/restart-replica', remedy)
        done = subprocess.run(remedy.partition('on its host, ')[2], shell=True, capture_output=True, text=True, cwd='/')
        self.assertIn(f'catalog-{leader} serves again', done.stdout, done.stderr)


if __name__ == '__main__':
    unittest.main()
