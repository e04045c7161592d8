"""A headless Chromium for the tests of the web pages."""
import json
import os
import shutil
import socket
import threading
import unittest

from support.http import split
from support.shop import wait_until

try:
    from selenium import webdriver
    from selenium.common.exceptions import ElementClickInterceptedException, StaleElementReferenceException, WebDriverException
    from selenium.webdriver.chrome.service import Service
    from selenium.webdriver.common.action_chains import ActionChains
    from selenium.webdriver.common.by import By
    from selenium.webdriver.common.keys import Keys
except ImportError:
    webdriver = None

# Chromium logs these when a server is away or refuses, as some tests want it.
EXPECTED_FAILURES = ('Failed to load resource: the server responded with a status of', 'net::ERR_')
# ChromeDriver reports these instead of a stale element when another document replaces the page during a command.
PAGE_REPLACED = ('does not belong to the document', 'aborted by navigation')
# With BROWSER_DELAY_SEED, requests, answers and Preact's effects come late at random, as on a busy machine.
DELAYS = '''(seed => {
    const random = () => (seed = seed * 48271 % 2147483647) / 2147483647;
    const {fetch, setTimeout} = window, some = ms => random() < 0.5 ? 0 : ms * random();
    const late = () => new Promise(resolve => setTimeout(resolve, some(1500)));
    window.fetch = (...request) => random() < 0.5 ? late().then(() => fetch(...request)) : fetch(...request).finally(late);
    window.setTimeout = (call, ms = some(200)) => setTimeout(call, ms);
})'''


def require_browser():
    """Skips the test where there is no browser."""
    if webdriver is None:
        raise unittest.SkipTest('there is no selenium here: apt install python3-selenium, or scripts/setup')
    if not shutil.which('chromedriver'):
        raise unittest.SkipTest('there is no chromedriver here: apt install chromium chromium-driver, or scripts/setup')


class Browser:
    """`page` is the address of a shop, without a path."""

    def __init__(self, page, width=1280, height=900, dark=False):
        require_browser()
        self.page = page
        options = webdriver.ChromeOptions()
        for option in ('--headless=new', '--no-sandbox', '--disable-gpu', '--disable-dev-shm-usage', '--lang=en-US'):
            options.add_argument(option)
        options.set_capability('goog:loggingPrefs', {'browser': 'ALL'})
        self.driver = webdriver.Chrome(options=options, service=Service(shutil.which('chromedriver')))
        self.driver.set_page_load_timeout(120)
        self.driver.execute_cdp_cmd('Emulation.setDeviceMetricsOverride',
                                    {'width': width, 'height': height, 'deviceScaleFactor': 1, 'mobile': width < 500})
        scheme = {'name': 'prefers-color-scheme', 'value': 'dark' if dark else 'light'}
        self.driver.execute_cdp_cmd('Emulation.setEmulatedMedia', {'features': [scheme]})
        if seed := os.environ.get('BROWSER_DELAY_SEED'):
            source = f'{DELAYS}(({int(seed)} * 100003 + location.href.length) * 7919 % 2147483646 + 1)'
            self.driver.execute_cdp_cmd('Page.addScriptToEvaluateOnNewDocument', {'source': source})

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.driver.quit()

    def open(self, path='/'):
        self.driver.get(self.page + path)

    def all(self, selector, text=''):
        """The visible elements that match and contain the text."""
        try:
            return [e for e in self.driver.find_elements(By.CSS_SELECTOR, selector) if text in e.text and e.is_displayed()]
        except StaleElementReferenceException:      # drawn again meanwhile
            return []
        except WebDriverException as error:
            if any(part in str(error) for part in PAGE_REPLACED):
                return []
            raise

    def find(self, selector, text=''):
        """The first of them, as soon as there is one."""
        return wait_until(lambda: next(iter(self.all(selector, text)), None), what=f'{selector} with "{text}" on {self.driver.current_url}')

    def click(self, selector, text=''):
        def clicked():
            element = self.find(selector, text)
            try:
                self.run('arguments[0].scrollIntoView({block: "center"})', element)     # away from the header, which stays at the top
                element.click()
            except (ElementClickInterceptedException, StaleElementReferenceException):      # moved or drawn again, and not clicked
                return False
            return True
        wait_until(clicked, what=f'a click on {selector} with "{text}"')

    def type(self, selector, text):
        """Replaces the text in a field."""
        self.find(selector).send_keys(Keys.CONTROL, 'a', Keys.NULL, text)

    def put_in_cart(self, path):
        """Adds the book at this path to the cart, and goes to the cart."""
        self.open(path)
        self.click('.actions .button', 'Add to cart')
        self.click('.actions a', 'Go to the cart')
        self.find('.summary button')

    def wait_answer(self, target, count=1):
        """Waits until this page has had so many answers from an address that ends with `target`."""
        script = 'return performance.getEntriesByType("resource").filter(entry => entry.name.endsWith(arguments[0])).length'
        wait_until(lambda: self.run(script, target) >= count, what=f'answer {count} from {target}')

    def forget(self):
        """Leaves the page, and empties the storage of the origin and the list of errors."""
        self.open('/healthz')
        self.run('localStorage.clear(); sessionStorage.clear()')
        self.errors()

    def stored(self, name, path='/'):
        """What the shop at this path has in localStorage; None if there is nothing."""
        return self.run('return JSON.parse(localStorage.getItem(arguments[0]))', f'bookstored:{path}{name}')

    def store(self, name, value):
        self.run('localStorage.setItem(arguments[0], arguments[1])', name, json.dumps(value))

    def now_ms(self):
        return self.run('return Date.now()')

    def press(self, key, until=None):
        """Presses a key once, or until the focus is on an element with that name."""
        focus = 'const e = document.activeElement; return e.ariaLabel ?? e.innerText ?? ""'
        for _ in range(60):
            ActionChains(self.driver).send_keys(getattr(Keys, key.upper())).perform()
            if until in (None, self.run(focus).strip()):
                return
        raise AssertionError(f'the key {key} does not lead to "{until}"')

    def run(self, script, *arguments):
        return self.driver.execute_script(script, *arguments)

    def errors(self, expected=()):
        """What the browser's console has complained about since the last call."""
        return [entry['message'] for entry in self.driver.get_log('browser')
                if entry['level'] in ('WARNING', 'SEVERE') and not any(part in entry['message'] for part in expected)]


class Relay:
    """A load balancer: passes each connection to the first of the servers that accepts it."""

    def __init__(self, port, addresses):
        self.addresses = addresses
        self.server = socket.create_server(('127.0.0.1', port))
        self.page = f'http://127.0.0.1:{port}'
        threading.Thread(target=self._accept, daemon=True).start()

    def close(self):
        self.server.close()

    def _accept(self):
        while True:
            try:
                client, _ = self.server.accept()
            except OSError:
                return
            threading.Thread(target=self._serve, args=(client,), daemon=True).start()

    def _serve(self, client):
        for address in self.addresses:
            try:
                server = socket.create_connection(split(address), 5)
            except OSError:
                continue
            server.settimeout(None)
            threading.Thread(target=self._copy, args=(server, client), daemon=True).start()
            return self._copy(client, server)
        client.close()

    @staticmethod
    def _copy(source, target):
        try:
            while data := source.recv(65536):
                target.sendall(data)
        except OSError:
            pass
        for end in (source, target):
            try:
                end.shutdown(socket.SHUT_RDWR)
            except OSError:
                pass
            end.close()
