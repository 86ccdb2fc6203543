// Converts the five fields of a crontab entry to a schedule, whose first field is the second.

const FIVE_FIELDS = /^((?:CRON_)?TZ=\S+\s+)?([\d*][\d*,/-]*(?:\s+[\w*?,/#-]+){4})$/;

/** Null unless the text has five fields. `differs`: cron would choose other days. */
export function fromCrontab(text: string): { schedule: string; differs: boolean } | null {
  const [, zone = '', rest] = FIVE_FIELDS.exec(text.trim()) ?? [];
  if (!rest) return null;
  const fields = rest.split(/\s+/);
  // Cron needs both day fields to match if one begins with "*"; dkron only if one is exactly that.
  const days = [fields[2]!, fields[4]!];
  const differs = days.some((day) => day[0] === '*') && !days.some((day) => /^(\*(\/1)?|\?)$/.test(day));
  return { schedule: `${zone && `${zone.trim()} `}0 ${fields.join(' ')}`, differs };
}
