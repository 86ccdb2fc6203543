"""Runs the commands of the manual on hosts, exactly as they are written."""

import json
import re

from harness import ROOT
from pages import BLOCK, COMMAND, matches

INSTALL = "docs/operations/install.md"
PACKAGES = "docs/operations/packages.md"
SERVICE = "docs/reference/service.md"
UPGRADE = "docs/operations/upgrade.md"


def example(page, text):
    """The page's only `sh` block that contains the text."""
    blocks = re.findall(r"```sh\n(.*?)```", (ROOT / page).read_text(), re.DOTALL)
    (found,) = [block for block in blocks if text in block]
    return found


def apt_install(host, deb, page=INSTALL):
    """Nobody answers, so a question of dpkg makes it fail."""
    host.upload(deb, "/root/dkron_test.deb")
    return host.run(example(page, "apt install ./dkron_"))


def change_user(host):
    host.run("useradd --system --user-group batch\n" + example(SERVICE, "User=batch"))


def follow(page, hosts, events):
    """Runs the console blocks; see pages.py. TOKEN stands for the latest join token. Returns the last output."""
    token = output = ""
    for block in BLOCK.finditer((ROOT / page).read_text()):
        if block["event"]:
            events[block["event"]]()
        for name in block["names"].split() if block["kind"] == "console" else []:
            for command, shown in COMMAND.findall(block["body"]):
                output = hosts[name].run(command.replace("TOKEN", token))
                assert not shown or matches(shown, output), f"$ {command}\n{output}\nThe page has:\n{shown}"
                token = next(iter(re.findall(r"dkron1\.\S+", output)), token)
    return output


def save_job(server, name, command):
    server.write("job.json", json.dumps({"name": name, "schedule": "@manually", "executor": "shell",
                                         "executor_config": {"command": command, "shell": "true"}}))
    server.run("dkron job apply job.json")


def output_of(server, command):
    """Runs a shell job, which must succeed."""
    save_job(server, "probe", command)
    return server.run("dkron job run probe --wait >result || { cat result; false; }; dkron job logs probe 2>/dev/null")
