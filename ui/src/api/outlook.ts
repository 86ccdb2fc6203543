// Questions about all jobs that the API has no single answer for: what is late, what comes next, and
// how much is to come. They cost few requests however many jobs there are.
import { useQuery } from '@tanstack/react-query';
import { type Filter, searchOf } from '../lib/filter';
import type { Job } from './types';
import { getPage } from './client';
import { isTime } from '../lib/time';
import { estimateLoad, MINUTE } from '../lib/load';

const COUNT = 12;

/** Jobs in the order of their next run; those that are overdue come first. */
const readDue = async (view: Filter, signal: AbortSignal): Promise<Job[]> =>
  (
    await getPage<Job>(
      `v1/jobs?${searchOf({ ...view, disabled: 'false' }, 'due')}&_start=0&_end=${COUNT}`,
      signal,
    )
  ).rows.filter((job) => isTime(job.next) && !job.held_since);

export const useDue = (view: Filter) =>
  useQuery({ queryKey: ['jobs', 'due', view], queryFn: ({ signal }) => readDue(view, signal) });

const SAMPLE = 1_000;
const PAGES = 20;

export interface Outlook {
  from: number;
  load: number[];
  sampled: number; // Less than total: an estimate.
  total: number;
}

async function readOutlook(view: Filter, minutes: number, signal: AbortSignal): Promise<Outlook> {
  const read = (start: number, end: number) =>
    getPage<Job>(`v1/jobs?${searchOf(view)}&_start=${start}&_end=${end}`, signal);
  const { total } = await read(0, 0);
  let jobs: Job[] = [];
  if (total <= SAMPLE) jobs = (await read(0, SAMPLE)).rows;
  else {
    const size = SAMPLE / PAGES;
    for (let i = 0; i < PAGES; ++i) {
      const start = Math.floor((i * (total - size)) / (PAGES - 1));
      jobs.push(...(await read(start, start + size)).rows);
    }
  }
  const from = Math.floor(Date.now() / MINUTE) * MINUTE;
  return {
    from,
    load: estimateLoad(
      jobs.filter((job) => !job.held_since),
      total / Math.max(1, jobs.length),
      from,
      minutes,
    ),
    sampled: jobs.length,
    total,
  };
}

export const useOutlook = (view: Filter, minutes: number) =>
  useQuery({
    queryKey: ['outlook', view, minutes],
    queryFn: ({ signal }) => readOutlook(view, minutes, signal),
    refetchInterval: MINUTE,
    staleTime: MINUTE / 2,
  });
