// Schedule expressions, as far as the page needs to understand them: to put them into words and to
// estimate the load to come. What really runs is decided by the server (src/lib/cron).

export interface Field {
  isStar: boolean;
  values: number[]; // Ascending.
}
export interface Cron {
  kind: 'cron';
  zone: string;
  second: Field;
  minute: Field;
  hour: Field;
  day: Field;
  month: Field;
  weekday: Field;
}
export type Schedule =
  | Cron
  | { kind: 'every'; seconds: number }
  | { kind: 'once'; at: Date; grace: string }
  | { kind: 'manually' }
  | { kind: 'unknown' };

const MONTHS = 'jan feb mar apr may jun jul aug sep oct nov dec'.split(' ');
const DAYS = 'sun mon tue wed thu fri sat'.split(' ');
const RANGES = [
  [0, 59],
  [0, 59],
  [0, 23],
  [1, 31],
  [1, 12],
  [0, 6],
] as const;
const DESCRIPTORS: Record<string, string> = {
  '@yearly': '0 0 0 1 1 *',
  '@annually': '0 0 0 1 1 *',
  '@monthly': '0 0 0 1 * *',
  '@weekly': '0 0 0 * * 0',
  '@daily': '0 0 0 * * *',
  '@midnight': '0 0 0 * * *',
  '@hourly': '0 0 * * * *',
  '@minutely': '0 * * * * *',
};

function parseNumber(text: string, position: number): number {
  const names = position === 4 ? MONTHS : position === 5 ? DAYS : [];
  const index = names.indexOf(text.toLowerCase());
  if (index >= 0) return position === 4 ? index + 1 : index;
  return /^\+?\d+$/.test(text) ? Number(text) : NaN;
}

function parseField(text: string, position: number): Field | null {
  const [min, max] = RANGES[position]!;
  const values = new Set<number>();
  let isStar = false;
  for (const part of text.split(',').filter((part) => part !== '')) {
    const [base = '', stepText = '1', extra] = part.split('/');
    const step = parseNumber(stepText, 0);
    const [fromText = '', toText] = base.split('-');
    const hasStar = fromText === '*' || fromText === '?';
    const from = hasStar ? min : parseNumber(fromText, position);
    const open = hasStar || (toText === undefined && part.includes('/'));
    const to = open ? max : toText === undefined ? from : parseNumber(toText, position);
    if (extra !== undefined || !(step > 0) || !(from >= min) || !(to <= max) || from > to) return null;
    if (hasStar && step === 1) isStar = true;
    for (let value = from; value <= to; value += step) values.add(value);
  }
  return values.size === 0 ? null : { isStar, values: [...values].sort((a, b) => a - b) };
}

/** "~" stands for a value that depends on the job's name. */
export function expandHash(fields: string[], name: string): string[] {
  const sum = [...name].reduce((total, character) => total + character.codePointAt(0)!, 0);
  const sizes = [60, 60, 24, 28, 12, 7];
  return fields.map((field, position) => {
    const first = position === 3 || position === 4 ? 1 : 0;
    return field
      .replace(/~\/(\d+)/g, (_, step) => `${(sum % Number(step)) + (first && 1)}/${step}`)
      .replace(/~/g, String((sum % sizes[position]!) + first));
  });
}

/** The expression with "~" replaced, for those who do not know the name. */
export function withoutHash(expression: string, name: string): string {
  if (!expression.includes('~') || expression.includes('@')) return expression;
  const [, zone = '', fields = ''] = /^((?:CRON_)?TZ=\S*\s+)?(.*)$/.exec(expression)!;
  return zone + expandHash(fields.trim().split(/\s+/), name).join(' ');
}

export function parseDuration(text: string): number {
  const units: Record<string, number> = {
    ns: 1e-9,
    us: 1e-6,
    µs: 1e-6,
    ms: 1e-3,
    s: 1,
    m: 60,
    h: 3600,
    d: 86400,
    w: 604800,
  };
  if (!/^\+?(\d+(\.\d*)?(ns|us|µs|ms|s|m|h|d|w))+$/.test(text)) return NaN;
  let seconds = 0;
  for (const [, number, unit] of text.matchAll(/([\d.]+)(ns|us|µs|ms|s|m|h|d|w)/g))
    seconds += Number(number) * units[unit!]!;
  return seconds;
}

export function parseSchedule(expression: string, name: string, timezone = ''): Schedule {
  if (expression === '@manually' || expression === '') return { kind: 'manually' };
  const once = /^@(at|after) +(\S+)(?:\s+<(\S+))?$/.exec(expression);
  if (once) {
    const at = new Date(once[2]!);
    // A time without an offset is in the job's zone, not the browser's.
    return isNaN(at.getTime()) || !/(Z|[+-]\d\d:\d\d)$/.test(once[2]!)
      ? { kind: 'unknown' }
      : { kind: 'once', at, grace: once[3] ?? '' };
  }
  const zoned = /^(?:CRON_)?TZ=(\S*)\s+(.*)$/.exec(expression);
  const zone = zoned ? zoned[1] || 'UTC' : timezone;
  const rest = zoned ? zoned[2]! : expression;
  if (rest.startsWith('@every ')) {
    const seconds = parseDuration(rest.slice(7).trim());
    return isNaN(seconds)
      ? { kind: 'unknown' }
      : { kind: 'every', seconds: Math.max(1, Math.floor(seconds)) };
  }
  const texts = expandHash((DESCRIPTORS[rest] ?? rest).trim().split(/\s+/), name);
  if (texts.length !== 6) return { kind: 'unknown' };
  const fields = texts.map(parseField);
  if (fields.includes(null)) return { kind: 'unknown' };
  const [second, minute, hour, day, month, weekday] = fields as [Field, Field, Field, Field, Field, Field];
  return { kind: 'cron', zone, second, minute, hour, day, month, weekday };
}

/** How often the schedule fires in the minute that begins at the given civil time. */
export function firesInMinute(
  cron: Cron,
  civil: { minute: number; hour: number; day: number; month: number; weekday: number },
): number {
  const isDay = cron.day.values.includes(civil.day);
  const isWeekday = cron.weekday.values.includes(civil.weekday);
  const either = cron.day.isStar || cron.weekday.isStar ? isDay && isWeekday : isDay || isWeekday;
  const fires =
    either &&
    cron.month.values.includes(civil.month) &&
    cron.hour.values.includes(civil.hour) &&
    cron.minute.values.includes(civil.minute);
  return fires ? cron.second.values.length : 0;
}
