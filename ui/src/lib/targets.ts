// Which nodes a job's tags stand for: every node that has them all; "value:2" takes two of them.
import type { Member, StringMap } from '../api/types';

export function matchingNodes(
  members: Member[],
  tags: StringMap,
  region?: string,
): { nodes: string[]; count: number } {
  let count = Infinity;
  const wanted = Object.entries(tags).map(([name, text]) => {
    const parts = text.split(':');
    if (parts.length === 2) count = Math.min(count, Number.parseInt(parts[1]!, 10) || 0);
    return [name, parts[0]!] as const;
  });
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
