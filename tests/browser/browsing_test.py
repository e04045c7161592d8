"""A large catalogue: every topic can be reached, and the browser's buttons lead back to the same place."""
import unittest

from browser import Browser, require_browser
from support.shop import Shop, wait_until

TOPICS = [f'{name} {kind}' for name in ('Art', 'Cooking', 'Crime', 'Gardening', 'History', 'Music', 'Poetry', 'Science',
                                        'Travel') for kind in ('classics', 'for children', 'today')]
# The names of the topics whose middle a click would hit.
REACHABLE = '''return [...document.querySelectorAll('.chip')].filter(chip => {
    const {x, y, width, height} = chip.getBoundingClientRect();
    return document.elementFromPoint(x + width / 2, y + height / 2) === chip;
}).map(chip => chip.textContent)'''


def books_of(topics, count):
    return [{'id': number, 'title': f'Volume {number}', 'topic': topics[number % len(topics)], 'cost': 900, 'stock': 9}
            for number in range(1, count + 1)]


def new_shop(books):
    return Shop(catalogs=1, orders=1, frontends=1, books=books)


class Browsing(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        require_browser()
        cls.shop = cls.enterClassContext(new_shop(books_of(TOPICS, 1100)))
        cls.shop.start()
        cls.browser = cls.enterClassContext(Browser(f'http://{cls.shop.frontend().address}', width=1366, height=768))

    def setUp(self):
        self.browser.forget()

    def wait_books(self, count):
        script = 'return document.querySelectorAll(".book").length'
        wait_until(lambda: self.browser.run(script) == count, what=f'{count} books')

    def scroll_far(self, path):
        """Shows 144 books with number 120 in the window. Returns a function that waits for this same view."""
        browser = self.browser
        browser.open(path)
        for count in (48, 96):
            self.wait_books(count)
            browser.click('.more .button')
        self.wait_books(144)
        browser.run('document.querySelector("[href=\'?book=120\']").scrollIntoView({block: "center"})')
        place = 'return document.querySelector("[href=\'?book=120\']")?.parentNode.getBoundingClientRect().top ?? -1'
        top = browser.run(place)

        def wait_same_view():
            self.wait_books(144)
            wait_until(lambda: abs(browser.run(place) - top) < 2, what='the same place')
        return wait_same_view

    def test_back_and_reload_show_the_same_list_at_the_same_place(self):
        browser = self.browser
        for path in ('/', '/?q=volume'):
            with self.subTest(path=path):
                wait_same_view = self.scroll_far(path)
                browser.find('[href="?book=120"]').click()
                browser.find('h1', 'Volume 120')
                browser.back()
                wait_same_view()
                self.assertEqual('?book=120', browser.run('return document.activeElement.search'))
                browser.refresh()
                wait_same_view()
                browser.forward()
                browser.find('h1', 'Volume 120')
                browser.refresh()
                browser.click('.book-page a')       # another list in between
                self.wait_books(41)
                browser.run('history.go(-2)')
                wait_same_view()
                browser.open('/healthz')
                browser.back()
                wait_same_view()

    def test_the_list_is_read_again_after_back_and_a_link_begins_anew(self):
        browser = self.browser
        wait_same_view = self.scroll_far('/')
        browser.find('[href="?book=120"]').click()
        browser.find('h1', 'Volume 120')
        self.shop.patch('/v1/books/120', {'cost': 777})
        browser.back()
        browser.find('.book:has([href="?book=120"])', '$7.77')
        wait_same_view()
        browser.click('.top .name')
        self.wait_books(48)

    def test_a_list_longer_than_one_request_allows(self):
        self.browser.open()
        self.wait_books(48)
        self.browser.run('history.replaceState({pages: 22}, "")')
        self.browser.refresh()
        self.wait_books(1056)
        self.browser.click('.more .button')
        self.wait_books(1100)
        self.assertEqual([], self.browser.all('.more .button'))

    def test_drawn_covers_differ_and_the_cart_draws_the_same(self) -> None:
        browser = self.browser
        covers = 'return [...document.querySelectorAll(".cover")].map(cover => cover.className)'
        browser.open()
        browser.click('.book:has([href="?book=43"]) button')
        drawn = browser.run(covers)
        self.assertEqual(48, len(set(drawn)))
        browser.click('.top a', 'Cart')
        browser.find('.line .cover')
        self.assertEqual([drawn[42]], browser.run(covers))

    def test_all_topics_show_on_a_laptop(self):
        self.browser.open()
        self.browser.find('.chip')
        self.assertEqual(['All books', *TOPICS], self.browser.run(REACHABLE))

    def test_a_phone_swipes_to_the_last_topic(self):
        with Browser(self.browser.page, width=375, height=667) as phone:
            phone.open()
            y = phone.find('.chip').rect['y'] + 10
            self.assertEqual(375, phone.run('return document.documentElement.scrollWidth'))
            phone.driver.execute_cdp_cmd('Input.synthesizeScrollGesture',
                                         {'x': 200, 'y': y, 'xDistance': -9000, 'speed': 50_000})
            wait_until(lambda: TOPICS[-1] in phone.run(REACHABLE), what='the last topic')
            phone.click('.chip', TOPICS[-1])
            phone.refresh()
            wait_until(lambda: TOPICS[-1] in phone.run(REACHABLE), what='the chosen topic')

    def test_hundreds_of_topics(self):
        topics = [f'Topic {number:03}' for number in range(250)]
        with new_shop(books_of(topics, 250)) as shop:
            shop.start()
            self.browser.driver.get(f'http://{shop.frontend().address}/')
            self.browser.click('.topics .button', 'More topics')
            self.browser.click('.chip[href="?topic=Topic%20249"]')
            self.wait_books(1)
            self.browser.driver.get(f'http://{shop.frontend().address}/?topic=Topic+249')     # as earlier releases link
            wait_until(lambda: 'Topic 249' in self.browser.run(REACHABLE), what='the chosen topic')

    def test_parameters_of_other_programs_are_ignored(self):
        for path in ('/?utm_campaign=50%-off', '/?fbclid=%E9&x=%#50%-off'):
            with self.subTest(path=path):
                self.browser.open(path)
                self.browser.click('[href="?book=1"]')
                self.browser.find('h1', 'Volume 1')
                self.browser.back()
                self.wait_books(48)
                self.assertEqual([], self.browser.errors())


if __name__ == '__main__':
    unittest.main()
