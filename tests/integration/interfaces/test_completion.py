"""Completion in shells, and the pages of `dkron doc`."""

import pathlib
import shutil
import subprocess
import tempfile

import cases
from harness import BINARY, ServerTest, run_dkron

ASK = """
source <(dkron completion bash)
for line in "dkron ra" "dkron --config x raft l" "dkron agent --prof"; do
    COMP_WORDS=($line)
    COMP_CWORD=$((${#COMP_WORDS[@]} - 1))
    __start_dkron
    echo "${COMPREPLY[*]}"
done
"""


class Completion(ServerTest):
    def setUp(self):
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="dkron-shell-"))
        self.addCleanup(shutil.rmtree, self.directory)
        (self.directory / "dkron").symlink_to(BINARY)

    def test_bash_completes_commands_and_flags(self):
        done = subprocess.run(["bash", "--norc", "-c", ASK], capture_output=True, text=True,
                              env={"PATH": f"{self.directory}:/usr/bin:/bin"})
        self.assertEqual(done.stdout.splitlines(), ["raft", "list-peers", "--profile"], done.stderr)

    def test_scripts_of_the_original_get_the_answers_that_they_expect(self):
        self.assertEqual(run_dkron("__completeNoDesc", "raft", "list").stdout, "list-peers\n:4\n")
        self.assertEqual(run_dkron("__complete", "key").stdout.splitlines()[0], "keygen\tGenerate an encryption key")
        self.assertEqual(run_dkron("__complete", "agent", "--config", "").stdout, ":0\n")

    def test_job_names_come_from_the_server(self):
        server = self.server().start()
        for name in ("backup", "billing", "web-b"):
            server.set_job(name)

        def complete(*words):
            return run_dkron("__completeNoDesc", "job", *words, environment={"DKRON_API_ADDR": server.address}).stdout

        words = f"dkron job run --api-addr = {server.address.replace(':', ' : ')} w"
        script = (f"source <(dkron completion bash); COMP_WORDS=({words}); COMP_CWORD={len(words.split()) - 1}; "
                  "__start_dkron; echo $COMPREPLY")
        self.assertEqual(subprocess.check_output(["bash", "--norc", "-c", script], text=True,
                                                 env={"PATH": f"{self.directory}:/usr/bin:/bin"}), "web-b\n")
        self.assertEqual(complete("run", "b"), "backup\nbilling\n:4\n")
        self.assertEqual(complete("delete", "backup", "w"), "web-b\n:4\n")
        self.assertEqual(complete("run", "backup", ""), ":0\n")
        self.assertEqual(complete("apply", ""), ":0\n")
        self.assertEqual(complete("get", "--api-addr", f"http://{server.ip}:1", ""), ":4\n")

    def test_there_is_a_page_for_each_command(self):
        pages = self.directory / "pages"
        self.assertEqual(run_dkron("doc", "--dir", str(pages)).returncode, 0)
        page = (pages / "dkron_raft_list-peers.md").read_text()
        self.assertTrue(page.startswith("---\ndate: 2"))
        for text in ("url: /cli/dkron_raft_list-peers/\n---\n## dkron raft list-peers\n", "--rpc-addr string",
                     "[dkron raft](/cli/dkron_raft/)"):
            self.assertIn(text, page)
        self.assertEqual(list(pages.glob("*__complete*")), [])


if __name__ == "__main__":
    cases.main()
