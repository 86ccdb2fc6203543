// Runs at the left, the output of the chosen one at the right.
import { useState } from 'react';
import { Link, useSearchParams } from 'react-router-dom';
import { useExecutions } from '../../api/queries';
import type { Execution, Job } from '../../api/types';
import { executionState, groupRuns, type Run, STATE_NAMES } from '../../lib/status';
import { useStarted } from '../../parts/actions';
import { StateIcon } from '../../parts/icon';
import { Took, When } from '../../parts/time';
import { runAddress } from './overview';
import { RunDetails } from './run-details';

function Row({ job, execution, isChosen }: { job: Job; execution: Execution; isChosen: boolean }) {
  const state = executionState(execution);
  const given = Object.values(execution.inputs?.env ?? {}).join(', ');
  return (
    <Link to={runAddress(job.name, execution.id)} replace aria-current={isChosen ? 'true' : undefined}>
      <StateIcon state={state} label={false} />
      <span className="two">
        <span>
          {STATE_NAMES[state]}
          {execution.attempt > 1 && <small> attempt {execution.attempt}</small>}
        </span>
        <small>
          <When at={execution.started_at} zone={job.timezone} /> · {execution.node_name}
          {given && ` · ${given}`}
        </small>
      </span>
      <small className="number">
        <Took from={execution.started_at} to={execution.finished_at} />
      </small>
    </Link>
  );
}

/** What belongs together: the nodes and attempts of one run. */
function captionOf({ executions }: Run): string {
  const nodes = new Set(executions.map((execution) => execution.node_name)).size;
  const where = nodes > 1 ? ` on ${nodes} nodes` : '';
  return `One run${where}${executions.length > nodes ? `, ${executions.length} attempts` : ''}`;
}

export function Executions({ job }: { job: Job }) {
  const [parameters] = useSearchParams();
  const [onlyBad, setOnlyBad] = useState(false);
  const started = useStarted();
  const [opened, setOpened] = useState({ id: '', started });
  const executions = useExecutions(job.name, 1_000).data;
  if (!executions) return null;
  const runs = groupRuns(executions.rows);
  const all = runs.flatMap((run) => [...run.executions].reverse());
  // Somebody reads the newest run: one that begins meanwhile does not take its place, unless it was asked for.
  const newest = all[0]?.id ?? '';
  if (newest !== opened.id && (opened.id === '' || opened.started !== started))
    setOpened({ id: newest, started });
  const wanted = parameters.get('run') ?? opened.id;
  const chosen = all.find((execution) => execution.id === wanted) ?? all[0];
  if (!chosen)
    return (
      <div className="empty">
        <strong>This job has not run yet.</strong>
        <span className="soft">Its runs and their output will appear here.</span>
      </div>
    );
  const rowsOf = (run: Run) =>
    [...run.executions]
      .reverse()
      .filter((execution) => !onlyBad || !execution.success)
      .map((execution) => (
        <Row key={execution.id} job={job} execution={execution} isChosen={execution === chosen} />
      ));
  return (
    <div className="runs">
      <button
        type="button"
        className="when-focused"
        onClick={() => document.querySelector<HTMLElement>('.output pre')?.focus()}
      >
        Skip to output
      </button>
      <nav aria-label="Runs" className="runs-list">
        {all.some((execution) => !execution.success) && (
          <label className="check">
            <input type="checkbox" checked={onlyBad} onChange={() => setOnlyBad(!onlyBad)} />
            Hide successful attempts
          </label>
        )}
        {runs.map((run) => {
          const rows = rowsOf(run);
          if (rows.length < 2) return rows;
          const caption = captionOf(run);
          return (
            <div key={run.group} role="group" aria-label={caption}>
              <small>{caption}</small>
              {rows}
            </div>
          );
        })}
      </nav>
      <RunDetails job={job} execution={chosen} />
    </div>
  );
}
