// The form of a job: the fields that most jobs need, and below them the groups that open on demand.
import type { Draft, Put } from '../../lib/draft';
import { TextField } from '../../parts/fields';
import { DataGroup } from './data';
import { DaysGroup } from './days';
import { DependenciesGroup } from './dependencies';
import { ExecutorFields } from './executor-fields';
import { ConcurrencyGroup, FailuresGroup, LimitsGroup } from './how';
import { MissedGroup } from './missed';
import { Processors } from './processors';
import { When } from './when';
import { NodesGroup, RunOn, useNodeChoice } from './where';
import { NotificationsGroup, OwnerGroup } from './who';

interface Props {
  draft: Draft;
  isNew: boolean;
  onChange: (draft: Draft) => void;
}

export function Sections({ draft, isNew, onChange }: Props) {
  const put: Put = (change) => onChange({ ...draft, ...change });
  const nodes = useNodeChoice(draft, put);
  return (
    <div className="stack">
      <section className="card form basics" aria-label="Main settings">
        {isNew && (
          <TextField
            label="Name"
            mono
            required
            value={draft.name}
            onChange={(name) => put({ name })}
            error={
              /[^\p{Ll}0-9_-]/u.test(draft.name) ? 'Use only lowercase letters, digits, “-” and “_”.' : ''
            }
            hint="You cannot change the name later."
          />
        )}
        <TextField
          label="Description"
          wide={!isNew}
          rows={String(draft.description).includes('\n') ? 3 : undefined}
          value={draft.description ?? ''}
          onChange={(description) => put({ description })}
          hint="Shown in lists and alerts."
        />
        <ExecutorFields draft={draft} put={put} />
        <When draft={draft} put={put} />
        <RunOn nodes={nodes} />
      </section>
      <section className="card groups" aria-label="Further settings">
        <FailuresGroup draft={draft} put={put} />
        <NotificationsGroup draft={draft} isNew={isNew} put={put} />
        <DependenciesGroup draft={draft} put={put} />
        <NodesGroup nodes={nodes} draft={draft} put={put} />
        <ConcurrencyGroup draft={draft} put={put} />
        <DaysGroup draft={draft} put={put} />
        <MissedGroup draft={draft} put={put} />
        <DataGroup draft={draft} put={put} />
        <LimitsGroup draft={draft} put={put} />
        <OwnerGroup draft={draft} put={put} />
        <Processors draft={draft} put={put} />
      </section>
    </div>
  );
}
