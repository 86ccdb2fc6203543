// How the reasons for attention are drawn.
import type { AttentionEntry } from '../api/attention';
import type { State } from './status';

/** Values of the filter `attention`, and the state that stands for each. */
export const ATTENTION: [string, State][] = [
  ['auto_disabled', 'stopped'],
  ['deadline_missed', 'breached'],
  ['deadline_at_risk', 'endangered'],
  ['failing', 'failed'],
  ['pipeline_failed', 'incomplete'],
  ['blocked', 'blocked'],
  ['overdue', 'overdue'],
  ['no_node', 'nodeless'],
  ['hung', 'hung'],
  ['late', 'late'],
  ['missed', 'missed'],
  ['owed', 'owed'],
  ['drops_setting', 'lossy'],
  ['held', 'held'],
];

export function entryState({ code, severity }: AttentionEntry): State {
  if (severity === 'job') return ATTENTION.find(([kind]) => kind === code)?.[1] ?? 'failed';
  if (code === 'scheduler_paused') return 'held';
  return severity === 'warning' ? 'doubtful' : 'failed';
}
