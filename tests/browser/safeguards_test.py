"""The lessons that fail first, with real processes. LESSON_ROUNDS=10 repeats each."""
import os
import re
import unittest

from browser import require_browser
from demo_test import Demo
from lab import LabBrowser, counts, take_step
from support import http
from support.shop import LONG_LEASE, TEST_ALL, environment

ROUNDS = int(os.environ.get('LESSON_ROUNDS', 10 if TEST_ALL else 1))
SOUND = {'lost': 0, 'stale': 0, 'double': 0}


class Safeguards(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        require_browser()
        cls.demo = cls.enterClassContext(Demo('--customers=1', env=environment(LONG_LEASE)))
        cls.browser = cls.enterClassContext(LabBrowser(cls.demo))
        cls.demo.wait_sales(1)
        cls.browser.open()
        cls.browser.click('.tabs button', 'Lessons')

    def rounds(self, title, guess):
        for _ in range(ROUNDS):
            if self.browser.all('.lesson'):
                self.browser.click('.onward button', 'All lessons')
            self.browser.click('.lessons button', title)
            self.browser.click('.choices button', guess)
            yield
            self.browser.find('.solution', 'You guessed right.')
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
            self.steps(2)
            self.assertEqual(2, self.rows().count('customers to frontend-0: buy book 2, no key'))
            self.assertEqual({**SOUND, 'double': 1}, counts(self.browser))
            self.assertEqual([200, 200], [self.get(f'/v1/orders/{n}').status for n in set(self.orders_in_rows())])
            self.steps(2)
            first, second = self.orders_in_rows()
            self.assertEqual(first, second)

    def test_3_a_lost_order(self):
        for _ in self.rounds('A lost order', 'It is lost'):
            behind = re.search(r'(catalog-\d) is split off', self.steps(1))[1]
            self.assertRegex(self.rows(), rf'to {behind}: store entr.* \(lost\)')
            order = self.orders_in_rows()[-1]
            self.steps(2)
            self.assertEqual({**SOUND, 'lost': 1}, counts(self.browser))
            self.assertEqual(404, self.get(f'/v1/orders/{order}').status)
            order = re.search(r'missed order #(\d+)', self.steps(2))[1]
            self.steps(1)
            self.assertEqual(200, self.get(f'/v1/orders/{order}').status)


if __name__ == '__main__':
    unittest.main()
