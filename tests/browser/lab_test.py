"""The lab's page: people break a cluster, see what happens, and can look at it again."""
import json
import signal
import tempfile
import unittest
from pathlib import Path

from browser import require_browser
from demo_test import Demo
from lab import LabBrowser
from packages import axe_script
from support.shop import environment, wait_until

# Steps back until the page shows a message with this text, and returns the whole text.
STEP_BACK = """
const [wanted, done] = arguments;
let left = 60;
const step = () => {
    document.querySelector('.controls .button').click();
    setTimeout(() => {
        const shown = document.querySelector('.step')?.textContent ?? '';
        shown.includes(wanted) || --left === 0 ? done(shown) : step();
    });
};
step();
"""
# Clicks everywhere between the frontends and the replicas, until a message is there.
CLICK_ON_A_DOT = """
const stage = document.querySelector('.stage'), {top, bottom} = stage.getBoundingClientRect();
const clientX = document.querySelector('.groups').getBoundingClientRect().left - 50;
for (let clientY = top; clientY < bottom; clientY += 50) stage.dispatchEvent(new PointerEvent('pointerdown', {clientX, clientY}));
return document.querySelector('.step')?.textContent;
"""
# Whether the stage has a pixel in this colour of lab.css.
HAS_COLOUR = """
const canvas = document.querySelector('.stage canvas'), colour = getComputedStyle(canvas).getPropertyValue(arguments[0]);
const pixel = new Uint32Array(new Uint8Array([...colour.match(/\\w\\w/g).map(part => parseInt(part, 16)), 255]).buffer)[0];
const {width, height} = canvas, copy = new OffscreenCanvas(width, height).getContext('2d', {willReadFrequently: true});
copy.drawImage(canvas, 0, 0);
return !canvas.hidden && new Uint32Array(copy.getImageData(0, 0, width, height).data.buffer).includes(pixel);
"""
# From now on, each answer of the demo has higher terms.
RAISE_TERMS = """const {fetch} = window;
let term = 100;
window.fetch = async (...request) => new Response((await (await fetch(...request)).text()).replace(/"term":\\d+/g, `"term":${++term}`));
"""
# Pads the first part of the timeline, holds the next one back until endHistory(), and counts the frames since.
LONG_HISTORY = """{
const {fetch, setInterval} = window, ended = new Promise(end => { window.endHistory = end; });
let held = false;
window.drawn = 0;
window.setInterval = (draw, ms) => setInterval(() => { draw(); if (held) ++window.drawn; }, ms);
window.fetch = async (address, options) => {
    if (/after=-1/.test(address)) return new Response(' '.repeat(200000) + await (await fetch(address)).text());
    held ||= /after=/.test(address);
    if (held) await ended;
    return fetch(address, options);
};
}"""


class Lab(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        require_browser()

    def test_kills_show_the_failure_and_the_recovery(self):
        with Demo(layout='3+1+1', env=environment()) as demo, LabBrowser(demo) as browser:
            browser.open()
            demo.wait_sales()
            browser.find('.frontend .cached i')
            browser.find('.replica .log .committed.buy')
            first = wait_until(lambda: browser.run('return document.querySelector(".catalog .replica.leader")?.dataset.name'))
            browser.click('.process', first)
            browser.click('.actions .button', 'Kill')
            browser.find('.process.dead', first)
            browser.find('.events .action', f'{first} was killed')
            browser.find('.sentence', f'{first} is dead. 2 of 3 are a majority, so the shop sells.')
            browser.find('.events .result', 'customers waited at most')

            second = demo.leader('catalog')
            demo.do(f'kill {second}')
            browser.find('.sentence.bad', 'The catalog has no majority: 1 of 3. Nothing can be sold.')
            browser.find('.process.candidate .timer')
            demo.do(f'restart {second}')
            browser.click('.actions .button', 'Restart')
            browser.find('.events .repair', f'{first} was restarted')
            browser.find('.sentence.good', 'All is well')
            demo.wait_sales()
            browser.click('header .button', 'Stop the customers')
            read = 'return [...document.querySelectorAll(".counts dd")].map(part => Number(part.textContent.replace(",", "")))'
            bought, sold, *damage = wait_until(lambda: (counts := browser.run(read))[0] == demo.state()['purchases']['confirmed'] == counts[1] and counts)
            self.assertGreaterEqual(bought, 40)
            self.assertEqual((bought, [0, 0, 0]), (sold, damage))
            self.assertEqual([], browser.errors())
            demo.end()

    def test_a_link_is_cut_and_its_detour_is_drawn(self):
        with Demo('--customers=1', layout='1+1+1') as demo, LabBrowser(demo) as browser:
            browser.open()
            demo.wait_sales(1)
            browser.click('.actions .button', 'Cut a link')
            browser.click('.process', 'frontend-0')
            browser.click('.process', 'catalog-0')
            browser.click('.actions .button', 'Cut')
            browser.find('.sentence', 'frontend-0 reaches catalog-0 only through order-0.')
            browser.find('.events', 'frontend-0 reaches catalog-0 through order-0')
            wait_until(lambda: browser.run(HAS_COLOUR, '--detour') and browser.run(HAS_COLOUR, '--bad'), what='the detour and the cut')
            browser.click('.actions .button', 'Heal the network')
            browser.find('.sentence.good', 'All is well')
            wait_until(lambda: not browser.run(HAS_COLOUR, '--detour'), what='the end of the detour')
            self.assertEqual([], browser.errors())

    def test_time_stops_and_goes_back_and_a_request_is_followed(self):
        with Demo(layout='1+1+1', env=environment('[cache]\nlease-ms = 8000')) as demo, LabBrowser(demo) as browser:
            browser.open()
            browser.find('.stage')
            demo.wait_sales(5)
            self.assertRegex(wait_until(lambda: browser.run(CLICK_ON_A_DOT), what='a dot'), r'^\S+ to \S+: \w')
            stopped = browser.find('.counts').text
            demo.wait_sales(10)
            self.assertEqual(stopped, browser.find('.counts').text)
            browser.click('.controls .button', 'Back to the present')
            wait_until(lambda: browser.find('.counts').text != stopped, what='the present')
            self.assertRegex(browser.driver.execute_async_script(STEP_BACK, 'customers to frontend-0: Buy'), r'Buy book \d. The key \w{8} names')

            browser.click('.tabs button', 'Follow')
            browser.click('.follow .button', 'One purchase')
            browser.find('.sequence')
            self.assertEqual(['request', 'invalidation', 'log', 'majority', 'answer'], [phase.text for phase in browser.all('.sequence .begins b')])
            browser.press('arrow_right')
            browser.find('.step', 'customers to frontend-0: Buy book 2. The key lab-1 names this purchase')
            browser.press('arrow_right')
            browser.find('.step', 'frontend-0 to order-0: Buy book 2.')
            self.assertEqual([], browser.errors())

    def test_a_refused_vote_has_a_reason(self):
        """Of five voters, only the tie-breaker and a server that lacks entries remain."""
        with Demo('--customers=1', layout='4+1+1') as demo, LabBrowser(demo) as browser:
            browser.open()
            demo.wait_sales(1)
            browser.click('.actions .button', 'Split the network')
            browser.click('.process', 'catalog-0')
            browser.click('.actions .button', 'Split')
            browser.find('.replica.split-off', 'catalog-0')
            demo.wait(lambda p, _: p['frontend-0']['catalog']['commit'] > p['catalog-0']['catalog']['last'] + 2, 'more entries')
            for number in (1, 2, 3):
                demo.do(f'kill catalog-{number}')
            for kind in ('purchases', 'reads', 'invalidations', 'replication'):
                browser.click('.legend button', kind)
            browser.click('.actions .button', 'Heal the network')
            browser.find('.sentence', 'The catalog has no majority: 2 of 5.')
            refusal = 'frontend-0 to catalog-0: No vote: my log has entries that yours lacks.'
            wait_until(lambda: self.finds_in_the_past(browser, refusal), what='a refused vote')
            self.assertEqual([], browser.errors())

    @staticmethod
    def finds_in_the_past(browser, text):
        found = browser.driver.execute_async_script(STEP_BACK, text) == text
        browser.click('.controls .button', 'Back to the present')
        return found

    def test_a_recording_of_an_earlier_release(self):
        process = {'running': True, 'paused': False, 'connected': True, 'delay_ms': 0, 'ready': True}
        lines = [{'shop': '', 'processes': [{'role': role, 'id': 0} for role in ('frontend', 'order', 'catalog')], 'message_kinds': ['purchase']},
                 {'time_ms': 100, 'processes': [process, {**process, 'leads': {'order': 1}}, {**process, 'leads': {'catalog': 4}}],
                  'messages': [[0, 3, 0, 0, 0, 0]], 'events': [],
                  'purchases': {'confirmed': 0, 'waiting_ms': 0, 'checked': {'bought': 0, 'sold': 0, 'lost': 0, 'extra': 0}}}]
        file = Path(self.enterContext(tempfile.TemporaryDirectory())) / 'lesson'
        file.write_text(''.join(json.dumps(line) + '\n' for line in lines))
        with Demo(f'--replay={file}', layout='1+1+1') as demo, LabBrowser(demo) as browser:
            browser.open()
            browser.find('.sentence', 'catalog-0 leads the catalog')
            browser.click('.controls .button', 'Stop')
            self.assertEqual('customers to frontend-0: purchase', browser.driver.execute_async_script(STEP_BACK, 'purchase'))
            self.assertEqual([], browser.errors())

    def test_sales_end_only_when_the_frontends_miss_the_order_servers(self):
        up = {'running': True, 'paused': False, 'connected': True, 'delay_ms': 0, 'ready': True}
        dead = {**up, 'running': False, 'ready': False}
        roles = [('frontend', 0), ('catalog', 0), ('order', 0), ('order', 1), ('order', 2)]
        lines = [{'shop': '', 'processes': [{'role': role, 'id': n} for role, n in roles], 'message_kinds': []}]
        for time_ms, is_ready in ((0, True), (60_000, False)):
            lines.append({'time_ms': time_ms, 'messages': [], 'events': [],
                          'processes': [{**up, 'ready': is_ready}, {**up, 'leads': {'catalog': 1}}, up, dead, dead],
                          'purchases': {'confirmed': 0, 'waiting_ms': 0, 'checked': {'bought': 0, 'sold': 0, 'lost': 0, 'extra': 0}}})
        file = Path(self.enterContext(tempfile.TemporaryDirectory())) / 'lesson'
        file.write_text(''.join(json.dumps(line) + '\n' for line in lines))
        with Demo(f'--replay={file}', layout='1+1+1') as demo, LabBrowser(demo) as browser:
            browser.open()
            browser.find('.sentence.bad', 'no majority: 1 of 3. Sales end when the frontends notice that.')
            browser.run('document.querySelector(".track canvas").dispatchEvent(new PointerEvent("pointerdown", {clientX: 9999}))')
            browser.find('.sentence.bad', 'no majority: 1 of 3. Nothing can be sold.')

    def test_the_history_is_not_shown_as_the_present(self):
        with Demo('--customers=1', layout='1+1+1', env=environment()) as demo, LabBrowser(demo) as browser:
            demo.wait_sales(1)
            browser.run_first(LONG_HISTORY)
            browser.open()
            wait_until(lambda: browser.run('return window.drawn') > 1, what='two frames')
            browser.find('.opening')
            self.assertEqual([], browser.all('.sentence'))
            browser.run('window.endHistory()')
            browser.find('.sentence')

    def test_a_starved_demo_says_so_and_has_not_ended(self):
        with Demo('--customers=1', layout='1+1+1', env=environment()) as demo, LabBrowser(demo) as browser:
            demo.wait_sales(1)
            browser.open()
            browser.click('aside .main', 'Take a lesson')
            browser.find('.lessons', 'needs exactly 3 catalog servers')
            demo.process.send_signal(signal.SIGSTOP)
            browser.find('.overload', 'answers late. Close other programs')
            self.assertEqual([], browser.all('.ended'))
            demo.process.send_signal(signal.SIGCONT)
            wait_until(lambda: not browser.all('.overload'), what='the end of the warning')
            browser.run(RAISE_TERMS)
            browser.find('.overload', 'elections without a fault')
            demo.process.kill()
            browser.find('.ended')

    def test_accessibility(self):
        axe = axe_script()
        with Demo('--customers=1', layout='3+1+1', env=environment()) as demo, LabBrowser(demo) as browser:
            demo.wait_sales(1)
            browser.open()
            browser.click('.process', 'catalog-1')
            browser.click('.controls .button', 'Stop')
            self.assertEqual([], browser.violations(axe))
            browser.click('.tabs button', 'Lessons')
            browser.click('.lessons button', 'A write on every replica')
            browser.click('.onward .button', 'Buy a copy')
            browser.find('.sequence')
            self.assertEqual([], browser.violations(axe))


if __name__ == '__main__':
    unittest.main()
