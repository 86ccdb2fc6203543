// The jobs that this one waits for, and those that wait for it.
import { Link } from 'react-router-dom';
import { useQuery } from '@tanstack/react-query';
import { getPage } from '../../api/client';
import { useBusy } from '../../api/queries';
import type { Job } from '../../api/types';
import { collectGraph, type Graph } from '../../lib/graph';
import { jobState, STATE_NAMES } from '../../lib/status';
import { parentsOf } from '../../lib/words';
import { StateIcon } from '../../parts/icon';
import { jobAddress } from '../../parts/palette';
import { When } from '../../parts/time';
import { GraphView } from './graph';

async function readJobs(names: string[]): Promise<Job[]> {
  const ids = names.map((name) => `id=${encodeURIComponent(name)}`).join('&');
  return (await getPage<Job>(`v1/jobs?${ids}&_start=0&_end=${names.length}&with_troubles=true`)).rows;
}

function Picture({ job, graph }: { job: Job; graph: Graph }) {
  const running = new Set(useBusy().data?.rows.map((run) => run.job_name));
  return (
    <section className="card">
      <header>
        <h2>Parent and dependent jobs</h2>
        {graph.isCut && <span className="soft">Some jobs are not shown.</span>}
      </header>
      <GraphView label="Dependencies" nodes={graph.nodes} edges={graph.edges} focus={job.name}>
        {({ name, job: other }, style) => {
          const state = other ? jobState(other, { now: Date.now(), isRunning: running.has(name) }) : 'new';
          const ended = [other?.last_success, other?.last_error]
            .filter((time) => !!time)
            .sort()
            .at(-1);
          return (
            <Link
              key={name}
              to={jobAddress(name, 'dependencies')}
              title={name}
              aria-current={name === job.name ? 'page' : undefined}
              style={style}
            >
              <StateIcon state={state} label={false} />
              <span className="two">
                <span>{other?.displayname || name}</span>
                <small>
                  {other ? STATE_NAMES[state] : 'does not exist'}
                  {ended && (
                    <>
                      {' '}
                      · <When at={ended} />
                    </>
                  )}
                </small>
              </span>
            </Link>
          );
        }}
      </GraphView>
    </section>
  );
}

export function Dependencies({ job }: { job: Job }) {
  const graph = useQuery({
    queryKey: ['jobs', 'graph', job.name, parentsOf(job), job.dependent_jobs],
    queryFn: () => collectGraph(job, readJobs),
  });
  if (graph.isError)
    return (
      <div className="notice error" role="alert">
        Could not load the dependencies: {graph.error.message}
      </div>
    );
  if (!graph.data) return null;
  if (graph.data.nodes.length === 1) {
    return (
      <div className="empty">
        <strong>This job has no parent or dependent jobs.</strong>
        <span className="soft">
          To run it after another job, set a parent in its{' '}
          <Link to={jobAddress(job.name, 'settings')}>settings</Link>.
        </span>
      </div>
    );
  }
  return <Picture job={job} graph={graph.data} />;
}
