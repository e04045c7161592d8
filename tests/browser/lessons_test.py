"""The lab's six lessons and a change of members, in one lab. LAB_PICTURES=FOLDER keeps a picture of each step."""
import os
import re
import unittest

from browser import require_browser
from demo_test import Demo
from lab import LabBrowser
from support import http
from support.shop import environment, wait_until

# A lesson counts its messages, so a stalled machine must cause no election and end no lease.
TIMINGS = '[consensus]\nelection-ms = 3000\n[cache]\nlease-ms = 8000\n'
CATALOGS = ['catalog-0', 'catalog-1', 'catalog-2']
# Read at once: each catalog server's state, its stock, and the class and text of each entry of its log.
REPLICAS = """
return Object.fromEntries([...document.querySelectorAll('.group.catalog .replica')].map(row => [row.dataset.name, {
    words: row.querySelector('.process span').textContent,
    stock: Number(row.querySelector('.stock').textContent),
    log: [...row.querySelectorAll('.log li')].map(entry => `${entry.classList[0]} ${entry.textContent}`),
}]));
"""
# Clicks on a time in the chart. The chart spans a minute, or up to the moment that the page names in its next request.
SEEK = """
const [time_ms, done] = arguments, chart = document.querySelector('.track canvas'), {fetch} = window;
window.fetch = (address, options) => {
    const last_ms = Number(address.split('after=')[1]), {left, width} = chart.getBoundingClientRect();
    if (last_ms > time_ms) {
        const clientX = left + width * time_ms / Math.max(last_ms, 60000);
        chart.dispatchEvent(new PointerEvent('pointerdown', {clientX}));
        window.fetch = fetch;
        done();
    }
    return fetch(address, options);
};
"""
PANEL = 'return document.querySelector(".lesson[aria-busy=false]")?.textContent ?? ""'


class Lessons(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        require_browser()
        cls.demo = cls.enterClassContext(Demo('--customers=1', spare_ports=1, env=environment(TIMINGS)))
        cls.browser = cls.enterClassContext(LabBrowser(cls.demo))

    def begin(self, title, guess):
        if self.browser.all('.lesson'):
            self.browser.click('.onward button', 'All lessons')
        else:
            self.browser.open()
            self.browser.click('.tabs button', 'Lessons')
        self.browser.click('.lessons button', title)
        self.browser.click('.choices button', guess)
        self.browser.find('.lesson[aria-busy=false]')
        self.steps = 0
        self.keep_picture()

    def step(self, label):
        """Takes the step, and returns the text that the page shows for it."""
        self.browser.click('.onward .button', label)
        self.steps += 1
        ended = rf'{self.steps} of \d: .*|.*The lesson cannot go on'
        panel = wait_until(lambda: re.search(ended, self.browser.run(PANEL)), what=f'the end of "{label}"')[0]
        self.assertNotIn('The lesson cannot go on', panel)
        self.keep_picture()
        return panel

    def keep_picture(self):
        if folder := os.environ.get('LAB_PICTURES'):
            self.browser.save_screenshot(f'{folder}/{self._testMethodName}-{self.steps}.png')

    def end(self, stock):
        """The guess was right, and the shop itself has this stock."""
        self.browser.find('.solution', 'You guessed right.')
        shop = f'127.0.0.1:{self.demo.port + 1}'
        self.assertEqual(stock, wait_until(lambda: http.request(shop, 'GET', '/v1/books/2').json().get('stock')))
        self.demo.wait(lambda _, now: now['checked']['bought'] == now['confirmed'], 'the next check')
        checked = self.demo.last['purchases']['checked']
        self.assertEqual((checked['bought'], 0, 0), (checked['sold'], checked['lost'], checked['under_way']))
        self.assertEqual([], self.browser.errors())

    def rows(self):
        """Of the sequence diagram: "frontend-0 to order-1: buy book 2"."""
        return self.browser.run('return [...document.querySelectorAll(".way")].map(way => way.textContent)')

    def places(self, pattern):
        found = [place for place, row in enumerate(self.rows()) if re.search(pattern, row)]
        self.assertTrue(found, f'no row like {pattern} in {self.rows()}')
        return found

    def replicas(self):
        return self.browser.run(REPLICAS)

    def assert_all_agree(self, stock):
        replicas = self.replicas()
        self.assertEqual([stock] * 3, [replicas[name]['stock'] for name in CATALOGS])
        self.assertEqual([replicas['catalog-0']['log']] * 3, [replicas[name]['log'] for name in CATALOGS])

    def test_1_a_cached_read(self):
        self.begin('A cached read', '9, at once')
        self.assertIn('10 in stock', self.step('Look the book up'))
        self.places(r'^frontend-1 to catalog-\d: book 2\?')
        self.step('Look it up again')
        self.assertEqual(['customers to frontend-1: book 2?', 'frontend-1 to customers: 10 in stock, from the cache'],
                         self.rows())
        self.step('Buy at the other frontend')
        dropped = self.places(r'^frontend-\d to catalog-\d: dropped')
        self.assertEqual(2, len(dropped))
        self.assertLess(max(dropped), self.places('appends entry')[0])
        self.step('Look it up once more')
        self.assertEqual('frontend-1 to customers: 9 in stock', self.rows()[-1])
        self.end(9)

    def test_2_a_write_on_every_replica(self):
        self.begin('A write on every replica', 'Two')
        self.step('Buy a copy')
        self.assertEqual(2, len({row.split(':')[0] for row in self.rows() if ': store entr' in row}))
        way = [self.places(row)[0] for row in ('appends entry', ': stored', 'committed: 2 of 3', 'to customers: sold')]
        self.assertEqual(sorted(way), way)
        self.step('Pause a follower')
        self.assertEqual([8, 8, 9], sorted(replica['stock'] for replica in self.replicas().values()))
        self.step('Pause the other')
        self.browser.find('.sentence', 'The catalog has no majority: 1 of 3. Nothing can be sold.')
        self.assertEqual(8, min(replica['stock'] for replica in self.replicas().values()))
        self.step('Resume both')
        self.assert_all_agree(7)
        self.end(7)

    def test_3_a_crash_and_the_return(self):
        self.begin('A crash and the return', 'changes that it missed')
        leader = self.demo.leader('catalog')
        self.step('Kill the leader')
        self.browser.find('.step', 'You have my vote')
        self.assertEqual(['candidate', 'dead'], sorted(replica['words'] for replica in self.replicas().values())[:2])
        self.step('Buy two copies')
        self.assertEqual({name: 10 if name == leader else 8 for name in CATALOGS},
                         {name: replica['stock'] for name, replica in self.replicas().items()})
        self.assertIn('only what is missing', self.step('Restart it'))
        self.assertRegex(self.browser.find('.step').text, f'to {leader}: Store entries .*buy.*buy')
        self.step('See the result')
        self.assert_all_agree(8)
        self.assertIn('wait for their election timers', self.step('Compare: pause the leader'))
        self.end(8)

    def test_4_a_leader_on_the_smaller_side(self):
        self.begin('A leader on the smaller side', 'The other one')
        leader = self.demo.leader('catalog')
        self.step('Buy, and split')
        alone = self.replicas()[leader]
        self.assertEqual('split off; believes it leads', alone['words'])
        self.assertRegex(alone['log'][-1], '^open buy')
        self.step('Wait for the other side')
        replicas = self.replicas()
        self.assertEqual({name: 10 if name == leader else 9 for name in CATALOGS},
                         {name: replica['stock'] for name, replica in replicas.items()})
        self.assertIn(alone['log'][-1].replace('open', 'conflict'), replicas[leader]['log'])
        new_log = next(replica['log'] for name, replica in replicas.items() if name != leader)
        term = new_log[-1].split()[-1]
        self.assertEqual(1, new_log.count(f'committed buy term {term}'), 'a further entry is a "repeat"')
        self.step('Heal the network')
        self.assert_all_agree(9)
        self.end(9)

    def test_4_one_cut_link(self):
        self.begin('One cut link', 'wait a moment')
        leader = self.demo.leader('catalog')
        self.step('Cut the link')
        self.browser.find('.step',
                          f'frontend-0 to {leader}: May I go on answering from my cache? (The message is lost.)')
        via = re.search(r'and finds (\w+-\d)', self.step('Wait for another way'))[1]
        self.browser.find('.step', f'{via} to frontend-0: {leader} says: Use your cache')
        self.assertIn('passes that message on', self.step('Buy at that frontend'))
        hops = (rf'^{leader} to \S+: drop book 2, for frontend-0', f' to frontend-0: drop book 2, from {leader}',
                f' to {leader}: dropped, from frontend-0', 'frontend-0 to customers: sold')
        way = [self.places(row)[0] for row in hops]
        self.assertEqual(sorted(way), way)
        self.step('Heal the network')
        self.browser.find('.sentence.good', f'{leader} leads the catalog')
        self.end(9)

    def test_5_a_lost_answer(self):
        self.begin('A lost answer', 'One')
        self.assertIn('9 are left', self.step('Buy, and lose the answer'))
        order = int(re.fullmatch(r'frontend-0 to customers: sold: #(\d+) \(lost\)', self.rows()[-1])[1])
        self.browser.find('.sentence', 'A customer has no answer')
        self.assertIn('Still 9 copies', self.step('Repeat with the same key'))
        self.assertEqual(f'frontend-1 to customers: sold: #{order}', self.rows()[-1])
        self.step('Buy with a new key')
        self.assertEqual(f'frontend-1 to customers: sold: #{order + 1}', self.rows()[-1])
        self.end(8)

    def look_back(self, condition):
        """Shows the middle of the time in which condition(state of each process by name) held."""
        moments = list(self.demo.all_moments())
        times = [moment['time_ms'] for moment in moments if condition({p['name']: p for p in moment['processes']})]
        self.browser.driver.execute_async_script(SEEK, times[(len(times) - 1) // 2] + 1)

    def test_6_a_replica_is_added_and_the_leader_retires(self):
        browser, self.steps = self.browser, 0
        browser.open()
        self.demo.wait_rosters()
        browser.click('.tabs button', 'Members')
        browser.click('.roster .catalog .button', 'Add a replica')
        browser.find('.events', 'catalog-3 is a member now')
        browser.find('.roster .catalog', 'a majority is 3 of 5. frontend-0 has a vote')
        self.assertEqual('tie-breaker', self.replicas()['frontend-0']['words'])
        self.keep_picture()
        self.look_back(lambda p: 'catalog' in p.get('catalog-3', {}) and not p['catalog-3']['catalog']['voter'])
        browser.find('.sentence', 'catalog-3 is new: it copies the log, and has no vote yet. A majority is 2 of 3.')
        browser.find('.roster .change', 'waits for catalog-3 and the tie-breaker on frontend-0 to join')
        self.assertEqual('learner; no vote', self.replicas()['catalog-3']['words'])
        self.steps += 1
        self.keep_picture()

        leader = self.demo.leader('catalog')
        browser.click('.process', leader)
        browser.click('.roster .button', f'Retire {leader}')
        browser.find('.events', f'{leader} has left its group')
        browser.find('.sentence.good', 'All is well')
        self.assertEqual({*CATALOGS, 'catalog-3'} - {leader}, set(self.replicas()))
        self.look_back(lambda p: p[leader].get('standing') == 'leaving' and not p[leader]['catalog']['voter'])
        browser.find('.sentence', f'{leader} has retired, and votes no more. A majority is 2 of 3.')
        self.steps += 1
        self.keep_picture()

        browser.click('.tabs button', 'Lessons')
        browser.click('.lessons button', 'A write on every replica')
        self.assertNotIn('The lesson cannot go on', browser.find('.lesson[aria-busy=false]').text)
        self.assertEqual([], browser.errors())


if __name__ == '__main__':
    unittest.main()
