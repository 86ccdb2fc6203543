// What the pages read, by name. Keys begin with the words that live.ts makes stale.
import { keepPreviousData, queryOptions, useQuery } from '@tanstack/react-query';
import { get, getAnyway, getPage, getText, getVersioned, isMissing, jobPath } from './client';
import { pollInterval } from './live';
import type {
  Backfill,
  Calendar,
  DayCount,
  Execution,
  Executor,
  Job,
  JobVersion,
  KeyReport,
  LedgerRow,
  Member,
  NodeLoad,
  Peers,
  Preview,
  Readiness,
  RecentRun,
  Recovery,
  RecoveryReport,
} from './types';
import { withoutHash } from '../lib/cron';
import { schedulesOf } from '../lib/draft';
import { parseMetrics } from '../lib/metrics';
import { Pace } from '../lib/pace';

export const useJob = (name: string) =>
  useQuery({
    queryKey: ['job', name],
    queryFn: ({ signal }) => getVersioned<Job>(jobPath(name, '?with_troubles=true'), signal),
    refetchInterval: pollInterval, // Also when it is not there: it may come.
    enabled: name !== '',
  });

const listPace = new Pace(); // With many jobs, some filters take seconds.
const ROW_POLL_MS = 30_000; // What each row of a list asks for itself.

/** `search` is the query string of GET /v1/jobs without the range. */
export const jobsPage = (search: string, start: number, end: number) => ({
  queryKey: ['jobs', search, start, end],
  queryFn: ({ signal }: { signal: AbortSignal }) =>
    listPace.measure(`${search} ${start} ${end}`, () =>
      getPage<Job>(`v1/jobs?${search}&_start=${start}&_end=${end}&with_troubles=true`, signal),
    ),
  refetchInterval: () => Math.max(pollInterval(), listPace.idleMs(`${search} ${start} ${end}`)),
});
export const useJobs = (search: string, start: number, end: number) =>
  useQuery({ ...jobsPage(search, start, end), placeholderData: keepPreviousData });
export const useJobCount = (search: string, enabled = true) =>
  useQuery({ ...jobsPage(search, 0, 0), placeholderData: keepPreviousData, enabled }).data?.total;

/** Those of the named jobs that exist and that the user may read. */
export async function readJobs(names: string[]): Promise<Job[]> {
  const ids = new URLSearchParams(names.map((name) => ['id', name]));
  return (await getPage<Job>(`v1/jobs?${ids}&_start=0&_end=${names.length}&with_troubles=true`)).rows;
}

export const useBusy = () =>
  useQuery({
    queryKey: ['busy'],
    queryFn: ({ signal }) => getPage<Execution>('v1/busy?forecast=true', signal),
  });

export const useExecutions = (job: string, count: number, outputBytes = 0, enabled = true) =>
  useQuery({
    queryKey: ['executions', job, count, outputBytes],
    queryFn: ({ signal }) =>
      getPage<Execution>(
        jobPath(
          job,
          `/executions?_start=0&_end=${count}&_sort=started_at&_order=DESC&output_size_limit=${outputBytes}`,
        ),
        signal,
      ),
    enabled,
  });

export const useLedger = (job: string, end: number, enabled = true) =>
  useQuery({
    queryKey: ['ledger', job, end],
    queryFn: ({ signal }) => getPage<LedgerRow>(jobPath(job, `/ledger?_start=0&_end=${end}`), signal),
    placeholderData: keepPreviousData,
    ...(end === 1 ? { refetchInterval: () => Math.max(pollInterval(), ROW_POLL_MS) } : {}),
    enabled,
  });

export const recentRuns = (jobs: string[]) => ({
  queryKey: ['recent-runs', jobs],
  queryFn: async ({ signal }: { signal: AbortSignal }) => {
    const search = new URLSearchParams(jobs.map((job) => ['job', job]));
    return new Map(
      Object.entries(await get<Record<string, RecentRun[]>>(`v1/recent-runs?${search}`, signal)),
    );
  },
});

const BACKFILL_POLL_MS = 2_000; // No event reports what it waits for.

/** The job's running or most recent backfill; null if it has none. */
export const useBackfill = (job: string) =>
  useQuery({
    queryKey: ['ledger', job, 'backfill'],
    queryFn: ({ signal }) =>
      get<Backfill>(jobPath(job, '/backfill'), signal).catch((error) =>
        isMissing(error) ? null : Promise.reject(error),
      ),
    refetchInterval: ({ state }) => (state.data?.status === 'running' ? BACKFILL_POLL_MS : pollInterval()),
  });

/** The newest first. */
export const useVersions = (job: string) =>
  useQuery({
    queryKey: ['job', job, 'history'],
    queryFn: ({ signal }) => get<JobVersion[]>(jobPath(job, '/history'), signal),
  });

export const useStats = (days: number) =>
  useQuery({
    queryKey: ['stats', days],
    queryFn: async ({ signal }) => (await get<{ stats: DayCount[] }>(`v1/stats?days=${days}`, signal)).stats,
    placeholderData: keepPreviousData,
  });

export const useMembers = () =>
  useQuery({
    queryKey: ['cluster', 'members'],
    queryFn: ({ signal }) => get<Member[]>('v1/members', signal),
  });
/** The node was there and does not answer any more. */
export const useIsGone = (node = '') =>
  !!useMembers().data?.some((member) => member.Name === node && member.statusText === 'failed');
const LEADERLESS_POLL_MS = 2_000;
const PEERS_POLL_MS = 5_000; // No event tells how far they are.
export const usePeers = () =>
  useQuery({
    queryKey: ['cluster', 'peers'],
    queryFn: ({ signal }) => get<Peers>('v1/peers', signal),
    refetchInterval: PEERS_POLL_MS,
  });
export const useNodeLoads = () =>
  useQuery({
    queryKey: ['node-loads'],
    queryFn: ({ signal }) => get<NodeLoad[]>('v1/nodes/load', signal),
    refetchInterval: PEERS_POLL_MS,
  });
export const useReadiness = () =>
  useQuery({
    queryKey: ['cluster', 'ready'],
    queryFn: ({ signal }) => getAnyway<Readiness>('health/ready', signal),
    // Who is missing, and since when, changes by the second.
    refetchInterval: ({ state }) => (state.data && !state.data.leader ? LEADERLESS_POLL_MS : pollInterval()),
  });
export const useStatus = () =>
  useQuery({
    queryKey: ['cluster', 'status'],
    queryFn: ({ signal }) => get<{ agent: { name: string; version: string } }>('v1', signal),
  });
export const usePause = () =>
  useQuery({ queryKey: ['pause'], queryFn: ({ signal }) => get<{ paused: boolean }>('v1/pause', signal) });

export const useRecoveryReport = (enabled = true) =>
  useQuery({
    queryKey: ['cluster', 'report'],
    queryFn: ({ signal }) => get<RecoveryReport>('v1/recovery/report', signal),
    enabled,
  });
export const useRecoveries = () =>
  useQuery({
    queryKey: ['cluster', 'recoveries'],
    queryFn: ({ signal }) => get<Recovery[]>('v1/recoveries', signal),
  });
export const useKeyring = () =>
  useQuery({
    queryKey: ['keyring'], // It asks every node, and waits for those that are gone.
    queryFn: ({ signal }) => get<KeyReport>('v1/agent/keyring?fingerprints=true', signal),
    refetchInterval: false,
  });

/** Only servers with `enable-prometheus` have them. */
export const useMetrics = () =>
  useQuery({
    queryKey: ['metrics'],
    queryFn: async ({ signal }) => parseMetrics(await getText('metrics', signal)),
  });

/** What says when a job is due. */
export type Timed = Pick<Job, 'name'> &
  Partial<
    Pick<Job, 'schedule' | 'schedules' | 'timezone' | 'dst_policy' | 'only_on' | 'not_on' | 'on_closed'>
  >;

function previewQuery(job: Timed, count: number) {
  const schedules = schedulesOf(job).filter(Boolean);
  const search = new URLSearchParams({
    timezone: job.timezone ?? '',
    dst_policy: job.dst_policy ?? '',
    only_on: (job.only_on ?? []).join(),
    not_on: (job.not_on ?? []).join(),
    on_closed: job.on_closed ?? '',
    count: String(count),
  });
  for (const schedule of schedules)
    search.append(schedules.length > 1 ? 'schedules' : 'schedule', withoutHash(schedule, job.name));
  return queryOptions({
    queryKey: ['preview', String(search)],
    queryFn: ({ signal }) => get<Preview>(`v1/schedule/preview?${search}`, signal),
    enabled: schedules.length > 0,
    refetchInterval: false,
    placeholderData: keepPreviousData,
  });
}

export const usePreview = (job: Timed, count: number) => useQuery(previewQuery(job, count));

/** A server's executors do not change while it runs. */
export const useExecutors = () =>
  useQuery({
    queryKey: ['executors'],
    queryFn: ({ signal }) => get<Executor[]>('v1/executors', signal),
    refetchInterval: false,
  });

export const useCalendars = () =>
  useQuery({ queryKey: ['calendars'], queryFn: ({ signal }) => get<Calendar[]>('v1/calendars', signal) });

/** The region whose nodes get the runs: that of the leader. */
export function useActiveRegion() {
  const leader = useReadiness().data?.leader;
  return useMembers().data?.find(({ Name }) => Name === leader)?.Tags.region;
}
