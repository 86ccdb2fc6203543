// One line of the list of runs: a time, its result, the reason for it, and when its attempts ran.
import { Link } from 'react-router';
import type { Job } from '../../api/types';
import { groupAddress, pipelineAddress } from '../../lib/addresses';
import { formatCount } from '../../lib/count';
import { isInPipeline } from '../../lib/pipeline';
import { explainRow } from '../../lib/reasons';
import { describePlaces, type Entry, hasNode } from '../../lib/run-list';
import type { Scale } from '../../lib/scale';
import { endOf, executionState, type Run, runDuration, startOf, STATE_NAMES } from '../../lib/status';
import { formatDuration } from '../../lib/time';
import { Allowed } from '../../parts/allowed';
import { StateIcon } from '../../parts/icon';
import { ResumeIfStopped } from '../../parts/resume-run';
import { Moment, When } from '../../parts/time';
import { WriteButton } from '../../parts/write-button';

const LANES = 5; // Further nodes share them.

function Timeline({ run, origin, scale, now }: { run: Run; origin: number; scale: Scale; now: number }) {
  const nodes = [...new Set(run.executions.map((execution) => execution.node_name))].sort();
  const lanes = Math.min(nodes.length, LANES);
  const percent = (ms: number) => `${Math.max(0, (100 * ms) / scale.top)}%`;
  return (
    <div
      className="timeline"
      aria-hidden="true"
      style={{ backgroundSize: `${percent(scale.ticks[1]!)} 100%` }}
    >
      {run.executions.map((execution, i) => (
        <i
          key={i}
          className={`fill-${executionState(execution)}`}
          style={{
            left: percent(startOf(execution) - origin),
            width: percent(endOf(execution, now) - startOf(execution)),
            top: `${25 + (50 * (nodes.indexOf(execution.node_name) % lanes)) / lanes}%`,
            height: `calc(${50 / lanes}% - 1px)`,
          }}
        />
      ))}
    </div>
  );
}

function describeCause({ row, run, origin }: Entry): string {
  if (row?.wait) return explainRow(row).title;
  if (row?.outcome === 'late' && run) return `Launched ${formatDuration(run.started - origin)} late`;
  if (row) return row.outcome === 'launched' ? 'Scheduled' : explainRow(row).title;
  const { repeats, backfill, scheduled_at, root_group_id } = run!.executions[0]!;
  if (backfill) return 'Launched by a backfill';
  return repeats ? 'Replay' : scheduled_at ? 'Scheduled' : root_group_id ? 'After its parent' : 'Manual';
}

interface Props {
  job: Job;
  entry: Entry;
  scale: Scale;
  now: number;
  onBackfill?: () => void;
}

export function RunRow({ job, entry, scale, now, onBackfill }: Props) {
  const { row, run, state } = entry;
  const at = new Date(entry.at).toISOString();
  const isRange = !!row && row.count > 1;
  const time = (
    <>
      {isRange && (
        <>
          <Moment at={row.scheduled_at} zone={job.timezone} /> to{' '}
        </>
      )}
      <Moment at={at} zone={job.timezone} since={isRange ? row.scheduled_at : undefined} />
    </>
  );
  const hasBars = !!run && hasNode(run);
  // The group is the launch time in nanoseconds.
  const waited = job.pool && hasBars && !row ? run.started - Number(run.group) / 1e6 : 0;
  const details = [
    describeCause(entry),
    row?.outage && `outage: ${row.outage.cause}`,
    hasBars && state !== 'success' && run!.executions.filter(({ cause }) => cause).at(-1)?.cause,
    waited >= 1_000 && `waited ${formatDuration(waited)}`,
    hasBars && describePlaces(run!),
    Object.values(run?.executions[0]!.inputs?.env ?? {}).join(', '),
  ];
  const pipelineRun = run
    ? (run.executions[0]!.root_group_id ?? run.group)
    : row?.reason === 'blocked' && row.blocked_by;
  const blocker = row?.blocked_by_job || job.name;
  return (
    <li>
      <StateIcon state={state} label={false} />
      <div className="two">
        {run ? (
          <Link to={groupAddress(job.name, run.group)} className="run-link">
            {time}
          </Link>
        ) : (
          <span>{time}</span>
        )}
        <small>
          <When at={at} />
          {isRange && `, ${row.count_is_minimum ? 'at least ' : ''}${formatCount(row.count)} times`}
        </small>
      </div>
      <div className="two">
        <span>{STATE_NAMES[state]}</span>
        <small>{details.filter(Boolean).join(' · ')}</small>
        {isInPipeline(job) && pipelineRun && <ResumeIfStopped job={job.name} id={pipelineRun} />}
      </div>
      {run && hasBars ? (
        <>
          <Timeline run={run} origin={entry.origin} scale={scale} now={now} />
          <small className="number soft">{formatDuration(runDuration(run, now))}</small>
        </>
      ) : (
        <div className="run-reason">
          <small className="soft">
            {row?.result === null ? 'Its executions are no longer kept.' : row && explainRow(row).text}{' '}
            {row?.reason === 'blocked' ? (
              <Link to={pipelineAddress(job.name, row.blocked_by ?? '')}>Pipeline run</Link>
            ) : (
              row?.blocked_by &&
              blocker !== '(hidden)' && (
                <Allowed to={['logs', blocker]}>
                  <Link to={groupAddress(blocker, row.blocked_by)}>Blocking run</Link>
                </Allowed>
              )
            )}
          </small>
          {onBackfill && (
            <WriteButton needs={['run', job.name]} className="small" onClick={onBackfill}>
              Backfill …
            </WriteButton>
          )}
        </div>
      )}
    </li>
  );
}
