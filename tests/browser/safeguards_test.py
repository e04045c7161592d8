"""The lessons that fail first, with real processes. LESSON_ROUNDS=10 repeats each."""
import os
import re
import signal
import subprocess
import unittest
from pathlib import Path

from browser import require_browser
from demo_test import Demo
from lab import LabBrowser, counts, take_step, totals
from support import http
from support.shop import LONG_LEASE, TEST_ALL, environment, wait_until

ROUNDS = int(os.environ.get('LESSON_ROUNDS', 10 if TEST_ALL else 1))
SOUND = {'lost': 0, 'stale': 0, 'double': 0}
# Notes each time that the page shows. Its clock runs ten times as fast, so that a slow motion ends soon.
NOTE_TIMES = """
const track = document.querySelector('.track'), real = performance.now.bind(performance), began = real();
performance.now = () => began + 10 * (real() - began);
window.times = [];
new MutationObserver(() => times.push(Number(track.dataset.ms))).observe(track, {attributes: true});
"""
ENDED_TIMES = 'return document.querySelector(".sequence") && times.length > 2 && times'


class Safeguards(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        require_browser()
        cls.demo = cls.enterClassContext(Demo('--customers=1', stdout=subprocess.DEVNULL, env=environment(LONG_LEASE)))
        cls.browser = cls.enterClassContext(LabBrowser(cls.demo))
        cls.demo.wait_sales(1)
        cls.browser.open()
        cls.browser.click('.tabs button', 'Lessons')

    def begin(self, title, guess):
        if self.browser.all('.lesson'):
            self.browser.click('.onward button', 'All lessons')
        self.browser.click('.lessons button', title)
        self.browser.click('.choices button', guess)

    def rounds(self, title, guess):
        for _ in range(ROUNDS):
            self.begin(title, guess)
            yield
            self.browser.find('.solution', f'Answer for the run without the safeguard: {guess}. You guessed right.')
            self.assertEqual(SOUND, counts(self.browser))
            self.assertEqual(9, self.get('/v1/books/2').json()['stock'])
            self.assertEqual([], self.browser.errors())

    def steps(self, count):
        """The text of the last one."""
        return [take_step(self.browser) for _ in range(count)][-1]

    def get(self, target, frontend=0):
        return http.request(f'127.0.0.1:{self.demo.port + 1 + frontend}', 'GET', target, repeat=True)

    def rows(self):
        return self.browser.run('return [...document.querySelectorAll(".way")].map(way => way.textContent).join("\\n")')

    def orders_in_rows(self):
        return re.findall(r'to customers: sold: #(\d+)', self.rows())

    def test_1_a_stale_read(self):
        for _ in self.rounds('A stale read', '10'):
            self.steps(2)
            self.assertNotIn('drop book', self.rows())
            self.steps(1)
            self.assertRegex(self.rows(), 'frontend-1 to customers: 10 in stock, from the cache$')
            self.assertEqual({**SOUND, 'stale': 1}, counts(self.browser))
            self.assertEqual([9, 10], [self.get('/v1/books/2', n).json()['stock'] for n in (0, 1)])
            self.steps(1)
            self.assertIn('to frontend-1: drop book 2', self.rows())
            self.steps(1)
            self.assertRegex(self.rows(), 'frontend-1 to customers: 9 in stock$')

    def test_2_a_double_order(self):
        for _ in self.rounds('A double order', 'Two'):
            self.steps(1)
            bought, sold = totals(self.browser)
            self.assertEqual(bought + 1, sold)
            self.steps(1)
            self.assertEqual([bought + 1, bought + 2], totals(self.browser))
            self.assertEqual(2, self.rows().count('customers to frontend-0: buy book 2, no key'))
            self.assertEqual({**SOUND, 'double': 1}, counts(self.browser))
            self.assertEqual([200, 200], [self.get(f'/v1/orders/{n}').status for n in set(self.orders_in_rows())])
            self.steps(1)
            self.assertEqual([bought + 2, bought + 3], totals(self.browser))
            self.steps(1)
            self.assertEqual([bought + 3, bought + 3], totals(self.browser))
            first, second = self.orders_in_rows()
            self.assertEqual(first, second)

    def test_3_a_lost_order(self):
        self.begin('A lost answer', 'One')      # its copy stays sold without an answer, and must hide no loss
        self.steps(1)
        for _ in self.rounds('A lost order', 'It is lost'):
            behind = re.search(r'(catalog-\d) is split off', self.steps(1))[1]
            self.assertEqual(*totals(self.browser))
            self.assertRegex(self.rows(), rf'to {behind}: store entr.* \(lost\)')
            order = re.search(r'order #(\d+) is gone', self.steps(2))[1]
            self.assertEqual({**SOUND, 'lost': 1}, counts(self.browser))
            self.assertEqual(404, self.get(f'/v1/orders/{order}').status)
            order = re.search(r'missed order #(\d+)', self.steps(2))[1]
            self.steps(1)
            self.assertEqual(200, self.get(f'/v1/orders/{order}').status)

    def test_4_a_disturbed_lesson_repeats_its_steps(self):
        """A busy computer lets the reader's lease run out, which empties its cache. So does an invalidation."""
        self.begin('A stale read', '10')
        self.steps(2)
        self.assertEqual(200, self.get('/invalidate?item=2', frontend=1).status)
        self.assertRegex(self.steps(1), '^3 of 5.* shows 10 in stock, from its cache')
        self.browser.find('.repeated', 'has repeated its steps')
        self.begin('A double order', 'Two')     # its question appears only after the repair
        self.assertEqual(SOUND, counts(self.browser))

    def test_5_another_site_buys_nothing(self):
        buy = """const shop = arguments[0], send = method => fetch(`${shop}/buy?item=3`, {method, mode: 'no-cors'});
            return send('GET').then(() => send('POST')).then(() => true)"""
        self.begin('A double order', 'Two')     # the customers rest, and invalidation is on
        self.browser.find('.lesson[aria-busy=false]')
        shop, stock = f'http://127.0.0.1:{self.demo.port + 1}', self.get('/v1/books/3').json()['stock']
        for page, sold in ((shop.replace('127.0.0.1', 'localhost'), 0), (shop, 2)):
            self.browser.driver.get(f'{page}/healthz')      # a document without a content security policy
            self.browser.run(buy, shop)
            self.assertEqual(stock - sold, self.get('/v1/books/3').json()['stock'])

    def test_4_a_fault_during_a_lesson_is_named_beside_its_damage(self):
        browser = self.browser
        self.begin('A double order', 'Two')
        self.steps(2)
        leader = self.demo.leader('catalog')
        self.demo.do(f'kill {leader}')
        browser.find('.lesson [role=alert]', f'This is no part of the lesson: {leader} was killed.')
        browser.find('.sentence.bad', f'Damage: 1 double order. {leader} is dead. 2 of 3 are a majority')
        browser.click('.onward .main', 'Repair and start again')
        browser.find('.choices')
        self.assertEqual(SOUND, counts(browser))
        self.assertIn('1 of 4', self.steps(1))

        follower = next(name for name in ('catalog-0', 'catalog-1') if name != self.demo.leader('catalog'))
        os.kill(self.pid_of(follower), signal.SIGKILL)      # the lab gets no command
        browser.find('.lesson [role=alert]', f'{follower} was ended by signal 9.')
        self.assertEqual([], browser.errors())

    def test_4_a_visitors_purchase_stops_the_lesson(self):
        self.begin('A cached read', '9, at once')
        self.steps(2)
        shop = f'127.0.0.1:{self.demo.port + 1}'
        self.assertEqual(201, http.request(shop, 'POST', '/v1/orders', {'lines': [{'item': 2, 'quantity': 1}]}).status)
        self.browser.find('.lesson [role=alert]', 'no part of the lesson: somebody has bought or changed book 2.')
        self.browser.click('.onward .main', 'Repair and start again')
        self.browser.find('.choices')
        self.assertIn('10 in stock', self.steps(1))

    def pid_of(self, name):
        pid = self.demo.process.pid
        children = Path(f'/proc/{pid}/task/{pid}/children').read_text().split()
        return next(int(one) for one in children if f'--instance={name}' in Path(f'/proc/{one}/cmdline').read_text())

    def test_4_slow_motion_leaves_out_the_pause_between_two_steps(self):
        browser, pause_ms = self.browser, 2000
        self.begin('A lost answer', 'One')
        self.steps(1)
        paused = self.demo.state()['time_ms']
        wait_until(lambda: self.demo.state()['time_ms'] > paused + pause_ms, what='the end of the pause')
        self.steps(1)
        middle = paused + pause_ms / 2
        browser.run(NOTE_TIMES)
        browser.click('.onward .link', 'Slow motion')
        times = wait_until(lambda: browser.run(ENDED_TIMES), what='the end of the slow motion')
        self.assertEqual({True, False}, {time < middle for time in times}, 'both purchases are shown')
        self.assertEqual([], [time for time in times if abs(time - middle) < pause_ms / 4])


if __name__ == '__main__':
    unittest.main()
