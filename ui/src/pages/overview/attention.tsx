// What needs attention, in the server's order. Each entry has its cause and one action.
import { useState } from 'react';
import { Link } from 'react-router';
import type { AttentionEntry, AttentionList } from '../../api/attention';
import { useJob, useJobCount } from '../../api/queries';
import { useView } from '../../api/view';
import { groupAddress, pipelineAddress } from '../../lib/addresses';
import { formatCount } from '../../lib/count';
import { type Filter, filterAddress, MISSED, searchOf } from '../../lib/filter';
import { findingSection } from '../../lib/manual';
import { STATE_NAMES } from '../../lib/status';
import { ATTENTION, entryState } from '../../lib/troubles';
import { useActions } from '../../parts/actions';
import { AlertsLink } from '../../parts/alerts-link';
import { Allowed } from '../../parts/allowed';
import { StateIcon } from '../../parts/icon';
import { later } from '../../parts/later';
import { ManualLink } from '../../parts/manual-link';
import { jobAddress } from '../../parts/palette';
import { ResumeIfStopped } from '../../parts/resume-run';
import { useStart } from '../../parts/run-dialog';
import { When } from '../../parts/time';
import { withCode } from '../../parts/with-code';
import { WriteButton } from '../../parts/write-button';

const CatchUpDialog = later(() => import('../runs/catch-up'));
const OwedGroups = later(() => import('../owed/groups'));

interface JobProps {
  name: string;
  entry: AttentionEntry;
  onCatchUp: (filter: Filter) => void;
}

function Action({ name, entry: { action, pipeline_run, since }, onCatchUp }: JobProps) {
  const actions = useActions();
  const start = useStart();
  const job = useJob(action === 'run' || action === 'release' ? name : '').data;
  const button = (text: string, needs: 'trigger' | 'toggle' | 'run', act: () => unknown, suffix = '') => (
    <WriteButton
      needs={[needs, name]}
      className="small"
      aria-label={`${text} ${name}${suffix}`}
      onClick={act}
    >
      {text}
    </WriteButton>
  );
  switch (action) {
    case 'resume':
      return <ResumeIfStopped job={name} id={pipeline_run!} />;
    case 'run':
      return job && button('Run', 'trigger', () => start(job), ' again');
    case 'release':
      return job && button('Release', 'toggle', () => actions.release(job));
    case 'enable':
      return button('Enable', 'toggle', () => actions.setDisabled(name, false));
    case 'catch_up':
      return button('Catch up', 'run', () => onCatchUp({ id: name, ...(since && { since }) }));
    case 'edit':
      return (
        <Allowed to={['write', name]}>
          <Link to={jobAddress(name, 'settings')} className="button small">
            Edit
          </Link>
        </Allowed>
      );
    default:
      return null;
  }
}

function addressOf(name: string, { run_id, pipeline_run }: AttentionEntry) {
  if (run_id) return groupAddress(name, run_id);
  return pipeline_run ? pipelineAddress(name, pipeline_run) : jobAddress(name, 'executions');
}

function JobEntry(props: JobProps) {
  const { name, entry } = props;
  return (
    <li>
      <StateIcon state={entryState(entry)} label={false} />
      <div>
        <Link to={addressOf(name, entry)} className="name" title={entry.description}>
          {entry.displayname || name}
        </Link>
        <small className="soft">
          <strong>{entry.title}</strong> · {entry.cause}
        </small>
        {entry.action === 'inspect' && <small className="soft">{withCode(entry.next_step)}</small>}
      </div>
      <span className="soft">{entry.time && <When at={entry.time} />}</span>
      <Action {...props} />
    </li>
  );
}

function FindingEntry({ entry }: { entry: AttentionEntry }) {
  return (
    <li>
      <StateIcon state={entryState(entry)} label={false} />
      <div>
        <span className="name">{entry.title}</span>
        <small className="soft">
          {entry.cause}
          {entry.jobs && `, such as ${entry.jobs.join(', ')}`}. {withCode(entry.next_step)}.
          <AlertsLink code={entry.code} />
        </small>
      </div>
      <span className="soft">
        <ManualLink section={findingSection(entry.code)}>What to do</ManualLink>
      </span>
    </li>
  );
}

export function Attention({ list, hasFailed }: { list?: AttentionList; hasFailed: boolean }) {
  // Rows stay in their places while one points at them, or the next click would hit another job.
  const [held, setHeld] = useState<AttentionList>();
  const shown = held ?? list;
  const entries = shown?.entries.filter((entry) => !entry.owed) ?? [];
  const owed = shown?.owed?.times ? shown.owed : undefined;
  const counts = list?.counts ?? {};
  const isLoading = !!list && counts.any === undefined;
  const view = useView();
  const [catchUp, setCatchUp] = useState<Filter>();
  const hasMissed = !!useJobCount(searchOf({ ...view, ...MISSED, disabled: 'false' }));
  return (
    <section className="card">
      <header>
        <h2 className="spring">Needs attention</h2>
        {!!counts.any && <Link to={filterAddress({ attention: 'any' })}>All {formatCount(counts.any)}</Link>}
        {hasMissed && (
          <WriteButton needs="POST /v1/jobs/:job/backfill" className="small" onClick={() => setCatchUp(view)}>
            Catch up …
          </WriteButton>
        )}
      </header>
      {catchUp && <CatchUpDialog filter={catchUp} onClose={() => setCatchUp(undefined)} />}
      <div className="chips kinds">
        {ATTENTION.filter(([kind]) => counts[kind]).map(([attention, state]) => (
          <Link key={attention} to={filterAddress({ attention })} className="button chip">
            <StateIcon state={state} label={false} />
            {STATE_NAMES[state]} <small>{formatCount(counts[attention]!)}</small>
          </Link>
        ))}
      </div>
      {!list && <p className="soft">{hasFailed ? 'The list could not be loaded.' : 'Loading …'}</p>}
      {isLoading && <p className="soft">The server is still loading its jobs.</p>}
      {list && !isLoading && !owed && entries.every(({ advice }) => advice) && (
        <p className="calm">
          <StateIcon state="success" label={false} />
          No jobs are failing, blocked, overdue or late.
          {hasMissed && ' Some missed a run in the last 24 hours.'}
        </p>
      )}
      {owed && <OwedGroups owed={owed} />}
      {entries.length > 0 && (
        <ul
          className="troubles"
          onPointerEnter={() => setHeld(list)}
          onPointerLeave={() => setHeld(undefined)}
        >
          {entries.map((entry, i) =>
            entry.job ? (
              <JobEntry key={`job ${entry.job}`} name={entry.job} entry={entry} onCatchUp={setCatchUp} />
            ) : (
              <FindingEntry key={i} entry={entry} />
            ),
          )}
        </ul>
      )}
    </section>
  );
}
