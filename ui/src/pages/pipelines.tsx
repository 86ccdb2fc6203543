// All pipelines of the view, with their latest runs.
import { useState } from 'react';
import { keepPreviousData, useInfiniteQuery } from '@tanstack/react-query';
import { Link } from 'react-router';
import { get } from '../api/client';
import type { Job, Schemas } from '../api/types';
import { useView } from '../api/view';
import { pipelineAddress } from '../lib/addresses';
import { useZone } from '../lib/preferences';
import { jobState, pipelineState, type State, STATE_NAMES } from '../lib/status';
import { formatTime } from '../lib/time';
import { describeSchedule } from '../lib/words';
import { StateBadge, StateIcon } from '../parts/icon';
import { ResumeButton } from '../parts/resume-run';
import { Took, When } from '../parts/time';

const PAGE = 25; // Their names must fit into one URL.

/** States of a root that its pipeline runs do not show, because it did not start or they are too old. */
const IDLE_STATES: State[] = ['missed', 'owed', 'overdue', 'held', 'disabled', 'stopped'];

async function readPage(filter: Record<string, string>, signal: AbortSignal) {
  const page = await get<Schemas['PipelinePage']>(
    `v1/pipelines?limit=${PAGE}&${new URLSearchParams(filter)}`,
    signal,
  );
  const names = new URLSearchParams(page.pipelines.map(({ job }) => ['id', job]));
  const roots =
    page.pipelines.length > 0
      ? await get<Job[]>(`v1/jobs?${names}&_start=0&_end=${PAGE}&with_troubles=true`, signal)
      : [];
  return {
    ...page,
    pipelines: page.pipelines.map((one) => ({ ...one, root: roots.find(({ name }) => name === one.job) })),
  };
}

const usePipelines = (filter: Record<string, string>) =>
  useInfiniteQuery({
    queryKey: ['pipelines', filter],
    queryFn: ({ pageParam: cursor, signal }) => readPage({ ...filter, ...(cursor && { cursor }) }, signal),
    initialPageParam: '',
    getNextPageParam: (page) => page.next_cursor,
    placeholderData: keepPreviousData,
  });

function Row({ pipeline }: { pipeline: Schemas['Pipeline'] & { root?: Job } }) {
  const {
    job,
    schedule,
    runs,
    active_runs: active,
    max_active_runs: limit,
    failed_pipeline_run: failed,
  } = pipeline;
  const zone = useZone();
  const [latest] = runs;
  const troubles = pipeline.root?.troubles?.filter(
    (trouble) => trouble === 'overdue' || trouble === 'missed' || trouble === 'owed',
  );
  const own = pipeline.root && jobState({ ...pipeline.root, next: '', troubles }, { now: Date.now() });
  const idle = active === 0 ? IDLE_STATES.find((state) => state === own) : undefined;
  const counts = Object.entries(latest?.counts ?? {}).flatMap(([outcome, count]) =>
    count ? `${count} ${outcome.replace('_', ' ').replace('success', 'succeeded')}` : [],
  );
  return (
    <li>
      <div className="two">
        <Link to={pipelineAddress(job)} className="name">
          {job}
        </Link>
        <small>
          {describeSchedule(schedule, job) || schedule}
          {active > 0 && ` · ${active}${limit ? ` of ${limit}` : ''} active`}
        </small>
      </div>
      <div className="two">
        <StateBadge state={idle ?? (latest ? pipelineState(latest) : 'new')} />
        {latest && (
          <small>
            <When at={latest.started_at} /> ·{' '}
            <Took from={latest.started_at} to={latest.finished_at ?? undefined} />
          </small>
        )}
      </div>
      <small className="soft run-cause">
        {latest?.cause || counts.join(', ')}{' '}
        {failed && failed !== latest?.id && (
          <Link to={pipelineAddress(job, failed)}>An earlier run failed</Link>
        )}
      </small>
      <div className="latest-runs">
        {runs.map((run) => {
          const title = `${formatTime(run.scheduled_at ?? run.started_at, zone)}: ${STATE_NAMES[pipelineState(run)]}`;
          return (
            <Link key={run.id} to={pipelineAddress(job, run.id)} title={title} aria-label={title}>
              <StateIcon state={pipelineState(run)} label={false} />
            </Link>
          );
        })}
      </div>
      {failed && <ResumeButton job={job} id={failed} isSmall />}
    </li>
  );
}

export default function PipelinesPage() {
  const [onlyProblems, setOnlyProblems] = useState(false);
  const query = usePipelines({ ...useView(), ...(onlyProblems && { attention: 'any' }) });
  const pipelines = query.data?.pages.flatMap((page) => page.pipelines);
  return (
    <div className="page">
      <header className="page-head">
        <h1 className="spring">Pipelines</h1>
        <div className="segments" role="group" aria-label="Show">
          {[false, true].map((isOn) => (
            <button
              key={String(isOn)}
              type="button"
              aria-pressed={onlyProblems === isOn}
              onClick={() => setOnlyProblems(isOn)}
            >
              {isOn ? 'Problems' : 'All'}
            </button>
          ))}
        </div>
      </header>
      {query.error && (
        <p className="notice error" role="alert">
          Could not load the pipelines: {query.error.message}
        </p>
      )}
      {pipelines?.length === 0 && !query.hasNextPage ? (
        <p className="empty soft">
          {onlyProblems
            ? 'No pipeline needs attention.'
            : 'There are no pipelines. To create one, give a job a parent.'}
        </p>
      ) : (
        pipelines && (
          <section className="card">
            <ul className="pipelines" aria-label="Pipelines">
              {pipelines.map((pipeline) => (
                <Row key={pipeline.job} pipeline={pipeline} />
              ))}
            </ul>
            {query.hasNextPage && (
              <button type="button" className="small" onClick={() => void query.fetchNextPage()}>
                Show more
              </button>
            )}
          </section>
        )
      )}
    </div>
  );
}
