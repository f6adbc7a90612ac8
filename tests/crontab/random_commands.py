"""Random commands, each with the steps whose failure it says does not count.

A step is `w N`, which fails once if FAILING is N, or `always N`, which then fails each time.  The
grammar is dense: most of its commands hide a failure, in some way that --crontab has to find.
"""
import shlex


class Command:
    def __init__(self, random):
        self.random = random
        self.steps, self.excused, self.is_in_string = 0, set(), False
        self.text = self.script(0)

    def pick(self, *weights_and_choices):
        return self.random.choices(weights_and_choices[1::2], weights_and_choices[::2])[0]

    def step(self, program="w"):
        self.steps += 1
        return f"{program} {self.steps}"

    def excuse(self, write):
        before, text = self.steps, write()
        self.excused |= set(range(before + 1, self.steps + 1))
        return text

    def string(self, depth):
        if self.is_in_string:
            return self.step()
        self.is_in_string = True
        script = self.script(depth)
        self.is_in_string = False
        shell = self.pick(3, "sh -c", 3, "bash -c", 1, "nice sh -ec", 1, "bash -o pipefail -c")
        return f"{shell} {shlex.quote(script)}"

    def report(self):
        return self.pick(4, "notify; exit 1", 1, "notify; false", 1, "notify", 1, "notify; exit",
                         1, "r=$?; notify; exit $r", .5, "notify; exit $?", .5, "notify; exit -1")

    def condition(self, inner):
        """Steps decide which branch runs."""
        def test():
            return self.pick(4, self.step, 1, lambda: self.pipeline(3),
                             .5, lambda: self.string(3))()

        return self.pick(
            1, lambda: f"if {test()}; then {inner()}; fi",
            2, lambda: f"if {test()}; then {inner()}; else {self.report()}; fi",
            2, lambda: f"if {test()}; then exit 0; else {self.report()}; fi",
            1, lambda: f"if {self.step()} && {self.step()}; then :; else {self.report()}; fi",
            2, lambda: f"if ! {test()}; then {self.report()}; fi",
            1, lambda: f"if ! {test()}; then {self.report()}; else {inner()}; fi",
            1, lambda: f"if {test()}; then :; elif [ -d / ]; then :; else exit 1; fi",
            1, lambda: f"if [ -f / ]; then exit 1; elif {self.step()}; then {inner()}; fi",
            1, lambda: f"while {self.step()}; do break; done",
            1, lambda: f"until {self.excuse(self.step)}; do sleep 0; done")()

    def part(self, depth):
        def inner():
            return self.list(depth + 1)

        if depth > 2:
            return self.step()
        return self.pick(
            24, self.step,
            1, lambda: self.step() + self.pick(1, " >/dev/null 2>&1", 1, " 'a; b & c' \\|"),
            2, lambda: f"{{ {inner()}; }}" + self.pick(1, "", 1, " >/dev/null"),
            2, lambda: f"({inner()} )".replace("((", "( (") + self.pick(1, "", 1, " 2>&1"),
            1, lambda: f"for i in 1 2; do {inner()}; done",
            .5, lambda: f"while read -r i; do {inner()}; done <two-lines",
            1, lambda: f"if [ -d / ]; then {inner()}; fi",
            1, lambda: f"if [ -f / ]; then {inner()}; else {inner()}; fi",
            .7, lambda: f"case a in a|b) {inner()};; *) {inner()};; esac",
            .5, lambda: f"case a in b) ;; a) {inner()};; *) ;; esac",
            .3, lambda: f"{{ f{depth}() {{ {inner()}; }}; f{depth}; }}",
            .5, lambda: f"x=$({self.step()})",
            3, lambda: self.condition(inner),
            1, lambda: f"{{ {self.excuse(self.step)} || true; }}",
            2, lambda: self.string(depth + 1))()

    def pipeline(self, depth):
        return " | ".join(self.part(depth) for _ in range(self.pick(14, 1, 2, 2, .5, 3)))

    def link(self, depth):
        if self.random.random() < .1:
            ending = self.pick(2, " || true", 1, " || :", 1, " || notify || true")
            return self.excuse(lambda: self.pipeline(depth)) + ending
        return self.pipeline(depth) + self.pick(
            20, "", 2, " || exit", 1, " || exit 3", .5, " || exit $?", .5, " || false",
            2, f" || {{ {self.report()}; }}", .5, f" || ({self.report()})",
            .3, f" || {{ {self.report()}; }} | cat", .5, " || [ $? = 24 ]",
            .5, " || echo failed >&2", .5, " || notify", .3, " || x=$?", .3, " || >/dev/null",
            .3, " || : >marker")

    def chain(self, depth):
        return " && ".join(self.link(depth) for _ in range(self.pick(5, 1, 2, 2)))

    def plain_list(self, depth):
        text = self.pick(10, "", 1, "cd .; ", 1, "cd . && ", 1, "A=1; export A; ", .5, "set +e; ")
        text += self.chain(depth)
        for _ in range(self.pick(7, 0, 3, 1, .5, 2)):
            text += self.pick(12, "; ", 1, " & ") + self.chain(depth)
        return text

    def list(self, depth):
        if self.random.random() < .04:
            return self.excuse(lambda: self.plain_list(depth)) + "; true"
        return self.plain_list(depth) + self.pick(
            30, "", 1, "; exit", 1, '; echo "exit $?" >&2', .5, "; [ $? = 0 ]", .5, " & wait",
            .5, "; cd .", .5, "; : >empty", .5, "; if [ $? != 0 ]; then notify; fi")

    def saved_status(self):
        places = ["%s"] * 4 + ["( %s )", "{ %s; }", "for i in 1 2; do %s; done",
                               "for i in 1 2; do %s; done | cat", "if [ -d / ]; then %s; fi",
                               "echo 1 | while read i; do %s; done"]
        counted = [self.random.choice(places) % f"{self.pipeline(3)} || s=$?"
                   for _ in range(self.random.randint(1, 2))]
        return f"s=0; {'; '.join(counted)}; {self.excuse(self.step)}; exit $s"

    def retries(self):
        attempt = self.pick(3, "%s && exit 0", 1, "if %s; then exit 0; fi", 1, "%s && break")
        ending = self.pick(3, "; exit 1", 1, "", 1, "; notify") if "exit" in attempt else ""
        job = " | ".join(self.step("always") for _ in range(self.pick(2, 1, 1, 2)))
        return f"for i in 1 2; do {attempt % job}; sleep 0; done{ending}"

    def script(self, depth):
        options = self.pick(6, "", 2, "set -e; ", 2, "set -o pipefail; ", 2, "set -eo pipefail; ")
        return options + self.pick(
            20, lambda: self.list(depth),
            1, lambda: f"{self.excuse(lambda: self.chain(depth))}; {self.step()}; exit $?",
            .5, lambda: f"if {self.chain(2)}; then exit 0; fi; notify; exit 1",
            1, self.saved_status,
            .5, self.retries)()
