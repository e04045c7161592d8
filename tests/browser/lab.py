"""A browser at the lab's page."""
from browser import Browser
from support.shop import TEST_ALL, wait_until

# Without a graphics card, the page's 30 frames a second keep a core busy.
FEW_FRAMES = '{const every = setInterval; window.setInterval = (draw, ms) => every(draw, 10 * ms)}'


class LabBrowser(Browser):
    def __init__(self, demo):
        super().__init__(f'http://{demo.address}', height=720)
        if not TEST_ALL:
            self.run_first(FEW_FRAMES)


def take_step(browser):
    """Takes the next step of the open lesson, and returns its text."""
    def shown():
        return browser.run("""const lesson = document.querySelector('.lesson[aria-busy=false]');
            const text = lesson?.querySelector('[role=alert]') ?? lesson?.querySelector('.outcome');
            return lesson && [text?.textContent ?? '']""")
    before = wait_until(shown, what='the lesson')
    browser.click('.onward .main')
    text, = wait_until(lambda: (now := shown()) != before and now, what=f'the step after {before}')
    assert 'The lesson cannot go on' not in text, f'{text} After: {before}'
    return text


def totals(browser):
    """The counts "bought" and "sold"."""
    return browser.run("""return [...document.querySelectorAll('.counts dd')].slice(0, 2)
        .map(one => Number(one.textContent.replace(',', '')))""")


def counts(browser):
    """The damage that the page shows."""
    return browser.run("""return Object.fromEntries([...document.querySelectorAll('.counts :is(.right, .wrong)')]
        .map(one => [one.firstChild.textContent, Number(one.lastChild.textContent)]))""")
