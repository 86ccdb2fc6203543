// Cluster health, the scheduler pause, recovery and fencing: response types and queries.
import { useQuery } from '@tanstack/react-query';
import { get, getAnyway } from './client';
import type { Job, Readiness, Schemas } from './types';

export type ClusterHealth = Schemas['ClusterHealth'];
export type Regions = Schemas['Regions'];
export type DueJob = Schemas['DueJob'];
export type SchedulerStatus = Schemas['Scheduler'];

export interface RecoveryStatus {
  node: string;
  fenced: boolean;
  fenced_by: { name: string }[];
  fenced_servers: { name: string; since: string }[];
  last_error: string;
}

type Plan = Schemas['RecoveryPlan'];
export type RecoveryPlan = Pick<
  Plan,
  'id' | 'recovery_epoch' | 'overruled_epoch' | 'stale_seconds' | 'outlook' | 'valid_until' | 'warnings'
> & {
  continuous_backup?: Plan['continuous_backup'];
  stopped_at?: string;
  chosen: Pick<Plan['chosen'], 'node' | 'news_at' | 'mends'>;
  others: Pick<Plan['others'][number], 'node' | 'lacks' | 'alone' | 'damage' | 'recovery_epoch'>[];
  lost: Pick<Plan['lost'][number], 'id'>[];
  forced: Pick<Plan['forced'][number], 'commands' | 'by_people'>[];
};

export interface JobDifference {
  name: string;
  difference: 'changed' | 'only_on_fenced' | 'only_on_cluster';
  fields: string[];
  fenced?: Job;
  cluster?: Job;
}

const POLL_MS = 5_000; // The event stream does not report any of these changes.
const PROBE_TIMEOUT_MS = 3_000;

// These keys do not start with "cluster": a request that waits for a lost leader must not delay
// the refresh of /health/ready.
export const useHealth = () =>
  useQuery({
    queryKey: ['health'],
    queryFn: ({ signal }) => get<ClusterHealth>('v1/cluster/health', signal),
    refetchInterval: POLL_MS,
  });

export const useRecoveryStatus = () =>
  useQuery({
    queryKey: ['recovery'],
    queryFn: ({ signal }) => get<RecoveryStatus>('v1/recovery', signal),
    refetchInterval: POLL_MS,
  });

/** The server reads every job for this, so only the resume dialog uses it. */
export const useScheduler = () =>
  useQuery({
    queryKey: ['scheduler'],
    queryFn: ({ signal }) => get<SchedulerStatus>('v1/scheduler', signal),
    refetchInterval: POLL_MS,
    gcTime: 0,
  });

/** The server reads every job of both sides for this, so it is not polled. */
export const useJobDiff = (server: string) =>
  useQuery({
    queryKey: ['job-diff', server],
    queryFn: ({ signal }) =>
      get<{
        total: number;
        jobs: JobDifference[];
        objects_total: number;
        objects: (Pick<JobDifference, 'name' | 'difference'> & { kind: string })[];
      }>(`v1/recovery/diff?server=${encodeURIComponent(server)}`, signal),
    refetchInterval: false,
    refetchOnWindowFocus: false,
    retry: false,
  });

/** Rejects while the server's port is closed. */
export async function probeServer() {
  const signal = AbortSignal.timeout(PROBE_TIMEOUT_MS);
  const ready = await getAnyway<Readiness>('health/ready', signal);
  const { last_error = '' } = await getAnyway<Partial<RecoveryStatus>>('v1/recovery', signal);
  return { leader: ready.status === 'ready' ? ready.leader : '', error: last_error };
}
