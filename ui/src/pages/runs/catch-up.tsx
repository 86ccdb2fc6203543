// Previews the missed times of all jobs, and starts a backfill for each chosen job.
import { useState } from 'react';
import { useMutation, useQuery, useQueryClient } from '@tanstack/react-query';
import { change, get, jobPath } from '../../api/client';
import type { ResponseOf } from '../../api/types';
import { countOf, formatCount } from '../../lib/count';
import { reasonTitle } from '../../lib/reasons';
import { messageOf } from '../../parts/actions';
import { type Dependents, DependentsChoice, includesDependents } from '../../parts/dependents-choice';
import { Check, Choice, Switch } from '../../parts/fields';
import { Dialog, tell } from '../../parts/overlay';
import { Moment } from '../../parts/time';
import { WriteButton } from '../../parts/write-button';
import { Note } from '../pipelines/run-notes';
import { DismissTimes } from './dismiss-times';
import { OutageNotes } from './outages';

type Missed = ResponseOf<'listMissed'>;
type MissedJob = Missed['jobs'][number];

const JOB_LIMIT = 1_000;

const useMissed = (filter: Record<string, string>) =>
  useQuery({
    queryKey: ['missed', filter],
    queryFn: async ({ signal }) => {
      const read = (more = {}) =>
        get<Missed>(`v1/missed?${new URLSearchParams({ ...filter, ...more })}`, signal);
      const all = await read();
      while (all.next_cursor && all.jobs.length < JOB_LIMIT) {
        const page = await read({ cursor: all.next_cursor });
        all.jobs.push(...page.jobs);
        (all.unfinished_pipelines ??= []).push(...(page.unfinished_pipelines ?? []));
        all.next_cursor = page.next_cursor;
      }
      return all;
    },
    refetchInterval: false,
    refetchOnWindowFocus: false,
    gcTime: 0,
  });

const describeCounts = (job: MissedJob) =>
  Object.entries({
    missed: job.count,
    'may have run': Math.max(job.may_have_run, job.undecided ?? 0),
    pending: job.pending,
  })
    .flatMap(([text, count]) => (count ? `${formatCount(count)} ${text}` : []))
    .join(', ');

export default function CatchUpDialog({
  filter,
  onClose,
}: {
  filter: Record<string, string>;
  onClose: () => void;
}) {
  const client = useQueryClient();
  const { data, error } = useMissed(filter);
  const [excluded, setExcluded] = useState<string[]>([]);
  const [times, setTimes] = useState<'all' | 'latest'>('all');
  const [dependents, setDependents] = useState<Dependents>('');
  const [withUncertain, setWithUncertain] = useState(false);
  const [isDismissing, setDismissing] = useState(false);
  const jobs = data?.jobs ?? [];
  const runsOf = (job: MissedJob) =>
    job.obstacle
      ? 0
      : Math.min(times === 'all' ? Infinity : 1, job.count + (withUncertain ? job.may_have_run : 0));
  const chosen = jobs.filter((job) => runsOf(job) > 0 && !excluded.includes(job.job));
  const total = chosen.reduce((sum, job) => sum + runsOf(job), 0);
  const start = useMutation({
    mutationFn: async () => {
      const failures = new Map<string, string>();
      for (const job of chosen) {
        const to = withUncertain ? job.last : job.last_missed;
        await change('POST', jobPath(job.job, '/backfill'), {
          from: times === 'all' ? job.first : to,
          to,
          missed_only: true,
          include_dependents: job.has_dependents ? includesDependents(dependents) : undefined,
          include_may_have_run: withUncertain,
        }).catch((failure) => failures.set(job.job, messageOf(failure)));
      }
      void client.invalidateQueries();
      const started = `${countOf(chosen.length - failures.size, 'job is', 'jobs are')} catching up.`;
      tell(
        failures.size > 0 ? `${started} ${failures.size} could not be started.` : started,
        failures.size > 0,
      );
      if (failures.size === 0) onClose();
      return failures;
    },
  });
  if (isDismissing && data) return <DismissTimes missed={data} onClose={() => setDismissing(false)} />;
  return (
    <Dialog title="Catch up missed runs" wide onClose={onClose}>
      <div className="dialog-body stack">
        <p className={error ? 'note error' : 'soft'} role="status">
          {data && !error ? (
            <>
              {jobs.length > 0 ? countOf(jobs.length, 'job has', 'jobs have') : 'No jobs have'} times to catch
              up between <Moment at={data.since} /> and <Moment at={data.until} />.
              {data.next_cursor && ' There may be more: filter the jobs to see them.'}
            </>
          ) : (
            (error?.message ?? 'Loading …')
          )}
        </p>
        <OutageNotes outages={data?.outages} />
        {data?.paused && <p className="note">Resume the scheduler before you catch up the pending times.</p>}
        <Note
          title="These pipelines started but failed, so resume them instead"
          items={data?.unfinished_pipelines?.map(({ job }) => job)}
        />
        <Note
          title="The old servers may have run missed times of these jobs, so check their work first"
          items={chosen.filter((job) => job.unconfirmed).map(({ job }) => job)}
        />
        {jobs.length > 0 && (
          <>
            <Choice
              label="Run for each job"
              value={times}
              onChange={setTimes}
              options={[
                ['all', 'Every missed time'],
                ['latest', 'Only the latest'],
              ]}
            />
            <Check
              value={excluded.length === 0}
              onChange={(all) => setExcluded(all ? [] : jobs.map(({ job }) => job))}
            >
              Select all
            </Check>
            <ul className="entries missed-jobs" tabIndex={0} aria-label="Jobs with missed times">
              {jobs.map((job) => (
                <li key={job.job}>
                  <Check
                    value={chosen.includes(job)}
                    disabled={runsOf(job) === 0}
                    onChange={(yes) =>
                      setExcluded(yes ? excluded.filter((name) => name !== job.job) : [...excluded, job.job])
                    }
                  >
                    <strong>{job.job}</strong> <span className="soft">{describeCounts(job)}</span>
                    <small>
                      <Moment at={job.first} />
                      {job.last !== job.first && (
                        <>
                          {' '}
                          to <Moment at={job.last} since={job.first} />
                        </>
                      )}
                      {job.reasons.map((reason) => ` · ${reasonTitle(reason)}`)}
                    </small>
                    <span className="error-text">{job.obstacle || start.data?.get(job.job)}</span>
                  </Check>
                  <span>{chosen.includes(job) && countOf(runsOf(job), 'run', 'runs')}</span>
                </li>
              ))}
            </ul>
          </>
        )}
        {jobs.some((job) => job.has_dependents) && (
          <DependentsChoice value={dependents} onChange={setDependents} />
        )}
        {jobs.some((job) => job.may_have_run) && (
          <Switch
            label="Include times that may have run"
            value={withUncertain}
            onChange={setWithUncertain}
            hint="Their run or its record was lost, so they could run twice."
          />
        )}
      </div>
      <footer>
        <button type="button" data-focus onClick={onClose}>
          Back
        </button>
        {jobs.some((job) => job.undecided) && (
          <WriteButton needs="POST /v1/jobs/:job/dismiss" onClick={() => setDismissing(true)}>
            Dismiss …
          </WriteButton>
        )}
        <WriteButton
          className="primary"
          disabled={
            total === 0 || start.isPending || (!dependents && chosen.some((job) => job.has_dependents))
          }
          onClick={() => start.mutate()}
        >
          {start.isPending ? 'Starting …' : total > 0 ? `Start ${countOf(total, 'run', 'runs')}` : 'Start'}
        </WriteButton>
      </footer>
    </Dialog>
  );
}
