// The jobs that a job runs after, and those that it needs.
import { useState } from 'react';
import { useJobs } from '../../api/queries';
import { type Draft, type Put, withParents } from '../../lib/draft';
import { searchOf } from '../../lib/filter';
import { parentsOf } from '../../lib/words';
import { Select, TextField } from '../../parts/fields';
import { Group } from './group';
import { Needs } from './needs';

interface Props {
  draft: Draft;
  put: Put;
}

/** A field for each parent, and one more. */
function Parents({ draft, put }: Props) {
  const [names, setNames] = useState(() => [...parentsOf(draft), '']);
  const [typed, setTyped] = useState('');
  const found = useJobs(searchOf(typed ? { q: typed } : {}), 0, 20).data?.rows ?? [];
  const change = (index: number, name: string) => {
    const next = names.map((other, i) => (i === index ? name : other));
    setTyped(name);
    setNames(next.at(-1) ? [...next, ''] : next);
    put(withParents(next.filter(Boolean)));
  };
  return (
    <>
      {names.map((name, i) => (
        <TextField
          key={i}
          label={i === 0 ? 'Parent job' : `Parent job ${i + 1}`}
          mono
          value={name}
          options={found.map((job) => job.name).filter((other) => other !== draft.name)}
          onChange={(value) => change(i, value)}
          hint={i === 0 && 'A job with a parent needs no schedule.'}
        />
      ))}
      <Select
        label="Run when the parent"
        value={draft.on_parent || 'success'}
        onChange={(on_parent) => put({ on_parent })}
        options={[
          ['success', 'Succeeds'],
          ['failure', 'Fails'],
          ['always', 'Finishes with any result'],
          ['finally', 'Finishes, is blocked or is canceled (finally)'],
        ]}
        hint={
          draft.on_parent === 'always' &&
          'It does not run if the parent is blocked. For a cleanup, choose “finally”.'
        }
      />
      {names.filter(Boolean).length > 1 && (
        <Select
          label="Parents needed"
          value={draft.parents_needed || 'all'}
          onChange={(parents_needed) => put({ parents_needed })}
          options={[
            ['all', 'All: wait for every parent'],
            ['any', 'Any: run after each parent'],
          ]}
          hint="With “All”, the parents must have a common ancestor."
        />
      )}
    </>
  );
}

export function DependenciesGroup({ draft, put }: Props) {
  const isChild = parentsOf(draft).length > 0;
  return (
    <Group
      title="Dependencies"
      note="Run after a parent job, or wait for other jobs"
      isSet={isChild || !!(draft.needs || draft.on_parent)}
    >
      <Parents draft={draft} put={put} />
      {(!isChild || draft.needs) && <Needs draft={draft} put={put} />}
    </Group>
  );
}
