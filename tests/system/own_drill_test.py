"""The drill of the manual's page, word for word, in a folder outside the checkout."""
import re
import runpy
import subprocess
import textwrap
import unittest
from pathlib import Path
from xml.etree import ElementTree

from demo_test import consecutive_ports
from support.local import processes_in
from support.paths import odd_folder
from support.shop import BIN, TIMEOUT_S, TOP, environment

PAGE = (TOP / 'docs/use/drills.md').read_text()
_, EXAMPLE, _, WITHOUT_KEY = (textwrap.dedent(block) for block in re.findall(r'(?m)^    .*\n(?:\n*    .*\n)*', PAGE))


class OwnDrill(unittest.TestCase):
    def drill(self, text: str, status: int) -> str:
        self.home = odd_folder(self)
        (self.home / 'bookstored').symlink_to(TOP)
        (self.home / 'my-drill').write_text(text)
        variables = {**environment('[consensus]\nelection-ms = 800\n[cache]\nlease-ms = 1000\n'), 'SHOP_BIN': str(BIN),
                     'HOME': str(self.home), 'TMPDIR': str(self.home), 'FAULT_BOUND': str(TIMEOUT_S),
                     'FAULT_PORT': str(consecutive_ports(6))}
        done = subprocess.run(['sh', 'my-drill'], cwd=self.home, env=variables, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=8 * TIMEOUT_S)
        self.assertEqual(status, done.returncode, done.stdout)
        self.assertEqual({}, processes_in(self.home))
        return done.stdout

    def test_the_example_passes_and_leaves_nothing(self) -> None:
        said = self.drill(EXAMPLE, status=0)
        self.assertRegex(said, r'(?s)catalog-\d was killed.*order-\d was killed.*lost its link.*my-drill: OK')
        self.assertEqual(['bookstored', 'my-drill'], sorted(file.name for file in self.home.iterdir()))

    def test_without_the_key_it_fails_and_names_its_folder(self) -> None:
        said = self.drill(f'{EXAMPLE[:EXAMPLE.index("begin")]}{WITHOUT_KEY}finish\n', status=1)
        self.assertRegex(said, r'BROKEN: lost 0, double [1-9]')
        folder = Path(said.splitlines()[-1].split(' are in ')[1])
        for name in re.findall(r'`([a-z/]+)`(?=[^|\n]* \| )', PAGE[PAGE.index('| file |'):PAGE.index('All times')]):
            self.assertGreater((folder / name).stat().st_size, 0, name)
        self.assertIn(' lost ', (folder / 'buy').read_text())
        self.assertRegex((folder / 'log').read_text(), r'(?m)^\d+ catalog-\d elected leader')
        self.assertTrue((folder / 'shop/order-1/order/state.db').is_file())

    def random(self, *options: str, status: int) -> tuple[str, ElementTree.Element]:
        said = self.drill(f'~/bookstored/scripts/fault/random --seed=7 --layout=2+2+1 {" ".join(options)}', status)
        return said, ElementTree.parse(self.home / 'random-7.svg').getroot()

    def test_the_random_drill_causes_each_kind_of_fault_and_draws_it(self) -> None:
        said, picture = self.random('--seconds=15', status=0)
        self.assertEqual({'kill', 'pause', 'cut', 'split', 'wipe'}, set(re.findall(r'fault \d: (\w+)', said)))
        self.assertRegex(said, r'random: OK.*\(seed 7\)')
        words = ' '.join(picture.itertext())
        for shown in ('was killed', 'was paused', 'lost its link', 'was split off', 'catalog leader', 'catalog-'):
            self.assertIn(shown, words)
        self.assertEqual([], picture.findall('.//*[@class="ring"]'))

    def test_the_random_drill_finds_a_stale_cache(self) -> None:
        said, picture = self.random('--seconds=3', '--no-invalidation', status=1)
        self.assertRegex(said, r'(?s)violation.*random: BROKEN')
        self.assertGreater(len(picture.findall('.//*[@class="ring"]')), 1)

    def test_the_labels_of_faults_stay_apart_at_the_right_edge(self) -> None:
        timeline = runpy.run_path(str(TOP / 'scripts/fault/lib/timeline.py'))
        picture = timeline['Picture'](0, 30)
        seconds = (0, 1, 15, *range(24, 30))
        picture.draw_faults([timeline['Span'](second, 30, 'catalog-1 was split off') for second in seconds], 0)
        labels = ElementTree.fromstring(picture.document()).findall('{*}text')[1:]
        rows = sorted({int(label.get('y')) for label in labels})
        self.assertEqual([0, 1, 0, 0, 1, 2, 3, 4, 5], [rows.index(int(label.get('y'))) for label in labels])


if __name__ == '__main__':
    unittest.main()
