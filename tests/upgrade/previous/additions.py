"""Keeps new routes, job fields, commands, flags and required settings from failing the previous release's tests.

Some tests ask the program for everything that it offers, and look up in a table what to expect of each item.
released_tree.py copies this module to the release's test support, and applies it to those lists and tables.
"""

import ast
import pathlib
import re
import runpy
import sys
from collections.abc import Callable
from typing import Any

ListPages = Callable[..., dict[str, Any]]


def with_new_routes(released: dict[str, str], current_table: str) -> dict[str, str]:
    """Adds the routes that only today's access table has. A released route keeps its released permissions."""
    def split(routes: str) -> list[str]:
        return [route.strip() for route in routes.split(",")]

    table = {row: split(routes) for row, routes in released.items()}
    known = {route for routes in table.values() for route in routes}
    for row, routes in runpy.run_path(current_table)["REST"].items():
        table.setdefault(row, []).extend(route for route in split(routes) if route not in known)
    return {row: ", ".join(routes) for row, routes in table.items() if routes}


def with_new_fields(released: list[dict[str, Any]], current_test: str) -> list[dict[str, Any]]:
    """Adds the fields that no released example has, as today's example of the same name has them."""
    module = ast.parse(pathlib.Path(current_test).read_text())
    current, = (ast.literal_eval(node.value) for node in module.body
                if isinstance(node, ast.Assign) and ast.unparse(node.targets[0]) == "EVERY_FIELD")
    known = {field for job in released for field in job}
    new = {job["name"]: {field: value for field, value in job.items() if field not in known} for job in current}
    return [{**job, **new.get(job["name"], {})} for job in released]


def with_new_members(released: list[Any], current_table: str) -> list[Any]:
    """Adds today's lines for members that Dkron 4's responses lack, and that the released table does not know."""
    current, known = runpy.run_path(current_table), {line.place for line in released}
    return released + [line for line in current["TABLE"]
                       if line.recorded == current["ABSENT"] and line.place not in known]


def only_released_pages(list_pages: ListPages, interface: str) -> ListPages:
    """Leaves out the commands and flags that the release's interface.txt lacks, and the examples of those commands."""
    facts = pathlib.Path(interface).read_text().splitlines()
    commands = {" ".join(fact.split()[2:]) for fact in facts if fact.startswith("command ")}
    flags = {" ".join(fact.split()[2:-1]) for fact in facts if fact.startswith("flag ")}

    def list_released(*arguments: Any) -> dict[str, Any]:
        pages = list_pages(*arguments)
        if arguments:  # A step of the recursion. Only the complete list shows which examples a group repeats.
            return pages
        new_examples = {line for name, page in pages.items() if name not in commands for line in page.examples}
        for name, page in pages.items():
            page.examples = [line for line in page.examples if line not in new_examples]
            page.flags = {flag: usage for flag, usage in page.flags.items() if f"{name} {flag}".strip() in flags}
        return {name: page for name, page in pages.items() if name in commands}

    return list_released


def with_settings(launch: Callable[[Any], Any], settings: dict[str, tuple[str, list[str]]]) -> Callable[[Any], Any]:
    """Gives each node these settings as variables. A test's own flags, variables and files override them."""
    def launch_with_settings(node: Any) -> Any:
        test = pathlib.Path(sys.argv[0]).stem.removeprefix("test_")
        in_files = keys_in_config_files(node.command())
        variables = {"DKRON_" + re.sub(r"[.-]", "_", name).upper(): value for name, (value, tests) in settings.items()
                     if name not in in_files and (not tests or test in tests)}
        own, node.environment = node.environment, {**variables, **node.environment}
        try:
            return launch(node)
        finally:
            node.environment = own

    return launch_with_settings


def keys_in_config_files(command: list[Any]) -> set[str]:
    files = map(pathlib.Path, re.findall(r"\0--config[=\0]([^\0]+)", "\0".join(map(str, command))))
    return {key for file in files if file.is_file()
            for key in re.findall(r"^([\w.-]+):", file.read_text(errors="replace"), re.MULTILINE)}


def with_fields(set_job: Callable[..., Any], fields: dict[str, Any]) -> Callable[..., Any]:
    """Gives each job these fields, unless the test sets its own."""
    return lambda *arguments, **own: set_job(*arguments, **{**fields, **own})
