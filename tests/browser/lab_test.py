"""The lab's page: people break a cluster, see what happens, and can look at it again."""
import unittest

from browser import Browser, require_browser
from demo_test import Demo
from packages import axe_script
from support.shop import wait_until

# Twenty messages back; each time the page says what the message is.
STEP_BACK = """
const done = arguments[0], shown = [];
const step = () => {
    document.querySelector('.controls .button').click();
    setTimeout(() => {
        shown.push(document.querySelector('.step').textContent);
        shown.length < 20 ? step() : done(shown);
    }, 50);
};
step();
"""


class Lab(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        require_browser()

    def test_a_kill_shows_the_failure_and_the_recovery(self):
        with Demo() as demo, Browser(f'http://{demo.address}', height=720) as browser:
            browser.open()
            demo.wait_sales()
            leader = browser.find('.process.leader', 'catalog')
            name = leader.text.split()[0]
            leader.click()
            browser.click('.actions .button', 'Kill')
            browser.find('.process.dead', name)
            browser.find('.events .action', f'{name} was killed')
            browser.find('.process.leader', 'catalog')
            browser.find('.events .result', 'customers waited at most')

            browser.click('.process.dead', name)
            browser.click('.actions .button', 'Restart')
            browser.find('.process.well', name)
            demo.wait_sales()
            words = wait_until(lambda: self.accounted_for(browser), what='a moment without a purchase under way')
            bought, sold, lost = (int(word.replace(',', '')) for word in words)
            self.assertGreaterEqual(bought, 40)
            self.assertEqual((bought, 0), (sold, lost))
            self.assertEqual([], browser.errors())
            demo.end()

    @staticmethod
    def accounted_for(browser):
        """The three numbers, when the page says that they agree; read at once, because they change."""
        *numbers, words = browser.run('return [...document.querySelectorAll(".counts dd, .counts p")].map(part => part.textContent)')
        return numbers if words == 'Every purchase is accounted for.' else None

    def test_time_stops_and_goes_back(self):
        with Demo(layout='1+1+1') as demo, Browser(f'http://{demo.address}', height=720) as browser:
            browser.open()
            demo.wait_sales(5)
            browser.click('.controls .button', 'Stop')
            stopped = browser.find('.controls output').text
            demo.wait_sales(5)
            self.assertEqual(stopped, browser.find('.controls output').text)
            shown = browser.driver.execute_async_script(STEP_BACK)
            self.assertIn('customers to frontend-0: purchase', shown)
            self.assertLess(float(browser.find('.controls output').text.split(':')[1]), float(stopped.split(':')[1]) + 0.1)
            browser.click('.actions .button', 'Back to the present')
            wait_until(lambda: browser.find('.controls output').text > stopped, what='the present')
            self.assertEqual([], browser.errors())

    def test_accessibility(self):
        axe = axe_script(self)
        with Demo(layout='3+1+1') as demo:
            demo.wait_sales(5)
            for dark in (False, True):
                with self.subTest(dark=dark), Browser(f'http://{demo.address}', height=720, dark=dark) as browser:
                    browser.open()
                    browser.click('.process', 'catalog-1')
                    browser.run(axe)
                    found = browser.driver.execute_async_script('axe.run().then(arguments[0])')
                    self.assertEqual([], [(v['id'], [n['html'] for n in v['nodes']]) for v in found['violations']])


if __name__ == '__main__':
    unittest.main()
