"""Answers questions with Debian's Python packages: `cron` or `schema`, with JSON on standard input and output."""

import datetime
import json
import sys

import croniter
import jsonschema


def next_times(expression, start):
    # Cron requires both day fields to match if either starts with a star. croniter has to be told.
    fields = expression.split()
    either = len(fields) == 5 and not fields[2].startswith("*") and not fields[4].startswith("*")
    times = croniter.croniter(expression, datetime.datetime.fromisoformat(start), day_or=either)
    try:
        return [times.get_next(datetime.datetime).isoformat() for _ in range(3)]
    except croniter.CroniterBadDateError:
        return []


def schema_errors(schema, document):
    jsonschema.Draft7Validator.check_schema(schema)
    return [error.message for error in jsonschema.Draft7Validator(schema).iter_errors(document)]


if __name__ == "__main__":
    answer = next_times if sys.argv[1] == "cron" else schema_errors
    json.dump([answer(*question) for question in json.load(sys.stdin)], sys.stdout)
