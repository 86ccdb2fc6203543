// Deadlines with their expected ends: on the overview, on a job's page, and before a resume.
import { Link } from 'react-router';
import { type Deadline, useDeadlines, useJobDeadlines } from '../api/deadlines';
import type { Job } from '../api/types';
import { useView } from '../api/view';
import { pipelineAddress } from '../lib/addresses';
import { formatCount } from '../lib/count';
import { searchOf } from '../lib/filter';
import type { State } from '../lib/status';
import { StateIcon } from './icon';
import { jobAddress } from './palette';
import { Moment } from './time';

const STATUSES: Record<Deadline['status'], [State, string]> = {
  missed: ['breached', 'Missed'],
  at_risk: ['endangered', 'At risk'],
  on_track: ['running', 'On track'],
  upcoming: ['new', 'Upcoming'],
  late: ['late', 'Finished late'],
  met: ['success', 'Met'],
};

function Row({ deadline, zone }: { deadline: Deadline; zone?: string }) {
  const { job, finish_by, finished_at, cause, critical_path: path, pipeline_run: run } = deadline;
  const [state, status] = STATUSES[deadline.status];
  const end = finished_at ?? deadline.expected_end;
  return (
    <li>
      <StateIcon state={state} label={false} />
      <div>
        <Link to={run ? pipelineAddress(job, run) : jobAddress(job)} className="name">
          {job}
        </Link>
        <small className="soft">
          Finish by <Moment at={finish_by} zone={zone} />
          {end && (finished_at ? ', finished ' : ', expected end ')}
          {end && <Moment at={end} since={finish_by} zone={zone} />}
        </small>
        {cause && !finished_at && <small className="failures">Cause: {cause}</small>}
        {cause && path.length > 1 && <small className="soft">Critical path: {path.join(' → ')}</small>}
      </div>
      <span className="soft">{status}</span>
    </li>
  );
}

function Card(props: { title: string; page?: { rows: Deadline[]; total: number }; zone?: string }) {
  const { rows: all = [], total = 0 } = props.page ?? {};
  const rows = all.slice(0, 10);
  if (rows.length === 0) return null;
  return (
    <section className="card" aria-label={props.title}>
      <header>
        <h2>{props.title}</h2>
        {total > rows.length && (
          <span className="soft">
            {rows.length} of {formatCount(total)}
          </span>
        )}
      </header>
      <ul className="troubles">
        {rows.map((deadline, i) => (
          <Row key={i} deadline={deadline} zone={props.zone} />
        ))}
      </ul>
    </section>
  );
}

export function UrgentDeadlines() {
  const search = new URLSearchParams(searchOf(useView()));
  for (const name of ['_sort', '_order']) search.delete(name);
  search.set('limit', '5');
  return <Card title="Deadlines" page={useDeadlines(search.toString()).data} />;
}

export function JobDeadlines({ job }: { job: Job }) {
  return <Card title="Deadlines" page={useJobDeadlines(job).data} zone={job.timezone} />;
}

export function DeadlinesAfterResume({ missed }: { missed: 'policy' | 'skip' }) {
  const { data } = useDeadlines(`in_danger=true&resume=${missed}&limit=10`);
  return <Card title="Deadlines in danger" page={data} />;
}
