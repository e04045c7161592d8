"""What the packages promise, without building them: hardened programs, and the licences of all that they contain."""
import json
import re
import subprocess
import unittest

from support.paths import odd_folder
from support.shop import TIMEOUT_S, TOP

PROJECT = '''cmake_minimum_required(VERSION 4.4)
project(probe CXX)
include(${TOOLCHAIN})
add_executable(probe probe.cpp)
'''
PROBE = '''#include <cstdio>
#include <cstring>
int main(int, char** argv) {
    char name[4096];
    std::strcpy(name, argv[0]);
    return std::puts(name);
}
'''


class Hardening(unittest.TestCase):
    def check_with(self, preset):
        """What tests/checks/check-hardening says about a small program that is built as those of this preset are."""
        presets = json.loads((TOP / 'CMakePresets.json').read_text())['configurePresets']
        variables = next(p['cacheVariables'] for p in presets if p['name'] == preset)
        variables['TOOLCHAIN'] = TOP / 'cmake' / 'Toolchain.cmake'
        folder = odd_folder(self)
        (folder / 'CMakeLists.txt').write_text(PROJECT)
        (folder / 'probe.cpp').write_text(PROBE)
        for command in (['cmake', '-G', 'Ninja', *(f'-D{name}={value}' for name, value in variables.items()), '.'],
                        ['ninja']):
            done = subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=TIMEOUT_S)
            self.assertEqual(0, done.returncode, done.stdout + done.stderr)
        return subprocess.run([TOP / 'tests/checks/check-hardening', folder / 'probe'], capture_output=True, text=True)

    def test_the_release_preset_is_hardened(self):
        done = self.check_with('release')
        self.assertEqual((0, ''), (done.returncode, done.stderr))

    def test_the_check_names_each_missing_protection(self):
        folder = odd_folder(self)
        subprocess.run(['c++', '-xc++', '-', '-no-pie', '-fno-stack-protector', '-Wl,-z,norelro,-z,lazy'], cwd=folder,
                       input=PROBE, text=True, check=True, timeout=TIMEOUT_S)
        done = subprocess.run([TOP / 'tests/checks/check-hardening', folder / 'a.out'], capture_output=True, text=True)
        self.assertEqual((1, 5), (done.returncode, done.stderr.count(' has no ')), done.stderr)


class Copyright(unittest.TestCase):
    def test_it_names_every_package_in_the_web_pages_with_its_holder_and_licence(self):
        text = (TOP / 'packaging' / 'copyright').read_text()
        words = ' '.join(line for line in map(str.strip, text.splitlines()) if line != '.')
        contained = [part.strip() for file in (TOP / 'src' / 'web' / 'dist').glob('*/licences.txt')
                     for part in file.read_text().partition('\n')[2].split('-' * 80)]
        self.assertGreaterEqual(len(contained), 3)
        for licence in contained:
            name = licence.split()[0].rpartition('/')[2]
            with self.subTest(name):
                self.assertIn(name, text.lower())
                self.assertIn(re.search(r'^Copyright (?:\(c\) )?([^(\n]*\w)', licence, re.MULTILINE)[1], text)
                self.assertIn(' '.join(licence.split('\n\n')[-1].split()), words)


if __name__ == '__main__':
    unittest.main()
