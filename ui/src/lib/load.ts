// How many runs are to be expected in each of the next minutes.
import type { Job } from '../api/types';
import { type Cron, firesInMinute, parseSchedule } from './cron';
import { schedulesOf } from './draft';
import { isTime } from './time';

export const MINUTE = 60_000;

type Civil = Parameters<typeof firesInMinute>[1];

function civilMinutes(zone: string, from: number, minutes: number): Civil[] {
  const options = {
    hourCycle: 'h23',
    weekday: 'short',
    month: 'numeric',
    day: 'numeric',
    hour: 'numeric',
    minute: 'numeric',
  } as const;
  let format: Intl.DateTimeFormat;
  try {
    format = new Intl.DateTimeFormat('en-US', { ...options, timeZone: zone || undefined });
  } catch {
    format = new Intl.DateTimeFormat('en-US', options);
  }
  return Array.from({ length: minutes }, (_, i) => {
    const parts = Object.fromEntries(
      format.formatToParts(from + i * MINUTE).map((part) => [part.type, part.value]),
    );
    return {
      minute: Number(parts.minute),
      hour: Number(parts.hour),
      day: Number(parts.day),
      month: Number(parts.month),
      weekday: ['Sun', 'Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat'].indexOf(parts.weekday ?? ''),
    };
  });
}

/** `weight`: for how many jobs each of the given ones stands. `from` is the beginning of a minute. */
export function estimateLoad(jobs: Job[], weight: number, from: number, minutes: number): number[] {
  const load = new Array<number>(minutes).fill(0);
  const zones = new Map<string, Civil[]>();
  const add = (time: number, count: number) => {
    const minute = Math.floor((time - from) / MINUTE);
    if (minute >= 0 && minute < minutes) load[minute]! += count;
  };
  const addCrons = (crons: Cron[]) => {
    const { zone } = crons[0]!;
    if (!zones.has(zone)) zones.set(zone, civilMinutes(zone, from, minutes));
    zones.get(zone)!.forEach((civil, i) => {
      const due = crons.filter((cron) => firesInMinute(cron, civil) > 0);
      if (due.length > 0) load[i]! += new Set(due.flatMap((cron) => cron.second.values)).size * weight;
    });
  };
  for (const job of jobs) {
    if (job.disabled || !isTime(job.next)) continue;
    const schedules = schedulesOf(job).map((text) => parseSchedule(text, job.name, job.timezone));
    const [schedule] = schedules;
    const crons = schedules.filter((one) => one.kind === 'cron');
    const next = new Date(job.next).getTime();
    if (crons.length > 0 && !(isTime(job.starts_at) && new Date(job.starts_at).getTime() > from))
      addCrons(crons);
    else if (schedule?.kind === 'every') {
      for (let time = next; time < from + minutes * MINUTE; time += schedule.seconds * 1000)
        add(time, weight);
    } else add(next, weight);
  }
  return load;
}
