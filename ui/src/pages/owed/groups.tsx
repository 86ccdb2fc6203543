// Owed work on the overview: one row and one main button for each incident or outage.
import { Fragment } from 'react';
import { Link } from 'react-router';
import type { OwedGroup } from '../../api/owed';
import type { Need } from '../../api/permissions';
import type { Schemas } from '../../api/types';
import { countOf, formatCount } from '../../lib/count';
import { filterAddress } from '../../lib/filter';
import { Allowed } from '../../parts/allowed';
import { StateIcon } from '../../parts/icon';
import { askOwed } from '../../parts/owed-dialogs';
import { jobAddress } from '../../parts/palette';
import { withCode } from '../../parts/with-code';
import { WriteButton } from '../../parts/write-button';
import { ObstacleButton } from './obstacle';
import { CAUSE_STATES, OwedMenu, Times, useCauseAddress } from './row-parts';

const OWING_JOBS = filterAddress({ attention: 'owed' });

function JobLinks({ group: { jobs, job_count: count } }: { group: OwedGroup }) {
  return (
    <small className="soft">
      {jobs.map((job, i) => (
        <Fragment key={job}>
          {i > 0 && ', '}
          <Link to={jobAddress(job)}>{job}</Link>
        </Fragment>
      ))}
      {count > jobs.length && ` and ${formatCount(count - jobs.length)} more`}
    </small>
  );
}

/** The server's advice, in which the button takes the place of the command that finishes. */
function NextStep({ text }: { text: string }) {
  const advice = text
    .replace(/(run )?`dkron owed finish[^`]*`/i, 'finish it')
    .replace('. finish it', '. Finish it');
  return advice !== 'finish it' && <small className="soft">Next step: {withCode(advice)}.</small>;
}

function GroupRow({ group }: { group: OwedGroup }) {
  const { action, request, times } = group;
  const job = group.job_count === 1 ? group.jobs[0]! : '';
  const name = job || group.title;
  const causeAddress = useCauseAddress(job, group);
  const address = !job ? OWING_JOBS : times > 1 ? jobAddress(job) : causeAddress;
  const need: Need = job ? ['run', job] : 'POST /v1/owed/finish';
  const text = action === 'finish' ? 'Finish' : 'Dismiss';
  const mayHaveRun = group.code === 'may_have_run';
  const canMark = job && times === 1 && action !== 'wait';
  return (
    <li>
      <StateIcon state={action === 'wait' ? 'waiting' : CAUSE_STATES[group.code]} />
      <div>
        <Link to={address} className="name">
          {name}
        </Link>
        <small className="soft">
          <strong>
            <Times of={{ ...group, count: job ? times : 1 }} />
          </strong>{' '}
          · {group.outage && !mayHaveRun ? `due in an outage: ${group.outage.cause}` : group.cause}
        </small>
        {!job && <JobLinks group={group} />}
        <NextStep text={group.next_step} />
      </div>
      <div className="owed-actions">
        {action === 'finish' || action === 'dismiss' ? (
          <WriteButton
            needs={need}
            className="small"
            aria-label={`${text} ${name}`}
            onClick={() => askOwed({ verb: action, request })}
          >
            {text} …
          </WriteButton>
        ) : action === 'wait' || action === 'inspect' ? (
          <Link to={address} className="button small" aria-label={`Open ${name}`}>
            Open
          </Link>
        ) : (
          <ObstacleButton group={group} />
        )}
        <Allowed to={need}>
          <OwedMenu
            name={name}
            request={request}
            mark={
              canMark ? { verb: 'mark', job: group.step ?? job, time: group.last, mayHaveRun } : undefined
            }
            canFinish={!['finish', 'dismiss', 'wait'].includes(action)}
            canStop={action === 'wait'}
          />
        </Allowed>
      </div>
    </li>
  );
}

export default function OwedGroups({ owed }: { owed: Schemas['OwedSummary'] }) {
  return (
    <>
      <ul className="troubles owed" aria-label="Owed work">
        {owed.groups.map((group) => (
          <GroupRow key={[group.jobs[0], group.first, group.code, group.action].join()} group={group} />
        ))}
      </ul>
      {owed.is_partial && (
        <p className="calm">
          More is owed. <Link to={OWING_JOBS}>Show {countOf(owed.jobs, 'job', 'jobs')}</Link>
        </p>
      )}
    </>
  );
}
