// Times and durations for people.

export const ZERO_TIME = '0001-01-01T00:00:00Z';

export const isTime = (time: string | null | undefined): time is string =>
  !!time && time !== ZERO_TIME && !time.startsWith('1970-01-01T00:00:00');

export const localZone = () => Intl.DateTimeFormat().resolvedOptions().timeZone;

const formats = new Map<string, Intl.DateTimeFormat>();
function format(zone: string, options: Intl.DateTimeFormatOptions): Intl.DateTimeFormat {
  const key = zone + JSON.stringify(options);
  let found = formats.get(key);
  if (!found) {
    const all = { hourCycle: 'h23', ...options } as const;
    try {
      found = new Intl.DateTimeFormat('en-GB', { ...all, timeZone: zone || undefined });
    } catch {
      found = new Intl.DateTimeFormat('en-GB', all); // A zone that the browser does not know.
    }
    formats.set(key, found);
  }
  return found;
}

const CLOCK = { hour: '2-digit', minute: '2-digit', second: '2-digit' } as const;

export function formatClock(time: string | Date, zone = ''): string {
  return format(zone, CLOCK).format(new Date(time));
}

/** "17 Dec, 03:12:05", with the year when it is another one. */
export function formatTime(time: string | Date, zone = ''): string {
  const date = new Date(time);
  const year = date.getFullYear() === new Date().getFullYear() ? {} : { year: 'numeric' as const };
  return format(zone, { day: 'numeric', month: 'short', ...year, ...CLOCK }).format(date);
}

export function formatExact(time: string | Date, zone = ''): string {
  return format(zone, {
    weekday: 'short',
    day: 'numeric',
    month: 'short',
    year: 'numeric',
    ...CLOCK,
    timeZoneName: 'short',
  }).format(new Date(time));
}

/** The server's words, with their times in the zone that is shown. */
export const withZone = (text: string, zone = ''): string =>
  text.replace(/\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d)/g, (time) =>
    formatExact(time, zone),
  );

export const formatDay = (time: string) =>
  format('UTC', { day: 'numeric', month: 'short' }).format(new Date(time));

/** "850 ms", "4.2 s", "3 min 20 s", "2 h 5 min", "3 d 4 h". */
export function formatDuration(ms: number): string {
  if (ms < 1000) return `${Math.max(0, Math.round(ms))} ms`;
  const seconds = ms / 1000;
  if (seconds < 60)
    return `${seconds < 9.95 && seconds % 1 >= 0.05 ? seconds.toFixed(1) : Math.floor(seconds)} s`;
  const units = [
    [86_400, 'd'],
    [3_600, 'h'],
    [60, 'min'],
    [1, 's'],
  ] as const;
  const first = units.findIndex(([size]) => seconds >= size);
  const [size, unit] = units[first]!;
  const [nextSize, nextUnit] = units[first + 1]!;
  const rest = Math.floor((seconds % size) / nextSize);
  return `${Math.floor(seconds / size)} ${unit}${rest > 0 ? ` ${rest} ${nextUnit}` : ''}`;
}

/** One unit is enough for "when". */
export function formatRelative(time: string | Date, now: number): string {
  const ms = new Date(time).getTime() - now;
  const seconds = Math.abs(ms) / 1000;
  if (seconds < 1) return 'now';
  const [size, unit] =
    seconds < 60 ? [1, 's'] : seconds < 3_600 ? [60, 'min'] : seconds < 86_400 ? [3_600, 'h'] : [86_400, 'd'];
  const text = `${Math.floor(seconds / Number(size))} ${unit}`;
  return ms > 0 ? `in ${text}` : `${text} ago`;
}

/** The instant at which the clocks of the zone show what was typed into such a field. */
export function instantIn(zone: string, text: string): string {
  const typed = Date.parse(`${text}Z`);
  const offset = (at: number) => Date.parse(`${inputIn(zone, at)}Z`) - Math.floor(at / 1000) * 1000;
  // The offset is that of the instant, which is not known before: the second step is right beside a change, too.
  return new Date(typed - offset(typed - offset(typed))).toISOString().replace('.000Z', 'Z');
}

/** What such a field shows for an instant. */
export const inputIn = (zone: string, at: number) =>
  format(zone, { year: 'numeric', month: '2-digit', day: '2-digit', ...CLOCK })
    .format(at)
    .replace(/(\d+)\/(\d+)\/(\d+), /, '$3-$2-$1T');

/** The server's "1h30m0s" is "1h30m" to people. */
export const shortDuration = (text: string) => text.replace(/(?<=[hm])(0m)?0s$/, '');

/** For <input type="datetime-local">, in UTC, as the field says. */
export const toInput = (time: string | null) => (isTime(time) ? time.slice(0, 19) : '');
export const fromInput = (text: string) =>
  text ? new Date(`${text}Z`).toISOString().replace('.000Z', 'Z') : null;
