// On a job's page: what it owes, and who marked or dismissed its times.
import { useState } from 'react';
import { Link } from 'react-router';
import { type OwedEntry, useOwed } from '../../api/owed';
import type { Job } from '../../api/types';
import { Allowed } from '../../parts/allowed';
import { StateIcon } from '../../parts/icon';
import { askOwed } from '../../parts/owed-dialogs';
import { When } from '../../parts/time';
import { WriteButton } from '../../parts/write-button';
import type { TimeToMark } from './mark-dialog';
import { CAUSE_STATES, OwedMenu, Times, useCauseAddress } from './row-parts';

const FIRST_CLOSURES = 3;

function describeProgress({ state, requested_by: by, needs_consent, must_succeed }: OwedEntry) {
  if (state !== 'owed')
    return `${state === 'running' ? 'Running' : 'Waiting to start'}${by ? `, requested by ${by}` : ''}.`;
  if (needs_consent) return 'Some of it may have run. Check that before you finish it.';
  return must_succeed === 'latest' && 'The next success closes this.';
}

function EntryRow({ job, entry }: { job: Job; entry: OwedEntry }) {
  const { state, first, last } = entry;
  const isInRange = entry.must_succeed === 'each' && entry.count > 1;
  const mark: TimeToMark = {
    verb: 'mark',
    job: entry.step ?? entry.job,
    time: isInRange ? first : last,
    isInRange,
    mayHaveRun: entry.needs_consent,
  };
  return (
    <li>
      <StateIcon
        state={state === 'owed' ? CAUSE_STATES[entry.code] : state === 'running' ? state : 'waiting'}
      />
      <div>
        <Link to={useCauseAddress(entry.job, entry)} className="name">
          {entry.job !== job.name && `${entry.job}, `}
          <Times of={entry} zone={job.timezone} />
        </Link>
        <small className="soft">{entry.cause}</small>
        <small className="soft">{describeProgress(entry)}</small>
      </div>
      <Allowed to={['run', entry.job]}>
        <OwedMenu
          name={first}
          request={{ jobs: [entry.job], since: first, until: last, code: entry.code }}
          mark={state === 'running' ? undefined : mark}
          canFinish={state === 'owed'}
          canStop={state === 'requested'}
        />
      </Allowed>
    </li>
  );
}

export function OwedCard({ job }: { job: Job }) {
  const { entries, query, mayChange } = useOwed(job.name);
  const button = (verb: 'cancel' | 'dismiss', text: string) =>
    mayChange && (
      <WriteButton className="small" onClick={() => askOwed({ verb, request: { jobs: [job.name] } })}>
        {text}
      </WriteButton>
    );
  return (
    <section className="card">
      <header>
        <h2 className="spring">Owed work</h2>
        {entries.some(({ state }) => state === 'requested') && button('cancel', 'Stop finishing …')}
        {entries.length > 1 && button('dismiss', 'Dismiss all …')}
      </header>
      {query.error && <p className="note error">The list could not be loaded: {query.error.message}</p>}
      <ul className="troubles owed" aria-label="Owed work">
        {entries.map((entry) => (
          <EntryRow key={[entry.job, entry.first, entry.must_succeed].join()} job={job} entry={entry} />
        ))}
      </ul>
      {query.hasNextPage && (
        <button type="button" className="small" onClick={() => void query.fetchNextPage()}>
          Show more
        </button>
      )}
    </section>
  );
}

export function ClosuresCard({ job }: { job: Job }) {
  const [shown, setShown] = useState(FIRST_CLOSURES);
  const closures = [...useOwed(job.name).closed].sort((a, b) => Date.parse(b.at) - Date.parse(a.at));
  return (
    <section className="card">
      <header>
        <h2>Marks and dismissals</h2>
      </header>
      <ul className="entries owed" aria-label="Marks and dismissals">
        {closures.slice(0, shown).map((closure, i) => (
          <li key={i}>
            <div>
              {closure.job !== job.name && `${closure.job}, `}
              <Times of={closure} zone={job.timezone} />
              <small>
                {closure.action === 'marked' ? 'Marked as done' : 'Dismissed'} by {closure.by},{' '}
                <When at={closure.at} />
                {closure.reason && `: ${closure.reason}`}
              </small>
            </div>
          </li>
        ))}
      </ul>
      {closures.length > shown && (
        <button type="button" className="small" onClick={() => setShown(Infinity)}>
          Show all {closures.length}
        </button>
      )}
    </section>
  );
}
