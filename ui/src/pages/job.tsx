// One job: its head with what can be done, and a tab for each question one has about it.
import { Fragment, useEffect, useRef, useState } from 'react';
import { Link, Navigate, NavLink, useLocation, useNavigate, useParams } from 'react-router';
import { isMissing } from '../api/client';
import { useReloadWhenDue } from '../api/live';
import { useOwed } from '../api/owed';
import { useMayOnJob } from '../api/permissions';
import { useWaiting } from '../api/pools';
import { useBusy, useJob } from '../api/queries';
import type { Job } from '../api/types';
import { dependenciesAddress, namesRun } from '../lib/addresses';
import { schedulesOf } from '../lib/draft';
import { isInPipeline, isStep } from '../lib/pipeline';
import type { Capability } from '../lib/routes';
import { describeSchedules, parentsOf } from '../lib/words';
import { useActions } from '../parts/actions';
import { Icon, type IconName, StateBadge } from '../parts/icon';
import { later } from '../parts/later';
import { Menu, type MenuItem } from '../parts/overlay';
import { askFinish } from '../parts/owed-dialogs';
import { jobAddress } from '../parts/palette';
import { ResumeButton, useStoppedRun } from '../parts/resume-run';
import { askRun, hasInputs, useStart } from '../parts/run-dialog';
import { WriteButton } from '../parts/write-button';
import { HoldNotice } from './job/now';
import { useJobState } from './jobs/row';
import { JobOverview } from './job/overview';
import { RunPage } from './job/run-page';

const History = later(async () => ({ default: (await import('./job/history')).History }));
const HoldDialog = later(() => import('./job/hold-dialog'));
const Pipeline = later(() => import('./job/pipeline'));
const RunList = later(async () => ({ default: (await import('./job/run-list')).RunList }));
const JobForm = later(async () => ({ default: (await import('./edit')).JobForm }));

/** Tabs of earlier releases that are now part of Runs. */
const MERGED_TABS = ['timeline', 'ledger'];

const TABS: [string, string, Capability?][] = [
  ['', 'Overview'],
  ['executions', 'Runs'],
  ['pipeline', 'Pipeline'],
  ['settings', 'Settings', 'write'],
  ['history', 'History'],
];

function JobActions({ job, hasRuns }: { job: Job; hasRuns: boolean }) {
  const actions = useActions();
  const start = useStart();
  const may = useMayOnJob(job.name);
  const navigate = useNavigate();
  const stopped = useStoppedRun(job);
  const { entries: owed, query, mayChange } = useOwed(job.name);
  const canFinish = mayChange && (query.hasNextPage || owed.some(({ state }) => state === 'owed'));
  const owesEach = owed.some(({ must_succeed }) => must_succeed === 'each');
  const [isHolding, setHolding] = useState(false);
  const remove = async () => {
    if (await actions.remove(job)) navigate('/jobs');
  };
  const item = (
    need: Capability,
    icon: IconName,
    text: string,
    action: () => void,
    isDangerous = false,
  ): MenuItem => ({
    icon,
    text,
    action,
    isDangerous,
    isWrite: true,
    isHidden: !may(need),
  });
  const items = [
    ...(hasInputs(job) ? [] : [item('trigger', 'play', 'Run with inputs …', () => askRun(job))]),
    ...(job.held_since ? [] : [item('toggle', 'lock', 'Hold …', () => setHolding(true))]),
    item('write', 'copy', 'Clone', () => navigate(`/jobs/create?from=${encodeURIComponent(job.name)}`)),
    ...(hasRuns
      ? [item('cancel', 'stop', 'Cancel all runs', () => void actions.cancelAll(job.name), true)]
      : []),
    item('write', 'close', 'Clear executions', () => void actions.clear(job.name), true),
    item('write', 'trash', 'Delete', () => void remove(), true),
  ];
  return (
    <div className="job-actions">
      {canFinish && (
        <WriteButton className="primary" aria-label="Finish owed work" onClick={() => askFinish(job.name)}>
          <Icon name="again" size={14} />
          Finish …
        </WriteButton>
      )}
      {stopped && !canFinish && <ResumeButton job={job.name} id={stopped} />}
      <WriteButton
        needs={['trigger', job.name]}
        className={stopped || owed.length > 0 ? '' : 'primary'}
        disabled={!!job.held_since}
        onClick={() => start(job, owesEach)}
      >
        <Icon name="play" size={16} />
        {hasInputs(job) || isStep(job) || owesEach ? 'Run …' : 'Run now'}
      </WriteButton>
      <WriteButton
        needs={['toggle', job.name]}
        onClick={() => void actions.setDisabled(job.name, !job.disabled)}
      >
        {job.disabled ? 'Enable' : 'Disable'}
      </WriteButton>
      <Menu label="More actions" className="square" items={items}>
        <Icon name="more" />
      </Menu>
      {isHolding && <HoldDialog job={job} onClose={() => setHolding(false)} />}
    </div>
  );
}

function JobHead({ job }: { job: Job }) {
  const isRunning = !!useBusy().data?.rows.some((run) => run.job_name === job.name);
  const isWaiting = !!useWaiting({ job: job.name }).data?.total;
  const state = useJobState(job, isRunning, isWaiting);
  const schedules = schedulesOf(job);
  const words = describeSchedules(job);
  return (
    <header className="job-head">
      <div className="job-title">
        <p className="crumbs">
          <Link to="/jobs">Jobs</Link>
          {job.displayname && <Icon name="right" size={12} />}
          {job.displayname && <span className="mono">{job.name}</span>}
        </p>
        <h1>{job.displayname || job.name}</h1>
        {job.description && <p className="job-description">{job.description}</p>}
        <p className="job-sub">
          <StateBadge state={state} />
          {schedules.length > 0 ? (
            <>
              <span>{words || schedules.join(' | ')}</span>
              {words && <code>{schedules.join(' | ')}</code>}
            </>
          ) : (
            <span>
              After{' '}
              {parentsOf(job).map((parent, i) => (
                <Fragment key={parent}>
                  {i > 0 && ', '}
                  <Link to={jobAddress(parent)}>{parent}</Link>
                </Fragment>
              ))}
            </span>
          )}
          {(job.timezone || schedules.some(hasHours)) && (
            <span className="soft">{job.timezone || job.cluster_timezone || 'cluster’s time zone'}</span>
          )}
        </p>
      </div>
      <JobActions job={job} hasRuns={isRunning || isWaiting} />
    </header>
  );
}

/** A schedule that means certain hours of the day, and so a time zone. */
const hasHours = (schedule: string) => /^\S+ +\S+ +\d/.test(schedule);

export function JobPage({ tab: given }: { tab?: string }) {
  const { name = '', tab = given ?? '' } = useParams();
  const { data: job, error } = useJob(name);
  useReloadWhenDue(name, job?.disabled ? null : job?.next);
  const may = useMayOnJob(name);
  const isOneRun = namesRun(useLocation().search);
  const tabs = useRef<HTMLElement>(null);
  const isThere = !!job;
  useEffect(() => {
    const chosen = tabs.current?.querySelector<HTMLElement>('.active');
    tabs.current?.scrollTo({ left: (chosen?.offsetLeft ?? 0) - 60 });
  }, [tab, isThere]);
  if (MERGED_TABS.includes(tab)) return <Navigate to={jobAddress(name, 'executions')} replace />;
  if (tab === 'dependencies') return <Navigate to={dependenciesAddress(name)} replace />;
  if (!job) {
    return (
      <div className="page">
        <h1 className={error ? '' : 'hidden'}>
          {error ? (isMissing(error) ? `Job ${name} was not found` : `Could not load job ${name}`) : name}
        </h1>
        {error && (
          <p className="soft">
            {isMissing(error) ? 'It may have been deleted.' : `${error.message}.`}{' '}
            <Link to="/jobs">Back to jobs</Link>
          </p>
        )}
      </div>
    );
  }
  const hasPipeline = tab === 'pipeline' || isInPipeline(job) || !!job.needs || !!job.needed_by;
  return (
    <div className="page job">
      <JobHead job={job} />
      <HoldNotice job={job} />
      <nav className="tabs" ref={tabs} aria-label="Job sections">
        {TABS.filter(([path, , need]) => (path === 'pipeline' ? hasPipeline : !need || may(need))).map(
          ([path, text]) => (
            <NavLink key={path} to={jobAddress(name, path)} end className={tab === path ? 'active' : ''}>
              {text}
            </NavLink>
          ),
        )}
      </nav>
      {tab === '' && <JobOverview job={job} />}
      {tab === 'executions' && (isOneRun ? <RunPage job={job} /> : <RunList key={name} job={job} />)}
      {tab === 'pipeline' && <Pipeline key={name} job={job} />}
      {tab === 'history' && <History job={job} />}
      {tab === 'settings' && <JobForm key={name} stored={job} />}
    </div>
  );
}
