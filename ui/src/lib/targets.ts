// Which nodes a job's tags stand for: every node that has them all; "value:2" takes two of them.
import type { Member, StringMap } from '../api/types';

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

/** Every node has the tag role=dkron. */
export const ANY_ONE_NODE = { role: 'dkron:1' };

const partsOf = (value: string) => String(value).split(':');

/** The lowest count in the tags; Infinity if they have none. */
export const nodeCount = (tags: StringMap) =>
  Math.min(
    ...Object.values(tags)
      .map(partsOf)
      .map((parts) => (parts.length === 2 ? Number.parseInt(parts[1]!, 10) || 0 : Infinity)),
  );

/** The tags without the one that only says "one node" or "all nodes". */
export const narrowingTags = (tags: StringMap): StringMap =>
  Object.fromEntries(
    Object.entries(tags).filter(
      ([name, value]) => name !== 'role' || !['dkron', ANY_ONE_NODE.role].includes(value),
    ),
  );

/** A job without any tag would get one node. */
export function onAllNodes(tags: StringMap): StringMap {
  const entries = Object.entries(narrowingTags(tags)).map(([name, value]) => [
    name,
    partsOf(value).length === 2 ? partsOf(value)[0]! : value,
  ]);
  return entries.length > 0 ? Object.fromEntries(entries) : { role: 'dkron' };
}

export function onOneNode(tags: StringMap): StringMap {
  const all = onAllNodes(tags);
  return { ...all, role: `${all.role ?? 'dkron'}:1` };
}
