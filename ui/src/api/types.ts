// What the API answers (only the members that the page uses).

export type StringMap = Record<string, string>;

/** What a job says of a variable that its runs may be given. */
export interface DeclaredInput {
  required?: boolean;
  default?: string;
  options?: string[];
}

/** What a run is given besides the job's settings. */
export interface RunInputs {
  env?: StringMap;
  args?: string[];
  payload?: string;
}

export interface Job {
  name: string;
  displayname: string;
  timezone: string;
  schedule: string;
  owner: string;
  owner_email: string;
  success_count: number;
  error_count: number;
  last_success: string | null;
  last_error: string | null;
  last_missed?: string;
  disabled: boolean;
  tags: StringMap | null;
  metadata: StringMap | null;
  retries: number;
  dependent_jobs: string[] | null;
  parent_job: string;
  processors: Record<string, StringMap>;
  concurrency: string;
  executor: string;
  executor_config: StringMap | null;
  status: string;
  next: string;
  ephemeral: boolean;
  starts_at: string | null;
  expires_at: string | null;
  dst_policy?: string;
  missed_runs?: { policy: string; window: string };
  keep_executions?: number;
  retry?: { delay?: string; factor?: number; max_delay?: string; jitter?: number };
  retry_on?: string[];
  retry_node?: string;
  max_run_time?: string;
  jitter?: string;
  notify_on?: string[];
  late_after?: string;
  too_long_after?: string;
  only_on?: string[];
  not_on?: string[];
  parents?: string[];
  parents_needed?: string;
  on_parent?: string;
  inputs?: Record<string, DeclaredInput | null>;
  concurrency_scope?: string;
  concurrency_key?: string;
  secrets?: { env?: StringMap; config?: StringMap }; // The values are names of secrets.
  stop_on_failure?: boolean;
  disable_after_failures?: number;
  expect_success_within?: string;
  wait_for_node?: string;
  consecutive_failures?: number;
  disabled_reason?: string; // Set when dkron disabled the job.
  success_overdue?: boolean;
  etag?: string; // Of the answer that it came with.
}

export interface Calendar {
  name: string;
  dates: string[]; // "2026-12-25" or "2026-12-28..2026-12-31"
  recurrence?: object; // Present when events recur after the last of `dates`.
  jobs: number;
  changed_at: string;
  changed_by: string;
}

export interface JobVersion {
  revision: string;
  changed_at: string;
  changed_by: string;
  job: Job;
}

export interface Execution {
  id: string;
  job_name: string;
  started_at: string;
  finished_at: string;
  success: boolean;
  output?: string;
  node_name?: string;
  group_id?: string;
  attempt: number;
  scheduled_at?: string;
  retry_at?: string; // The next attempt begins then.
  lost?: boolean;
  exit_code?: number;
  timed_out?: boolean;
  status?: string;
  cancelled_by?: string;
  inputs?: RunInputs;
  backfill?: boolean;
  repeats?: string; // The id of an earlier execution.
  root_group_id?: string; // Of the run that it goes back to over its parents.
  output_truncated?: boolean;
  output_bytes?: number;
}

export type RunResult = 'running' | 'success' | 'failed' | 'partially_failed' | 'cancelled';

export interface RecentRun {
  group: string;
  result: RunResult;
  launched_at: string;
  finished_at: string | null;
}

export interface Backfill {
  id: string;
  status: 'running' | 'completed' | 'cancelled';
  from: string;
  to: string;
  total: number;
  pending: number;
  running: number;
  succeeded: number;
  failed: number;
  started_by: string;
  finished_at: string | null;
  cancelled_by: string;
  waiting_for: string;
  warnings: string[];
}

/** The response to a dry run. */
export interface BackfillPlan {
  total: number;
  times: string[];
  warnings: string[];
}

export interface LedgerRow {
  scheduled_at: string;
  until: string;
  count: number;
  count_is_minimum?: boolean;
  outcome: string;
  reason: string;
  group: string | null;
  blocked_by: string | null;
  blocked_by_job?: string; // When that run is another job's.
  result?: RunResult | null; // Null when the run's executions are no longer kept.
}

export interface Member {
  id: string;
  Name: string;
  Addr: string;
  Port: number;
  Tags: StringMap;
  statusText: string;
  refused?: string;
}

export interface Peers {
  answered_by: string;
  why_no_leader: string;
  servers: {
    node: string;
    address?: string;
    state: 'leader' | 'follower';
    voter: boolean;
    lag_entries?: number;
    last_contact_ms?: number;
  }[];
}

export interface DayCount {
  date: string;
  success_count: number;
  failed_count: number;
}

export interface Readiness {
  status: string;
  leader: string;
  raft_state: string;
  issues?: string[];
}

export interface RecoveryReport {
  node: string;
  cluster_id: string;
  recovery_epoch: string;
  usable: boolean;
  verdict: string;
  last_term: number;
  last_index: number;
  certain_index: number;
  applied_index: number;
  jobs: number;
  servers: { id: string; address: string; voter: boolean }[];
  snapshots: { index: number; term: number; taken_at: string; problem: string }[];
}

export interface Recovery {
  at: string;
  way: string;
  text: string;
}

export interface Preview {
  next: string[];
  notes: string[];
}

/** Whether a snapshot can be restored; what cannot be read at all has problems only. */
export interface SnapshotVerdict {
  good: boolean;
  problems: string[];
  warnings?: string[];
  time?: string;
  version?: string;
  jobs?: number;
  executions?: number;
}

/** By the fingerprints of the keys. */
export interface KeyReport {
  members: number;
  responses: number;
  errors: number;
  keys: Record<string, number>;
  primary_keys: Record<string, number>;
}

export interface ExecutorSetting {
  name: string;
  label: string;
  type: 'text' | 'multiline' | 'boolean' | 'integer' | 'duration';
  use: 'required' | 'common' | 'rare';
  description: string;
  default: string;
  secret: boolean;
}

export interface Executor {
  name: string;
  settings: ExecutorSetting[];
}
