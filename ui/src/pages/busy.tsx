// What runs where, and since when.
import { runAddress } from '../lib/addresses';
import { countOf, formatCount } from '../lib/count';
import { Link } from 'react-router-dom';
import { useWaiting } from '../api/pools';
import { useBusy, useIsGone } from '../api/queries';
import type { Execution } from '../api/types';
import { useInView, useViewText } from '../api/view';
import { useActions, useCanCancel, useCancelled } from '../parts/actions';
import { Allowed } from '../parts/allowed';
import { Icon, StateIcon } from '../parts/icon';
import { Moment, Took } from '../parts/time';
import { jobAddress } from '../parts/palette';
import { WriteButton } from '../parts/write-button';

const SHOWN = 500;

function NodeRuns({ node, runs }: { node: string; runs: Execution[] }) {
  const actions = useActions();
  const canCancel = useCanCancel();
  const cancelled = useCancelled();
  const isGone = useIsGone(node);
  const showsAll = !useViewText();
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

export function BusyPage() {
  const { data, error } = useBusy();
  const rows = useInView(data?.rows);
  const waiting = useWaiting({}).data?.total;
  const nodes = new Map<string, Execution[]>();
  for (const run of rows?.slice(0, SHOWN) ?? []) {
    const node = run.node_name ?? '';
    nodes.set(node, [...(nodes.get(node) ?? []), run]);
  }
  return (
    <div className="page">
      <header className="page-head">
        <h1>Running now</h1>
        <span className="soft">
          {rows && countOf(rows.length, 'execution', 'executions')}
          {rows && rows.length > SHOWN && `, showing the oldest ${SHOWN}`}
        </span>
        <span className="spring" />
        <Allowed to="GET /v1/waiting">
          <Link to="/pools">{waiting ? `${formatCount(waiting)} waiting for a slot` : 'Pools'}</Link>
        </Allowed>
      </header>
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
          <strong>No jobs are running.</strong>
          <span className="soft">Executions appear here while they run.</span>
        </div>
      )}
      <div className="stack">
        {[...nodes]
          .sort(([a], [b]) => a.localeCompare(b))
          .map(([node, runs]) => (
            <NodeRuns key={node} node={node} runs={runs} />
          ))}
      </div>
    </div>
  );
}
