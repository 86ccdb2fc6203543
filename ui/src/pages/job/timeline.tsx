// The last runs below each other, each from the moment it was due: late starts, retries, several nodes and
// runs that grow slower are seen at once.
import { Link } from 'react-router-dom';
import { useExecutions } from '../../api/queries';
import type { Job } from '../../api/types';
import { executionState, groupRuns, isRunning, STATE_NAMES } from '../../lib/status';
import { formatDuration, formatTime } from '../../lib/time';
import { useZone } from '../../lib/preferences';
import { StateIcon } from '../../parts/icon';
import { useNow } from '../../parts/time';
import { runAddress } from './overview';

const ROWS = 40;
const ROW_PX = 30;
const LANES = 4; // Nodes that share a row before it grows.
const STEPS = [0.01, 0.05, 0.1, 0.5, 1, 5, 10, 30, 60, 300, 600, 1_800, 3_600, 21_600, 86_400, 604_800];

export function Timeline({ job }: { job: Job }) {
  const zone = useZone(job.timezone);
  const executions = useExecutions(job.name, 200).data?.rows ?? [];
  const runs = groupRuns(executions).slice(0, ROWS);
  const now = useNow(runs.some((run) => run.state === 'running') ? 1_000 : 3_600_000);
  if (runs.length === 0)
    return (
      <div className="empty">
        <strong>This job has not run yet.</strong>
      </div>
    );

  const end = (time: string) =>
    time.startsWith('0001') ? Math.max(now, Date.now()) : new Date(time).getTime();
  const span = Math.max(
    10,
    ...runs.flatMap((run) => run.executions.map((execution) => end(execution.finished_at) - run.due)),
  );
  const step = 1_000 * (STEPS.find((seconds) => span / (seconds * 1_000) <= 6) ?? 604_800);
  const ticks = Array.from({ length: Math.floor(span / step) + 1 }, (_, i) => i * step);
  const percent = (ms: number) => `${Math.min(100, Math.max(0, (100 * ms) / span))}%`;
  return (
    <section className="card timeline">
      <header>
        <h2>Time since each run was due</h2>
      </header>
      <div className="timeline-row timeline-axis" aria-hidden="true">
        <span />
        <div>
          {ticks.map((tick) => (
            <small
              key={tick}
              style={{ left: percent(tick), transform: `translateX(-${Math.round((100 * tick) / span)}%)` }}
            >
              {tick === 0 ? 'due' : `+${formatDuration(tick)}`}
            </small>
          ))}
        </div>
      </div>
      <ol>
        {runs.map((run) => {
          const nodes = [...new Set(run.executions.map((execution) => execution.node_name))].sort();
          const lane = (ROW_PX - 6) / Math.min(nodes.length, LANES);
          const place = (node?: string) =>
            nodes.length === 1 ? {} : { top: 3 + lane * nodes.indexOf(node), height: Math.max(2, lane - 2) };
          const height = Math.max(ROW_PX, 6 + lane * nodes.length);
          return (
            <li key={run.group} className="timeline-row" style={{ height }}>
              <span>
                <StateIcon state={run.state} />
                {formatTime(new Date(run.due), zone)}
              </span>
              <div>
                {ticks.map((tick) => (
                  <i key={tick} className="tick" style={{ left: percent(tick) }} />
                ))}
                {run.executions.map((execution, i) => {
                  const from = new Date(execution.started_at).getTime();
                  const state = executionState(execution);
                  const took = end(execution.finished_at) - from;
                  const text = `${STATE_NAMES[state]} on ${execution.node_name}, attempt ${execution.attempt}, started ${formatDuration(from - run.due)} after it was due, ${isRunning(execution) ? 'running for' : 'took'} ${formatDuration(took)}`;
                  return (
                    <Link
                      key={execution.id + i}
                      to={runAddress(job.name, execution.id)}
                      title={text}
                      aria-label={text}
                      className={`fill-${state}`}
                      style={{
                        left: percent(from - run.due),
                        width: `max(4px, ${percent(took)})`,
                        ...place(execution.node_name),
                      }}
                    />
                  );
                })}
              </div>
            </li>
          );
        })}
      </ol>
    </section>
  );
}
