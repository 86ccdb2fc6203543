// The form of a job.
import { useState } from 'react';
import { type Draft, NEW_JOB, type Put } from '../../lib/draft';
import { More, PairsField, ShortForm, TextField } from '../../parts/fields';
import { Icon } from '../../parts/icon';
import { ExecutorFields } from './executor-fields';
import { How } from './how';
import { Processors } from './processors';
import { SecretFields } from './secrets';
import { When } from './when';
import { Where } from './where';
import { Who } from './who';

interface Props {
  draft: Draft;
  isNew: boolean;
  suggests: boolean;
  onChange: (draft: Draft) => void;
}

const SHORT_FIELDS = ['name', 'description', 'schedule', 'timezone', 'executor', 'executor_config', 'tags'];

/** Whether the short form shows everything that the draft sets. */
const fitsShortForm = (draft: Draft) =>
  Object.entries(draft).every(
    ([name, value]) =>
      SHORT_FIELDS.includes(name) || JSON.stringify(value) === JSON.stringify(NEW_JOB[name as keyof Draft]),
  );

export function Sections({ draft, isNew, suggests, onChange }: Props) {
  const put: Put = (change) => onChange({ ...draft, ...change });
  const [isShort, setShort] = useState(() => isNew && fitsShortForm(draft));
  return (
    <ShortForm value={isShort}>
      <div className={isShort ? 'card short-form' : 'stack'}>
        <section className="card form">
          <header>
            <h2>What</h2>
          </header>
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
            wide
            rows={String(draft.description).includes('\n') ? 3 : undefined}
            value={draft.description ?? ''}
            onChange={(description) => put({ description })}
            hint="Shown in lists and alerts."
          />
          <ExecutorFields draft={draft} put={put} />
          <SecretFields draft={draft} put={put} />
          <More text="Values for dependent jobs" isSet={!!draft.outputs}>
            <PairsField
              label="Outputs"
              value={draft.outputs}
              onChange={(outputs) => put({ outputs: outputs ?? undefined })}
              hint="Each is a JSON pointer into the run’s output, such as /batch/id. Children get DKRON_VALUE_<name>."
            />
          </More>
        </section>
        <When suggests={suggests} draft={draft} put={put} />
        <Where draft={draft} put={put} />
        {isShort ? (
          <button type="button" onClick={() => setShort(false)}>
            <Icon name="down" size={16} />
            Show all options
          </button>
        ) : (
          <>
            <How draft={draft} put={put} />
            <Who draft={draft} isNew={isNew} put={put} />
            <Processors draft={draft} put={put} />
          </>
        )}
      </div>
    </ShortForm>
  );
}
