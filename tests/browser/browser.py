"""A headless Chromium for the tests of the web pages."""
import json
import os
import shutil
import socket
import threading
import unittest

from support.http import split
from support.shop import TEST_ALL, TIMEOUT_S, wait_until

try:
    from selenium import webdriver
    from selenium.common.exceptions import (ElementClickInterceptedException, ElementNotInteractableException,
                                            StaleElementReferenceException, WebDriverException)
    from selenium.webdriver.chrome.service import Service
    from selenium.webdriver.common.action_chains import ActionChains
    from selenium.webdriver.common.keys import Keys
except ImportError:
    webdriver = None

# Fewer processes, and no emulated graphics card. Pages load with much less CPU when they reuse their frame.
OPTIONS = ('--no-sandbox', '--disable-gpu', '--disable-software-rasterizer', '--in-process-gpu', '--disable-dev-shm-usage',
           '--enable-features=NetworkServiceInProcess2', '--disable-features=RenderDocument', '--lang=en-US')
# Chromium logs these when a server is away or refuses, as some tests want it.
EXPECTED_FAILURES = ('Failed to load resource: the server responded with a status of', 'net::ERR_')
# ChromeDriver reports these instead of a stale element when another document replaces the page during a command.
PAGE_REPLACED = ('does not belong to the document', 'aborted by navigation')
# With BROWSER_DELAY_SEED, requests and answers come late at random, as on a busy machine.
DELAYS = '''(seed => {
    const random = () => (seed = seed * 48271 % 2147483647) / 2147483647;
    const {fetch} = window, some = ms => random() < 0.5 ? 0 : ms * random();
    const late = () => new Promise(resolve => setTimeout(resolve, some(1500)));
    window.fetch = (...request) => random() < 0.5 ? late().then(() => fetch(...request)) : fetch(...request).finally(late);
})'''
VISIBLE = r'''const [selector, text] = arguments;
return [...document.querySelectorAll(selector)].filter(element => {
    const drawn = element.closest('select') ?? element, {width, height} = drawn.getBoundingClientRect();
    return width > 0 && height > 0 && drawn.checkVisibility({opacityProperty: true, visibilityProperty: true})
        && (element.innerText ?? '').replace(/\s+/g, space => space.includes('\n') ? '\n' : ' ').includes(text);
})'''
# The page may move or disable an element after ChromeDriver has located it. The click then does nothing, and `unclicked` stays.
AIM = '''window.unclicked = arguments[0];
unclicked.scrollIntoView({block: 'center'});    // away from the header, which stays at the top
addEventListener('click', window.check_click ??= event => {
    if (!unclicked || (unclicked.closest('select') ?? unclicked).contains(event.target)) return unclicked = null;
    event.preventDefault();
    event.stopImmediatePropagation();
}, {capture: true})'''


def require_browser():
    """Skips the test where there is no browser."""
    if webdriver is None:
        raise unittest.SkipTest('there is no selenium here: apt install python3-selenium, or scripts/setup')
    if not shutil.which('chromedriver'):
        raise unittest.SkipTest('there is no chromedriver here: apt install chromium chromium-driver, or scripts/setup')


class Browser:
    """`page` is the address of a shop, without a path."""

    def __init__(self, page, width=1280, height=900, arguments=()):
        require_browser()
        self.page = page
        options = webdriver.ChromeOptions()
        # The shell is Chromium without its user interface and services.
        if not TEST_ALL and (shell := shutil.which('chromium-headless-shell', path='/usr/lib/chromium')):
            options.binary_location = shell
            options.add_argument('--enable-bfcache')    # Back shows a page as it was left, as in other browsers
        else:
            options.add_argument('--headless=new')
        for option in (*OPTIONS, *arguments):
            options.add_argument(option)
        options.set_capability('goog:loggingPrefs', {'browser': 'ALL'})
        self.driver = webdriver.Chrome(options=options, service=Service(shutil.which('chromedriver')))
        self.driver.set_page_load_timeout(TIMEOUT_S)
        self.driver.set_script_timeout(TIMEOUT_S)
        self.resize(width, height)
        self.emulate()
        if seed := os.environ.get('BROWSER_DELAY_SEED'):
            self.run_first(f'{DELAYS}(({int(seed)} * 100003 + location.href.length) * 7919 % 2147483646 + 1)')

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.driver.quit()

    def resize(self, width, height):
        self.driver.execute_cdp_cmd('Emulation.setDeviceMetricsOverride',
                                    {'width': width, 'height': height, 'deviceScaleFactor': 1, 'mobile': width < 500})

    def emulate(self, scheme='light', media=''):
        features = [{'name': 'prefers-color-scheme', 'value': scheme}, {'name': 'prefers-reduced-motion', 'value': 'reduce'}]
        self.driver.execute_cdp_cmd('Emulation.setEmulatedMedia', {'media': media, 'features': features})

    def run_first(self, script):
        """Runs the script in every later page, before the page's own."""
        self.driver.execute_cdp_cmd('Page.addScriptToEvaluateOnNewDocument', {'source': script})

    def open(self, path='/'):
        self.driver.get(self.page + path)

    def back(self):
        self._wait_active()
        self.driver.back()

    def forward(self):
        self._wait_active()
        self.driver.forward()

    def refresh(self):
        self._wait_active()
        self.driver.refresh()

    def save_screenshot(self, path):
        self._wait_active()
        self.driver.save_screenshot(path)

    def _wait_active(self):
        """Back, Forward, Reload and screenshots fail until Chromium has made a loaded page the active one."""
        def active():
            try:
                return self.driver.execute_cdp_cmd('Page.getNavigationHistory', {})
            except WebDriverException as error:
                if any(part in str(error) for part in ('Not attached to an active page', *PAGE_REPLACED)):
                    return None
                raise
        wait_until(active, what='an active page')

    def all(self, selector, text=''):
        """The visible elements that match and contain the text."""
        return self._ask(VISIBLE, selector, text)

    def _ask(self, script, *arguments):
        """Like run(), but empty if the page is replaced meanwhile."""
        try:
            return self.run(script, *arguments) or []
        except StaleElementReferenceException:      # drawn again meanwhile
            return []
        except WebDriverException as error:
            if any(part in str(error) for part in PAGE_REPLACED):
                return []
            raise

    def find(self, selector, text=''):
        """The first of them, as soon as there is one."""
        try:
            return wait_until(lambda: self._ask(VISIBLE + '[0]', selector, text), what=f'{selector} with "{text}"')
        except AssertionError as error:
            error.add_note(self.run('return `${location} shows:\\n${document.body.innerText.slice(0, 2000)}`'))
            raise

    def click(self, selector, text=''):
        def clicked():
            element = self.find(selector, text)
            try:
                self.run(AIM, element)
                element.click()
            except (ElementClickInterceptedException, ElementNotInteractableException, StaleElementReferenceException):
                return False
            return not self._ask('return Boolean(window.unclicked)')
        wait_until(clicked, what=f'a click on {selector} with "{text}"')

    def type(self, selector, text):
        """Replaces the text in a field."""
        self.find(selector).send_keys(Keys.CONTROL, 'a', Keys.NULL, text)

    def sheets(self) -> list[str]:
        """The text of each paper on the page, in one line, as soon as there is one."""
        script = 'return [...document.querySelector(".sheets")?.shadowRoot.children ?? []].map(sheet => sheet.innerText)'
        return [' '.join(text.split()) for text in wait_until(lambda: self.run(script), what='a paper')]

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

    def violations(self, axe):
        """What the script `axe` finds up to WCAG 2.2, in light and in dark colours. Only TEST_ALL repeats the rules that ignore colours."""
        script = """return axe.run({resultTypes: ['violations'], rules: {'target-size': {enabled: true}}, ...arguments[0]})
            .then(found => found.violations.map(rule => [rule.id, rule.nodes.map(node => node.html)]))"""
        if not self.run('return "axe" in window'):
            self.driver.execute_cdp_cmd('Runtime.evaluate', {'expression': axe})
        found = []
        for scheme, options in (('dark', {} if TEST_ALL else {'runOnly': ['color-contrast', 'link-in-text-block'], 'rules': {}}), ('light', {})):
            self.emulate(scheme)
            found += [(scheme, *violation) for violation in self.run(script, options)]
        return found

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
