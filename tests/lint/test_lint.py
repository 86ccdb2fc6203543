"""Which files count as new, and that clang-tidy reports problems in those files only."""

import json
import pathlib
import shutil
import tempfile
import unittest

import baseline
import clang_tidy
import lint
import new_files


def text(word):
    return "".join(f"{word} {number}\n" for number in range(40))


class InDirectory(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def write(self, name, content):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(content)


class NewFiles(InDirectory):
    def setUp(self):
        super().setUp()
        new_files.git(self.root, "init")
        self.write("old.py", text("old"))
        self.baseline = self.commit()

    def commit(self):
        new_files.git(self.root, "add", "--all")
        new_files.git(self.root, "-c", "user.name=test", "-c", "user.email=test@example.com",
                      "-c", "commit.gpgsign=false", "commit", "--message=change")
        return new_files.git(self.root, "rev-parse", "HEAD").strip()

    def found(self):
        return new_files.find_new_files(self.root, self.baseline)

    def test_committed_and_uncommitted_files_are_new(self):
        self.write("committed.py", text("committed"))
        self.commit()
        self.write("untracked.py", text("untracked"))
        self.assertEqual(self.found(), ["committed.py", "untracked.py"])

    def test_a_file_stays_exempt_when_it_is_moved_and_then_rewritten(self):
        (self.root / "old.py").rename(self.root / "moved.py")
        self.commit()
        self.write("moved.py", text("completely different"))
        self.write("old.py", text("successor"))
        self.commit()
        self.assertEqual(self.found(), ["old.py"])

    def test_an_uncommitted_move_keeps_the_exemption_and_leaves_the_index_alone(self):
        (self.root / "old.py").rename(self.root / "moved.py")
        self.assertEqual(self.found(), [])
        self.assertEqual(new_files.git(self.root, "ls-files"), "old.py\n")

    def test_a_new_file_stays_new_when_it_moves(self):
        self.write("new.py", text("fresh"))
        self.commit()
        (self.root / "new.py").rename(self.root / "moved.py")
        self.commit()
        self.assertEqual(self.found(), ["moved.py"])

    def test_only_files_that_changed_since_the_baseline_are_selected(self):
        files = ["edited.py", "kept.py", "untracked.py"]
        for name in (baseline.FILE, "edited.py", "kept.py"):
            self.write(name, "unknown")
        linted = self.commit()
        self.assertEqual(baseline.select_changed(self.root, files), files)
        self.assertTrue(baseline.advance(self.root, linted))
        self.write("edited.py", "edited")
        edited = self.commit()
        self.write("untracked.py", "new")
        self.assertFalse(baseline.advance(self.root, edited))
        self.assertEqual(baseline.select_changed(self.root, files), ["edited.py", "untracked.py"])
        self.write(".flake8", "stricter")
        self.assertEqual(baseline.select_changed(self.root, files), files)

    def test_missing_history_is_recognised(self):
        self.assertTrue(new_files.has_commit(self.root, self.baseline))
        self.assertFalse(new_files.has_commit(self.root, new_files.RELEASED_COMMIT))
        shutil.rmtree(self.root / ".git")
        self.assertFalse(new_files.has_commit(self.root, "HEAD"))


class Units(InDirectory):
    def test_directories_share_units_except_for_files_with_an_entry_point(self):
        files = {"a/one.cpp": "", "a/one.h": "", "a/main.cpp": "int main() {}\n", "b/two.cpp": "",
                 "src/storage/raft/three.cpp": "", "src/core/state/deep/four.cpp": ""}
        for name, content in files.items():
            self.write(name, content)
        self.assertEqual(clang_tidy.group_into_units(self.root, list(files)),
                         {"a": ["a/one.cpp", "a/one.h"], "a/main.cpp": ["a/main.cpp"], "b": ["b/two.cpp"],
                          "engine": ["src/storage/raft/three.cpp", "src/core/state/deep/four.cpp"]})

    def test_only_new_files_are_reported_also_after_a_cached_pass(self):
        shutil.copy(lint.ROOT / ".clang-tidy", self.root)
        self.write("build/compile_commands.json", json.dumps([{"command": f"c++ -I{self.root}/src -c x.cpp"}]))
        self.write("src/old.h", "inline int* old_pointer() { return 0; }\n")
        self.write("src/new.cpp", '#include "old.h"\n')
        tidy = clang_tidy.ClangTidy(self.root, self.root / "build")
        self.assertEqual(tidy.check("src", ["src/new.cpp"]).returncode, 0)
        self.write("src/new.cpp", '#include "old.h"\nint* new_pointer() { return 0; }\n')
        result = tidy.check("src", ["src/new.cpp"])
        self.assertNotEqual(result.returncode, 0)
        self.assertRegex(result.stdout, r"new\.cpp:2.*modernize-use-nullptr")
        self.assertNotIn("old_pointer", result.stdout)


if __name__ == "__main__":
    unittest.main()
