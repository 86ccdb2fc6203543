// What the rows of owed work share, on the overview, on a job's page and in a plan.
import type { OwedEntry, OwedRequest } from '../../api/owed';
import { useMayOnJob } from '../../api/permissions';
import { groupAddress, pipelineAddress } from '../../lib/addresses';
import { formatCount } from '../../lib/count';
import { isHidden } from '../../lib/pipeline';
import type { State } from '../../lib/status';
import { Icon } from '../../parts/icon';
import { Menu } from '../../parts/overlay';
import { askOwed } from '../../parts/owed-dialogs';
import { jobAddress } from '../../parts/palette';
import { Moment } from '../../parts/time';
import type { TimeToMark } from './mark-dialog';

export const CAUSE_STATES: Record<OwedEntry['code'], State> = {
  failed: 'failed',
  canceled: 'cancelled',
  missed: 'missed',
  may_have_run: 'uncertain',
};

type Range = Pick<OwedEntry, 'first' | 'last' | 'count' | 'count_is_minimum' | 'manual'>;

export function Times({ of, zone }: { of: Range; zone?: string }) {
  return (
    <>
      {of.manual && 'Manual run of '}
      {of.count > 1 && `${formatCount(of.count)}${of.count_is_minimum ? ' or more' : ''} times, `}
      <Moment at={of.first} zone={zone} />
      {of.last !== of.first && (
        <>
          {' '}
          to <Moment at={of.last} since={of.first} zone={zone} />
        </>
      )}
    </>
  );
}

/** The page that shows the cause, as far as the user may see it. */
export function useCauseAddress(job: string, cause: Pick<OwedEntry, 'step' | 'run_id' | 'pipeline_run'>) {
  const mayReadLogs = useMayOnJob(job)('logs');
  if (cause.pipeline_run) return pipelineAddress(job, cause.pipeline_run, cause.step);
  return cause.run_id && mayReadLogs ? groupAddress(job, cause.run_id) : jobAddress(job, 'executions');
}

interface MenuProps {
  name: string;
  request: OwedRequest;
  mark?: TimeToMark;
  canFinish: boolean;
  canStop: boolean;
}

/** The secondary actions of a row. */
export function OwedMenu({ name, request, mark, canFinish, canStop }: MenuProps) {
  const mayMark = useMayOnJob(mark && !isHidden(mark.job) ? mark.job : '')('run');
  const items = [
    { icon: 'again', text: 'Finish …', what: canFinish && ({ verb: 'finish', request } as const) },
    { icon: 'stop', text: 'Stop finishing …', what: canStop && ({ verb: 'cancel', request } as const) },
    { icon: 'check', text: 'Mark as done …', what: mayMark && mark },
    { icon: 'close', text: 'Dismiss …', what: { verb: 'dismiss', request } },
  ] as const;
  return (
    <Menu
      label={`Other actions for ${name}`}
      items={items.flatMap(({ icon, text, what }) =>
        what ? { icon, text, action: () => askOwed(what), isWrite: true } : [],
      )}
    >
      <Icon name="more" />
    </Menu>
  );
}
