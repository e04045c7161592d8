"""The requests of compare-answers: for each route of docs/openapi.json a good one, and its variations."""
import copy
import functools
import itertools
import json
import operator
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from urllib.parse import quote

TOP = Path(__file__).resolve().parents[2]
DOCUMENT = json.loads((TOP / 'docs' / 'openapi.json').read_text(encoding='utf-8'))
METHODS = ('get', 'post', 'put', 'patch', 'delete')

Object = dict[str, Any]
# The parts of a request by name: 'method', 'credential', 'body', 'suffix' (of the query), 'path NAME', 'query NAME',
# 'header NAME' and 'member NAME.NAME'. A list as a query parameter repeats it. A variation replaces some parts.
Parts = dict[str, Any]
ABSENT = ...

ISBN = '9780131103627'
BOOKS = [{'id': 1, 'title': 'Tides', 'topic': 'sea', 'cost': 1250, 'stock': 100_000},
         {'id': 2, 'title': 'Winds', 'topic': 'air', 'cost': 500, 'stock': 0},
         {'id': 3, 'title': 'Reefs', 'topic': 'sea', 'cost': 900, 'stock': 1},
         {'id': 4, 'title': 'Sails', 'topic': 'sea', 'cost': 700, 'stock': 50}]
BOOK = {'title': 'Knots', 'topic': 'rope', 'cost': 900, 'stock': 2}
CART: Object = {'lines': [{'item': 1, 'quantity': 1}]}
ADDRESS = {'line1': 'Quay 1', 'city': 'Kiel', 'country': 'DE'}
CUSTOMER = {'name': 'Test', 'email': 'test@books.example', 'address': ADDRESS}
CHECKOUT = {**CART, 'delivery': 'post', 'payment': 'later', 'customer': CUSTOMER}
# Good bodies, by operationId.
BODIES: Object = {
    'addBook': BOOK, 'changeBook': {'delta': 1}, 'updateBook': {'delta': 1}, 'importBooks': {'books': [BOOK]},
    'changeStock': {'changes': [{'item': 4, 'delta': 1}]}, 'readBookFile': b'title,topic,price\nKnots,sea,9\n',
    'createOrder': CART, 'createReservation': CART, 'createQuote': {**CART, 'delivery': 'post', 'country': 'DE'},
    'createCheckout': CHECKOUT, 'receiveStripeEvent': {}, 'payOrder': {}, 'shipOrder': {'tracking': '1Z'},
    'correctTracking': {'tracking': '2Z'}, 'cancelOrder': {}, 'returnOrder': {'lines': [{'item': 1}], 'refund': 1},
    'correctCustomer': {'address': {'line2': 'Shed 2'}}, 'uploadImage': b'\xff\xd8\xff',
    'issueInvoice': {'billing': {'name': 'Test', 'address': ADDRESS}},
    'previewPage': {'markdown': '*Hello*'}, 'savePage': {'title': 'Us', 'markdown': 'Hi'},
    'saveSettings': {'notice': 'Hello'}, 'sendTestMail': {'to': 'test@books.example'}, 'inviteStaff': {'name': 'guest'},
    'signIn': {'code': 'none'}, 'addMember': {'slot': 0}}
# Good values of parameters and members, by name. Others follow from their schema.
VALUES: Object = {
    'topic': 'sea', 'q': 'tid', 'limit': 2, 'offset': 0, 'wait': 0, 'node': '0123456789abcdef', 'ids': '2,1',
    'isbn': ISBN, 'defaults': 'stock=1', 'columns': 'title=title', 'encoding': 'latin1', 'email': CUSTOMER['email'],
    'from': '2020-01-01', 'to': '2020-01-03', 'currency': 'USD', 'paper': 'receipt', 'orders': '1', 'hash': '0' * 64,
    'min_age_s': 3600, 'name': 'about', 'country': 'DE', 'expires_in': 3600}
# Further variations that no schema suggests.
SPECIAL: dict[str, list[Parts]] = {
    'getShop': [{'suffix': query} for query in ('book=1', 'book=99', 'book=x', 'topic=sea', 'q=tid', 'author=Ann')],
    'listBooks': [{'query listed': 'false', 'credential': who} for who in ('none', 'wrong', 'staff', 'administrator')]
    + [{'query sort': sort, 'query after': after} for sort in ('title', 'price') for after in ('1', 'x')],
    'getPaper': [{'path paper': paper, 'credential': who} for paper in ('slip', 'none') for who in ('none', 'staff')],
    'readJournal': [{'credential': 'staff', f'query {name}': value} for name in ('item', 'order') for value in '1x'],
    'giveUpCheckout': [{'query force': force, 'credential': who}
                       for force in ('true', 'x') for who in ('wrong', 'staff', 'administrator')],
    'createCheckout': [{'member customer.address.country': country} for country in ('FR', 'de', 'EU', 1)],
    'queryCatalog': [{'query item': ABSENT, 'query topic': topic} for topic in ('sea', '', 'none')],
    'invalidate': [{'query item': ABSENT, 'query topic': topic} for topic in ('sea', '', 'none')]}

# In each list, the first value is a fault that is also combined with the faults of other parts.
NUMBERS: list[Any] = ['x', '', '0', '-1', '1.5', '+1', '01', ' 1', '99999', '4294967296', str(2 ** 63), str(10 ** 20)]
WORDS: list[Any] = ['two words', '', '0', '1', 'TRUE', 'a,b', 'é\n', b'\xff', 'x' * 600]
COMMON: dict[str, list[Any]] = {
    'credential': ['wrong', 'none', 'staff', 'owner', 'former staff', 'administrator', 'cluster', 'basic'],
    'suffix': ['unknown=1', '%zz', '&', '=1'],
    'method': ['OPTIONS', 'HEAD'],
    'header Idempotency-Key': ['two words', ABSENT, '', 'short', '"a-quoted-key-of-enough-length"', '"open', 'k' * 300],
    'header If-Match': ['1', '*', '"999999"'],
    'header If-None-Match': ['1', '*', '"999999"'],
    'header Sec-Purpose': ['prefetch']}
CONTENT: dict[str, list[Any]] = {
    'header Content-Type': ['text/plain', ABSENT, '', 'application/x-www-form-urlencoded', 'application/json',
                            'application/merge-patch+json', 'Application/JSON; charset=utf-8'],
    'body': [b'{', b'', b' ', b'{}', b'[]', b'null', b'1', b'"x"', b'{} x', b'{"a":1,"a":2}', b'\xff', b' ' * 70_000]}
MEMBERS: dict[str, list[Any]] = {
    'integer': ['1', 0, -1, 1.5, 99_999, 2 ** 63], 'string': [1, '', 'a\x01', 'x' * 600], 'boolean': ['true', False],
    'array': [{}, [], [None]], 'object': [[], {}]}


def resolved(thing: Object) -> Object:
    while '$ref' in thing:
        kind, name = thing['$ref'].split('/')[2:]
        thing = DOCUMENT['components'][kind][name]
    return thing


@dataclass
class Route:
    role: str
    method: str
    path: str
    operation: Object
    parameters: list[Object]

    def __str__(self) -> str:
        return f'{self.role} {self.method} {self.path}'

    @property
    def name(self) -> str:
        return str(self.operation['operationId'])

    @property
    def changes(self) -> bool:
        return self.method != 'GET' or self.path == '/buy'

    @property
    def credential(self) -> str:
        """One that opens the route."""
        accepted = [name for way in self.operation['security'] for name in way or ['none']]
        order = ('none', 'administrator', 'cluster')
        return next(name for name in (order if self.role == 'frontend' else reversed(order)) if name in accepted)

    def good(self) -> Parts:
        parts: Parts = {'method': self.method, 'credential': self.credential}
        parts |= {f'{p["in"]} {p["name"]}': example(p['name'], p['schema'])
                  for p in self.parameters if p.get('required')}
        if self.name in BODIES:
            kind = 'octet-stream' if isinstance(BODIES[self.name], bytes) else 'json'
            parts |= {'body': BODIES[self.name], 'header Content-Type': f'application/{kind}'}
        return parts


ROUTES = [Route(role, method.upper(), path, item[method],
                [resolved(p) for p in item.get('parameters', []) + item[method].get('parameters', [])])
          for path, item in DOCUMENT['paths'].items() for method in METHODS if method in item
          for role in item[method]['x-served-by']]


def type_of(schema: Object) -> str:
    kind = schema.get('type', 'string')
    return str(kind if isinstance(kind, str) else kind[0])


def example(name: str, schema: Object) -> Any:
    schema = resolved(schema)
    if 'enum' in schema:
        return schema['enum'][0]
    if type_of(schema) == 'array':
        return [example('', schema['items'])]
    if type_of(schema) == 'object':
        return {member: example(member, schema['properties'][member]) for member in schema.get('required', [])}
    return VALUES.get(name, {'integer': 1, 'boolean': True, 'string': 'none'}[type_of(schema)])


def edges(schema: Object) -> list[Any]:
    """The choices of a schema, its bounds, and the values just beyond them."""
    return [*schema.get('enum', []),
            *(schema[bound] + step for bound, out in (('minimum', -1), ('maximum', 1)) if bound in schema
              for step in (0, out)),
            *('x' * (schema['maxLength'] + step) for step in (0, 1) if 'maxLength' in schema)]


def parameter_values(parameter: Object) -> list[Any]:
    schema = resolved(parameter['schema'])
    good = example(parameter['name'], schema)
    values = [*(NUMBERS if type_of(schema) == 'integer' else WORDS), good, *edges(schema)]
    if parameter['in'] == 'header':
        return [value for value in values if value != 'é\n']
    if parameter['in'] == 'path':
        return [*values, 'a/b', '..']
    return [*values, ABSENT, [good, good], [good, 'x'], ['x', good], *([False] if good is True else [])]


def member_values(schema: Object, body: Any, prefix: str = '') -> Iterator[tuple[str, list[Any]]]:
    """For the members of `schema`, and for those of the objects that `body` has in it."""
    schema = resolved(schema)
    for choice in schema.get('oneOf', []):
        yield from member_values(choice, body, prefix)
    if isinstance(body, list) and 'items' in schema:
        yield from member_values(schema['items'], body[0], f'{prefix}0.')
    if isinstance(body, dict):
        for name, member in schema.get('properties', {}).items():
            member = resolved(member)
            good = ABSENT if name in body else example(name, member)
            yield f'member {prefix}{name}', [*MEMBERS[type_of(member)], None, good, *edges(member)]
            yield from member_values(member, body.get(name), f'{prefix}{name}.')
        yield f'member {prefix}unknown', [1]


def variations(route: Route, thorough: bool) -> Iterator[Parts]:
    """Each part by itself, and then each two, which shows the order of the checks."""
    values = COMMON | CONTENT
    if is_simple := route.method == 'GET' or route.path.startswith(('/v1/backup', '/v1/notice')):
        read = {f'header {p["name"]}' for p in route.parameters}
        values = {part: choices for part, choices in COMMON.items() if part in read or not part.startswith('header')}
    if route.method != 'GET':
        values['method'] = ['OPTIONS']      # HEAD belongs to the GET of that path
    values |= {part: parameter_values(p) for p in route.parameters if (part := f'{p["in"]} {p["name"]}') not in values}
    content = resolved(route.operation.get('requestBody', {})).get('content', {})
    members = dict(member_values(content.get('application/json', {}).get('schema', {}), BODIES.get(route.name)))
    if 'member expires_in' in members:
        members['member expires_in'].remove(1)      # it would expire amid the later requests
    yield from SPECIAL.get(route.name, [])
    for part, choices in (values | members).items():
        yield from ({part: choice} for choice in (choices if thorough or part == 'credential' else choices[:2]))
    if not thorough:
        return
    faults = [(part, choices[0]) for part, choices in values.items() if part not in ('method', 'header Sec-Purpose')]
    faults += [('credential', 'none'), ('credential', 'staff')]
    faults += [(part, 99_999) for part in values if part.startswith('path') or part == 'query item']    # not found
    if not is_simple:
        faults += [('header Idempotency-Key', ABSENT), ('header If-Match', '"999999"')]
    wrong_members = [(part, choices[0]) for part, choices in members.items()]
    faults += wrong_members[:1]
    for pair in (*itertools.combinations(faults, 2), *itertools.pairwise(wrong_members)):
        if len(parts := dict(pair)) == 2 and not ('body' in parts and pair[1] in wrong_members):
            yield parts
    yield {'body': b'{', 'header Idempotency-Key': 'two words', 'header If-Match': '1'}
    # A route without a body may check the type only if a body comes.
    if not is_simple and route.name not in BODIES:
        yield from ({'body': b'{}', 'header Content-Type': kind} for kind in CONTENT['header Content-Type'])
    queries = [(f'query {p["name"]}', example(p['name'], p['schema'])) for p in route.parameters if p['in'] == 'query']
    yield from (dict(pair) for pair in itertools.combinations(queries, 2))


def spelt(value: Any) -> bytes:
    return value if isinstance(value, bytes) else (value if isinstance(value, str) else json.dumps(value)).encode()


def written(path: str, parts: Parts) -> tuple[str, dict[str, bytes], bytes]:
    """The target, the headers and the body."""
    query, headers, body = [], {}, copy.deepcopy(parts.get('body', b''))
    for part, value in parts.items():
        kind, _, name = part.partition(' ')
        if kind == 'member':
            *steps, last = (int(step) if step.isdigit() else step for step in name.split('.'))
            with suppress(LookupError, TypeError):      # another part has replaced the member's object
                place = functools.reduce(operator.getitem, steps, body)
                place[last] = copy.deepcopy(value)
                if value is ABSENT:
                    del place[last]
        elif value is ABSENT:
            continue
        elif kind == 'path':
            path = path.replace(f'{{{name}}}', quote(spelt(value), safe=''))
        elif kind == 'query':
            query += [f'{name}={quote(spelt(one))}' for one in (value if isinstance(value, list) else [value])]
        elif kind == 'header':
            headers[name] = spelt(value)
    query += [parts['suffix']] if 'suffix' in parts else []
    return path + ('?' + '&'.join(query) if query else ''), headers, spelt(body)
