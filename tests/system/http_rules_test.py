"""Rules of RFC 9110 and 9112 that few clients depend on, and what browsers bring along from other sites."""
import unittest

from support import http
from support.shop import Shop

END = b'\0'    # in no response, so that raw() reads until the server closes


class HttpRules(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.shop = cls.enterClassContext(Shop(1, 1, 1))
        cls.shop.start()

    def raw(self, data):
        return http.raw(self.shop.frontend().address, data, END)

    def test_a_change_obeys_if_none_match(self):
        def patch(item, headers):
            return self.shop.patch(f'/v1/books/{item}', {'delta': 1}, headers=headers).status

        def update(item, headers):
            address = self.shop['catalog', 0].address
            return http.request(address, 'POST', f'/update?item={item}', {'delta': 1}, headers).status

        for change in (patch, update):
            with self.subTest(change.__name__):
                before = self.shop.get('/v1/books/1')
                tag = before.headers['ETag']
                for excluded in ('*', tag, f'"0", W/{tag}'):
                    self.assertEqual(412, change(1, {'If-None-Match': excluded}))
                    self.assertEqual(412, change(1, {'If-None-Match': excluded, 'If-Match': tag}))
                self.assertEqual(412, change(1, {'If-None-Match': '"0"', 'If-Match': '"0"'}))
                self.assertEqual(400, change(1, {'If-None-Match': 'no-quotes'}))
                self.assertEqual(404, change(99, {'If-None-Match': '*'}))
                self.assertEqual(before.json(), self.shop.get('/v1/books/1').json())
                for _ in range(2):
                    self.assertEqual(200, change(1, {'If-None-Match': '"0"', 'Idempotency-Key': change.__name__}))
                self.assertEqual(before.json()['stock'] + 1, self.shop.get('/v1/books/1').json()['stock'])

    def test_a_read_obeys_if_match(self):
        tag = self.shop.get('/v1/books/2').headers['ETag']
        for condition, status in (('*', 200), (f'"0", {tag}', 200), ('"0"', 412), (f'W/{tag}', 412)):
            self.assertEqual(status, self.shop.get('/v1/books/2', headers={'If-Match': condition}).status)

    def test_empty_lines_before_a_request_are_ignored(self):
        request = b'GET /healthz HTTP/1.1\r\nHost: shop\r\n'
        answers = self.raw(b'\r\n' + request + b'\r\n\r\n\r\n' + request + b'Connection: close\r\n\r\n')
        self.assertEqual(2, answers.count(b'HTTP/1.1 200 '))

    def test_a_refused_head_has_no_body(self):
        for status, rest in ((400, b'/%zz HTTP/1.1\r\nHost: shop'), (400, b'/ HTTP/1.1'), (400, b'/ HTTP/9'),
                             (413, b'/ HTTP/1.1\r\nHost: shop\r\nContent-Length: 99999999'),
                             (431, b'/' + b'a' * 40_000 + b' HTTP/1.1'),
                             (431, b'/ HTTP/1.1\r\nCookie: ' + b'a' * 40_000)):
            for method in (b'HEAD ', b'GET '):
                head, _, body = self.raw(method + rest + b'\r\n\r\n').partition(b'\r\n\r\n')
                self.assertIn(b'HTTP/1.1 %d ' % status, head)
                self.assertEqual(method == b'HEAD ', body == b'', rest[:40])

    def test_an_encoded_slash_is_no_separator(self):
        for target in ('/v1%2Fbooks%2F1', '/v1/books%2f1', '/%2Fhealthz', '/v1%252Fbooks'):
            self.assertEqual(404, self.shop.get(target).status, target)
        self.assertEqual(200, self.shop.get('/v1/b%6Foks/%31').status)

    def test_pages_ignore_the_parameters_and_cookies_of_other_sites(self):
        cookies = {'Cookie': '; '.join(f'other{n}={"é" * 3000}' for n in range(8))}
        for target in ('/?utm_campaign=50%-off', '/?a=%00&a=%', '/ui?q=100%', '/?q={|}'):
            answer = self.shop.get(target, headers=cookies)
            self.assertEqual((200, 'text/html'), (answer.status, answer.headers.get_content_type()), target)
        self.assertEqual(200, self.shop.get('/v1/books', headers=cookies).status)

    def test_a_query_that_cannot_be_decoded_buys_nothing(self):
        before = self.shop.get('/v1/books/3').json()
        self.assertEqual(400, self.shop.post('/buy?item=3&note=50%').status)
        self.assertEqual(400, self.shop.get('/v1/books?q=50%').status)
        self.assertEqual(before, self.shop.get('/v1/books/3').json())


if __name__ == '__main__':
    unittest.main()
