// The deadlines of jobs with `finish_by`.
import { useQuery } from '@tanstack/react-query';
import { getPage, jobPath } from './client';
import type { Job, Schemas } from './types';

export type Deadline = Schemas['Deadline'];

const FORECAST_MS = 10_000; // A forecast changes with time alone.

export const useDeadlines = (search: string) =>
  useQuery({
    queryKey: ['deadlines', search],
    queryFn: ({ signal }) => getPage<Deadline>(`v1/deadlines?${search}`, signal),
    refetchInterval: FORECAST_MS,
  });

export const useJobDeadlines = (job: Job) =>
  useQuery({
    queryKey: ['ledger', job.name, 'deadlines', job.finish_by, job.deadline_status],
    queryFn: ({ signal }) => getPage<Deadline>(jobPath(job.name, '/deadlines'), signal),
    enabled: !!job.finish_by,
    refetchInterval: FORECAST_MS,
  });
