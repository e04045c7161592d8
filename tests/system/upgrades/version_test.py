"""The version of a package is higher than those of all earlier commits."""
import os
import subprocess
import tempfile
import unittest

from support.shop import TOP


class Versions(unittest.TestCase):
    def test_versions_rise_within_one_second_and_when_a_clock_goes_back(self) -> None:
        folder = self.enterContext(tempfile.TemporaryDirectory())
        environment = {'PATH': os.environ['PATH'], 'HOME': folder}

        def run(*command: str) -> str:
            return subprocess.check_output(command, cwd=folder, env=environment, text=True).strip()

        run('git', 'init', '-q', '-b', 'main')
        before = '0.2.0+20260101.115959.fedcba98'       # as earlier packages are named
        for time in [*11 * ['12:00:00'], '09:00:00', '12:00:01']:
            environment['GIT_AUTHOR_DATE'] = environment['GIT_COMMITTER_DATE'] = f'2026-01-01T{time}Z'
            run('git', '-c', 'user.name=Test', '-c', 'user.email=test@books.example',
                'commit', '--allow-empty', '-m', time)
            version = '0.2.0' + run(str(TOP / 'scripts' / 'commit-version'))
            run('dpkg', '--compare-versions', f'{before}~debian12', 'lt', f'{version}~debian12')
            before = version
        environment['BOOKSTORE_COMMIT'] = '+same'
        self.assertEqual('+same', run(str(TOP / 'scripts' / 'commit-version')))
