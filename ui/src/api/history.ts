// Runs across jobs, and pipeline runs.
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { get, jobPath } from './client';
import type { ResponseOf, Schemas } from './types';

type RunsPage = ResponseOf<'listRuns'>;
export type ListedRun = RunsPage['runs'][number];
export type PipelineRun = Schemas['PipelineRun'];
export type Step = PipelineRun['steps'][number];

/** In milliseconds. */
export interface Span {
  from: number;
  to: number;
}
export type History = RunsPage & Span;

const RUN_LIMIT = 5_000;
const REQUEST_LIMIT = 20; // A page can be empty although more follow.
const POLL_MS = 15_000; // Too much to read again after every event.

/** The newest runs of the `length` milliseconds up to `end`, or up to now. `next_cursor` is set if there are more. */
export const useRuns = (
  filter: Record<string, string>,
  length: number,
  end: number | undefined,
  enabled: boolean,
) =>
  useQuery({
    queryKey: ['runs', filter, length, end],
    queryFn: async ({ signal }): Promise<History> => {
      const to = end ?? Date.now();
      const from = to - length;
      const search = new URLSearchParams({ ...filter, since: new Date(from).toISOString(), limit: '1000' });
      if (end) search.set('until', new Date(end).toISOString());
      const all = await get<RunsPage>(`v1/runs?${search}`, signal);
      for (let i = 1; all.next_cursor && all.runs.length < RUN_LIMIT && i < REQUEST_LIMIT; ++i) {
        search.set('cursor', all.next_cursor);
        const page = await get<RunsPage>(`v1/runs?${search}`, signal);
        all.runs.push(...page.runs);
        all.next_cursor = page.next_cursor;
      }
      return { ...all, from, to };
    },
    enabled,
    refetchInterval: POLL_MS,
    placeholderData: keepPreviousData,
  });

export const pipelinePath = (job: string, id: string) =>
  jobPath(job, `/pipeline-runs/${encodeURIComponent(id)}`);

/** With the key "resumable", it is not read again whenever some other job runs. */
export const usePipelineRuns = (job: string, key: 'pipelines' | 'resumable' = 'pipelines', enabled = true) =>
  useQuery({
    queryKey: [key, job],
    enabled,
    queryFn: ({ signal }) => get<PipelineRun[]>(jobPath(job, '/pipeline-runs?limit=30'), signal),
  });

export const usePipelineRun = (job: string, id = '') =>
  useQuery({
    queryKey: ['pipelines', job, id],
    queryFn: ({ signal }) => get<PipelineRun>(pipelinePath(job, id), signal),
    enabled: id !== '',
    placeholderData: keepPreviousData,
  });
