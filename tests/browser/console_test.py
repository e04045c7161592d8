"""The console at /ui: says whether all is well, what happened, and lets an administrator look up orders."""
import re
import signal
import unittest
from pathlib import Path

from browser import EXPECTED_FAILURES, Browser, require_browser
from demo_test import Demo
from support.following import ctl
from support.shop import Shop, free_ports, wait_until

BOOKS = Path(__file__).with_name('books.csv')
NOTE_SUMMARIES = """
window.summaries = [];
new MutationObserver(() => summaries.push(document.querySelector('.summary').textContent))
    .observe(document.body, {subtree: true, childList: true, characterData: true});
"""
# From now on, the status has these members.
REPLACE_STATUS = """
const [members] = arguments, {fetch} = window;
window.fetch = async (address, options) => {
    const response = await fetch(address, options);
    return address === 'v1/status' ? Response.json({...await response.json(), ...members}) : response;
};
"""


class Console(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        require_browser()
        cls.shop = cls.enterClassContext(Shop(catalogs=3, orders=1, frontends=1, credentials=True,
                                              arguments=[f'--catalog-file={BOOKS}']))
        cls.shop.start()
        ctl(cls.shop, 'backup', cls.shop.folder / 'shop.backup')    # a shop without one has a finding
        cls.browser = cls.enterClassContext(Browser(f'http://{cls.shop.frontend().address}'))

    def setUp(self):
        self.browser.forget()
        self.browser.open('/ui')
        self.browser.find('h1', 'All is well')

    def test_a_dead_replica_and_a_new_leader(self):
        browser, shop = self.browser, self.shop
        self.assertEqual(5, len(browser.all('.processes tbody tr')))
        dead = shop.wait_leader('catalog')
        browser.find('.processes tr:has(.lead)', dead.name)
        self.addCleanup(lambda: dead.running() or dead.start())
        dead.kill()
        browser.find('h1', 'The shop sells, but needs attention')
        self.assertIn(dead.name, browser.find('.wholeness', 'The shop is not whole').text)
        browser.find('.summary [data-code=replica-down] strong', dead.name)
        browser.find('.summary [data-code=replica-down]', f'on its host, start {dead.name}')
        browser.find('.processes tr.down', dead.name)
        browser.find('.events li', f'{dead.name} went down.')
        took_over = browser.find('.events li', f'took over the catalog group from {dead.name} after').text
        self.assertRegex(took_over, r'after \d+(\.\d)? m?s')
        wait_until(lambda: browser.all('.events li', 'no purchase failed'), what='the outcome of the takeover')

        shop.restart('catalog', dead.id)
        browser.find('h1', 'All is well')
        self.assertEqual([], browser.errors())

    def test_an_administrator_looks_up_an_order(self):
        browser = self.browser
        token = re.sub('^Bearer ', '', self.shop.administrator['Authorization'])
        browser.click('summary', 'Orders')
        browser.find('.find input').send_keys(str(self.shop.bought((22, 2))['order']))
        browser.click('.find button')
        browser.find('.lookup .bad')
        browser.find('[type=password]').send_keys(token)
        browser.click('.find button')
        browser.find('.order', '2 × The Patient Marmalade')
        self.assertNotIn(token, browser.run('return JSON.stringify([localStorage, sessionStorage, document.cookie])'))
        self.assertEqual([], browser.errors(EXPECTED_FAILURES))

    def test_a_change_of_the_members_and_a_file_that_differs(self):
        browser = self.browser
        with Shop(catalogs=1, orders=1, frontends=1) as shop:
            shop.start()
            wait_until(lambda: all('members' in group for group in shop.get('/v1/status').json()['groups']))
            line = f'replica = 127.0.0.1:{free_ports(1)[0]}\n'
            shop.config.write_text(shop.config.read_text().replace('\n[order]', line + '[order]'))
            shop['catalog', 0].signal(signal.SIGHUP)
            browser.driver.get(f'http://{shop.frontend().address}/ui')
            browser.find('[data-code=members-changing]', 'waits for catalog-1 and the tie-breaker on frontend-0 to join')
            browser.find('[data-code=members-differ]', 'the replica lines of frontend-0, order-0')
            browser.find('.processes p', 'frontend-0 is the tie-breaker of the catalog group')

    def test_the_headline_says_what_customers_notice(self):
        self.shop.kill('order', 0)
        self.browser.find('.summary.bad h1', 'The shop cannot sell')
        self.assertEqual('order-no-leader', self.browser.find('.summary li').get_attribute('data-code'))
        self.shop.restart('order', 0)
        self.browser.find('h1', 'All is well')

    def test_a_shop_without_findings_is_well_only_if_it_is_whole(self):
        self.browser.run(REPLACE_STATUS, {'whole': False, 'missing': ['catalog-1 does not vote'], 'findings': []})
        self.browser.find('.summary.warn', 'The shop is not whole: catalog-1 does not vote.')

    def test_failures_that_have_ended(self):
        finding = {'code': 'sales-fail', 'severity': 'error', 'where': 'frontend-0', 'problem': 'fails', 'remedy': ''}
        for effect, headline, ended in (('some', 'turns some customers away', 0), ('none', 'The shop sells again', 1)):
            self.browser.run(REPLACE_STATUS, {'findings': [{**finding, 'effect': effect}]})
            self.browser.find('h1', headline)
            self.assertEqual(ended, len(self.browser.all('.summary li', 'This has ended.')))

    def test_the_first_refresh_after_a_death_blames_no_network(self):
        with Shop(catalogs=3, orders=1, frontends=1, arguments=['--health.interval-ms=5000']) as shop:
            shop.start()
            self.browser.driver.get(f'http://{shop.frontend().address}/ui')
            self.browser.find('.summary', 'whole')
            self.browser.run(NOTE_SUMMARIES)
            dead = next(shop['catalog', n] for n in (0, 1) if shop['catalog', n] is not shop.wait_leader('catalog'))
            dead.kill()
            self.browser.find('.summary [data-code=replica-down]', dead.name)
            self.assertNotIn('firewall', ''.join(self.browser.run('return summaries')))

    def test_the_remedies_in_the_lab_are_its_commands(self):
        with Demo('--customers=1', layout='1+1+1') as demo:
            demo.wait_sales(1)
            self.browser.driver.get(f'http://127.0.0.1:{demo.port + 1}/ui')
            self.browser.find('.processes')
            for name, place in (('order-0', '[data-code=replica-down]'), ('frontend-0', '.summary code')):
                demo.do(f'kill {name}')
                self.browser.find(place, f'bookstorectl demo --port={demo.port} restart {name}')

    def test_a_frontend_that_is_away(self):
        self.shop.kill('frontend', 0)
        self.browser.find('h1', 'This frontend does not answer')
        wait_until(lambda: re.search(r'for ([5-9]|\d\d)\.\d s', self.browser.find('.summary').text), what='5 s')
        self.assertNotIn('systemctl', self.browser.find('.summary').text)
        self.shop.restart('frontend', 0)
        self.browser.find('h1', 'All is well')


if __name__ == '__main__':
    unittest.main()
