// Which nodes a job's tags stand for: every node that has them all; "value:2" takes two of them.
import type { Member, StringMap } from '../api/types';
import type { Draft } from './draft';

export function matchingNodes(
  members: Member[],
  tags: StringMap,
  region?: string,
  count = nodeCount(tags),
): { nodes: string[]; count: number } {
  const wanted = Object.entries(tags).map(([name, text]) => [name, partsOf(text)[0]!] as const);
  const nodes = members
    .filter(
      (member) =>
        member.statusText === 'alive' &&
        (!region || member.Tags.region === region) &&
        wanted.every(([name, value]) => member.Tags[name] === value),
    )
    .map((member) => member.Name);
  return { nodes: count === 0 ? [] : nodes, count: Math.min(count, nodes.length) };
}

const partsOf = (value: string) => String(value).split(':');

/** The lowest count in the tags; Infinity if they have none. */
export const nodeCount = (tags: StringMap) =>
  Math.min(
    ...Object.values(tags)
      .map(partsOf)
      .map((parts) => (parts.length === 2 ? Number.parseInt(parts[1]!, 10) || 0 : Infinity)),
  );

export const withoutCounts = (tags: StringMap): StringMap =>
  Object.fromEntries(
    Object.entries(tags).map(([name, value]) => [
      name,
      partsOf(value).length === 2 ? partsOf(value)[0]! : value,
    ]),
  );

/** The same choice of nodes for a cluster that is being upgraded, and does not have `nodes` yet. */
export function withCountInTags({ nodes, ...job }: Draft): Draft {
  if (typeof nodes !== 'number') return job;
  const tags = withoutCounts(job.tags ?? {});
  return { ...job, tags: { ...tags, role: `${tags.role ?? 'dkron'}:${nodes}` } }; // Every node has this tag.
}
