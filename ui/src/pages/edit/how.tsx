// What becomes of runs that fail, last long or meet each other.
import { usePools } from '../../api/pools';
import { useState } from 'react';
import { CONCURRENCY, countsOthers, type Draft, listOf, type Put, withConcurrency } from '../../lib/draft';
import { parentsOf } from '../../lib/words';
import { DurationField, Select, Switch, TextField, WordsField } from '../../parts/fields';
import { Group } from './group';

interface Props {
  draft: Draft;
  put: Put;
}
const number = (text: string) => Math.max(0, Math.floor(Number(text)) || 0);

function Retries({ draft, put }: Props) {
  const pauses = draft.retry ?? {};
  const set = (change: Draft['retry']) =>
    put({
      retry: Object.fromEntries(Object.entries({ ...pauses, ...change }).filter(([, value]) => value !== '')),
    });
  return (
    <>
      <WordsField
        label="Retry on"
        mono
        value={listOf(draft.retry_on)}
        onChange={(retry_on) => put({ retry_on })}
        hint="For example: 75, 100-120, timeout, lost. Leave empty to retry every failure."
      />
      <Select
        label="Retry node"
        value={draft.retry_node || 'same'}
        onChange={(retry_node) => put({ retry_node })}
        options={[
          ['same', 'Same node'],
          ['other', 'Another node'],
        ]}
        hint="Another node is used only if a matching one is available."
      />
      <DurationField
        label="Initial delay"
        placeholder="500ms"
        value={pauses.delay}
        onChange={(delay) => set({ delay })}
        hint="For example, 30s or 5m."
      />
      <DurationField
        label="Maximum delay"
        placeholder="5m"
        value={pauses.max_delay}
        onChange={(max_delay) => set({ max_delay })}
      />
      <Select
        label="Backoff factor"
        value={String(pauses.factor ?? 2)}
        onChange={(factor) => set({ factor: Number(factor) })}
        options={[
          ['1', '1 (constant delay)'],
          ['1.5', '1.5'],
          ['2', '2'],
          ['3', '3'],
        ]}
        hint="Multiplies the delay after each attempt."
      />
      <Select
        label="Retry jitter"
        value={String(pauses.jitter ?? 0.2)}
        onChange={(jitter) => set({ jitter: Number(jitter) })}
        options={[
          ['0', 'None'],
          ['0.1', '10%'],
          ['0.2', '20%'],
          ['0.5', '50%'],
        ]}
        hint="Varies each delay at random, so that jobs do not all retry at once."
      />
    </>
  );
}

/** The server takes only one of the two fields. */
function AfterFailures({ draft, put }: Props) {
  const limit = draft.disable_after_failures;
  const [isCounting, setCounting] = useState(!!limit); // Also while the number is being typed.
  const choose = (choice: string) => {
    setCounting(choice === 'several');
    put({
      stop_on_failure: choice === 'first' || undefined,
      disable_after_failures: choice === 'several' ? 3 : undefined,
    });
  };
  return (
    <>
      <Select
        label="Disable the job"
        value={isCounting ? 'several' : draft.stop_on_failure ? 'first' : 'never'}
        onChange={choose}
        options={[
          ['never', 'Never'],
          ['first', 'After a failed run'],
          ['several', 'After several failed runs in a row'],
        ]}
        hint="A run has failed when its last attempt has. Disabling sends a notification."
      />
      {isCounting && (
        <TextField
          label="Failed runs in a row"
          type="number"
          value={limit ? String(limit) : ''}
          onChange={(text) => put({ disable_after_failures: number(text) || undefined })}
          error={limit ? '' : 'Without a number, the job is never disabled.'}
        />
      )}
    </>
  );
}

function PoolFields({ draft, put }: { draft: Draft; put: Put }) {
  const pools = usePools().data?.map((pool) => pool.name);
  return (
    <>
      <TextField
        label="Pool"
        mono
        value={draft.pool ?? ''}
        options={pools}
        onChange={(pool) => put({ pool })}
        hint="Runs wait while the pool is at its limit. The pool must exist."
      />
      <TextField
        label="Priority"
        type="number"
        value={String(draft.priority ?? '')}
        onChange={(text) => put({ priority: text === '' ? undefined : Number(text) })}
        hint="0 to 1000. Waiting runs with a higher priority start first."
      />
    </>
  );
}

export function FailuresGroup({ draft, put }: Props) {
  const hasRetries = !!(draft.retries || listOf(draft.retry_on).length || draft.retry_node || draft.retry);
  return (
    <Group
      title="Retries and failures"
      note="Further attempts, their backoff, and disabling the job"
      isSet={hasRetries || !!(draft.stop_on_failure || draft.disable_after_failures || draft.disabled)}
    >
      <TextField
        label="Retries"
        type="number"
        value={String(draft.retries ?? 0)}
        onChange={(text) => put({ retries: number(text) })}
        hint="Number of further attempts after a failure."
      />
      <Retries draft={draft} put={put} />
      <AfterFailures draft={draft} put={put} />
      <Switch
        label="Enabled"
        value={!draft.disabled}
        onChange={(yes) => put({ disabled: !yes })}
        hint="You can still run a disabled job manually."
      />
    </Group>
  );
}

export function ConcurrencyGroup({ draft, put }: Props) {
  return (
    <Group
      title="Concurrency and pool"
      note="Overlapping runs, shared limits and priority"
      isSet={
        (draft.concurrency || 'allow') !== 'allow' ||
        !!(draft.max_active_runs || draft.pool || draft.priority)
      }
      hasError={!!draft.max_active_runs && parentsOf(draft).length > 0}
    >
      <Select
        label="Concurrency"
        value={draft.concurrency || 'allow'}
        onChange={(concurrency) => put(withConcurrency(concurrency))}
        options={CONCURRENCY}
        hint="Applies when a run is due while another is in progress."
      />
      {countsOthers(draft.concurrency) && (
        <>
          <Select
            label="Concurrency scope"
            value={draft.concurrency_scope || 'cluster'}
            onChange={(scope) => put({ concurrency_scope: scope === 'cluster' ? undefined : scope })}
            options={[
              ['cluster', 'Cluster'],
              ['node', 'Node'],
            ]}
            hint="With “Node”, only runs on the same node conflict."
          />
          <TextField
            label="Concurrency key"
            mono
            value={draft.concurrency_key ?? ''}
            placeholder="warehouse"
            onChange={(concurrency_key) => put({ concurrency_key })}
            hint="Jobs with the same key exclude each other."
          />
        </>
      )}
      {(parentsOf(draft).length === 0 || !!draft.max_active_runs) && (
        <TextField
          label="Maximum active runs"
          type="number"
          value={String(draft.max_active_runs || '')}
          placeholder="No limit"
          onChange={(text) => put({ max_active_runs: number(text) || undefined })}
          hint={`A run is active until its whole pipeline has finished. A further time is ${draft.concurrency === 'queue' ? 'queued' : 'skipped'}.`}
          error={parentsOf(draft).length > 0 ? 'Only a job without a parent can have this limit.' : ''}
        />
      )}
      <PoolFields draft={draft} put={put} />
    </Group>
  );
}

export function LimitsGroup({ draft, put }: Props) {
  return (
    <Group
      title="Limits"
      note="Maximum run time, executions to keep, and deleting the job"
      isSet={!!(draft.max_run_time || draft.keep_executions || draft.ephemeral || draft.delete_after)}
    >
      <DurationField
        label="Maximum run time"
        value={draft.max_run_time}
        onChange={(max_run_time) => put({ max_run_time })}
        hint="For example, 1h30m. A longer run is canceled and not retried."
      />
      <TextField
        label="Executions to keep"
        type="number"
        value={draft.keep_executions ? String(draft.keep_executions) : ''}
        placeholder="100"
        onChange={(text) => put({ keep_executions: number(text) || undefined })}
      />
      <DurationField
        label="Delete after"
        value={draft.delete_after}
        onChange={(delete_after) => put({ delete_after })}
        hint="For example, 24h. Deletes a job with no further scheduled time this long after its last outcome."
      />
      <Switch
        label="Ephemeral"
        value={!!draft.ephemeral}
        onChange={(ephemeral) => put({ ephemeral })}
        hint="Deletes the job after its first successful run."
      />
    </Group>
  );
}
