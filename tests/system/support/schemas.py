"""Compares JSON values with the schemas of an OpenAPI document."""
import re
from typing import Any


def resolved(document: Any, thing: Any) -> Any:
    """The target of a reference."""
    while '$ref' in thing:
        place = document
        for name in thing['$ref'].removeprefix('#/').split('/'):
            place = place[name]
        thing = place
    return thing


TYPES = {'object': dict, 'array': list, 'string': str, 'boolean': bool, 'integer': int, 'null': type(None)}


def mismatches(document: Any, value: Any, schema: Any, where: str = 'body', allows_more: bool = False) -> list[str]:
    """Where a JSON value differs from the schema; a member that the schema does not name is wrong, too,
    unless `allows_more`."""
    schema = resolved(document, schema)
    if 'allOf' in schema:
        parts = [resolved(document, part) for part in schema['allOf']]
        schema = {'type': 'object', 'required': [name for part in parts for name in part.get('required', [])],
                  'properties': {name: s for part in parts for name, s in part['properties'].items()}}
    kinds = schema.get('type', [])
    kinds = [kinds] if isinstance(kinds, str) else kinds
    if kinds and not any(type(value) is TYPES[kind] for kind in kinds):
        return [f'{where} is {value!r}, not {kinds}']
    wrong = []
    if 'enum' in schema and value not in schema['enum'] or 'const' in schema and value != schema['const']:
        wrong.append(f'{where} is {value!r}')
    if isinstance(value, str) and not re.search(schema.get('pattern', ''), value):
        wrong.append(f'{where} is {value!r}, not {schema["pattern"]}')
    if isinstance(value, int) and not schema.get('minimum', value) <= value <= schema.get('maximum', value):
        wrong.append(f'{where} is {value}')
    if isinstance(value, list):
        for i, item in enumerate(value[:100]):
            wrong += mismatches(document, item, schema['items'], f'{where}[{i}]', allows_more)
    if isinstance(value, dict) and 'properties' in schema:
        wrong += [f'{where} has no {name}' for name in schema.get('required', []) if name not in value]
        for name in value:
            if name in schema['properties']:
                wrong += mismatches(document, value[name], schema['properties'][name], f'{where}.{name}', allows_more)
            elif not allows_more:
                wrong.append(f'{where}.{name} is not documented')
    return wrong
