"""A browser at the back office, used as the staff uses it."""
import re
import time

from browser import Browser
from support.shop import wait_until

SHIFT = 8


def isbn(number):
    """An ISBN-13 with the right check digit."""
    digits = f'9786{number:08}'
    return digits + str(-sum(int(digit) * (3 if index % 2 else 1) for index, digit in enumerate(digits)) % 10)


class Office(Browser):
    """`page` is the address of a shop, with its path but without the last slash."""
    key_time = time.time() + 86_400     # far from the times of the keys that WebDriver presses

    def join(self, link):
        self.driver.get(link)
        self.click('.join')
        self.find('.office nav')

    def enter_token(self, token):
        if not self.find('.sign-in details').get_property('open'):
            self.click('.sign-in summary')
        self.type('#token', token + '\n')

    def sign_in(self, token):
        self.enter_token(token)
        self.find('.office nav')

    def go(self, label):
        self.click('.office nav a', label)

    def open_book(self, item):
        self.open(f'/office?book={item}')
        self.find('.movements tbody tr')

    def fill(self, **texts):
        for name, text in texts.items():
            self.type(f'[name={name}]', text)

    def value(self, name):
        return self.find(f'[name={name}]').get_property('value')

    def scan(self, *codes, layout=None, gap_ms=4):
        """Types as a scanner does, into whatever has the focus.
        `layout` maps its characters to those that the computer makes of them."""
        for code in codes:
            self.strike(code + '\r', gap_ms, layout or {})

    def strike(self, text, gap_ms=200, layout={}):
        """Presses keys after a pause. They carry their own times, so a busy machine does not change their speed."""
        self.key_time += 1
        for letter in text:
            self.key_time += gap_ms / 1000
            place = {'-': 'Minus', ' ': 'Space'}.get(letter, ('Digit' if letter.isdigit() else 'Key') + letter.upper())
            made = layout.get(letter, letter)
            key = {'key': made, 'code': place, 'text': made, 'modifiers': SHIFT * letter.isupper()}
            if letter == '\r':
                key.update(key='Enter', code='Enter', windowsVirtualKeyCode=13)
            for kind in ('keyDown', 'keyUp') if letter == ' ' else ('keyDown',):    # a blank acts when it is released
                self.driver.execute_cdp_cmd('Input.dispatchKeyEvent', {'type': kind, 'timestamp': self.key_time, **key})

    def keys(self, text):
        """Types as a person does, who pauses before Enter."""
        for part in re.split('(\n)', text):
            if part == '\n':
                self.strike('\r')
            elif part:
                self.driver.switch_to.active_element.send_keys(part)

    def type(self, selector, text):
        first, enter, rest = text.partition('\n')
        super().type(selector, first)
        self.keys(enter + rest)

    def run_offline(self, is_offline):
        self.driver.execute_cdp_cmd('Network.enable', {})
        network = {'offline': is_offline, 'latency': 0, 'downloadThroughput': -1, 'uploadThroughput': -1}
        self.driver.execute_cdp_cmd('Network.emulateNetworkConditions', network)

    def wait_lines(self, expected):
        """Waits until the scanned list has these (first line of text, copies), the latest first."""
        script = '''return [...document.querySelectorAll('.scanned li')].map(
            line => [line.querySelector('a, .number').textContent, Number(line.querySelector('input').value)])'''
        wait_until(lambda: [tuple(line) for line in self.run(script)] == expected, what=f'the lines {expected}')

    def upload(self, file, purpose='catalogue'):
        self.go('Upload')
        self.click(f'[name=purpose][value={purpose}]')
        self.choose_file(file)

    def choose_file(self, file):
        self.find('.drop').find_element('css selector', 'input').send_keys(str(file))

    def counts(self):
        """The preview's numbers of new, different, same and refused rows."""
        self.find('.counts')
        return [int(figure.text.replace(',', '')) for figure in self.all('.counts .figure')]

    def double_click(self, selector, text):
        script = 'for (const detail of [1, 1, 2]) arguments[0].dispatchEvent(new MouseEvent("click", {detail}))'
        self.run(script, self.find(selector, text))
