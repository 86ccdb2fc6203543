// A schedule in words: "Every weekday at 02:30".
import type { Job } from '../api/types';
import { type Cron, type Field, parseSchedule } from './cron';
import { listOf, schedulesOf } from './draft';
import { formatDuration, formatTime } from './time';

const MONTHS = [
  'January',
  'February',
  'March',
  'April',
  'May',
  'June',
  'July',
  'August',
  'September',
  'October',
  'November',
  'December',
];
const DAYS = ['Sunday', 'Monday', 'Tuesday', 'Wednesday', 'Thursday', 'Friday', 'Saturday'];

/** The jobs that it runs behind. */
export const parentsOf = (job: Partial<Pick<Job, 'parent_job' | 'parents'>>): string[] =>
  job.parent_job ? [job.parent_job] : listOf(job.parents);

const two = (value: number) => String(value).padStart(2, '0');
const list = (items: string[], word = 'and') =>
  items.length < 2 ? items.join('') : `${items.slice(0, -1).join(', ')} ${word} ${items.at(-1)}`;

/** "a and b" */
export const describeParents = (job: Job) =>
  list(parentsOf(job), job.parents_needed === 'any' ? 'or' : 'and');

/** The step of values that go through the whole range evenly, as those of "*\/5"; else 0. */
function stepOf(field: Field, size: number): number {
  const [first = 0, second = 0] = field.values;
  const step = second - first;
  const isEven = field.values.length > 1 && field.values.every((value, i) => value === first + i * step);
  return isEven && first < step && field.values.length === Math.ceil((size - first) / step) ? step : 0;
}

const isRange = (field: Field) =>
  field.values.length > 2 && field.values.at(-1)! - field.values[0]! === field.values.length - 1;

const every = (step: number, unit: string) => (step === 1 ? `every ${unit}` : `every ${step} ${unit}s`);

function describeHours(hour: Field): string {
  if (hour.values.length === 24) return '';
  const step = stepOf(hour, 24);
  if (step > 1) return ` of ${every(step, 'hour')}`;
  if (isRange(hour)) return ` from ${two(hour.values[0]!)}:00 to ${two(hour.values.at(-1)!)}:59`;
  return ` in the hour${hour.values.length > 1 ? 's' : ''} starting at ${list(hour.values.map((value) => `${two(value)}:00`))}`;
}

function describeTime({ second, minute, hour }: Cron): string {
  const seconds = second.values;
  if (seconds.length > 1) {
    const step = seconds.length === 60 ? 1 : stepOf(second, 60);
    const what = step > 0 ? every(step, 'second') : `at seconds ${list(seconds.map(String))}`;
    if (minute.values.length === 60) return what + describeHours(hour);
    return `${what} of minute${minute.values.length > 1 ? 's' : ''} ${list(minute.values.map(String))}${describeHours(hour)}`;
  }
  const tail = seconds[0] === 0 ? '' : `:${two(seconds[0]!)}`;
  if (hour.values.length * minute.values.length <= 4) {
    return `at ${list(hour.values.flatMap((h) => minute.values.map((m) => `${two(h)}:${two(m)}${tail}`)))}`;
  }
  if (minute.values.length === 1) {
    const first = minute.values[0]!;
    const step = hour.values.length === 24 ? 1 : stepOf(hour, 24);
    const at = first === 0 && tail === '' ? '' : ` at :${two(first)}${tail}`;
    if (step > 0) return every(step, 'hour') + at;
    if (isRange(hour))
      return `every hour from ${two(hour.values[0]!)}:${two(first)} to ${two(hour.values.at(-1)!)}:${two(first)}`;
    return `at ${list(hour.values.map((h) => `${two(h)}:${two(first)}${tail}`))}`;
  }
  const step = minute.values.length === 60 ? 1 : stepOf(minute, 60);
  const what =
    step > 0 ? every(step, 'minute') : `at ${list(minute.values.map((m) => `:${two(m)}`))} of every hour`;
  return what + (tail ? ` at ${tail}` : '') + describeHours(hour);
}

function describeDays({ day, month, weekday }: Cron): string {
  const isAnyDay = day.values.length === 31;
  const isAnyWeekday = weekday.values.length === 7;
  const names = weekday.values.map((value) => DAYS[value]!);
  const key = weekday.values.join('');
  const weekdays = key === '12345' ? 'on weekdays' : key === '06' ? 'on weekends' : `on ${list(names)}`;
  const step = stepOf({ ...day, values: day.values.map((value) => value - 1) }, 31);
  const days =
    step > 1
      ? `every ${step} days of the month`
      : `on day${day.values.length > 1 ? 's' : ''} ${isRange(day) ? `${day.values[0]} to ${day.values.at(-1)}` : list(day.values.map(String))}`;
  const months = month.values.length === 12 ? '' : list(month.values.map((value) => MONTHS[value - 1]!));
  const parts: string[] = [];
  if (!isAnyDay && !isAnyWeekday)
    parts.push(`${days}${day.isStar || weekday.isStar ? ', if it is' : ' or'} ${weekdays}`);
  else if (!isAnyWeekday) parts.push(weekdays);
  else if (!isAnyDay)
    parts.push(months ? days : `${days} of the month`.replace(' of the month of the month', ' of the month'));
  if (months) parts.push(isAnyDay || !isAnyWeekday ? `in ${months}` : `of ${months}`);
  return parts.join(' ');
}

const capital = (text: string) => text.charAt(0).toUpperCase() + text.slice(1);

/** All of a job's schedules in one line. Empty if one of them is not understood. */
export function describeSchedules(job: Job): string {
  const words = schedulesOf(job).map((schedule) => describeSchedule(schedule, job.name));
  return words.includes('') ? '' : words.join(' · ');
}

/** Empty for what is not understood: then the expression speaks for itself. */
export function describeSchedule(expression: string, name = '', zone = ''): string {
  const schedule = parseSchedule(expression, name);
  switch (schedule.kind) {
    case 'manually':
      return 'Manual only';
    case 'every':
      return `Every ${formatDuration(schedule.seconds * 1000)}`;
    case 'once':
      return `Once on ${formatTime(schedule.at.toISOString(), zone)}${schedule.grace ? `, or up to ${schedule.grace} late` : ''}`;
    case 'unknown':
      return '';
    case 'cron': {
      const time = describeTime(schedule);
      const days = describeDays(schedule);
      const isDaily = time.startsWith('at ') && days === '';
      return capital(isDaily ? `every day ${time}` : days === '' ? time : `${time}, ${days}`);
    }
  }
}
