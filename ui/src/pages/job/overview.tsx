// What the job does, how its last runs went, and when it runs next.
import { Allowed } from '../../parts/allowed';
import { JobDeadlines } from '../../parts/deadlines';
import { Fact } from '../../parts/fact';
import { countOf, formatCount } from '../../lib/count';
import { Link } from 'react-router';
import { useOwed } from '../../api/owed';
import { useExecutions } from '../../api/queries';
import type { Job } from '../../api/types';
import { groupAddress, runAddress } from '../../lib/addresses';
import { CONCURRENCY, hasCalendars, ON_CLOSED, PLACEMENTS, schedulesOf } from '../../lib/draft';
import { declaredInputs } from '../../lib/inputs';
import { mustSucceed, namesScheduledTime } from '../../lib/must-succeed';
import { durationScale } from '../../lib/scale';
import { groupRuns, isRunning, type Run, runDuration, STATE_NAMES } from '../../lib/status';
import { formatDuration, formatTime, isTime, shortDuration } from '../../lib/time';
import { waitsByDefault } from '../../lib/timing';
import { hideWebhook } from '../../lib/webhook';
import { describeParents } from '../../lib/words';
import { useZone } from '../../lib/preferences';
import { AnsiText } from '../../parts/log';
import { StateIcon } from '../../parts/icon';
import { later } from '../../parts/later';
import { NextRuns } from '../../parts/next-runs';
import { jobAddress } from '../../parts/palette';
import { Scaled } from '../../parts/scale';
import { Moment, useNow, When } from '../../parts/time';
import { BackfillProgress } from './backfill-progress';
import { NeedFacts } from './needs';
import { Alerts, RunningNow, WaitingNow } from './now';

const loadOwedCards = () => import('../owed/job-cards');
const OwedCard = later(async () => ({ default: (await loadOwedCards()).OwedCard }));
const ClosuresCard = later(async () => ({ default: (await loadOwedCards()).ClosuresCard }));

/** A bar for each run, as high as it took, the newest at the right. */
function Strip({ job, runs }: { job: Job; runs: Run[] }) {
  const zone = useZone(job.timezone);
  const shown = runs.slice(0, 30).reverse();
  const now = useNow(shown.some((run) => run.state === 'running') ? 1_000 : 3_600_000);
  const durations = shown.map((run) => runDuration(run, now));
  const scale = durationScale(Math.max(...durations, 1), 3);
  const edge = (run?: Run) => (run ? formatTime(new Date(run.started), zone) : '');
  const finished = durations.filter((_, i) => shown[i]!.state !== 'running').sort((a, b) => a - b);
  const usual = finished[Math.floor(finished.length / 2)];
  return (
    <section className="card">
      <header>
        <h2>Recent runs</h2>
        {usual !== undefined && <span className="soft">median {formatDuration(usual)}</span>}
      </header>
      {runs.length === 0 ? (
        <p className="calm">This job has not run yet.</p>
      ) : (
        <Scaled
          scale={scale}
          format={formatDuration}
          edges={[shown.length > 1 ? edge(shown[0]) : '', edge(shown.at(-1))]}
        >
          <ol className="strip" aria-label="Recent runs, oldest first">
            {shown.map((run, i) => {
              const text = `${STATE_NAMES[run.state]}, ${formatTime(new Date(run.started), zone)}, ${formatDuration(durations[i]!)}`;
              return (
                <li key={run.group}>
                  <Link to={groupAddress(job.name, run.group)} title={text} aria-label={text}>
                    <i
                      className={`fill-${run.state}`}
                      style={{ height: `${(100 * durations[i]!) / scale.top}%` }}
                    />
                  </Link>
                </li>
              );
            })}
          </ol>
        </Scaled>
      )}
    </section>
  );
}

function LastFailure({ job, runs }: { job: Job; runs: Run[] }) {
  const newest = runs[0];
  const execution = newest?.executions.at(-1);
  if (!newest || !execution || !['failed', 'partial', 'lost'].includes(newest.state)) return null;
  const failed = newest.executions.findLast((one) => !one.success && !isRunning(one)) ?? execution;
  return (
    <section className="card failure">
      <header>
        <h2>
          <StateIcon state={newest.state} label={false} />
          The last run{' '}
          {newest.state === 'lost'
            ? 'was lost'
            : newest.state === 'partial'
              ? 'failed on some nodes'
              : 'failed'}
        </h2>
        <Link to={runAddress(job.name, failed.id)}>Full output</Link>
      </header>
      <p className="soft">
        <Moment at={failed.started_at} zone={job.timezone} /> on {failed.node_name || 'no node'}, attempt{' '}
        {failed.attempt}
      </p>
      {failed.output && (
        <pre className="excerpt">
          <AnsiText text={failed.output.trimEnd().split('\n').slice(-10).join('\n')} />
        </pre>
      )}
    </section>
  );
}

function Pairs({ title, pairs }: { title: string; pairs: Record<string, string> | null }) {
  if (!pairs || Object.keys(pairs).length === 0) return null;
  return (
    <div>
      <dt>{title}</dt>
      <dd className="tags">
        {Object.entries(pairs).map(([name, value]) => (
          <code key={name}>
            {name}: {value}
          </code>
        ))}
      </dd>
    </div>
  );
}

const inputWords = (job: Job) =>
  Object.fromEntries(
    declaredInputs(job).map(([name, { required, default: usual, options }]) => [
      name,
      [
        usual ? `default ${usual}` : required ? 'required' : 'optional',
        options?.length ? options.join(' | ') : '',
      ]
        .filter(Boolean)
        .join(', '),
    ]),
  );

function What({ job }: { job: Job }) {
  const { command, url, method, ...rest } = job.executor_config ?? {};
  const main = command ?? (url && `${method ?? 'GET'} ${url}`);
  return (
    <section className="card">
      <header>
        <h2>Definition</h2>
        <Allowed to={['write', job.name]}>
          <Link to={jobAddress(job.name, 'settings')}>Edit</Link>
        </Allowed>
      </header>
      {main && <pre className="excerpt">{main}</pre>}
      <dl className="facts">
        <Fact name="Executor">{job.executor || 'none'}</Fact>
        <Pairs title="Executor settings" pairs={rest} />
        <Pairs title="Secrets" pairs={{ ...job.secrets?.env, ...job.secrets?.config }} />
        <Pairs title="Inputs" pairs={inputWords(job)} />
        <Pairs title="Outputs" pairs={job.outputs ?? null} />
        <Pairs title="Node tags" pairs={job.tags} />
        <Pairs title="Preferred tags" pairs={job.prefer_tags ?? null} />
        <Pairs title="Metadata" pairs={hideWebhook(job).metadata} />
        {Object.entries(job.processors ?? {}).map(([name, config]) => (
          <Pairs
            key={name}
            title={`Processor ${name}`}
            pairs={config && Object.keys(config).length ? config : { settings: 'none' }}
          />
        ))}
      </dl>
    </section>
  );
}

function Facts({ job }: { job: Job }) {
  const onNoNode = job.on_no_node || (waitsByDefault(job) && 'wait');
  const missed = job.missed_runs;
  const failureLimit = job.stop_on_failure ? 1 : job.disable_after_failures;
  return (
    <section className="card">
      <header>
        <h2>Details</h2>
      </header>
      <dl className="facts narrow">
        <Fact name="Last success">
          <When at={job.last_success} zone={job.timezone} empty="never" />
        </Fact>
        <Fact name="Last failure">
          <When at={job.last_error} zone={job.timezone} empty="never" />
        </Fact>
        <Fact name="Successful executions">{formatCount(job.success_count)}</Fact>
        <Fact name="Failed executions">{formatCount(job.error_count)}</Fact>
        {!!job.consecutive_failures && (
          <Fact name="Failed runs in a row">{formatCount(job.consecutive_failures)}</Fact>
        )}
        {!!failureLimit && (
          <Fact name="Disabled after">{countOf(failureLimit, 'failed run', 'failed runs in a row')}</Fact>
        )}
        {job.finish_by && (
          <Fact name="Finish by">
            {job.finish_by}
            {!job.finish_by.includes(':') && ' after the scheduled time'}
          </Fact>
        )}
        {job.expect_success_within && (
          <Fact name="Success expected">within {shortDuration(job.expect_success_within)}</Fact>
        )}
        {job.wait_for_node && <Fact name="Waits for a node">up to {shortDuration(job.wait_for_node)}</Fact>}
        <NeedFacts job={job} />
        <Fact name="Time zone">{job.timezone || job.cluster_timezone || 'same as the cluster'}</Fact>
        <Fact name="Concurrency">
          {CONCURRENCY.find(([policy]) => policy === (job.concurrency || 'allow'))?.[1]}
          {job.concurrency_scope === 'node' && ' (per node)'}
        </Fact>
        {!!job.max_active_runs && <Fact name="Active runs">at most {job.max_active_runs}</Fact>}
        {job.concurrency_key && (
          <Fact name="Concurrency key">
            <code>{job.concurrency_key}</code>
          </Fact>
        )}
        {job.pool && (
          <Fact name="Pool">
            <Link to={`/pools?pool=${job.pool}`}>{job.pool}</Link>
          </Fact>
        )}
        {!!job.priority && <Fact name="Priority">{job.priority}</Fact>}
        {job.placement && (
          <Fact name="Placement">{PLACEMENTS.find(([name]) => name === job.placement)?.[1]}</Fact>
        )}
        {job.nodes && <Fact name="Nodes">{job.nodes}</Fact>}
        <Fact name="Retries">{job.retries}</Fact>
        <Fact name="Missed runs">
          {missed
            ? `${missed.policy}, within ${shortDuration(missed.window ?? '1m')}`
            : 'latest, within the default window'}
        </Fact>
        {onNoNode && (
          <Fact name="If no node">
            {onNoNode === 'wait'
              ? 'the job and its steps wait within the missed-run window'
              : 'the run fails'}
          </Fact>
        )}
        {!!job.only_on?.length && <Fact name="Only on days in">{job.only_on.join(', ')}</Fact>}
        {!!job.not_on?.length && <Fact name="Not on days in">{job.not_on.join(', ')}</Fact>}
        {hasCalendars(job) && (
          <Fact name="On a closed day">
            {ON_CLOSED.find(([name]) => name === (job.on_closed || 'skip'))?.[1]}
          </Fact>
        )}
        {(job.must_succeed || namesScheduledTime(job)) && (
          <Fact name="Must succeed">{mustSucceed(job)} scheduled time</Fact>
        )}
        {isTime(job.starts_at) && (
          <Fact name="Starts at">
            <Moment at={job.starts_at} />
          </Fact>
        )}
        {isTime(job.expires_at) && (
          <Fact name="Expires at">
            <Moment at={job.expires_at} />
          </Fact>
        )}
        {job.delete_after && <Fact name="Delete after">{shortDuration(job.delete_after)}</Fact>}
        {job.ephemeral && <Fact name="Ephemeral">deleted after its first successful run</Fact>}
        {!!job.notify?.length && (
          <Fact name="Destinations">
            <Link to="/alerts">{job.notify.join(', ')}</Link>
          </Fact>
        )}
        {(job.owner || job.owner_email) && (
          <Fact name="Owner">
            {job.owner} {job.owner_email}
          </Fact>
        )}
      </dl>
    </section>
  );
}

export function JobOverview({ job }: { job: Job }) {
  const executions = useExecutions(job.name, 100, 2_000).data?.rows ?? [];
  const runs = groupRuns(executions);
  const { entries, closed, query, isHidden } = useOwed(job.name);
  const owes = entries.length > 0 || (query.isError && job.troubles?.includes('owed'));
  return (
    <div className="columns">
      <div className="stack">
        <Alerts job={job} />
        {owes && <OwedCard job={job} />}
        {isHidden && (
          <p className="note">Owed work is not shown, because you may not read the root of this pipeline.</p>
        )}
        <JobDeadlines job={job} />
        <WaitingNow job={job} />
        <RunningNow job={job} />
        <BackfillProgress job={job} onlyRunning />
        <LastFailure job={job} runs={runs} />
        <Allowed to={['logs', job.name]}>
          <Strip job={job} runs={runs} />
        </Allowed>
        <What job={job} />
      </div>
      <div className="stack">
        <section className="card">
          <header>
            <h2>Next runs</h2>
          </header>
          {job.disabled || job.held_since ? (
            <p className="calm">The job is {job.disabled ? 'disabled' : 'on hold'}.</p>
          ) : schedulesOf(job).length > 0 ? (
            <NextRuns job={job} />
          ) : (
            <p className="calm">This job runs after {describeParents(job)}.</p>
          )}
        </section>
        {closed.length > 0 && <ClosuresCard job={job} />}
        <Facts job={job} />
      </div>
    </div>
  );
}
