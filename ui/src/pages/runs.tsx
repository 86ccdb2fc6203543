// What happened in all jobs over a period, and what is running now. Every choice is part of the URL.
import { useState } from 'react';
import { useSearchParams } from 'react-router';
import { type History, type ListedRun, type Span, useRuns } from '../api/history';
import { useMembers } from '../api/queries';
import { useView } from '../api/view';
import { formatCount } from '../lib/count';
import { readFilter } from '../lib/filter';
import { useZone } from '../lib/preferences';
import { resultState, STATE_NAMES } from '../lib/status';
import { inputIn, instantIn } from '../lib/time';
import { PROBLEMS } from '../lib/timeline';
import { Select, TextField } from '../parts/fields';
import { Icon } from '../parts/icon';
import { Moment, useNow } from '../parts/time';
import { WriteButton } from '../parts/write-button';
import { type Choose, SavedFilters, SearchField } from './jobs/filters';
import CatchUpDialog from './runs/catch-up';
import { RunTable } from './runs/list';
import { Running } from './runs/running';
import { RunsTabs } from './runs/tabs';
import { Timeline } from './runs/timeline';

const HOUR_MS = 3_600_000;
const PERIODS: [string, string][] = [
  ['1', 'Last hour'],
  ['6', 'Last 6 hours'],
  ['12', 'Last 12 hours'],
  ['24', 'Last 24 hours'],
  ['168', 'Last 7 days'],
  ['720', 'Last 30 days'],
];
const OUTCOMES = [
  'success',
  'running',
  'waiting',
  ...PROBLEMS,
  'skipped',
  'cancelled',
] as ListedRun['outcome'][];
const OUTCOME_OPTIONS: [string, string][] = [
  ['', 'All outcomes'],
  [PROBLEMS.join(), 'Problems'],
  ...OUTCOMES.map((outcome): [string, string] => [outcome, STATE_NAMES[resultState(outcome)]]),
];

/** What is drawn may lag behind the address. */
const currentParameters = () => new URLSearchParams(window.location.hash.split('?')[1]);

/** Keeps an unfinished date while the user types it. */
function TimeField({
  label,
  time,
  onChange,
}: {
  label: string;
  time: number;
  onChange: (time: number) => void;
}) {
  const zone = useZone();
  const [typed, setTyped] = useState<string>();
  const change = (text: string) => {
    setTyped(text);
    if (/^2\d{3}-/.test(text)) onChange(Date.parse(instantIn(zone, text)));
  };
  return (
    <div className="time-field" onBlur={() => setTyped(undefined)}>
      <TextField
        label={label}
        type="datetime-local"
        step="1"
        value={typed ?? inputIn(zone, time)}
        onChange={change}
      />
    </div>
  );
}

function Legend({ runs }: { runs: ListedRun[] }) {
  return (
    <ul className="legend" aria-label="Totals">
      {OUTCOMES.map((outcome) => {
        const total = runs.reduce((sum, run) => sum + (run.outcome === outcome ? run.count || 1 : 0), 0);
        const state = resultState(outcome);
        return (
          total > 0 && (
            <li key={outcome}>
              <i className={`fill-${state}`} />
              <strong>{formatCount(total)}</strong> {STATE_NAMES[state]}
            </li>
          )
        );
      })}
    </ul>
  );
}

function Incomplete({ history, show }: { history: History; show: (span: Span) => void }) {
  const { runs, from, next_cursor, complete_since } = history;
  const oldest = Date.parse(runs.at(-1)?.time ?? '');
  if (next_cursor)
    return (
      <p className="notice">
        <span>
          Only the newest part of this period was loaded. Choose a shorter period to see everything.
        </span>
        {oldest > from && (
          <button type="button" className="small" onClick={() => show({ from, to: oldest })}>
            Show earlier runs
          </button>
        )}
      </p>
    );
  return (
    Date.parse(complete_since ?? '') > from && (
      <p className="soft">
        Runs before <Moment at={complete_since} /> may be missing.
      </p>
    )
  );
}

export default function RunsPage() {
  const [parameters, setParameters] = useSearchParams();
  const read = (name: string) => parameters.get(name) ?? '';
  const put = (change: Record<string, string>, replace = true) =>
    setParameters(
      Object.entries({ ...Object.fromEntries(currentParameters()), ...change }).filter(([, value]) => value),
      { replace },
    );
  const show = ({ from, to }: Span, replace = false) =>
    put({ hours: '', since: new Date(from).toISOString(), until: new Date(to).toISOString() }, replace);
  const choose: Choose = (update) =>
    put({
      filter: JSON.stringify(update(readFilter(currentParameters().get('filter')))).replace(/^{}$/, ''),
    });

  const now = useNow(60_000) + 60_000;
  const hours = PERIODS.find(([value]) => value === read('hours'))?.[0] ?? '24';
  const [since, until] = [Date.parse(read('since')), Date.parse(read('until'))];
  const isCustom = [since, until].every((time) => time > 0 && time < Date.UTC(3000));
  const span = isCustom ? { from: since, to: until } : { from: now - Number(hours) * HOUR_MS, to: now };
  const filter = readFilter(parameters.get('filter'));
  const jobs = { ...useView(), ...filter };
  const [outcome, node, byNode] = [read('outcome'), read('node'), read('rows') === 'node'];
  const showsRunning = read('show') === 'running';
  const query = useRuns(
    { ...jobs, ...(outcome && { outcome }), ...(node && { node }) },
    Math.max(1, span.to - span.from),
    isCustom ? until : undefined,
    !showsRunning,
  );
  const problem = span.from < span.to ? query.error?.message : 'The period must end after it starts.';
  const history = span.from < span.to ? query.data : undefined;
  const members = useMembers().data?.map((member) => member.Name) ?? [];
  const nodes = [...new Set([...members, ...(history?.runs.flatMap((run) => run.nodes) ?? [])])].sort();
  const [catchUp, setCatchUp] = useState<Record<string, string>>();
  const period = {
    since: new Date(span.from).toISOString(),
    ...(isCustom && { until: new Date(until).toISOString() }),
  };

  return (
    <div className="page jobs">
      <header className="page-head">
        <h1>Runs</h1>
        <SearchField filter={filter} choose={choose} />
        <WriteButton needs="POST /v1/jobs/:job/backfill" onClick={() => setCatchUp({ ...jobs, ...period })}>
          <Icon name="again" size={16} />
          Catch up …
        </WriteButton>
      </header>
      <RunsTabs showsRunning={showsRunning} />
      <div className="run-filters">
        {!showsRunning && (
          <>
            <Select
              label="Period"
              value={isCustom ? '' : hours}
              options={[...PERIODS, ['', 'Custom']]}
              onChange={(value) => (value ? put({ hours: value, since: '', until: '' }) : show(span))}
            />
            {isCustom && (
              <TimeField label="From" time={since} onChange={(from) => show({ ...span, from }, true)} />
            )}
            {isCustom && <TimeField label="To" time={until} onChange={(to) => show({ ...span, to }, true)} />}
            <Select
              label="Outcome"
              value={outcome}
              options={OUTCOME_OPTIONS}
              onChange={(outcome) => put({ outcome })}
            />
          </>
        )}
        <Select
          label="Node"
          value={node}
          options={['', ...nodes].map((name) => [name, name || 'All nodes'])}
          onChange={(node) => put({ node })}
        />
        <SavedFilters filter={filter} choose={choose} />
      </div>
      {showsRunning ? (
        <Running filter={filter} node={node} />
      ) : (
        <div className="stack" aria-busy={query.isPlaceholderData}>
          {problem && (
            <p className="notice error" role="alert">
              {problem}
            </p>
          )}
          {history && <Incomplete history={history} show={show} />}
          {history?.runs.length ? (
            <>
              <section className="card">
                <header>
                  <Legend runs={history.runs} />
                  <div className="segments" role="group" aria-label="Rows">
                    <button type="button" aria-pressed={!byNode} onClick={() => put({ rows: '' })}>
                      By job
                    </button>
                    <button type="button" aria-pressed={byNode} onClick={() => put({ rows: 'node' })}>
                      By node
                    </button>
                  </div>
                </header>
                <Timeline history={history} byNode={byNode} onZoom={show} />
              </section>
              <RunTable runs={history.runs} />
            </>
          ) : (
            !problem && <p className="empty soft">{history ? 'No matching runs were found.' : 'Loading …'}</p>
          )}
        </div>
      )}
      {catchUp && <CatchUpDialog filter={catchUp} onClose={() => setCatchUp(undefined)} />}
    </div>
  );
}
