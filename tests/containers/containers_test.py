"""The containers of scripts/container, with Docker or with Podman behind Docker's client: the first purchase, kills under load,
and data that outlives the containers."""
import os
import shutil
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

from support import http
from support.shop import BIN, TOP, wait_until

FOLDER = TOP / 'scripts' / 'container'
BASE = 'debian:12'
IMAGE = 'localhost/bookstored'


def run(*command):
    return subprocess.run([str(word) for word in command], capture_output=True, text=True, timeout=600)


def done(*command):
    """Its output, after it has succeeded."""
    result = run(*command)
    assert result.returncode == 0, f'{command}: {result.returncode}\n{result.stdout}{result.stderr}'
    return result.stdout.strip()


def compose(*arguments, command=done):
    return command('docker', 'compose', *arguments)


def bookstorectl(*arguments, command=done):
    return compose('exec', '-T', 'frontend-0', 'bookstorectl', *arguments, command=command)


def use_podman():
    folder = tempfile.mkdtemp(prefix='bookstored-podman-')
    unittest.addModuleCleanup(shutil.rmtree, folder)
    os.environ['DOCKER_HOST'] = f'unix://{folder}/socket'
    service = subprocess.Popen(['podman', 'system', 'service', '--time=0', os.environ['DOCKER_HOST']], stderr=subprocess.DEVNULL)
    unittest.addModuleCleanup(service.wait)
    unittest.addModuleCleanup(service.terminate)
    wait_until(lambda: run('docker', 'info').returncode == 0, what='podman answers')


def setUpModule():
    if not shutil.which('docker') or run('docker', 'compose', 'version').returncode != 0:
        raise unittest.SkipTest('there is no "docker compose" here')
    if run('docker', 'info').returncode != 0:
        if not shutil.which('podman'):
            raise unittest.SkipTest('neither Docker nor Podman runs here')
        use_podman()
    if run('docker', 'image', 'inspect', BASE).returncode != 0 and run('docker', 'pull', BASE).returncode != 0:
        raise unittest.SkipTest(f'there is no image {BASE} here, and it cannot be pulled')
    os.environ.update(COMPOSE_FILE=f'{FOLDER}/compose.yaml', COMPOSE_PROJECT_NAME='bookstored-test')
    subprocess.run(['docker', 'build', '-q', '-t', IMAGE, '-f', FOLDER / 'Containerfile', TOP], check=True)
    compose('down', '--volumes')
    unittest.addModuleCleanup(compose, 'down', '--volumes')


class Containers(unittest.TestCase):
    """One story, in the order of the names: each test continues with what the one before has left."""

    def test_1_a_purchase(self):
        began = time.monotonic()
        compose('up', '--detach')
        wait_until(lambda: bookstorectl('buy', 1, command=run).returncode == 0, what='the first purchase')
        seconds = time.monotonic() - began
        size = int(done('docker', 'image', 'inspect', '-f', '{{.Size}}', IMAGE))
        print(f'image: {size / 1e6:.0f} MB, first purchase after {seconds:.1f} s', flush=True)
        self.assertEqual('1000', compose('exec', '-T', 'frontend-0', 'id', '-u'))
        wait_until(lambda: 'bought' in compose('logs', 'client'), what='the client buys')

    def test_2_plain_clients_need_no_options_and_other_sites_are_refused(self):
        def status(*arguments):
            return done('curl', '-sS', '-o', '/dev/null', '-w', '%{http_code}', *arguments)
        bookstorectl('--admin-secret-file=/etc/bookstored/secrets/administrators', 'restock', 3, 10)
        for frontend in ('localhost:3213', '172.18.0.22:3213'):     # the second is in the original's configuration
            for target in ('search?topic=ds', 'lookup?item=3', 'buy?item=3'):
                self.assertEqual('200', status(f'{frontend}/{target}'), target)
        for header in ('Host: other.example', 'Sec-Fetch-Site: cross-site'):
            self.assertEqual('403', status('-H', header, 'localhost:3213/buy?item=3'), header)

    def test_2_the_health_check_says_whether_a_server_can_serve(self):
        check = ('bookstored', '--check-ready')
        configured = done('docker', 'inspect', '-f', '{{.Config.Healthcheck.Test}}', compose('ps', '--quiet', 'catalog-0'))
        self.assertEqual(f'[CMD {" ".join(check)}]', configured)

        def catalog_is_ready():
            return compose('exec', '-T', 'catalog-0', *check, command=run).returncode == 0
        wait_until(catalog_is_ready, what='catalog-0 can serve')
        compose('stop', 'catalog-1', 'frontend-0')      # the other two votes
        wait_until(lambda: not catalog_is_ready(), what='catalog-0 cannot serve alone')
        compose('start', 'catalog-1', 'frontend-0')
        wait_until(catalog_is_ready, what='catalog-0 can serve again')

    def test_3_killed_containers_lose_nothing(self):
        with tempfile.TemporaryDirectory() as folder:
            compose('cp', 'frontend-0:/etc/bookstored/secrets', folder)
            config = Path(folder) / 'bookstored.conf'
            config.write_text((FOLDER / 'bookstored.conf').read_text().replace('/etc/bookstored', folder))
            report = done(BIN / 'bookstorectl', f'--config={config}', f'--admin-secret-file={folder}/secrets/administrators', 'torture',
                          '--seconds=20', '--kill-command=docker compose kill {name}', '--start-command=docker compose start {name}')
        print(report.partition('\n\n')[2], flush=True)

    def test_4_data_outlives_the_containers(self):
        order = bookstorectl('--output=json', 'buy', 2, '--key=before-the-removal')
        compose('stop')
        servers = compose('ps', '--all', '--quiet', 'catalog-0', 'catalog-1', 'order-0', 'order-1', 'frontend-0').split()
        statuses = done('docker', 'inspect', '-f', '{{.State.ExitCode}}', *servers)
        self.assertEqual(['0'] * 5, statuses.split(), 'the exit statuses of processes that have ended by themselves')
        compose('down')
        compose('up', '--detach')
        wait_until(lambda: bookstorectl('buy', 2, command=run).returncode == 0, what='a purchase after the removal')
        self.assertEqual(order, bookstorectl('--output=json', 'buy', 2, '--key=before-the-removal'))
        bookstorectl('audit', '--wait=60')


class Lab(unittest.TestCase):
    def test_the_lab_is_published_on_loopback_only(self):
        lab = ('--file', FOLDER / 'lab.yaml', '--project-name', 'bookstored-lab-test')
        self.addCleanup(compose, *lab, 'down')
        compose(*lab, 'up', '--detach')
        wait_until(lambda: 'The shop is open' in compose(*lab, 'logs'), what='the open shop')
        self.assertEqual('127.0.0.1:3280', compose(*lab, 'port', 'lab', 3280))
        self.assertEqual(200, http.request('127.0.0.1:3281', 'GET', '/v1/books/2', repeat=True).status)
        self.assertEqual(200, http.request('127.0.0.1:3280', 'POST', '/command', {'command': 'kill catalog-1'}).status)
        compose(*lab, 'stop')
        self.assertIn(', lost 0', compose(*lab, 'logs'))


if __name__ == '__main__':
    unittest.main()
