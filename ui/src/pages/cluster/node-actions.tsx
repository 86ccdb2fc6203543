// Draining and removing a node, and transferring leadership.
import { useState } from 'react';
import { ApiError, change } from '../../api/client';
import { countOf } from '../../lib/count';
import { canBecomeLeader, type Node, removalPath } from '../../lib/nodes';
import { useActions } from '../../parts/actions';
import { Select } from '../../parts/fields';
import { ask, Dialog } from '../../parts/overlay';
import { WriteButton } from '../../parts/write-button';

function DrainButton({ node: { name, isDrained } }: { node: Node }) {
  const { attempt, confirmed } = useActions();
  const path = `v1/nodes/${encodeURIComponent(name)}`;
  const drain = () =>
    confirmed(
      `Drain ${name}?`,
      'The node gets no new runs until you undrain it. Its running jobs continue. Jobs that match only drained nodes do not run.',
      `Drain ${name}`,
      async () => {
        const runs = (await change<{ active_runs: number }>('POST', `${path}/drain`)).value.active_runs;
        return { warning: runs > 0 ? `${countOf(runs, 'run is', 'runs are')} still in progress.` : '' };
      },
      `${name} is drained.`,
      `${name} was not drained:`,
    );
  const undrain = () =>
    attempt(
      () => change('POST', `${path}/undrain`),
      `${name} gets runs again.`,
      `${name} was not undrained:`,
    );
  const text = isDrained ? 'Undrain' : 'Drain';
  return (
    <WriteButton
      needs={`POST /v1/nodes/:name/${isDrained ? 'undrain' : 'drain'}`}
      className="small"
      aria-label={`${text} ${name}`}
      onClick={isDrained ? undrain : drain}
    >
      {text}
    </WriteButton>
  );
}

function RemoveButton({ node }: { node: Node }) {
  const { confirmed } = useActions();
  const { name } = node;
  const path = removalPath(node);
  const remove = async () => {
    try {
      await change('DELETE', path);
    } catch (error) {
      const isRefused = error instanceof ApiError && error.status === 409;
      if (!isRefused) throw error;
      const isForced = await ask({
        title: `Force the removal of ${name}?`,
        text: (
          <div className="stack">
            <p className="note error">The removal was refused: {error.message}</p>
            <p>Forcing it can cost the cluster its quorum. If {name} is running, it will shut down.</p>
          </div>
        ),
        action: `Force removal of ${name}`,
        isDangerous: true,
      });
      if (!isForced) throw error;
      await change('DELETE', `${path}?force=true`);
    }
  };
  const confirm = () =>
    confirmed(
      `Remove ${name} from the cluster?`,
      `${node.peer ? `${name} will leave the Raft configuration and stop counting towards quorum. ` : ''}Remove a node only if it is permanently gone.`,
      `Remove ${name}`,
      remove,
      `${name} was removed.`,
      `${name} was not removed:`,
    );
  return (
    <WriteButton
      needs={`DELETE /v1/${node.peer ? 'peers' : 'members'}/:name`}
      className="small danger-text"
      aria-label={`Remove ${name}`}
      onClick={confirm}
    >
      Remove
    </WriteButton>
  );
}

/** The server that serves this page is removed with "Leave the cluster" instead. */
export function NodeActions({ node, isOwn }: { node: Node; isOwn: boolean }) {
  const isAlive = node.member?.statusText === 'alive' && !node.member.refused;
  return (
    <>
      {(isAlive || node.isDrained) && <DrainButton node={node} />}
      {!isOwn && removalPath(node) && <RemoveButton node={node} />}
    </>
  );
}

function TransferDialog({
  leader,
  voters,
  onClose,
}: {
  leader: string;
  voters: string[];
  onClose: () => void;
}) {
  const [to, setTo] = useState('');
  const { attempt } = useActions();
  const transfer = () => {
    onClose();
    void attempt(
      () => change('POST', `v1/leader/transfer${to && `?to=${encodeURIComponent(to)}`}`),
      `${leader} transferred leadership${to && ` to ${to}`}.`,
      'Leadership was not transferred:',
    );
  };
  return (
    <Dialog title={`Transfer leadership from ${leader}?`} onClose={onClose}>
      <div className="dialog-body">
        <Select
          label="New leader"
          focus
          value={to}
          onChange={setTo}
          options={[
            ['', 'Any voter that is up to date'],
            ...voters.map((name): [string, string] => [name, name]),
          ]}
          hint="Running jobs continue."
        />
      </div>
      <footer>
        <button type="button" onClick={onClose}>
          Back
        </button>
        <WriteButton className="primary" onClick={transfer}>
          Transfer leadership
        </WriteButton>
      </footer>
    </Dialog>
  );
}

export function TransferButton({ nodes, leader }: { nodes: Node[]; leader: string }) {
  const [isOpen, setOpen] = useState(false);
  const voters = nodes.filter(canBecomeLeader).map((node) => node.name);
  if (voters.length === 0) return null;
  return (
    <>
      <WriteButton needs="POST /v1/leader/transfer" className="small" onClick={() => setOpen(true)}>
        Transfer leadership …
      </WriteButton>
      {isOpen && <TransferDialog leader={leader} voters={voters} onClose={() => setOpen(false)} />}
    </>
  );
}
