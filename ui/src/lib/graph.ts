// The jobs around one job, in columns: parents and needed jobs at the left, dependents at the right.
import type { Job } from '../api/types';
import { isHidden } from './pipeline';
import { parentsOf } from './words';

export interface Node {
  name: string;
  level: number; // 0: the job itself.
  job?: Job; // Absent: it could not be read.
}
export interface Edge {
  from: string;
  to: string;
  isNeed?: boolean; // `to` keeps its own schedule, and waits for a success of `from`.
}
export interface Graph {
  nodes: Node[];
  edges: Edge[];
  isCut: boolean; // There are more than are shown.
}

export const GRAPH_LIMIT = 80;
const UP = 6;

/** `read` gives the jobs that exist of the names. Loops end since each job is visited once. */
export async function collectGraph(start: Job, read: (names: string[]) => Promise<Job[]>): Promise<Graph> {
  const nodes = new Map<string, Node>([[start.name, { name: start.name, level: 0, job: start }]]);
  const edges = new Map<string, Edge>();
  let isCut = false;
  const add = (name: string, level: number) => {
    if (nodes.has(name)) return false;
    if (nodes.size >= GRAPH_LIMIT) return !(isCut = true);
    nodes.set(name, { name, level });
    return true;
  };
  const link = (from: string, to: string) => {
    if (nodes.has(from) && nodes.has(to)) edges.set(`${from} ${to}`, { from, to });
  };
  const fill = async (names: string[]) => {
    const jobs = names.length > 0 ? await read(names) : [];
    for (const job of jobs) nodes.get(job.name)!.job = job;
    return jobs;
  };
  /** Adds what `relatives` leads to from each of the jobs. */
  const spread = (jobs: Job[], level: number, relatives: (job: Job) => string[]) =>
    fill(jobs.flatMap((job) => relatives(job).filter((name) => add(name, level))));
  const dependentsOf = (job: Job) => job.dependent_jobs ?? [];

  const parents = await spread([start], -1, parentsOf);
  let jobs = parents;
  for (let level = -2; jobs.length > 0 && level >= -UP; --level) jobs = await spread(jobs, level, parentsOf);
  jobs = [start];
  for (let level = 1; jobs.length > 0; ++level) jobs = await spread(jobs, level, dependentsOf);
  await spread(parents, 0, dependentsOf); // Those beside it.

  for (const { job } of nodes.values()) {
    if (!job) continue;
    for (const name of parentsOf(job)) link(name, job.name);
    for (const name of dependentsOf(job)) link(job.name, name);
  }
  straighten(nodes, [...edges.values()], start.name);
  const needs = findNeeds([...nodes.values()]);
  const added = needs.nodes.filter(({ name, level }) => add(name, level));
  await fill(added.map(({ name }) => name).filter((name) => !isHidden(name)));
  const drawn = needs.edges.filter(({ from, to }) => nodes.has(from) && nodes.has(to));
  return { nodes: [...nodes.values()], edges: [...edges.values(), ...drawn], isCut };
}

/** The `needs` that lead to or from the nodes, and the further nodes at their other ends. */
export function findNeeds(nodes: Node[]): Pick<Graph, 'nodes' | 'edges'> {
  const known = new Set(nodes.map(({ name }) => name));
  const added = new Map<string, Node>();
  const edges = new Map<string, Edge>();
  const link = (from: string, to: string) => edges.set(`${from} ${to}`, { from, to, isNeed: true });
  // Hidden jobs share one name, so each side of the graph gets its own node for them.
  const add = (given: string, level: number, side: 'needed' | 'waiting') => {
    const name = isHidden(given) ? `(hidden, ${side})` : given;
    const earlier = added.get(name)?.level ?? level;
    if (!known.has(name))
      added.set(name, { name, level: (side === 'needed' ? Math.min : Math.max)(earlier, level) });
    return name;
  };
  for (const { name, level, job } of nodes) {
    for (const need of job?.needs ?? []) link(add(need.job, level - 1, 'needed'), name);
    for (const other of job?.needed_by ?? []) link(name, add(other, level + 1, 'waiting'));
  }
  return { nodes: [...added.values()], edges: [...edges.values()] };
}

/** A job that is reached by ways of several lengths stands at the end of the longest. In a loop there is none. */
function straighten(nodes: Map<string, Node>, edges: Edge[], start: string) {
  for (let round = 0; round < nodes.size; ++round) {
    for (const edge of edges) {
      const [from, to] = [nodes.get(edge.from)!, nodes.get(edge.to)!];
      if (from.level < to.level) continue;
      if (from.level < 0) from.level = to.level - 1;
      else if (to.name !== start) to.level = from.level + 1;
    }
  }
}
