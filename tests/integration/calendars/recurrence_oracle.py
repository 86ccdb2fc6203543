"""Expands recurrence rules with python-dateutil. Run it with Debian's Python, which has that package.

Reads [[start, rule], ...] as JSON and prints the days of each until the end of the year in argv[1].
"""

import datetime
import json
import sys

from dateutil.rrule import rrulestr


def main():
    year = int(sys.argv[1])
    datetime.MAXYEAR = year + 1  # dateutil searches up to here for a rule that selects nothing.
    end = datetime.datetime(year, 12, 31)
    json.dump([[str(day.date()) for day in rrulestr(rule, dtstart=datetime.datetime.fromisoformat(start))
                .between(datetime.datetime.min, end, inc=True)] for start, rule in json.load(sys.stdin)], sys.stdout)


if __name__ == "__main__":
    main()
