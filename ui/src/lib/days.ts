// The days of a calendar, as people write them and as the server wants them.

/** A list of days, or the text of an .ics file, which the server reads. */
export function calendarBody(text: string): { body: unknown; type: string } {
  if (/^\s*BEGIN:VCALENDAR/i.test(text)) return { body: text, type: 'text/calendar' };
  return { body: { dates: text.split(/[\s,;]+/).filter(Boolean) }, type: 'application/json' };
}

/** Those that are not over; of "2026-12-28..2026-12-31" the end counts. */
export function daysAhead(dates: string[], now: Date): string[] {
  const today = now.toISOString().slice(0, 10);
  return dates.filter((range) => range.slice(-10) >= today).map((range) => range.replace('..', ' to '));
}
