"""man_md.py [--check] PAGE...: write each manual page as PAGE.md, in GitHub's Markdown.

With --check it writes nothing, and fails if a PAGE.md is not what it would write.
mandoc's own Markdown has no tables and no links.  This knows only a part of mdoc(7), and
fails on any other macro, escape or kind of list.
"""
import itertools
import pathlib
import re
import sys
from collections import Counter, namedtuple

ESCAPES = {"&": "", "e": "\\", "-": "-", " ": " ", "(dq": '"', "(aq": "'", "(em": "—", "(en": "–"}
CODE, ITALIC, BOLD, PLAIN, LINK = "`", "*", "**", "", "link"
STYLES = {"Ar": ITALIC, "Em": ITALIC, "Nm": BOLD, "Sy": BOLD, "No": PLAIN, "Fl": CODE,
          "Cm": CODE, "Dv": CODE, "Er": CODE, "Ev": CODE, "Ic": CODE, "Li": CODE, "Pa": CODE}
ENCLOSURES = {"Op": "[]", "Pq": "()", "Dq": "“”", "Sq": "‘’"}
OPENERS = {"Oo": "[", "Po": "("}
CLOSERS = {"Oc": "]", "Pc": ")"}
INLINE = {*STYLES, *ENCLOSURES, *OPENERS, *CLOSERS, "Ql", "Ns", "Sx", "Xr"}
# What else mdoc takes for a macro in the middle of a line.
UNKNOWN = set("""Ac Ad An Ao Ap Aq At Bc Bo Bq Brc Bro Brq Bsx Bx Cd Dc Do Dx Ec En Eo Es Fa Fc
    Fn Fr Ft Fx In Lk Ms Mt Nx Ot Ox Pf Qc Qo Qq Sc So St Ta Tn Ux Va Vt Xc Xo""".split())
MACROS = INLINE | UNKNOWN
OPENING, CLOSING = set("(["), set(".,:;)]?!")
DELIMITERS = OPENING | CLOSING | {"|"}

# A paragraph is a list of spans.  GLUE between two of them means "no blank here".
Span = namedtuple("Span", "style text")
GLUE = Span(None, "")


class Unknown(Exception):
    pass


def unescape(text):
    def replace(match):
        if match[1] not in ESCAPES:
            raise Unknown(f"unknown escape {match[0]}")
        return ESCAPES[match[1]]
    return re.sub(r"\\(\(..|.?)", replace, text)


def split(line):
    """The words of a macro line.  A quoted word gets a \\&, so that it is no macro."""
    return [word or "\\&" + quoted.replace('""', '"')
            for quoted, word in re.findall(r'"((?:[^"]|"")*)"?|((?:\\.|\S)+)', line)]


def escape(text):
    return re.sub(r"[\\`*\[\]<&~$]|(?<![^\W_])_|_(?![^\W_])", r"\\\g<0>", text)


def mark(style, text):
    if style == CODE:
        fence = "`" * (1 + max(map(len, re.findall("`+", text)), default=0))
        return f"{fence} {text} {fence}" if "`" in text else fence + text + fence
    return text if style == LINK else style + escape(text) + style


def render(spans):
    """Spans as one line.  Neighbors of the same style share their marks."""
    runs, blank = [], ""
    for span in spans:
        if span is GLUE:
            blank = ""
            continue
        if runs and runs[-1][1] == span.style:
            runs[-1][2] += blank + span.text
        else:
            runs.append([blank, span.style, span.text])
        blank = " "
    line = "".join(blank + mark(style, text) for blank, style, text in runs if text)
    # What would begin a heading, a quotation or a list.
    return re.sub(r"^(\d+(?=[.)](?: |$))|(?=[-+#>]))", r"\1\\", line)


def delimiter(word):
    span = Span(PLAIN, word)
    return [span, GLUE] if word in OPENING else [GLUE, span] if word in CLOSING else [span]


def indent(bullet, blocks):
    lines = "\n\n".join(blocks).split("\n")
    return "\n".join([bullet + lines[0]] + [s and " " * len(bullet) + s for s in lines[1:]])


def anchors(path):
    """The titles of the page's sections, and the anchors that GitHub gives them."""
    found, seen = {}, Counter()
    for line in path.read_text(encoding="utf-8").splitlines():
        if line.startswith((".Sh ", ".Ss ")):
            title = " ".join(split(line)[1:]).replace("\\&", "")
            anchor = re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-")
            found.setdefault(title, f"{anchor}-{seen[anchor]}" if seen[anchor] else anchor)
            seen[anchor] += 1
    return found


class Page:
    def __init__(self, path):
        self.lines = path.read_text(encoding="utf-8").splitlines()
        self.at = 0  # the number of lines that were read
        self.path = path
        self.pages = {p.name: anchors(p) for p in path.parent.glob("*.[1-9]")}
        self.name = path.stem
        self.section = None

    # --- within a line --------------------------------------------------------

    def inline(self, words):
        spans, macro, words = [], "No", list(words)
        while words:
            if words[0] in DELIMITERS:
                spans += delimiter(words.pop(0))
                continue
            if words[0] in MACROS:
                macro = words.pop(0)
            if macro in ENCLOSURES or macro == "Ql":
                return spans + self.enclose(macro, words)
            args = list(itertools.takewhile(lambda w: w not in MACROS | DELIMITERS, words))
            del words[:len(args)]
            spans += self.element(macro, [unescape(a) for a in args])
            if macro == "Fl" and not args and words and words[0] in MACROS:
                spans.append(GLUE)
            if macro == "Nm" or macro not in STYLES and macro != "Sx":
                macro = "No"
        return spans

    def enclose(self, macro, words):
        """The rest of the line, without the delimiters at its end."""
        end = len(words)
        while end > 0 and words[end - 1] in CLOSING:
            end -= 1
        inner = self.inline(words[:end])
        if macro == "Ql":
            inner = [s if s is GLUE or s.style == LINK else Span(CODE, s.text) for s in inner]
        else:
            left, right = ENCLOSURES[macro]
            inner = [Span(PLAIN, left), GLUE, *inner, GLUE, Span(PLAIN, right)]
        return inner + self.inline(words[end:])

    def element(self, macro, args):
        text = " ".join(args)
        rest = [Span(PLAIN, text)] if args else []
        if macro == "Fl":
            return [Span(CODE, "-" + a) for a in args or [""]]
        if macro == "Pa" and re.fullmatch(r"(src|tests)/.*\.md", text):
            return [Span(LINK, f"[{mark(CODE, text)}](../{text})")]
        if macro in STYLES:
            text = text or {"Nm": self.name, "Ar": "file ..."}.get(macro)
            return [Span(STYLES[macro], text)] if text else []
        if macro == "Ns":
            return [GLUE, *rest]
        if macro in OPENERS:
            return delimiter(OPENERS[macro]) + rest
        if macro in CLOSERS:
            return delimiter(CLOSERS[macro]) + rest
        if macro == "Sx":
            return [Span(LINK, f"[{escape(text)}]({self.target(text)})")]
        if macro == "Xr" and len(args) >= 2:
            page, label = ".".join(args[:2]), f"{escape(args[0])}({args[1]})"
            link = f"[{label}]({page}.md)" if page in self.pages else label
            return [Span(LINK, link)] + [Span(PLAIN, a) for a in args[2:]]
        raise Unknown(f"unknown macro {macro}")

    def target(self, title):
        """A section is on this page, unless "in" or "of" and another page follow in its item."""
        here = "\n".join(self.lines[self.at - 1:self.at + 2]).split("\n.It")[0]
        other = re.search(r"\s(?:in|of)\s\.?Xr (\S+) (\d)", here)
        page = ".".join(other.groups()) if other else self.path.name
        if title not in self.pages.get(page, ()):
            raise Unknown(f"{page} has no section {title}")
        return f"{page + '.md' if other else ''}#{self.pages[page][title]}"

    # --- lines and blocks -----------------------------------------------------

    def read(self):
        """The next line as (macro, words), as (None, text), or ("", []) at the end."""
        while self.at < len(self.lines):
            line = self.lines[self.at]
            self.at += 1
            line = re.match(r'(?:[^\\]|\\[^"]|\\$)*', line)[0]
            if not line.startswith((".", "'")):
                return None, line
            words = split(line[1:])
            if words:
                return words[0], words[1:]
        return "", []

    def blocks(self, ends):
        """The blocks up to one of these macros, and that macro with its words."""
        blocks, spans = [], []
        while True:
            macro, words = self.read()
            is_usage = macro == "Nm" and self.section == "SYNOPSIS"
            if spans and (is_usage or macro not in {None, "Nd", *INLINE}):
                blocks.append(render(spans))
                spans = []
            if macro in ends:
                return blocks, macro, words
            if macro is None:
                spans.append(Span(PLAIN, unescape(words)))
            elif macro == "Nd":
                spans += self.inline(["–", *words])
            elif macro in INLINE:
                spans += self.inline([macro, *words])
            else:
                blocks += self.block(macro, words)

    def block(self, macro, words):
        if macro in ("Pp", "Dd", "Os"):
            return []
        if macro == "Dt":
            return [f"# {self.name}({words[1]})"]
        if macro in ("Sh", "Ss"):
            self.section = " ".join(words)
            return [("## " if macro == "Sh" else "### ") + escape(unescape(self.section))]
        if macro == "D1":
            return ["> " + render(self.inline(words))]
        if macro == "Dl":
            spans = self.inline(words)
            text = "".join("\0" if s is GLUE else s.text + " " for s in spans)
            return [f"```\n{re.sub(' ?' + chr(0), '', text).rstrip()}\n```"]
        if macro == "Bd" and words[:1] == ["-literal"]:
            return [self.literal()]
        if macro == "Bl" and words[:1] == ["-column"]:
            return [self.table()]
        if macro == "Bl" and words[:1] in (["-tag"], ["-dash"], ["-bullet"], ["-enum"]):
            return [self.list(words[0])]
        raise Unknown(f"unknown or misplaced macro {' '.join([macro, *words])}" if macro else
                      "a list or display does not end")

    def literal(self):
        lines = []
        macro, text = self.read()
        while macro is None:
            lines.append(unescape(text))
            macro, text = self.read()
        if macro != "Ed":
            raise Unknown("a display must have only text, and end with Ed")
        fence = "````" if any("```" in line for line in lines) else "```"
        return "\n".join([fence, *lines, fence])

    def list(self, kind):
        items = []
        before, macro, head = self.blocks({"It", "El"})
        while macro == "It":
            tag = render(self.inline(head))
            body, macro, head = self.blocks({"It", "El"})
            if tag and body and not body[0].startswith(("```", "- ", "1. ", "| ", "> ")):
                body[0] = f"{tag}<br>\n{body[0]}"
            elif tag:
                body.insert(0, tag)
            items.append(indent(f"{len(items) + 1}. " if kind == "-enum" else "- ", body))
        return "\n\n".join(before + items)

    def table(self):
        rows = []
        macro, words = self.read()
        has_header = words[:1] in (["Em"], ["Sy"])
        while macro != "El":
            if macro == "It":
                rows.append([[]])
            elif macro is None and rows:
                rows[-1][-1].append(Span(PLAIN, unescape(words)))
                words = []
            elif (macro in INLINE or macro == "Ta") and rows:
                words = [macro, *words]
            else:
                raise Unknown(f"a table cannot have {macro or 'this'}")
            for is_tab, group in itertools.groupby(words, lambda w: w == "Ta"):
                if is_tab:
                    rows[-1] += [[] for _ in group]
                else:
                    rows[-1][-1] += self.inline(group)
            macro, words = self.read()
        width = max(map(len, rows))
        cells = [[render(c).replace("|", "\\|") for c in row] for row in rows]
        header = cells.pop(0) if has_header else []
        return "\n".join("| " + " | ".join(row + [""] * (width - len(row))) + " |"
                         for row in [header, ["---"] * width, *cells])


def convert(path):
    page = Page(path)
    try:
        blocks = page.blocks({""})[0]
    except Unknown as error:
        sys.exit(f"{path}:{page.at}: {error}")
    note = f"<!-- `make man-md` writes this file from {path.name}.  Edit that one. -->"
    return ("\n\n".join([note, *blocks]) + "\n").encode()


def main(args):
    paths = [pathlib.Path(a) for a in args if a != "--check"]
    stale = []
    for path in paths:
        text = convert(path)
        target = path.with_name(path.name + ".md")
        if "--check" not in args:
            target.write_bytes(text)
        elif not target.exists() or target.read_bytes() != text:
            stale.append(f"{target} differs from {path}: run make man-md")
    sys.exit("\n".join(stale) or None)


main(sys.argv[1:])
