// The jobs that must have succeeded before a scheduled time starts.
import { useState } from 'react';
import { useJobs } from '../../api/queries';
import type { Draft, Put } from '../../lib/draft';
import { searchOf } from '../../lib/filter';
import { DurationField, TextField } from '../../parts/fields';
import { Icon } from '../../parts/icon';

type Need = NonNullable<Draft['needs']>[number];

export function Needs({ draft, put }: { draft: Draft; put: Put }) {
  const [typed, setTyped] = useState('');
  const found = useJobs(searchOf(typed ? { q: typed } : {}), 0, 20).data?.rows ?? [];
  // The JSON editor can leave anything here.
  const needs = Array.isArray(draft.needs) ? draft.needs.filter(Boolean) : [];
  const change = (next: Need[]) =>
    put(next.length > 0 ? { needs: next } : { needs: undefined, max_wait: undefined });
  const set = (index: number, part: Partial<Need>) =>
    change(needs.map((need, i) => (i === index ? { ...need, ...part } : need)));
  return (
    <>
      <p className="wide soft">
        A job with its own schedule can need other jobs instead. Each scheduled time then waits until their
        latest scheduled time has succeeded.
      </p>
      {needs.map((need, i) => (
        <fieldset key={`${i} of ${needs.length}`} className="input form wide">
          <legend className="hidden">Need {i + 1}</legend>
          <TextField
            label="Needed job"
            mono
            required
            value={need.job ?? ''}
            options={found.map((job) => job.name).filter((name) => name !== draft.name)}
            onChange={(job) => {
              setTyped(job);
              set(i, { job });
            }}
          />
          <DurationField
            label="Due within"
            value={need.within}
            onChange={(within) => set(i, { within })}
            hint="For example, 12h. Earlier times of that job do not count."
          />
          <DurationField
            label="Wait for this job"
            value={need.max_wait}
            onChange={(max_wait) => set(i, { max_wait })}
            hint="Leave empty to use the maximum wait below."
          />
          <div className="input-end">
            <button
              type="button"
              className="quiet small"
              aria-label={`Remove need ${i + 1}`}
              onClick={() => change(needs.filter((_, other) => other !== i))}
            >
              <Icon name="trash" size={14} />
              Remove
            </button>
          </div>
        </fieldset>
      ))}
      <div className="wide">
        <button
          type="button"
          className="small"
          onClick={() => change([...needs, { job: '', within: '12h' }])}
        >
          <Icon name="plus" size={14} />
          Add needed job
        </button>
      </div>
      {needs.length > 0 && (
        <DurationField
          label="Maximum wait"
          value={draft.max_wait}
          onChange={(max_wait) => put({ max_wait })}
          hint="The time is then skipped and reported. The default is 1h."
        />
      )}
    </>
  );
}
