// The executions in progress, by node.
import { runAddress } from '../../lib/addresses';
import { countOf, formatCount } from '../../lib/count';
import type { Filter } from '../../lib/filter';
import { Link } from 'react-router';
import { useBusy, useIsGone } from '../../api/queries';
import type { Execution } from '../../api/types';
import { useInView, useViewText } from '../../api/view';
import { useActions, useCanCancel, useCancelled } from '../../parts/actions';
import { Allowed } from '../../parts/allowed';
import { Icon, StateIcon } from '../../parts/icon';
import { Moment, Took } from '../../parts/time';
import { jobAddress } from '../../parts/palette';
import { WriteButton } from '../../parts/write-button';

const SHOWN = 500;

function NodeRuns({ node, runs, isFiltered }: { node: string; runs: Execution[]; isFiltered: boolean }) {
  const actions = useActions();
  const canCancel = useCanCancel();
  const cancelled = useCancelled();
  const isGone = useIsGone(node);
  const showsAll = !useViewText() && !isFiltered; // Otherwise, the button would cancel runs that are not listed.
  return (
    <section className="card">
      <header>
        <h2>
          {node || 'No node yet'} <span className="soft">{formatCount(runs.length)}</span>
        </h2>
        {isGone && <span className="failures">unreachable</span>}
        {node && runs.length > 1 && showsAll && canCancel && (
          <WriteButton
            needs="POST /v1/busy/cancel"
            className="small danger-text"
            onClick={() => void actions.cancelNode(node)}
          >
            Cancel all on {node}
          </WriteButton>
        )}
      </header>
      <table>
        <thead>
          <tr>
            <th scope="col">Job</th>
            <th scope="col">Running for</th>
            <th scope="col" className="wide-only">
              Expected end
            </th>
            <th scope="col" className="wide-only">
              Started
            </th>
            <th scope="col" className="wide-only">
              Attempt
            </th>
            <th scope="col">
              <span className="hidden">Actions</span>
            </th>
          </tr>
        </thead>
        <tbody>
          {runs.map((run) => (
            <tr key={run.job_name + run.id}>
              <td>
                <span className="with-icon">
                  <StateIcon state="running" label={false} />
                  <Link to={jobAddress(run.job_name)}>{run.job_name}</Link>
                </span>
              </td>
              <td className="number">
                <Took from={run.started_at} />
              </td>
              <td className="wide-only">
                <Moment at={run.expected_end} since={run.started_at} />
              </td>
              <td className="soft wide-only">
                <Moment at={run.started_at} />
              </td>
              <td className="wide-only">{run.attempt}</td>
              <td className="end">
                <Allowed to={['logs', run.job_name]}>
                  <Link to={runAddress(run.job_name, run.id)} aria-label={`Output of ${run.job_name}`}>
                    Output
                  </Link>
                </Allowed>
                {canCancel && (
                  <WriteButton
                    needs={['cancel', run.job_name]}
                    className="small danger-text"
                    aria-label={`Cancel ${run.job_name}`}
                    disabled={cancelled.includes(run.id)}
                    onClick={() => void actions.cancel(run.job_name, run.id)}
                  >
                    <Icon name="stop" size={14} />
                    {cancelled.includes(run.id) ? 'Canceling …' : 'Cancel'}
                  </WriteButton>
                )}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}

/** An empty `node` stands for all nodes. */
export function Running({ filter, node }: { filter: Filter; node: string }) {
  const { data, error } = useBusy();
  const rows = useInView(data?.rows, filter)?.filter((run) => !node || run.node_name === node);
  const isFiltered = Object.keys(filter).length > 0;
  const nodes = new Map<string, Execution[]>();
  for (const run of rows?.slice(0, SHOWN) ?? []) {
    const name = run.node_name ?? '';
    nodes.set(name, [...(nodes.get(name) ?? []), run]);
  }
  return (
    <div className="stack">
      {!!rows?.length && (
        <p className="soft">
          {countOf(rows.length, 'execution', 'executions')}
          {rows.length > SHOWN && `, showing the oldest ${SHOWN}`}
        </p>
      )}
      {error && !data && (
        <div className="notice error" role="alert">
          {error.message}
        </div>
      )}
      {data?.missing && (
        <div className="notice warning" role="status">
          This list may be incomplete or out of date: {data.missing}
        </div>
      )}
      {rows?.length === 0 && !data?.missing && !error && (
        <div className="empty">
          <strong>No {isFiltered || node ? 'matching jobs' : 'jobs'} are running.</strong>
          <span className="soft">Executions appear here while they run.</span>
        </div>
      )}
      {[...nodes]
        .sort(([a], [b]) => a.localeCompare(b))
        .map(([name, runs]) => (
          <NodeRuns key={name} node={name} runs={runs} isFiltered={isFiltered} />
        ))}
    </div>
  );
}
