// Creates a join token. Its command is shown once, and is kept only while the dialog is open.
import { useState } from 'react';
import { change } from '../../api/client';
import { useActiveRegion } from '../../api/queries';
import type { Schemas, StringMap } from '../../api/types';
import { Check, Choice, PairsField, TextField } from '../../parts/fields';
import { Dialog } from '../../parts/overlay';
import { Moment } from '../../parts/time';
import { FormDialog } from '../security/parts';

type JoinToken = Schemas['JoinToken'];

const USES_LIMIT = 100_000;

function regionFlags(region: string, isPassive: boolean): string {
  const quoted = `'${region.replaceAll("'", "'\\''")}'`;
  return (region === 'global' ? '' : ` --region=${quoted}`) + (isPassive ? ' --federation-mode=passive' : '');
}

const JoinCommand = ({
  created,
  flags,
  onClose,
}: {
  created: JoinToken;
  flags: string;
  onClose: () => void;
}) => (
  <Dialog title="Join token created" onClose={onClose}>
    <div className="dialog-body stack">
      <p>
        Install dkron on the new {created.role}, and run this command there. Copy it now. It cannot be shown
        again.
      </p>
      <textarea
        readOnly
        data-focus
        rows={5}
        className="mono"
        aria-label="Command"
        // A shell would expand the brackets of an IPv6 address.
        value={`sudo dkron join '${created.token}'${flags}`}
        onFocus={(event) => event.target.select()}
      />
      <p className="soft">
        Expires: <Moment at={created.expires_at} />
      </p>
    </div>
    <footer>
      <button type="button" className="primary" onClick={onClose}>
        Done
      </button>
    </footer>
  </Dialog>
);

export function AddNode({ onClose }: { onClose: () => void }) {
  const [role, setRole] = useState<JoinToken['role']>('agent');
  const [tags, setTags] = useState<StringMap | null>(null);
  const [ttl, setTtl] = useState('1h');
  const [usesText, setUsesText] = useState('1');
  const [created, setCreated] = useState<JoinToken>();
  const [isStandby, setStandby] = useState(false);
  const [standbyRegion, setStandbyRegion] = useState('');
  const active = useActiveRegion() ?? 'global';
  const region = isStandby ? standbyRegion.trim() : active;
  const regionError = isStandby && region === active ? 'This is the active region.' : undefined;
  const flags = regionFlags(region, isStandby && role !== 'agent');
  if (created) return <JoinCommand created={created} flags={flags} onClose={onClose} />;
  const uses = Number(usesText);
  const isUsesValid = Number.isInteger(uses) && uses >= 1 && uses <= USES_LIMIT;
  const save = async () => {
    const body: Schemas['JoinTokenRequest'] = { role, tags: tags ?? {}, ttl: ttl.trim(), uses };
    setCreated((await change<JoinToken>('POST', 'v1/join-tokens', body)).value);
  };
  const isReady = isUsesValid && ttl.trim() !== '' && region !== '' && !regionError;
  return (
    <FormDialog title="Add a node" action="Create join token" isReady={isReady} save={save} onClose={onClose}>
      <Choice<JoinToken['role']>
        label="Role"
        value={role}
        onChange={setRole}
        options={[
          ['agent', 'Agent'],
          ['server', 'Server'],
          ['witness', 'Witness'],
        ]}
      />
      {role === 'server' && <p className="note">A server’s token gives full control of the cluster.</p>}
      {role === 'witness' && (
        <p className="note">
          A witness votes, but runs no jobs. Add --datacenter with its site to the command.
        </p>
      )}
      <Check value={isStandby} onChange={setStandby}>
        In a standby region
      </Check>
      {isStandby && (
        <TextField
          label="Region"
          value={standbyRegion}
          onChange={setStandbyRegion}
          hint="Its servers keep a copy of the data. Its nodes get no runs until it is active."
          error={regionError}
        />
      )}
      <PairsField
        label="Tags"
        value={tags}
        onChange={setTags}
        hint="An agent has only the tags of its token."
      />
      <TextField label="Expires after" mono value={ttl} onChange={setTtl} hint="For example, 30m or 24h." />
      <TextField
        label="Uses"
        value={usesText}
        onChange={setUsesText}
        hint="How many nodes can join with this token."
        error={isUsesValid ? undefined : `Enter a whole number from 1 to ${USES_LIMIT}.`}
      />
    </FormDialog>
  );
}
