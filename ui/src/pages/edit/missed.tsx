// What happens to a scheduled time during an outage, without a node, and when the clocks change.
import type { Draft, Put } from '../../lib/draft';
import { mayRunLate, waitsByDefault, withoutRefused } from '../../lib/timing';
import { parentsOf } from '../../lib/words';
import { DurationField, Select } from '../../parts/fields';
import { Group } from './group';
import { MustSucceed } from './must-succeed';
import { useDraftPreview } from './preview';

interface Props {
  draft: Draft;
  put: Put;
}

function OnNoNode({ draft, put }: Props) {
  const options: [NonNullable<Draft['on_no_node']>, string][] = [
    ['', waitsByDefault(draft) ? 'Default: wait' : 'Default: fail'],
    ['fail', 'Fail'],
  ];
  if (mayRunLate(draft)) options.push(['wait', 'Wait']);
  return (
    <Select
      label="If no node is available"
      value={withoutRefused(draft).on_no_node ?? ''}
      options={options}
      onChange={(on_no_node) => put({ on_no_node })}
      hint={
        mayRunLate(draft)
          ? 'With “Wait”, the job and its steps wait for a node within the missed-run window.'
          : 'The job cannot wait for a node, because it never runs late.'
      }
    />
  );
}

export function MissedGroup({ draft, put }: Props) {
  const { defaultWindow } = useDraftPreview(draft);
  const isChild = parentsOf(draft).length > 0;
  return (
    <Group
      title="Missed runs and clock changes"
      note="Outages, unavailable nodes, daylight saving time and jitter"
      isSet={
        !!(
          draft.missed_runs ||
          draft.on_no_node ||
          draft.dst_policy ||
          draft.jitter ||
          (!isChild && draft.must_succeed)
        )
      }
    >
      <Select
        label="Missed-run policy"
        value={draft.missed_runs?.policy ?? ''}
        onChange={(policy) =>
          put({
            missed_runs: policy ? { window: defaultWindow || '1m', ...draft.missed_runs, policy } : undefined,
          })
        }
        options={[
          ['', defaultWindow ? `Default: latest, within ${defaultWindow}` : 'Default: latest'],
          ['latest', 'Latest: run the most recent'],
          ['all', 'All: run each, oldest first'],
          ['skip', 'Skip: do not catch up'],
        ]}
        hint="Applies to scheduled times that pass during an outage."
      />
      {draft.missed_runs && (
        <DurationField
          label="Missed-run window"
          value={draft.missed_runs.window}
          onChange={(window) => put({ missed_runs: { ...draft.missed_runs!, window } })}
          hint="For example, 10m or 1h30m. Older times are recorded as missed."
        />
      )}
      {!isChild && <OnNoNode draft={draft} put={put} />}
      {!isChild && <MustSucceed draft={draft} put={put} />}
      <Select
        label="Daylight saving time"
        value={draft.dst_policy ?? ''}
        onChange={(dst_policy) => put({ dst_policy })}
        options={[
          ['', 'Default: run after the gap, run once'],
          ['run_once_after_gap', 'Run after the gap, run once'],
          ['skip', 'Skip the gap, run once'],
          ['reference', 'Skip the gap, run twice'],
        ]}
        hint="What happens to a time such as 02:30 when clocks skip it (the gap), and when they repeat it."
      />
      <DurationField
        label="Jitter"
        value={draft.jitter}
        onChange={(jitter) => put({ jitter })}
        hint="For example, 5m. Delays every run by a fixed amount up to this, to spread load."
      />
    </Group>
  );
}
