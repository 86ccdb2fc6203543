"""Types the commands of the tutorial and of the demo's page into `dkron demo`, and compares the output.

Times, durations, IDs and addresses may differ, and `...` stands for any text. A comment `<!-- test: NAME -->` waits
for a condition of CONDITIONS, except that `numbers vary` lets all numbers in the next block differ.

With --update, the pages get the new output. A `...` stays unless the lines next to it have changed.
"""

import pathlib
import re
import sys
import time
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "integration/support"))

from demo import Demo  # noqa: E402
from harness import ROOT, eventually, http, parse_time  # noqa: E402

UPDATES = "--update" in sys.argv
PART = re.compile(r"^<!-- test: (?P<note>.*?) -->$|^```console\n(?P<block>.*?)^```$", re.MULTILINE | re.DOTALL)
STEP = re.compile(r"^(?P<prompt>\$ |demo> )(?P<line>(?:.*\\\n)*.*)\n(?P<shown>(?:(?!\$ |demo> ).*\n)*)", re.MULTILINE)
VARYING = re.compile(r"\d{4}-\d\d-\d\dT[\d:.]+Z|\b[0-9a-f]{16,19}(?:-\d+)?\b|dkron-demo-\w+|:18\d{3}"
                     r"|\b(?:in )?(?:[\d.]+(?:ms|s|m|h|d))+\b(?! late)(?: ago)?|\bnow\b")


def has_missed_two_ticks(demo):
    return time.time() > parse_time(http("GET", demo.urls[0] + "/v1/jobs/tick").json["next"]).timestamp() + 15


def prints(command, pattern):
    return lambda demo: re.search(pattern, demo.type(command), re.DOTALL)


CONDITIONS = {
    "the cluster is healthy": prints("dkron status", r"Status: +healthy.*tolerance: +1"),
    "two ticks are missed": has_missed_two_ticks,
    "the loss is noticed": prints("dkron status", r"server2 +failed.*server3 +failed"),
}


def matches(shown, output, numbers_vary=False):
    def plain(text):
        # The page shows a terminal. The output is read from a pipe, where `job run` has Dkron's word for a run.
        text = text.replace(" started, group ", " started, run ")
        text = re.sub(r" +", " ", VARYING.sub("*", text))
        return re.sub(r"\d+", "*", text) if numbers_vary else text

    parts = re.split(r"(?m)(^\.\.\.\n|\.\.\.)", plain(shown))
    pattern = "".join({"...\n": r"(?:.*\n)*?", "...": ".*"}.get(part, re.escape(part)) for part in parts)
    return re.fullmatch(pattern, plain(output)) is not None


def refreshed(shown, output, numbers_vary):
    """Returns the output, with `...` where the page has it."""
    lines, rest, gap = [], output.splitlines(True), []
    for line in shown.splitlines(True):
        found = [at for at, new in enumerate(rest) if line != "...\n" and matches(line, new, numbers_vary)]
        if not found:
            gap.append(line)
            continue
        lines += gap if gap == ["...\n"] else rest[:found[0]]
        lines.append(line if "..." in line else rest[found[0]])
        rest, gap = rest[found[0] + 1:], []
    return "".join(lines + (gap if gap == ["...\n"] else rest))


class Tutorial(unittest.TestCase):
    def follow(self, name):
        self.numbers_vary = False
        page = ROOT / name
        text = PART.sub(self.run_part, page.read_text())
        if UPDATES:
            page.write_text(text)

    def run_part(self, part):
        if part["note"] == "numbers vary":
            self.numbers_vary = True
        elif part["note"]:
            eventually(lambda: CONDITIONS[part["note"]](self.demo), part["note"])
        else:
            self.assertEqual(STEP.sub("", part["block"]), "", "a block must start with a command")
            block = STEP.sub(self.run_step, part["block"])
            self.numbers_vary = False
            return f"```console\n{block}```"
        return part[0]

    def run_step(self, step):
        if step["prompt"] == "$ ":
            self.assertEqual(step["line"], "dkron demo")
            self.demo = self.enterContext(Demo(environment={"LANG": "C"}))
            output = self.demo.banner
        elif step["line"] == "quit":
            output = self.demo.quit()
        else:
            output = self.demo.type(step["line"])
        output = output.replace(self.demo.address, "127.0.0.1").replace(str(self.demo.parent), "/tmp")
        if UPDATES:
            return f"{step['prompt']}{step['line']}\n{refreshed(step['shown'], output, self.numbers_vary)}"
        self.assertTrue(matches(step["shown"], output, self.numbers_vary),
                        f"The page shows:\n{step[0]}\nThe command printed:\n{output}")
        return step[0]

    def test_tutorial(self):
        self.follow("docs/tutorial.md")

    def test_demo(self):
        self.follow("docs/demo.md")

    def test_the_comparison_notices_other_words_counts_and_lines(self):
        shown = "1 failed  3s ago ...\n...\nend\n"
        self.assertTrue(matches(shown, "1 failed now x\na\nb\nend\n"))
        for output in ("2 failed now x\nend\n", "1 passed now x\nend\n", "1 failed now x\nend\nmore\n"):
            self.assertFalse(matches(shown, output), output)


if __name__ == "__main__":
    unittest.main(argv=[word for word in sys.argv if word != "--update"], verbosity=2)
