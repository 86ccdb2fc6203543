// The jobs that this one waits for, and those that wait for it, as they are defined now.
import { Link } from 'react-router';
import { useQuery } from '@tanstack/react-query';
import { readJobs, useBusy } from '../../api/queries';
import type { Job } from '../../api/types';
import { dependenciesAddress } from '../../lib/addresses';
import { collectGraph, type Graph } from '../../lib/graph';
import { isHidden } from '../../lib/pipeline';
import { jobState, STATE_NAMES } from '../../lib/status';
import { parentsOf } from '../../lib/words';
import { StateIcon } from '../../parts/icon';
import { jobAddress } from '../../parts/palette';
import { When } from '../../parts/time';
import { GraphView, HiddenJob, NeedsLegend } from './graph';

function Picture({ job, graph }: { job: Job; graph: Graph }) {
  const running = new Set(useBusy().data?.rows.map((run) => run.job_name));
  return (
    <section className="card">
      <header>
        <h2>Dependencies and their current state</h2>
        {graph.isCut && <span className="soft">Some jobs are not shown.</span>}
      </header>
      <GraphView label="Dependencies" nodes={graph.nodes} edges={graph.edges} focus={job.name}>
        {({ name, job: other }, style) => {
          if (isHidden(name)) return <HiddenJob key={name} style={style} />;
          const state = other ? jobState(other, { now: Date.now(), isRunning: running.has(name) }) : 'new';
          const ended = [other?.last_success, other?.last_error]
            .filter((time) => !!time)
            .sort()
            .at(-1);
          return (
            <Link
              key={name}
              to={dependenciesAddress(name)}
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
      <NeedsLegend edges={graph.edges} />
    </section>
  );
}

export function Dependencies({ job }: { job: Job }) {
  const graph = useQuery({
    queryKey: ['jobs', 'graph', job.name, parentsOf(job), job.dependent_jobs, job.needs, job.needed_by],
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
