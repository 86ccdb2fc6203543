"""Compares an answer with a recorded one, and tells each difference by itself.

A recorded text holds placeholders (`<time>`, `<ns>`, `<leader>`, ...) for what varies. JSON is compared member by member,
so that one difference does not hide another; that it is also written as the original writes it (order, escapes, line
breaks) is checked on its own.
"""

import collections
import datetime
import hashlib
import json
import re

# `place` is "status", "header NAME", "body" or a JSON pointer with `*` for indexes; the values are texts.
Difference = collections.namedtuple("Difference", "place recorded ours")

ABSENT = "(absent)"
HEADERS = ["Content-Type", "Location", "X-Whom", "X-Total-Count", "Access-Control-Allow-Origin",
           "Access-Control-Allow-Methods", "Access-Control-Allow-Headers", "Access-Control-Max-Age",
           "Access-Control-Expose-Headers", "Allow"]

SECONDS = r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d"
PATTERNS = {
    "time": SECONDS + r"\.\d{1,9}Z", "sec-time": SECONDS + "Z", "ns": r"\d{19}", "n": r"\d+", "len": r"\d+",
    "uuid": r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", "version": r"[^\"\\]+",
}
PLACEHOLDER = re.compile(r"<(sec-time|time|ns|n|len|uuid|version|day-\d+|any-node|leader|follower2?"
                         r"|(?:sec-)?time[+-]\d\d:\d\d|(?:http|rpc|gossip)-port-\w+)>")
BARE = "\x01"  # In front of what stands without quotes in the recorded JSON.


def midnight(days_ago):
    day = datetime.datetime.now(datetime.timezone.utc).date() - datetime.timedelta(days=days_ago)
    return f"{day.isoformat()}T00:00:00Z"


def pattern_of(placeholder, names):
    if placeholder in PATTERNS:
        return PATTERNS[placeholder]
    if placeholder in names:
        return re.escape(names[placeholder])
    if placeholder == "any-node":
        return "(" + "|".join(map(re.escape, names.values())) + ")"
    if placeholder.startswith("day-"):
        return midnight(int(placeholder[4:]))
    if "time" in placeholder:
        kind, offset = re.fullmatch(r"(\D+)([+-]\d\d:\d\d)", placeholder).groups()
        return PATTERNS[kind][:-1] + re.escape(offset)
    return r"\d+"  # A port.


def matches(recorded, ours, names):
    """Whether the whole text is what was recorded, placeholders considered."""
    parts = PLACEHOLDER.split(recorded)
    expression = "".join(pattern_of(part, names) if i % 2 else re.escape(part) for i, part in enumerate(parts))
    return re.fullmatch(expression, ours, re.DOTALL) is not None


def parse_recorded(text):
    """JSON in which placeholders may stand where numbers were; None for what is no JSON."""
    text = re.sub(r'(":\s*)(<[a-z0-9-]+>)', lambda m: f'{m[1]}"\\u0001{m[2]}"', text)
    try:
        return json.loads(text)
    except ValueError:
        return None


def encode(value, is_pretty):
    """As the original writes JSON."""
    text = json.dumps(value, ensure_ascii=False, indent=4 if is_pretty else None,
                      separators=(",", ": " if is_pretty else ":"))
    for character in "<>&\u2028\u2029":
        text = text.replace(character, f"\\u{ord(character):04x}")
    return text


def compare_values(recorded, ours, names, place=""):
    if isinstance(recorded, dict) and isinstance(ours, dict):
        yield from compare_objects(recorded, ours, names, place)
    elif isinstance(recorded, list) and isinstance(ours, list):
        if len(recorded) != len(ours):
            yield Difference(place + "/", f"{len(recorded)} items", f"{len(ours)} items")
        for a, b in zip(recorded, ours):
            yield from compare_values(a, b, names, place + "/*")
    elif isinstance(recorded, str) and recorded.startswith(BARE):
        if type(ours) is not int or not matches(recorded[1:], str(ours), names):
            yield Difference(place, recorded[1:], encode(ours, False))
    elif isinstance(recorded, str) and isinstance(ours, str):
        if not matches(recorded, ours, names):
            yield Difference(place, json.dumps(recorded, ensure_ascii=False), json.dumps(ours, ensure_ascii=False))
    elif type(recorded) is not type(ours) or recorded != ours:
        yield Difference(place, json.dumps(recorded, ensure_ascii=False), json.dumps(ours, ensure_ascii=False))


def compare_objects(recorded, ours, names, place):
    for key, value in recorded.items():
        if key in ours:
            yield from compare_values(value, ours[key], names, f"{place}/{key}")
        else:
            yield Difference(f"{place}/{key}", json.dumps(value), ABSENT)
    for key, value in ours.items():
        if key not in recorded:
            yield Difference(f"{place}/{key}", ABSENT, json.dumps(value))
    common = [key for key in ours if key in recorded]
    if common != [key for key in recorded if key in ours]:
        yield Difference(place + "/", "another order", ",".join(common))


def view(value):
    """Long outputs as `body_view` shows them."""
    if isinstance(value, list):
        return [view(v) for v in value]
    if isinstance(value, dict) and len(value.get("output", "")) > 80:
        text = value["output"]
        return {**value, "output": {"length": len(text.encode()), "first": text[:20], "last": text[-20:]}}
    return value


def sort_as_recorded(values, names):
    """By role, then by job."""
    roles = list(names.values())

    def key(value):
        node = value.get("Name") or value.get("node_name")
        return (roles.index(node) if node in roles else len(roles), value.get("job_name", ""))
    return sorted(values, key=key)


def compare_body(recorded, answer, names, is_pretty):
    text = answer.body.decode(errors="replace")
    if "body_shape" in recorded:
        return
    if "body_sha256" in recorded:
        for days in range(366):
            text = text.replace(midnight(days), f"<day-{days}>")
        if hashlib.sha256(text.encode()).hexdigest() != recorded["body_sha256"]:
            yield Difference("body", f"{recorded['body_length']} bytes", f"{len(text)} bytes: {text[:100]}")
        return
    wanted = recorded.get("body_view", recorded.get("body", ""))
    is_json = "json" in recorded["headers"].get("Content-Type", "")
    if not is_json or "json" not in (answer.headers.get("Content-Type") or ""):
        if not matches(wanted, text, names):
            yield Difference("body", wanted, text)
        return
    ours = json.loads(text)
    if encode(ours, is_pretty) != text:
        yield Difference("body", "as the original writes JSON", text)
    if recorded.get("sorted"):
        ours = sort_as_recorded(ours, names)
    yield from compare_values(parse_recorded(wanted), view(ours) if "body_view" in recorded else ours, names)


def compare(recorded, answer, names, is_pretty=False):
    """All differences between a recorded response and our answer (None: the connection was refused)."""
    if answer is None:
        if "error" not in recorded:
            yield Difference("status", str(recorded["status"]), "no answer")
        return
    if answer.status != recorded["status"]:
        yield Difference("status", str(recorded["status"]), str(answer.status))
    for name in HEADERS:
        wanted, ours = recorded["headers"].get(name), answer.headers.get(name)
        if wanted is None and ours is None:
            continue
        if wanted is None or ours is None or not matches(wanted, ours, names):
            yield Difference("header " + name, wanted or ABSENT, ours or ABSENT)
    yield from compare_body(recorded, answer, names, is_pretty)
