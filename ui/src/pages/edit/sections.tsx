// The form of a job.
import { useMembers, useStatus } from '../../api/queries';
import type { Draft, Put } from '../../lib/draft';
import { matchingNodes } from '../../lib/targets';
import { PairsField, TextField } from '../../parts/fields';
import { ExecutorFields } from './executor-fields';
import { How } from './how';
import { Processors } from './processors';
import { SecretFields } from './secrets';
import { When } from './when';
import { Who } from './who';

interface Props {
  draft: Draft;
  isNew: boolean;
  onChange: (draft: Draft) => void;
}

function Where({ draft, put }: { draft: Draft; put: Put }) {
  const members = useMembers().data ?? [];
  const server = useStatus().data?.agent.name;
  const region = members.find(({ Name }) => Name === server)?.Tags.region;
  const { nodes, count } = matchingNodes(members, draft.tags ?? {}, region);
  const names = [...new Set(members.flatMap((member) => Object.keys(member.Tags)))].sort();
  const shown = nodes.slice(0, 6).join(', ') + (nodes.length > 6 ? ' …' : '');
  const text =
    nodes.length === 0
      ? 'No node currently matches these tags, so the job cannot run.'
      : count < nodes.length
        ? `Runs on ${count} of these ${nodes.length} nodes: ${shown}.`
        : `Runs on ${nodes.length === 1 ? '' : `each of ${nodes.length} nodes: `}${shown}.`;
  return (
    <section className="card form">
      <header>
        <h2>Where</h2>
      </header>
      <PairsField
        label="Node tags"
        value={draft.tags}
        names={names}
        onChange={(tags) => put({ tags })}
        hint="Add “:1” to a value to run on only one matching node."
      />
      <p className={`wide ${nodes.length === 0 ? 'error-text' : 'soft'}`} role="status">
        {members.length > 0 && text}
      </p>
    </section>
  );
}

export function Sections({ draft, isNew, onChange }: Props) {
  const put: Put = (change) => onChange({ ...draft, ...change });
  return (
    <>
      <section className="card form">
        <header>
          <h2>What</h2>
        </header>
        {isNew && (
          <TextField
            label="Name"
            mono
            required
            value={draft.name}
            onChange={(name) => put({ name })}
            error={
              /[^\p{Ll}0-9_-]/u.test(draft.name) ? 'Use only lowercase letters, digits, “-” and “_”.' : ''
            }
            hint="You cannot change the name later."
          />
        )}
        <ExecutorFields draft={draft} put={put} />
        <SecretFields draft={draft} put={put} />
      </section>
      <When draft={draft} put={put} />
      <Where draft={draft} put={put} />
      <How draft={draft} put={put} />
      <Who draft={draft} put={put} />
      <Processors draft={draft} put={put} />
    </>
  );
}
