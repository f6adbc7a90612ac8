"""values.py FILE [LINE]: compare all values in FILE with those that stdin describes.

FILE has metrics if its name ends in .prom.  Otherwise it has one JSON object, or one on each line,
of which LINE chooses one.  stdin has pairs of a name and a value, separated by whitespace.

A name is a series with its labels, or a path such as holders.0.pid.  "holders.0:" puts that path
before the names on the rest of its line.  A later pair replaces an earlier one for the same name,
or for the object or list that contains it.  A value has one of these forms:

    null, true, 7, "text", []    that JSON value
    /REGEX/                      a text that matches as a whole
    LOW..HIGH                    a whole number in this range
    ms:LOW..HIGH                 a number of seconds, in this range of milliseconds
    utc:LOW..HIGH                a timestamp, in this range of milliseconds since the epoch
"""
import json
import re
import sys
from datetime import datetime


def unique(pairs):
    if len(dict(pairs)) != len(pairs):
        sys.exit(f'a name appears twice: {pairs}')
    return dict(pairs)


def flatten(value, path=()):
    if value and isinstance(value, (dict, list)):
        for name, member in value.items() if isinstance(value, dict) else enumerate(value):
            yield from flatten(member, (*path, str(name)))
    else:
        yield '.'.join(path), value


def read_found(path, line=None):
    with open(path, encoding='utf-8') as file:
        lines = file.readlines()
    if path.endswith('.prom'):
        series = [text.split() for text in lines if not text.startswith('#')]
        return unique([(name, json.loads(value)) for name, value in series])
    text = lines[int(line) - 1] if line else ''.join(lines)
    return dict(flatten(json.loads(text, object_pairs_hook=unique)))


def read_wanted():
    wanted = {}
    for line in sys.stdin.buffer:
        words = iter(re.findall(r'"[^"]*"|/.*?/(?!\S)|\S+', line.decode()))
        prefix = ''
        for word in words:
            if word.endswith(':'):
                prefix = word[:-1] + '.'
            else:
                wanted[prefix + word] = next(words)
    return {name: value for name, value in wanted.items()
            if not any(other.startswith(name + '.') for other in wanted)}


def matches(value, wanted):
    if wanted.startswith('/'):
        return isinstance(value, str) and re.fullmatch(wanted[1:-1], value)
    bounds = re.fullmatch(r'(ms:|utc:)?(-?\d+)\.\.(\d+)', wanted)
    if not bounds:
        return json.dumps(value, ensure_ascii=False) == wanted

    if bounds[1] == 'utc:':
        value = datetime.strptime(f'{value}+0000', '%Y-%m-%dT%H:%M:%S.%fZ%z').timestamp()
    if bounds[1]:
        value = round(value * 1000)
    return type(value) is int and max(int(bounds[2]), 0) <= value <= int(bounds[3])


def differences(found, wanted):
    for name in {**found, **wanted}:
        if name not in found:
            yield f'{name}: missing, wanted {wanted[name]}'
        elif name not in wanted:
            yield f'{name}: got {json.dumps(found[name])}, which the test does not expect'
        elif not matches(found[name], wanted[name]):
            yield f'{name}: got {json.dumps(found[name])}, wanted {wanted[name]}'


if __name__ == '__main__':
    sys.exit('\n'.join(differences(read_found(*sys.argv[1:]), read_wanted())) or None)
