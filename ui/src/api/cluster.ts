// Cluster health, the scheduler pause, recovery and fencing: response types and queries.
import { useQuery } from '@tanstack/react-query';
import { get, getAnyway } from './client';
import type { Job, Readiness } from './types';

export interface ClusterHealth {
  status: 'healthy' | 'degraded' | 'no_leader';
  failure_tolerance: number;
  scheduler_paused: boolean;
  drained_nodes: string[];
  issues: string[];
  warnings: string[];
}

/** A job with scheduled times that have no outcome yet. */
export interface DueJob {
  name: string;
  first_due: string;
  due_count: number;
  count_is_minimum: boolean;
  runs: number; // How many its missed-run policy launches.
  one_off: boolean;
}

export interface SchedulerStatus {
  paused: boolean;
  since?: string;
  by?: string;
  due_jobs?: DueJob[];
}

export interface RecoveryStatus {
  node: string;
  fenced: boolean;
  fenced_by: { name: string }[];
  fenced_servers: { name: string; since: string }[];
  last_error: string;
}

export interface RecoveryPlan {
  id: string;
  recovery_epoch: string;
  overruled_epoch: string; // Not "0" if the plan undoes a recovery.
  chosen: { node: string; news_at: string; mends: string };
  others: { node: string; lacks: number; alone: number; damage: string; recovery_epoch: string }[];
  lost: { id: string }[];
  forced: { commands: string[]; by_people: boolean }[];
  stale_seconds?: number;
  outlook: { due_jobs: DueJob[]; due_total: number; running: { job: string; node: string }[] } | null;
}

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
      get<{ total: number; jobs: JobDifference[] }>(
        `v1/recovery/diff?server=${encodeURIComponent(server)}`,
        signal,
      ),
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
