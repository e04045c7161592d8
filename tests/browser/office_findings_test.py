"""The back office tells the owner what is wrong, and when the last backup was made."""
import json
import unittest

from browser import EXPECTED_FAILURES, require_browser
from office import Office
from support.shop import Shop, wait_until

SETTINGS = '[shop]\nlocale = de-DE\n[checkout]\npayment = later\ndelivery = pickup 0\nunpaid-max = 1\n'
# Answers GET /v1/findings in the shop's place, with what a test has stored.
REPLACE = '''{
    const {fetch} = window, answer = JSON.parse(localStorage.getItem('answer'));
    window.fetch = (path, ...rest) => {
        if (path !== 'v1/findings') return fetch(path, ...rest);
        window.asked = true;
        return answer ? Promise.resolve(new Response(answer.body, answer)) : fetch(path, ...rest);
    };
}'''


class Findings(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        require_browser()
        cls.shop = cls.enterClassContext(Shop(1, 1, 1, credentials=True, settings=SETTINGS))
        cls.shop.start()
        customer = {'name': 'A Reader', 'email': 'reader@mail.example'}
        order = {'lines': [{'item': 1, 'quantity': 1}], 'customer': customer}
        assert cls.shop.post('/v1/checkouts', order).status == 201
        cls.office = cls.enterClassContext(Office(f'http://{cls.shop.frontend().address}'))
        cls.office.run_first(REPLACE)

    def setUp(self):
        self.office.forget()
        self.office.open('/office')
        self.office.sign_in(self.shop.administrator['Authorization'].split()[1])

    def tearDown(self):
        self.assertEqual([], self.office.errors(EXPECTED_FAILURES))

    def answer(self, status, body):
        self.office.store('answer', {'status': status, 'body': json.dumps(body)})
        self.office.refresh()
        self.office.find('.tiles')

    def test_the_owner_reads_of_a_limit_in_the_language_of_the_shop(self):
        office = self.office
        wait_until(lambda: 'unpaid-orders-at-limit' in self.shop.get('/v1/findings').text)
        office.refresh()
        office.find('.health .error', 'Grenze für unbezahlte Bestellungen erreicht')
        office.find('.backed-up', 'Es gibt noch keine Sicherung. Der Shop kennt keine Sicherung außerhalb')
        office.click('.health .error summary')
        office.find('.health details [lang=en]', 'unpaid_max')

    def test_the_last_backup_and_a_code_of_a_later_release(self):
        finding = {'code': 'new', 'severity': 'warning', 'effect': 'none', 'where': 'here', 'problem': 'Something new',
                   'remedy': 'Wait.', 'since': '2026-03-04T10:00:00.000Z'}
        self.answer(200, {'findings': [finding], 'last_backup': '2026-03-04T02:30:00.000Z', 'last_followed': None})
        self.office.find('.health .warning [lang=en]', 'Something new')
        self.office.find('.backed-up', 'Letzte Sicherung: 04.03.2026, 02:30.')

    def test_the_page_works_without_an_answer(self):
        for status in (404, 503, 200):
            self.answer(status, {'type': 'about:blank', 'title': 'No', 'status': status, 'detail': ''})
            wait_until(lambda: self.office.run('return window.asked'))
            self.assertEqual([], self.office.all('.health > *'))

    def test_a_clerk_does_not_ask(self):
        link = self.shop.post('/v1/staff', {'name': 'Kim', 'role': 'staff'}, headers=self.shop.administrator).json()
        self.office.forget()
        self.office.join(link['link'])
        self.office.find('.office header', 'Kim')
        self.office.find('.tiles')
        self.assertIsNone(self.office.run('return window.asked'))


if __name__ == '__main__':
    unittest.main()
