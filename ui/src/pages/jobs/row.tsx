// One line of the jobs list.
import { useMayOnJob } from '../../api/permissions';
import { formatCount } from '../../lib/count';
import { memo } from 'react';
import { Link, useNavigate } from 'react-router';
import { useExecutions, useLedger } from '../../api/queries';
import type { Job, RecentRun } from '../../api/types';
import { schedulesOf } from '../../lib/draft';
import { endedBadly, jobState, STATE_NAMES } from '../../lib/status';
import { isTime } from '../../lib/time';
import { describeParents, describeSchedules } from '../../lib/words';
import { useActions } from '../../parts/actions';
import { Icon, StateIcon } from '../../parts/icon';
import { NextRuns } from '../../parts/next-runs';
import { Drop, Menu } from '../../parts/overlay';
import { jobAddress } from '../../parts/palette';
import { useStart } from '../../parts/run-dialog';
import { useNow, When } from '../../parts/time';
import { WriteButton } from '../../parts/write-button';
import { RecentStrip } from './recent';
import { Selection } from './selection';

/** What the list does not tell: whether the newest instant was missed, lost runs. For rows in sight only. */
export function useJobState(job: Job, isRunning: boolean, isWaiting: boolean, isMoving = false) {
  const now = useNow(5_000);
  const outcome = useLedger(job.name, 1, !!job.last_missed && !isMoving).data?.rows[0];
  const last = useExecutions(job.name, 1, 0, endedBadly(job) && !isMoving).data?.rows[0];
  return jobState(job, { now, isRunning, isWaiting, outcome, last });
}

const DAY_MS = 86_400_000;

interface Props {
  job: Job;
  recent?: RecentRun[];
  index: number;
  top: number;
  height: number;
  isRunning: boolean;
  isMoving: boolean; // Rows that fly by ask nothing.
  selection: Selection;
  setSelection: (selection: Selection) => void;
}

export const JobRow = memo(function JobRow({
  job,
  recent,
  index,
  top,
  height,
  isRunning,
  isMoving,
  selection,
  setSelection,
}: Props) {
  const actions = useActions();
  const may = useMayOnJob(job.name);
  const start = useStart();
  const navigate = useNavigate();
  const state = useJobState(job, isRunning, !!recent?.some((run) => run.result === 'waiting'), isMoving);
  const schedule = schedulesOf(job).join(' | ');
  const isFailing = state === 'failed' || state === 'partial';
  const cause = useExecutions(job.name, 1, 0, isFailing && !isMoving).data?.rows[0]?.cause;
  const words = schedule ? describeSchedules(job) : `After ${describeParents(job)}`;
  const ended = [job.last_success, job.last_error]
    .filter(isTime)
    .sort((a, b) => new Date(b).getTime() - new Date(a).getTime())[0];
  const hasMissed = isTime(job.last_missed) && Date.now() - new Date(job.last_missed!).getTime() < DAY_MS;
  const isSelected = selection.has(job.name);
  const runs = job.success_count + job.error_count;
  const below = [job.displayname && job.name, job.owner, job.description].filter(Boolean).join(' · ');
  return (
    <div
      role="row"
      aria-rowindex={index + 2}
      data-index={index}
      className={`jobs-row${isSelected ? ' selected' : ''}${job.disabled ? ' off' : ''}`}
      style={{ top, height }}
    >
      <div role="cell">
        <input
          type="checkbox"
          aria-label={`Select ${job.name}`}
          checked={isSelected}
          onChange={() => setSelection(selection.toggle(job.name))}
        />
      </div>
      <div role="cell" className="two">
        <Link to={jobAddress(job.name)}>{job.displayname || job.name}</Link>
        <small title={job.description}>{below}</small>
      </div>
      <div role="cell" className="two">
        <span title={words}>{words || schedule}</span>
        <small className="mono">
          {words ? schedule : ''}
          {job.timezone && ` ${job.timezone}`}
        </small>
      </div>
      <div role="cell" className="state-cell">
        <StateIcon state={state} label={false} />
        <div className="two">
          <span>{STATE_NAMES[state]}</span>
          {state === 'held' ? (
            <small>{job.held_reason}</small>
          ) : state === 'incomplete' ? (
            <small>at {job.failed_pipeline_step}</small>
          ) : isFailing && cause ? (
            <small title={cause}>{cause}</small>
          ) : job.blocked_by && !job.disabled ? (
            <small>
              {state !== 'blocked' && 'blocked '}by {job.blocked_by}
            </small>
          ) : job.disabled_reason || job.success_overdue ? (
            <small className="failures" title={job.disabled_reason}>
              {job.disabled_reason ? 'after failures' : 'success overdue'}
            </small>
          ) : hasMissed && state !== 'missed' ? (
            <small className="failures">
              missed <When at={job.last_missed} zone={job.timezone} />
            </small>
          ) : (
            <small>{ended && !isRunning && <When at={ended} zone={job.timezone} />}</small>
          )}
        </div>
      </div>
      <div role="cell">
        {job.held_since || job.disabled || !isTime(job.next) ? (
          <span className="soft">–</span>
        ) : (
          <Drop
            kind="dialog"
            className="plain"
            button={<When at={job.next} zone={job.timezone} isDue={state !== 'late'} />}
          >
            {() => <NextRuns job={job} />}
          </Drop>
        )}
      </div>
      <div role="cell">
        {recent?.length ? <RecentStrip job={job} runs={recent} /> : <span className="soft wide-only">–</span>}
      </div>
      <div role="cell" className="number">
        {runs === 0 ? (
          <span className="soft">–</span>
        ) : (
          <>
            <span className={job.error_count ? 'failures' : 'soft'}>{formatCount(job.error_count)}</span>{' '}
            <small>of {formatCount(runs)}</small>
          </>
        )}
      </div>
      <div role="cell" className="row-actions">
        <WriteButton
          needs={['trigger', job.name]}
          className="quiet square"
          title="Run now"
          disabled={!!job.held_since}
          aria-label={`Run ${job.name} now`}
          onClick={() => start(job)}
        >
          <Icon name="play" size={16} />
        </WriteButton>
        <Menu
          label={`More actions for ${job.name}`}
          items={[
            {
              icon: 'edit',
              isHidden: !may('write'),
              text: 'Edit',
              action: () => navigate(jobAddress(job.name, 'settings')),
            },
            {
              icon: 'copy',
              isHidden: !may('write'),
              text: 'Clone',
              isWrite: true,
              action: () => navigate(`/jobs/create?from=${encodeURIComponent(job.name)}`),
            },
            {
              icon: 'power',
              isHidden: !may('toggle'),
              isWrite: true,
              text: job.disabled ? 'Enable' : 'Disable',
              action: () => void actions.setDisabled(job.name, !job.disabled),
            },
            {
              icon: 'trash',
              isHidden: !may('write'),
              text: 'Delete',
              isDangerous: true,
              isWrite: true,
              action: () => void actions.remove(job),
            },
          ]}
        >
          <Icon name="more" size={16} />
        </Menu>
      </div>
    </div>
  );
});
