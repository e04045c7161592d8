"""Three equal shops get the same actions of the staff: one through the interface, one through bookstorectl, and one as
the back office sends them. Their outcomes, orders, journals and mails must be equal."""
import concurrent.futures
import datetime
import json
import re
import subprocess
import unittest
import uuid
from typing import NamedTuple

from support.mail_server import MailServer
from support.shop import BIN, TIMEOUT_S, TOP, Shop, free_ports, wait_until
from support.stripe import StripeStandIn, events_of

OUT_ON = str(datetime.date.today() + datetime.timedelta(days=200))
BOOK, MAP, NOT_OUT = 1, 2, 3
BOOKS = [{'id': BOOK, 'title': 'Tides', 'topic': 'sea', 'cost': 1070, 'stock': 500},
         {'id': MAP, 'title': 'A Map', 'topic': 'sea', 'cost': 1190, 'stock': 50},
         {'id': NOT_OUT, 'title': 'Spring', 'topic': 'sea', 'cost': 2000, 'stock': 50}]
SETTINGS = '''[shop]
name = Books & Co.
currency = EUR
[checkout]
payment = later, stripe
url = https://books.example
delivery = post 3.90 DE
delivery = pickup 0
tax = books 7
tax = goods 19
seller = Quay 2
tax-number = DE111
bank-details = IBAN DE00 0000
'''
ADDRESS = {'line1': 'Quay 1', 'city': 'Kiel', 'postal_code': '24103', 'country': 'DE'}
# The routes that the back office has for the names in an order's `actions`, and its three others.
ROUTES = json.loads(next((TOP / 'src/web/office').rglob('order_actions.json')).read_text())
OTHER_ROUTES = {'undo_refund': {'method': 'DELETE', 'path': 'refunds/REFUND'},
                'correct': {'method': 'PATCH', 'path': 'customer'},
                'erase': {'method': 'DELETE', 'path': 'customer?keep=invoices'}}


class Step(NamedTuple):
    action: str
    command: str            # the order's number follows its first word
    body: dict | None = None
    asked: str = ''         # the shop's questions; the step is then repeated with the answer
    refused: str = ''       # the type of the problem


class Story(NamedTuple):
    items: list
    steps: list
    delivery: str = 'post'
    by_test_card: bool = False


PAY, SHIP, UNDO = Step('pay', 'paid', {}), Step('ship', 'ship', {}), Step('undo', 'undo')
LOWER_MAP = Step('adjust', f'adjust {MAP} --amount=3.00', {'item': MAP, 'amount': -300})
REFUND_MAP = Step('adjust', f'adjust {MAP} --amount=3.00 --refund-now',
                  {'item': MAP, 'amount': -300, 'refund': {}})
WITHDRAW = Step('withdraw', '')     # the customer's
STORIES = {
    'an ordinary order': Story([BOOK, MAP], [
        Step('pay', 'paid --amount=5.00 --method=cash', {'amount': 500, 'method': 'cash'}),
        Step('undo_payment', 'paid --undo'),
        Step('pay', 'paid --date=2020-01-01', {'date': '2020-01-01'}, refused='400'),
        PAY,
        Step('invoice', 'invoice', {}),
        Step('correct', 'customer city=Bonn', {'address': {'city': 'Bonn'}}),
        Step('replace_invoice', 'invoice --replace', {'replace': True}),
        Step('correct_tax_class', f'adjust {MAP} --tax-class=goods', {'item': MAP, 'tax_class': 'goods'}),
        Step('ship', 'ship --tracking=978-0-306-40615-7', {'tracking': '978-0-306-40615-7'}, refused='400'),
        Step('ship', 'ship --tracking=1Z', {'tracking': '1Z'}),
        Step('correct_tracking', 'ship --correct --tracking=2Z', {'tracking': '2Z'}),
        Step('cancel', 'cancel', {}, refused='order-state'),
        REFUND_MAP, UNDO, LOWER_MAP,
        Step('refund', 'return --money-only --refund=3.00', {'lines': [], 'refund': 300}),
        UNDO,
        Step('write_off', 'adjust write-off', {'write_off': True}),
        Step('erase', 'erase')]),
    'a book that has left the order': Story([BOOK, MAP], [
        PAY,
        Step('return', f'return {MAP} --refund=11.90', {'lines': [{'item': MAP, 'quantity': 1}], 'refund': 1190}),
        LOWER_MAP._replace(refused='too-much-money'), REFUND_MAP._replace(refused='too-much-money'),
        Step('pay_more', 'paid --amount=1.00', {'amount': 100}),
        Step('undo_refund', 'return --undo-refund=REFUND'),
        Step('erase', 'erase', asked='open-order'),
        Step('invoice', 'invoice', {}, asked='incomplete-invoice')]),
    'a withdrawal': Story([BOOK], [
        PAY, SHIP, WITHDRAW,
        Step('return', 'return --refund=later', {'refund': 'later'}), UNDO,
        Step('settle_withdrawal', 'settle')]),
    'a book that is not out': Story([NOT_OUT], [
        Step('ready', 'ready', asked='embargo'), SHIP._replace(asked='embargo'), UNDO,
        Step('cancel', 'cancel --reason=late', {'reason': 'late'})], 'pickup'),
    'a test': Story([BOOK, NOT_OUT], [
        Step('pay', 'paid --amount=1.00', {'amount': 100}, refused='test-order'),
        SHIP._replace(asked='embargo,test-order')], by_test_card=True),
}


def comparable(value) -> str:
    """As text, without times and without what each shop draws at random."""
    text = value if isinstance(value, str) else json.dumps(value, indent=1)
    text = re.sub(r'"(key|by|payment_id|session|payment_url|\w*at|pay_by)": "[^"]*"', r'"\1"', text)
    return re.sub(r'(T| )\d\d:\d\d(:[\d.]+Z)?', '', text)


class Interface:
    """A shop, and the entrance through which its staff works."""

    def __init__(self, test: unittest.TestCase) -> None:
        self.shop = shop = test.enterContext(Shop(1, 1, 1, SETTINGS, books=BOOKS, credentials=True))
        self.stripe = test.enterContext(StripeStandIn(events_of(shop), live=False))
        shop.make_certificates()
        self.mail = MailServer(shop.folder, *free_ports(1))
        test.addCleanup(self.mail.stop)
        self.mail.start(tls='none')
        shop.start(*self.stripe.options(shop.folder), f'--mail.server=smtp://127.0.0.1:{self.mail.port}',
                   '--mail.from=shop@books.example', '--mail.staff=orders@books.example')
        self.orders = 0
        self.must('PATCH', f'/v1/books/{NOT_OUT}', {'published': OUT_ON})
        link = self.must('POST', '/v1/staff', {'name': 'Ann'}).json()['link']
        self.token = self.must('POST', '/v1/sign-ins', {'code': link.rsplit('/', 1)[1]}).json()['token']

    def send(self, method, target, body=None, headers=None):
        headers = {**self.shop.administrator, 'Idempotency-Key': str(uuid.uuid4()), **(headers or {})}
        return self.shop.frontend().request(method, target, body, headers)

    def must(self, *request):
        answer = self.send(*request)
        assert answer.status < 300, answer.text
        return answer

    def place(self, story: Story, email: str) -> int:
        self.orders += 1
        self.key = {'Idempotency-Key': f'the-key-of-order-{self.orders:08}'}
        cart = {'lines': [{'item': item, 'quantity': 1} for item in story.items], 'delivery': story.delivery,
                'payment': 'stripe' if story.by_test_card else 'later',
                'customer': {'name': 'A Reader', 'email': email, 'address': ADDRESS}}
        made = self.must('POST', '/v1/checkouts', cart, self.key).json()
        if story.by_test_card:
            self.stripe.pay(made['payment_url'])
        wait_until(lambda: self.mail.mails(email), what=f'the confirmation for {email}')
        return self.orders

    def wait_for_mails(self) -> None:
        """Mails leave in the order of the journal."""
        self.place(Story([BOOK], []), f'last-{self.orders}@mail.example')

    def headers_for(self, order, step: Step) -> dict:
        return {}

    def act(self, order, step: Step, confirm: str) -> str:
        """The problem's detail; empty: done."""
        route = (ROUTES | OTHER_ROUTES)[step.action]
        target = f'/v1/orders/{order.json()["order"]}/{route["path"]}'
        if confirm:
            target += f'{"&" if "?" in target else "?"}confirm={confirm}'
        answer = self.send(route['method'], self.with_refund(target, order), step.body, self.headers_for(order, step))
        if answer.status < 300:
            return ''
        problem, is_asked = answer.json(), step.asked and not confirm
        kind = 'needs-confirmation' if is_asked else step.refused
        assert kind == str(answer.status) or problem['type'] == f'urn:bookstored:{kind}', (step, answer.text)
        assert ','.join(problem.get('questions', [])) == (step.asked if is_asked else ''), (step, answer.text)
        return problem['detail']

    @staticmethod
    def with_refund(text: str, order) -> str:
        return text.replace('REFUND', order.json()['refunds'][-1]['id']) if 'REFUND' in text else text

    def play(self, story: Story) -> list:
        """For each request its step, its outcome and the order afterwards."""
        path = f'/v1/orders/{self.place(story, f"reader-{self.orders}@mail.example")}'
        key, seen = self.key, []
        for step in story.steps:
            if step == WITHDRAW:
                assert self.shop.post(path + '/withdrawal', {}, headers=key).status == 201
                self.wait_for_mails()
                continue
            for confirm in ['', step.asked] if step.asked else ['']:
                before = self.must('GET', path)
                problem = self.act(before, step, confirm)
                after = self.must('GET', path).json()
                assert bool(problem) == bool(step.refused or step.asked != confirm), (step, problem)
                assert (after == before.json()) == bool(problem), (step, problem, after)
                self.wait_for_mails()
                seen.append((step, problem, comparable(after)))
        return seen

    def journal(self) -> str:
        return comparable(self.must('GET', '/v1/journal?limit=1000').json()['entries'])

    def mails(self) -> list:
        return sorted(comparable(f'{mail["To"]}\n{mail["Subject"]}\n{mail.get_body("plain").get_content()}')
                      for mail in self.mail.mails()
                      if mail['To'] != 'orders@books.example' or 'withdr' in mail['Subject'].lower())


class Page(Interface):
    """A person's token, the version that the page shows, and only the members that its forms know."""

    def headers_for(self, order, step: Step) -> dict:
        if step.action in ROUTES:
            assert set(step.body or ()) <= set(ROUTES[step.action].get('members', ())), step
            assert step.refused or step.action in order.json()['actions'], (step, order.json()['actions'])
        return {'Authorization': f'Bearer {self.token}', 'If-Match': order.headers['ETag']}


class Command(Interface):
    def act(self, order, step: Step, confirm: str) -> str:
        name, *arguments = self.with_refund(step.command, order).split()
        done = subprocess.run([BIN / 'bookstorectl', f'--config={self.shop.config}', f'--timeout={TIMEOUT_S}',
                               f'--admin-secret-file={self.shop.admin_secret_file}', name, str(order.json()['order']),
                               *arguments, *([f'--confirm={confirm}'] if confirm else [])],
                              capture_output=True, text=True, timeout=2 * TIMEOUT_S)
        return done.stderr if done.returncode else ''


class OneRule(unittest.TestCase):
    maxDiff = None

    def test_every_action_has_a_story(self) -> None:
        self.assertEqual({*ROUTES, *OTHER_ROUTES, WITHDRAW.action},
                         {step.action for story in STORIES.values() for step in story.steps})

    def test_every_entrance_has_the_same_result(self) -> None:
        if not MailServer.installed():
            self.skipTest('python3-aiosmtpd is not installed')
        interface, *others = entrances = [kind(self) for kind in (Interface, Command, Page)]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            for name, story in STORIES.items():
                expected, *results = pool.map(Interface.play, entrances, [story] * len(entrances))
                for other, result in zip(others, results):
                    for (step, detail, order), (_, problem, shown) in zip(expected, result, strict=True):
                        with self.subTest(story=name, step=step.command, entrance=type(other).__name__):
                            self.assertIn(detail, problem)
                            self.assertEqual(order, shown)
        for other in others:
            with self.subTest(entrance=type(other).__name__):
                self.assertEqual(interface.journal(), other.journal())
                self.assertEqual(interface.mails(), other.mails())
        self.assertIn(OUT_ON[:4], next(mail for mail in interface.mails() if 'Spring' in mail))
