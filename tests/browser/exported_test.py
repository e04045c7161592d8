"""The page with all lessons, from a file and without a network. LAB_PICTURES=FOLDER keeps a picture of each step."""
import base64
import gzip
import os
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

from browser import Browser, require_browser
from demo_test import consecutive_ports
from lab import FEW_FRAMES, counts, take_step
from packages import axe_script
from support.shop import BIN, TOP, long_test, wait_until

DAMAGE = {'A stale read': 'stale', 'A double order': 'double', 'A lost order': 'lost'}
PROJECTOR, TABLET, TABLET_ACROSS, PHONE = (1280, 720), (768, 1024), (1024, 768), (360, 740)
# Takes every step of the lesson, and returns the counts after each, and whether the page was ever too wide.
PLAY = """
const done = arguments[0], seen = [];
const step = () => {
    const wrong = [...document.querySelectorAll('.counts .wrong dt')].map(name => name.textContent);
    const {scrollWidth, clientWidth} = document.documentElement;
    seen.push(wrong.join() + (scrollWidth > clientWidth ? 'too wide' : ''));
    if (document.querySelector('.solution, .lesson [role=alert]')) return done(seen);
    document.querySelector('.onward .main').click();
    setTimeout(step);
};
step();
"""
# Clicks all along the time line, and returns each damage that the page has shown.
SCAN_TIME_LINE = """
const done = arguments[0], seen = new Set(), chart = document.querySelector('.track canvas');
const {left, width} = chart.getBoundingClientRect();
const click = part => {
    chart.dispatchEvent(new PointerEvent('pointerdown', {clientX: left + width * part / 50}));
    setTimeout(() => {
        seen.add([...document.querySelectorAll('.counts .wrong dt')].map(name => name.textContent).join());
        part < 50 ? click(part + 1) : done([...seen].sort());
    });
};
click(0);
"""


class Exported(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        require_browser()
        cls.browser = cls.enterClassContext(Browser(''))
        cls.browser.driver.set_network_conditions(offline=True, latency=0, throughput=0)
        cls.browser.run_first(FEW_FRAMES)

    def open(self, file, size):
        self.assertLess(file.stat().st_size, 3_000_000)
        self.browser.resize(*size)
        self.browser.open(file.as_uri())
        self.browser.find('.lessons', 'These lessons are recordings')

    def begin(self, title):
        self.browser.click('.lessons button', title)
        self.browser.click('.choices button')
        self.browser.find('.lesson[aria-busy=false]')

    def play_all(self, file, size):
        self.open(file, size)
        recorded = gzip.decompress(base64.b64decode(re.search(r'id="recorded">([^<]*)', file.read_text())[1]))
        self.assertFalse(b'bookstored-demo.' in recorded, 'the page names a temporary folder')
        titles = [button.text for button in self.browser.all('.lessons button')]
        self.assertEqual(re.findall(r"title: '(.*)'", (TOP / 'src/web/lab/lessons.ts').read_text()), titles,
                         'export the page again: bookstorectl demo --export=docs/lab.html')
        for title in titles:
            self.begin(title)
            seen = self.browser.driver.execute_async_script(PLAY)
            self.assertEqual(({'', DAMAGE.get(title, '')}, ''), (set(seen), seen[-1]), title)
            self.browser.find('.solution', 'You guessed')
            self.browser.find('.solution', 'without the safeguard:' if title in DAMAGE else 'Answer:')
            self.browser.click('.onward button', 'All lessons')
        self.assertEqual([], self.browser.run('return performance.getEntriesByType("resource").map(one => one.name)'))
        self.assertEqual([], self.browser.errors())

    def test_each_lesson_plays_to_its_end(self):
        for size in (PROJECTOR, TABLET, PHONE):
            self.play_all(TOP / 'docs/lab.html', size)

    def test_the_way_back_and_slow_motion(self):
        browser = self.browser
        self.open(TOP / 'docs/lab.html', TABLET)
        self.begin('A double order')
        for _ in range(3):
            take_step(browser)
        self.assertEqual(0, counts(browser)['double'])
        browser.click('.onward .link', 'Previous step')
        browser.find('.outcome', '2 of 4')
        self.assertEqual(1, counts(browser)['double'])
        self.assertEqual([], browser.violations(axe_script()))
        browser.click('.onward .link', 'Previous step')
        browser.click('.onward .link', 'Slow motion')
        wait_until(lambda: browser.run('return document.querySelector(".controls select").value') != '1')
        browser.find('.sequence')       # it has ended
        self.assertEqual([], browser.errors())

    def test_play_stops_at_the_end_of_the_lesson(self):
        browser = self.browser

        def shown_ms():
            return int(browser.find('.track').get_attribute('data-ms'))
        self.open(TOP / 'docs/lab.html', PROJECTOR)
        self.begin('A write on every replica')
        next_lesson_ms = shown_ms()
        browser.click('.onward button', 'All lessons')
        self.begin('A cached read')
        began_ms = shown_ms()
        browser.click('.controls .button', 'Play')
        wait_until(lambda: shown_ms() > began_ms and browser.all('.controls .button', 'Play'), what='the stop')
        self.assertLess(shown_ms(), next_lesson_ms)

    def test_the_time_line_has_only_the_open_lesson(self):
        self.open(TOP / 'docs/lab.html', PROJECTOR)
        self.begin('A double order')
        self.assertEqual(['', 'double'], self.browser.driver.execute_async_script(SCAN_TIME_LINE))
        self.browser.click('.onward button', 'All lessons')
        self.assertEqual([''], self.browser.driver.execute_async_script(SCAN_TIME_LINE))

    def test_a_double_click_takes_one_step(self):
        self.open(TOP / 'docs/lab.html', PROJECTOR)
        self.begin('A cached read')
        take_step(self.browser)
        self.browser.run('document.querySelector(".onward .main").dispatchEvent(new MouseEvent("click", {detail: 2}))')
        self.assertRegex(take_step(self.browser), '^2 of 4')

    @long_test
    def test_every_step_is_accessible(self):
        for size in (PROJECTOR, TABLET, TABLET_ACROSS):
            self.open(TOP / 'docs/lab.html', size)
            self.inspect(f'{size[0]}-list')
            for number, title in enumerate([button.text for button in self.browser.all('.lessons button')]):
                self.begin(title)
                while not self.browser.all('.solution'):
                    self.inspect(f'{size[0]}-{number + 1}-{take_step(self.browser)[0]}')
                self.browser.click('.onward button', 'All lessons')

    def inspect(self, name):
        if folder := os.environ.get('LAB_PICTURES'):
            self.browser.save_screenshot(f'{folder}/{name}.png')
        with self.subTest(name):
            self.assertEqual([], self.browser.violations(axe_script()))

    @long_test
    def test_a_new_export_plays(self):
        file = Path(self.enterContext(tempfile.TemporaryDirectory())) / 'lab.html'
        subprocess.run([BIN / 'bookstorectl', 'demo', f'--port={consecutive_ports(9)}', f'--export={file}'],
                       stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, check=True, timeout=900)
        self.play_all(file, PROJECTOR)


if __name__ == '__main__':
    unittest.main()
