// Names for the API's types. `npm run types` generates them from the OpenAPI document.
import type { components, operations } from '../../openapi';

export type Schemas = components['schemas'];

/** The JSON body of an operation's successful response. */
export type ResponseOf<Name extends keyof operations> = operations[Name]['responses'] extends {
  200: { content: { 'application/json': infer Body } };
}
  ? Body
  : never;

/** Requires only the named fields. */
export type Only<Type, Name extends keyof Type> = Partial<Type> & Pick<Type, Name>;

export type StringMap = Record<string, string>;

/** `etag` is the header of the response that contained the job. */
export type Job = Omit<Schemas['Job'], 'id'> & Pick<Schemas['JobTroubles'], 'troubles'> & { etag?: string };
export type DeclaredInput = NonNullable<NonNullable<Job['inputs']>[string]>;
export type JobVersion = Schemas['JobVersion'];
export type Calendar = Schemas['Calendar'];
export type Preview = Required<Pick<ResponseOf<'previewSchedule'>, 'next' | 'notes'>> &
  Pick<ResponseOf<'previewSchedule'>, 'missed_run_window'>;
export type Executor = Schemas['Executor'];
export type ExecutorSetting = Executor['settings'][number];

export type RunInputs = Schemas['RunInputs'];
export type Execution = Schemas['Execution'] & Only<Required<Schemas['ListedExecution']>, 'job_name'>;
export type RecentRun = Required<ResponseOf<'listRecentRuns'>[string][number]>;
export type RunResult = RecentRun['result'];
export type LedgerRow = Schemas['LedgerRow'];
export type Backfill = Required<Schemas['Backfill']>;
export type BackfillPlan = Required<Schemas['BackfillPlan']>;
export type DayCount = Schemas['Statistics']['stats'][number];

export type Member = Schemas['Member'];
export type NodeLoad = Schemas['NodeLoad'];
export type Peers = Pick<Schemas['Peers'], 'answered_by' | 'why_no_leader'> & {
  servers: Only<Schemas['Peers']['servers'][number], 'node' | 'state' | 'voter'>[];
};
export type Finding = Schemas['Finding'];
export type Readiness = Schemas['Readiness'];
export type KeyReport = Required<Schemas['KeyReport']>;
export type Recovery = Schemas['Recovery'];
export type RecoveryReport = Schemas['RecoveryReport'];
export type SnapshotVerdict = ResponseOf<'verifySnapshot'>;
