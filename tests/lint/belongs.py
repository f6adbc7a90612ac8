"""Reads tests/belongs.txt, which says which tests belong to which files.

belongs.py PARTS --check            prints what is wrong with that table
belongs.py PARTS FILE...            prints the test files for these changed files, and on stderr why
belongs.py PARTS --release FILE...  prints the command for the release steps that they need, if any

PARTS is one word, the directories and files that `make quick` may run.  No other tests are picked.
"""
import glob
import os
import re
import sys
from fnmatch import fnmatchcase
from typing import NamedTuple

TABLE = 'tests/belongs.txt'
SOURCES = ('src/', 'man/', 'completions/')
LOAD = re.compile(r'^(?:load |source "\$\{BASH_SOURCE\[0\]%/\*\}/)([\w./]+)', re.M)


def read(path):
    with open(path, encoding='utf-8', errors='replace') as file:
        return file.read()


class Row(NamedTuple):
    files: list[str]  # patterns
    tests: list[str]  # patterns
    release_parts: list[str]


def read_rows() -> list[Row]:
    text = re.sub(r'\n[ \t]+', ' ', re.sub(r'#.*', '', read(TABLE)))
    rows = [line.partition(':') for line in text.splitlines() if line.strip()]
    return [Row(files.split(),
                ['tests/%s.bats' % word for word in words.split() if word[0] != '@'],
                [word[1:] for word in words.split() if word[0] == '@'])
            for files, _, words in rows]


def matching(patterns, paths):
    return {path for path in paths for pattern in patterns if fnmatchcase(path, pattern)}


def files_below(*directories):
    return {path for directory in directories
            for path in glob.glob(directory + '**', recursive=True) if os.path.isfile(path)}


def loaded_by(path):
    """Return the libraries that this file loads, also through other libraries."""
    found = set()
    for name in LOAD.findall(read(path)):
        library = os.path.normpath(os.path.join(os.path.dirname(path), name))
        library += '' if library.endswith('.bash') else '.bash'
        if os.path.exists(library):
            found |= {library} | loaded_by(library)
    return found


def tests_for(path, rows, tests):
    found = {path} & tests
    if path.endswith('.bash'):
        found |= {test for test in tests if path in loaded_by(test)}
    for row in rows:
        if matching(row.files, [path]):
            found |= matching(row.tests, tests)
    return found


def print_release_parts(rows: list[Row], changed: tuple[str, ...]) -> None:
    parts = {part for row in rows if matching(row.files, changed) for part in row.release_parts}
    if parts:
        print('quick: this change also needs these release steps: .ci/run', *sorted(parts))


def find_faults(rows, tests):
    sources = files_below(*SOURCES)
    everything = sources | files_below('tests/', '.ci/', '.github/') | set(os.listdir())
    everything |= {'blocks/' + path for path in matching(['README.md', 'man/*.[1-9]'], everything)}
    for row in rows:
        yield from ('no file matches ' + p for p in row.files if not matching([p], everything))
        yield from ('make quick has no ' + p for p in row.tests if not matching([p], tests))
    for path in sorted(sources):
        if not tests_for(path, rows, tests):
            yield path + ' belongs to no test'
    named = matching([pattern for row in rows for pattern in row.tests], tests)
    for path in sorted(tests - named):
        yield path + ' is in no row'


def short(paths):
    return ' '.join(sorted(path[len('tests/'):] for path in paths))


def main(parts, *changed):
    rows = read_rows()
    tests = matching(['tests/' + part + ('' if part.endswith('.bats') else '/*.bats')
                      for part in parts.split()], files_below('tests/'))
    if changed == ('--check',):
        faults = ['%s: %s\n' % (TABLE, fault) for fault in find_faults(rows, tests)]
        sys.stdout.writelines(faults)
        return bool(faults)
    if changed[:1] == ('--release',):
        print_release_parts(rows, changed[1:])
        return 0
    picked = set()
    for path in changed:
        found = tests_for(path, rows, tests)
        default = 'the unit tests' if path.startswith('tests/unit/') else 'no quick test'
        print('quick: %s: %s' % (path, short(found) or default), file=sys.stderr)
        picked |= found
    print(short(picked))
    return 0


if __name__ == '__main__':
    sys.exit(main(*sys.argv[1:]))
