"""and_lists.py FILE...: find `a && b` in the middle of a test or of a shell function.

A test fails when one of its commands fails, but the shell exempts all commands of such a list
except the last.  So if `a` fails, `b` is skipped and the test goes on.  The list is fine where
something uses its status: at the end of a function or a subshell, before `||`, and as a
condition.  `a && return`, and the like, is a condition, too.

Quoted text and command substitutions are not examined.
"""
import re
import sys

JUMPS = {'return', 'break', 'continue', 'exit', 'skip'}
CLOSERS = {'}', ')', 'then', 'elif', 'else', 'fi', 'do', 'done', 'esac', ';;', ''}
BLANK = re.compile(r'(?:[ \t]|\\\n|#.*)*')
HERE = re.compile(r'''\d*<<-? *['"\\]?(\w+)['"]?''')
OPERATOR = re.compile(r'&&|\|\||;;&?|;&|\|&?|&(?!>)|[;()\n]')
CONDITIONAL = re.compile(r'\s\]\]')
PLAIN = re.compile(r'''[<>]&|&>|[^\s;&|()]''')


def skip_part(text, at):
    """Return the end of the quotation, expansion or single character that begins here."""
    if text[at] == '\\':
        return at + 2
    if text[at] == "'":
        return text.index("'", at + 1) + 1
    if text.startswith("$'", at):
        return re.compile(r"(?:\\.|[^'])*'", re.S).match(text, at + 2).end()
    if text[at] == '"':
        at += 1
        while text[at] != '"':
            at = at + 1 if text[at] == "'" or text.startswith("$'", at) else skip_part(text, at)
        return at + 1
    if text.startswith('${', at):
        return skip_brackets(text, at + 1, '}')
    if text[at] in '$<>=@?*+!' and text.startswith('(', at + 1):
        return skip_brackets(text, at + 1, ')')
    return at + 1


def skip_brackets(text, at, closer):
    opener, at = text[at], at + 1
    while text[at] != closer:
        if text[at] == opener:
            at = skip_brackets(text, at, closer)
        elif text[at] == '#' and text[at - 1].isspace() and closer == ')':
            at = text.index('\n', at)
        else:
            at = skip_part(text, at)
    return at + 1


def split(text):
    """Yield the words and operators, each with its offset.  [[ ]] and (( )) are single words."""
    at, here_documents = 0, []
    while True:
        start = at = BLANK.match(text, at).end()
        if at == len(text):
            break
        here, operator = HERE.match(text, at), OPERATOR.match(text, at)
        if here:
            here_documents.append(here[1])
            at = here.end()
        elif text.startswith('((', at):
            at = skip_brackets(text, at, ')')
        elif operator:
            at = operator.end()
        elif text.startswith('[[ ', at):
            while not CONDITIONAL.match(text, at):
                at = skip_part(text, at)
            at += 3
        else:
            while PLAIN.match(text, at):
                at = max(PLAIN.match(text, at).end(), skip_part(text, at))
        yield text[start:at], start
        while text[start] == '\n' and here_documents:
            at = re.compile(r'^\t*%s\n' % here_documents.pop(0), re.M).search(text, at).end()
    yield '', at


class Parser:
    """Each method reads one construct, and returns the offsets of the && lists that decide its
    status.  A caller that does not use this status adds them to `found`."""

    def __init__(self, text):
        self.words, self.at, self.found = list(split(text)), 0, []

    def peek(self, ahead=0):
        return self.words[min(self.at + ahead, len(self.words) - 1)][0]

    def accept(self, *words):
        matches = self.peek() in words
        self.at += matches
        return matches

    def expect(self, word):
        if not self.accept(word):
            raise ValueError('expected %r, found %r' % (word, self.peek()))

    def skip_to(self, *words):
        while self.peek() not in words + ('',):
            self.at += 1

    def skip_newlines(self):
        while self.accept('\n'):
            pass

    def block(self, closer=None):
        last = []
        self.skip_newlines()
        while self.peek() not in CLOSERS:
            self.found += last
            last = self.and_or()
            if self.accept('&'):
                last = []
            self.accept(';')
            self.skip_newlines()
        if closer is not None:
            self.expect(closer)
        return last

    def and_or(self):
        offset = self.words[self.at][1]
        last = self.pipeline()
        while self.peek() in ('&&', '||'):
            is_and = self.peek() == '&&'
            self.at += 1
            self.skip_newlines()
            jumps = self.peek() in JUMPS
            last = self.pipeline() + [offset] * (is_and and not jumps)
        return last

    def pipeline(self):
        self.accept('!')
        last = self.command()
        while self.accept('|', '|&'):
            self.skip_newlines()
            self.command()
            last = []
        return last

    def command(self):
        last = []
        if self.peek() == '@test' or self.peek(1) + self.peek(2) == '()':
            self.skip_to('{')
            self.command()
        elif self.accept('{'):
            last = self.block('}')
        elif self.accept('('):
            self.block(')')
        elif self.accept('if'):
            last = self.branches()
        elif self.accept('case'):
            last = self.cases()
        elif self.accept('for'):
            self.skip_to('do')
            self.loop_body()
        elif self.accept('while', 'until'):
            self.block()
            self.loop_body()
        while self.peek() and not OPERATOR.fullmatch(self.peek()) and not self.closes_group():
            self.at += 1
        return last

    def closes_group(self):
        return self.peek() == '}' and self.words[self.at - 1][0] in CLOSERS

    def loop_body(self):
        self.expect('do')
        last = self.block('done')
        self.found += last

    def branches(self):
        self.block('then')
        last = self.block()
        if self.accept('elif'):
            return last + self.branches()
        self.accept('else')
        return last + self.block('fi')

    def cases(self):
        last = []
        self.skip_to('in')
        self.expect('in')
        self.skip_newlines()
        while not self.accept('esac'):
            self.skip_to(')')
            self.expect(')')
            last += self.block()
            self.accept(';;')
            self.skip_newlines()
        return last


def examine(path):
    with open(path, encoding='utf-8', errors='replace') as file:
        text = file.read()
    try:
        parser = Parser(text)
        parser.block('')
    except (ValueError, IndexError, AttributeError) as error:
        return ['%s: cannot be parsed: %s' % (path, error)]
    return ['%s:%d: a failure before && goes unnoticed (write two commands, or use if or ||)'
            % (path, text.count('\n', 0, offset) + 1) for offset in sorted(set(parser.found))]


if __name__ == '__main__':
    findings = [finding for path in sys.argv[1:] for finding in examine(path)]
    for finding in findings:
        print(finding)
    sys.exit(1 if findings else 0)
