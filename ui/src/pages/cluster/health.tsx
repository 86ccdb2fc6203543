// The cluster's health as `dkron status` reports it, and the scheduler's state.
import { change } from '../../api/client';
import { useHealth } from '../../api/cluster';
import type { Finding } from '../../api/types';
import { countOf } from '../../lib/count';
import { findingSection } from '../../lib/manual';
import { useActions } from '../../parts/actions';
import { AlertsLink } from '../../parts/alerts-link';
import { StateIcon } from '../../parts/icon';
import { ManualLink } from '../../parts/manual-link';
import { askResume } from '../../parts/resume-dialog';
import { WriteButton } from '../../parts/write-button';

export function Findings({ findings = [] }: { findings?: Finding[] }) {
  return (
    <>
      {findings.map(({ code, severity, node, cause, next_step, jobs }) => (
        <p key={`${code} ${node} ${cause}`} className={severity === 'warning' ? 'note' : 'note error'}>
          <span>
            {severity === 'warning' ? 'Warning' : 'Issue'}: {cause}
            {jobs && `, such as ${jobs.join(', ')}`}. {next_step}.{' '}
            <span className="mono">
              [<ManualLink section={findingSection(code)}>{code}</ManualLink>]
            </span>
            <AlertsLink code={code} />
          </span>
        </p>
      ))}
    </>
  );
}

export function Health() {
  const health = useHealth().data;
  if (!health || health.status === 'no_leader') return null;
  const isHealthy = health.status === 'healthy';
  const tolerance = health.failure_tolerance;
  return (
    <section className="card">
      <header>
        <h2>
          <StateIcon state={isHealthy ? 'success' : 'partial'} label={false} />
          {isHealthy ? 'Healthy' : 'Degraded'}
        </h2>
      </header>
      <p>
        Failure tolerance: {tolerance}.{' '}
        {tolerance > 0
          ? `The cluster keeps quorum if ${countOf(tolerance, 'voter fails', 'voters fail')}.`
          : 'The cluster loses quorum if a voter fails.'}
      </p>
      {health.sites && health.sites.length > 1 && (
        <ul aria-label="Sites">
          {health.sites.map(({ name, voters, can_be_lost }) => (
            <li key={name}>
              Site {name} has {countOf(voters, 'voter', 'voters')}. The cluster{' '}
              {can_be_lost ? 'continues' : 'stops'} without it.
            </li>
          ))}
        </ul>
      )}
      <Findings findings={health.findings} />
    </section>
  );
}

export function Scheduler() {
  const isPaused = useHealth().data?.scheduler_paused;
  const { confirmed } = useActions();
  const pause = () =>
    confirmed(
      'Pause the scheduler?',
      'No scheduled run starts anywhere in the cluster until you resume it. Running jobs, their retries and their dependent jobs continue.',
      'Pause scheduler',
      () => change('POST', 'v1/scheduler/pause'),
      'The scheduler was paused.',
      'The scheduler was not paused:',
    );
  return (
    <section className="card">
      <header>
        <h2>Scheduler</h2>
      </header>
      <p>
        {isPaused
          ? 'Scheduled times wait until you resume the scheduler.'
          : 'Pause the scheduler to stop all scheduled runs. You can still edit jobs and run them manually.'}
      </p>
      <div className="row">
        <WriteButton
          needs={`POST /v1/scheduler/${isPaused ? 'resume' : 'pause'}`}
          className={isPaused ? 'primary' : ''}
          onClick={isPaused ? askResume : pause}
        >
          {isPaused ? 'Resume scheduler …' : 'Pause scheduler …'}
        </WriteButton>
      </div>
    </section>
  );
}
