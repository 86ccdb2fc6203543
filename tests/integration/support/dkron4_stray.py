"""The stray values that Dkron 4 shows for some jobs that contain "|".

Dkron 4 stores a job as JSON. To read it, it first tries protobuf, and then decodes the JSON on top of the result.
"""

import json

# In the order of Dkron 4's Job message. Empty values are left out.
STORED = """name timezone schedule owner owner_email success_count error_count disabled tags retries dependent_jobs
    parent_job concurrency executor executor_config status metadata""".split()
TEXTS = {7: "owner", 8: "owner_email", 14: "dependent_jobs", 15: "parent_job"}
NUMBERS = {9: "success_count", 10: "error_count", 13: "retries"}
VARINT, FIXED64, BYTES, START_GROUP, END_GROUP, FIXED32 = range(6)


def stored_text(job):
    """The times at the end are always those of a job that has not run."""
    fields = {key: dict(sorted(job[key].items())) if isinstance(job[key], dict) else job[key]
              for key in STORED if job.get(key)}
    fields.update(last_success={}, last_error={}, next={"seconds": -62135596800}, expires_at={}, starts_at={})
    text = json.dumps(fields, separators=(",", ":"))
    return text.replace("<", r"\u003c").replace(">", r"\u003e").replace("&", r"\u0026")


def protobuf_fields(text):
    """The fields outside any group, up to the first error. Each varint of ASCII text is one byte."""
    at, groups = 0, []
    while at + 1 < len(text):
        number, kind = divmod(ord(text[at]), 8)
        value = ord(text[at + 1])
        size = {VARINT: 1, FIXED64: 8, BYTES: 1 + value, START_GROUP: 0, END_GROUP: 0, FIXED32: 4}.get(kind)
        if size is None or at + 1 + size > len(text) or (kind == END_GROUP and groups[-1:] != [number]):
            return
        if kind == START_GROUP:
            groups.append(number)
        elif kind == END_GROUP:
            groups.pop()
        elif not groups:
            yield number, kind, text[at + 2:at + 1 + size] if kind == BYTES else value
        at += 1 + size


def stray_values(job):
    found = {}
    for number, kind, value in protobuf_fields(stored_text(job)):
        if kind == BYTES and number in TEXTS:
            name = TEXTS[number]
            found[name] = [*found.get(name, []), value] if name == "dependent_jobs" else value
        elif kind == VARINT and number in NUMBERS:
            found[NUMBERS[number]] = value
    return {name: value for name, value in found.items() if not job.get(name)}
