// The jobs that this one waits for, and those that wait for it.
import { useLayoutEffect, useRef } from 'react';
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

const WIDTH = 208;
const HEIGHT = 60;
const GAP_X = 64;
const GAP_Y = 16;

async function readJobs(names: string[]): Promise<Job[]> {
  const ids = names.map((name) => `id=${encodeURIComponent(name)}`).join('&');
  return (await getPage<Job>(`v1/jobs?${ids}&_start=0&_end=${names.length}`)).rows;
}

function place(graph: Graph) {
  const levels = [...new Set(graph.nodes.map((node) => node.level))].sort((a, b) => a - b);
  const columns = levels.map((level) => graph.nodes.filter((node) => node.level === level));
  const height = Math.max(...columns.map((column) => column.length)) * (HEIGHT + GAP_Y) - GAP_Y;
  const places = new Map<string, { x: number; y: number }>();
  columns.forEach((column, i) => {
    const top = (height - column.length * (HEIGHT + GAP_Y) + GAP_Y) / 2;
    column.forEach((node, j) =>
      places.set(node.name, { x: i * (WIDTH + GAP_X), y: top + j * (HEIGHT + GAP_Y) }),
    );
  });
  return { places, height, width: columns.length * (WIDTH + GAP_X) - GAP_X };
}

const curve = (x1: number, y1: number, x2: number, y2: number) =>
  `C${(x1 + x2) / 2} ${y1} ${(x1 + x2) / 2} ${y2} ${x2} ${y2}`;

/** Past the columns between them it goes above the jobs there, not behind them. */
function way(x1: number, y1: number, x2: number, y2: number): string {
  const [left, right] = [x1 + GAP_X, x2 + 5 - GAP_X];
  if (right <= left) return curve(x1, y1, x2, y2);
  const above = Math.min(y1, y2) - (HEIGHT + GAP_Y) / 2;
  return `${curve(x1, y1, left, above)}H${right}${curve(right, above, x2, y2)}`;
}

function Picture({ job, graph }: { job: Job; graph: Graph }) {
  const running = new Set(useBusy().data?.rows.map((run) => run.job_name));
  const { places, width, height } = place(graph);
  const box = useRef<HTMLDivElement>(null);
  const left = places.get(job.name)!.x;
  useLayoutEffect(() => {
    const room = box.current?.clientWidth ?? 0;
    box.current?.scrollTo({ left: left + (WIDTH - room) / 2 });
  }, [left]);
  return (
    <section className="card">
      <header>
        <h2>Parent and dependent jobs</h2>
        {graph.isCut && <span className="soft">Some jobs are not shown.</span>}
      </header>
      <div className="graph" ref={box} tabIndex={0} role="group" aria-label="Dependencies">
        <div style={{ width, height }}>
          <svg width={width} height={height} aria-hidden="true">
            {graph.edges.map(({ from, to }) => {
              const a = places.get(from);
              const b = places.get(to);
              if (!a || !b) return null;
              const [x1, y1, x2, y2] = [a.x + WIDTH, a.y + HEIGHT / 2, b.x - 5, b.y + HEIGHT / 2];
              return <path key={`${from} ${to}`} d={`M${x1} ${y1}${way(x1, y1, x2, y2)}m-5-4l5 4-5 4`} />;
            })}
          </svg>
          {graph.nodes.map(({ name, job: other }) => {
            const { x, y } = places.get(name)!;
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
                style={{ left: x, top: y, width: WIDTH, height: HEIGHT }}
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
          })}
        </div>
      </div>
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
