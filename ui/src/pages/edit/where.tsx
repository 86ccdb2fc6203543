// The nodes that a job runs on.
import { useState } from 'react';
import { useActiveRegion, useExecutors, useMembers } from '../../api/queries';
import { session } from '../../api/session';
import type { StringMap } from '../../api/types';
import { type Draft, PLACEMENTS, type Put } from '../../lib/draft';
import { matchingNodes, nodeCount, withoutCounts } from '../../lib/targets';
import { allowsTags, canRun, rulesFor, selectableTags, type WriteRule } from '../../lib/usable';
import { Choice, DurationField, PairsField, Select } from '../../parts/fields';
import { Group } from './group';

function describeNodes({ nodes, count }: ReturnType<typeof matchingNodes>): string {
  if (nodes.length === 0) return 'No available node has these tags and this executor, so the job cannot run.';
  const shown = nodes.slice(0, 6).join(', ') + (nodes.length > 6 ? ' …' : '');
  if (count < nodes.length) return `Runs on ${count} of these ${nodes.length} nodes: ${shown}.`;
  return `Runs on ${nodes.length === 1 ? '' : `each of ${nodes.length} nodes: `}${shown}.`;
}

function describeRules(rules: WriteRule[]): string {
  const choices = rules.map((rule) =>
    Object.entries(rule.tags)
      .map(([name, patterns]) => `${name}=${patterns.join('|')}`)
      .join(' and '),
  );
  return `Your permissions require these node tags: ${choices.join(', or ')}.`;
}

/** The number of nodes is in `nodes`, or in the count of a tag. */
export function useNodeChoice(draft: Draft, put: Put) {
  const members = useMembers().data ?? [];
  const region = useActiveRegion();
  const [round, setRound] = useState(0); // A choice rewrites the tags, so their rows start again.
  const tags = draft.tags ?? {};
  const executor = draft.executor ?? '';
  const isPlugin =
    !!useExecutors().data?.every(({ name }) => name !== executor) ||
    members.some(({ Tags }) => Tags['dkron:plugins']?.split(',').includes(executor));
  const rules = rulesFor(draft.name, session.use().self?.write_rules);
  const usable = members.filter(
    (member) => canRun(member, executor, isPlugin) && allowsTags(rules, member.Tags),
  );
  const count = typeof draft.nodes === 'number' ? draft.nodes : nodeCount(tags);
  const matching = matchingNodes(usable, tags, region, count);
  const available = new Set(matchingNodes(usable, {}, region).nodes);
  const tagNames = [
    ...new Set(usable.filter(({ Name }) => available.has(Name)).flatMap(selectableTags)),
  ].sort();
  const isAllowed = allowsTags(rules, tags);
  const choice = count === 1 ? 'one' : count === Infinity ? 'all' : 'some';
  const options: [string, string][] = [
    ['one', 'One node'],
    ['all', 'All nodes'],
  ];
  if (choice === 'some') options.push(['some', `${count} nodes`]);
  const choose = (next: string) => {
    put({
      tags: withoutCounts(tags),
      ...(next === 'one' ? { nodes: 1 } : { nodes: 'all', placement: undefined, prefer_tags: undefined }),
    });
    setRound(round + 1);
  };
  // The number of nodes stays unless the typed tags have a count of their own.
  const narrow = (typed: StringMap) => {
    const kept = draft.nodes ?? (count === Infinity ? 'all' : count);
    put({ tags: typed, nodes: nodeCount(typed) === Infinity ? kept : undefined });
  };
  const status = !isAllowed ? describeRules(rules) : members.length > 0 && describeNodes(matching);
  const hasProblem = !isAllowed || matching.nodes.length === 0;
  return { choice, options, choose, narrow, round, tags, tagNames, isAllowed, status, hasProblem };
}

type NodeChoice = ReturnType<typeof useNodeChoice>;

export const RunOn = ({ nodes }: { nodes: NodeChoice }) => (
  <>
    <Choice label="Run on" value={nodes.choice} options={nodes.options} onChange={nodes.choose} />
    <p className={`wide ${nodes.hasProblem ? 'error-text' : 'soft'}`} role="status">
      {nodes.status}
    </p>
  </>
);

export function NodesGroup({ nodes, draft, put }: { nodes: NodeChoice; draft: Draft; put: Put }) {
  const { choice, narrow, round, tags, tagNames, isAllowed } = nodes;
  const hasPlacement = !!(draft.placement || draft.prefer_tags);
  return (
    <Group
      title="Nodes"
      note="Tags that a node must have, and how one is chosen"
      isSet={hasPlacement || Object.keys(tags).length > 0 || !!draft.wait_for_node}
      hasError={!isAllowed}
    >
      <PairsField
        key={round}
        label="Node tags"
        value={tags}
        names={tagNames}
        onChange={(typed) => narrow(typed ?? {})}
        hint="Only nodes with all of these tags are used. Add “:2” to a value to run on two of them."
      />
      <DurationField
        label="Wait for a node"
        value={draft.wait_for_node}
        onChange={(wait_for_node) => put({ wait_for_node })}
        hint="For example, 10m. If no node matches, a run waits this long instead of failing."
      />
      {(choice !== 'all' || hasPlacement) && (
        <>
          <Select
            label="Choose a node"
            value={draft.placement || 'random'}
            options={PLACEMENTS}
            onChange={(placement) => put({ placement: placement === 'random' ? undefined : placement })}
          />
          <PairsField
            label="Preferred tags"
            value={draft.prefer_tags}
            names={tagNames}
            onChange={(prefer_tags) => put({ prefer_tags })}
            hint="Nodes with these tags are used first. The other matching nodes are the fallback."
          />
        </>
      )}
    </Group>
  );
}
