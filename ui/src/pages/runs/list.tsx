// Runs of all jobs in a table, newest first.
import { useState } from 'react';
import { Link } from 'react-router';
import type { ListedRun } from '../../api/history';
import { groupAddress, pipelineAddress } from '../../lib/addresses';
import { formatCount } from '../../lib/count';
import { isUnsuccessful } from '../../lib/pipeline';
import { reasonTitle } from '../../lib/reasons';
import { resultState } from '../../lib/status';
import { StateBadge } from '../../parts/icon';
import { jobAddress } from '../../parts/palette';
import { ResumeIfStopped } from '../../parts/resume-run';
import { Moment, Took } from '../../parts/time';

const PAGE = 50;
const KINDS = {
  scheduled: '',
  manual: 'Manual',
  dependent: '',
  backfill: 'Backfill',
  superseded: 'Launched again',
};

export function addressOf({ job, run_id, pipeline }: ListedRun) {
  if (run_id) return groupAddress(job, run_id);
  return pipeline ? pipelineAddress(job, pipeline.id) : jobAddress(job, 'executions');
}

export const detailsOf = (run: ListedRun) =>
  [
    run.count > 1 && `${run.count_is_minimum ? 'At least ' : ''}${formatCount(run.count)} times`,
    run.outcome === 'blocked' && run.blocked_by ? `By ${run.blocked_by}` : reasonTitle(run.reason),
    run.reason.startsWith('needs') && run.blocked_by,
    run.outage && `Outage: ${run.outage.cause}`,
    !run.may_have_run && run.reason !== 'needs' && run.cause,
    KINDS[run.kind],
    run.marked_by && `Marked as done by ${run.marked_by}`,
    run.may_have_run && 'May have run',
    run.nodes.length > 2 ? `${run.nodes.length} nodes` : run.nodes.join(', '),
    run.attempts > Math.max(1, run.nodes.length) && `${run.attempts} attempts`,
    run.pool && `pool ${run.pool}`,
  ]
    .filter(Boolean)
    .join(' · ');

export function RunTable({ runs }: { runs: ListedRun[] }) {
  const [count, setCount] = useState(PAGE);
  return (
    <section className="card">
      <table className="run-table" aria-label="Runs">
        <thead>
          <tr>
            {['Job', 'Outcome', 'Time', 'Duration', 'Details'].map((text) => (
              <th key={text} scope="col">
                {text}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {runs.slice(0, count).map((run, i) => (
            <tr key={i}>
              <td>
                <Link to={addressOf(run)}>{run.job}</Link>
              </td>
              <td>
                <StateBadge state={resultState(run.outcome, run.http_error)} />
              </td>
              <td>
                <Moment at={run.time} />
                {run.count > 1 && (
                  <>
                    {' '}
                    to <Moment at={run.until} since={run.time} />
                  </>
                )}
              </td>
              <td className="number">
                {run.started_at && <Took from={run.started_at} to={run.finished_at ?? undefined} />}
              </td>
              <td className="soft">
                {detailsOf(run)}
                {run.pipeline && (
                  <>
                    {' '}
                    · <Link to={pipelineAddress(run.job, run.pipeline.id)}>Pipeline</Link>{' '}
                    {isUnsuccessful(run.outcome) && <ResumeIfStopped job={run.job} id={run.pipeline.id} />}
                  </>
                )}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
      {runs.length > count && (
        <button type="button" className="small" onClick={() => setCount(count + PAGE)}>
          Show more
        </button>
      )}
    </section>
  );
}
