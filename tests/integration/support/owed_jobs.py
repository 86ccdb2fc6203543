"""Jobs that note each success in a file, with their scheduled time and the value that their root has passed on."""

import time

SCRIPT = """cd {directory}; at=${{DKRON_PIPELINE_SCHEDULED_AT:-$DKRON_SCHEDULED_AT}}
if [ -e {name}.fail ] || [ -e "{name}$at.fail" ]; then echo broken; exit 1; fi
if [ -e {name}.hang ] && rm {name}.hang; then exec sleep 600; fi
{pause}
{pass_on}
echo "{name},$at,{value}" >> done
"""


def stamp(seconds):
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(seconds))


class Work:
    def __init__(self, parent):
        self.directory = parent / "work"
        self.directory.mkdir()
        (self.directory / "done").touch()

    def add(self, server, name, seconds=0, **fields):
        is_step = "parent_job" in fields
        command = SCRIPT.format(directory=self.directory, name=name, value="$DKRON_VALUE_batch" if is_step else "$at",
                                pause=f"sleep {seconds}" if seconds else "",
                                pass_on="" if is_step else 'echo "batch=$at" > "${DKRON_OUTPUT:-/dev/null}"')
        server.set_job(name, executor_config={"command": command, "shell": "true"}, **fields)

    def fail(self, name, at=""):
        (self.directory / f"{name}{at}.fail").touch()

    def hang_once(self, name):
        (self.directory / f"{name}.hang").touch()

    def repair(self):
        for fault in self.directory.glob("*.*"):
            fault.unlink(missing_ok=True)

    def done(self):
        return sorted(tuple(line.split(",")) for line in (self.directory / "done").read_text().splitlines())

    @staticmethod
    def expected(names, times):
        return sorted((name, at, at) for at in times for name in names)
