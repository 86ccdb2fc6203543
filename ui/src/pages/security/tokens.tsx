// ACL tokens and sessions. A secret is shown once, and is kept only while its dialog is open.
import { useState } from 'react';
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { change, getPage } from '../../api/client';
import { formatCount } from '../../lib/count';
import { useActions } from '../../parts/actions';
import { Several, Switch, TextField } from '../../parts/fields';
import { Dialog } from '../../parts/overlay';
import { Moment, When } from '../../parts/time';
import { WriteButton } from '../../parts/write-button';
import { FormDialog, Listing, RowButton } from './parts';
import { usePolicies } from './policies';

interface Token {
  accessor: string;
  name: string;
  type: 'client' | 'management';
  policies: string[];
  create_time: string;
  expire_time: string | null;
  expired: boolean;
  session: boolean;
}

const PAGE = 100;

const Issued = ({ secret, onClose }: { secret: string; onClose: () => void }) => (
  <Dialog title="Token created" onClose={onClose}>
    <div className="dialog-body stack">
      <p>Copy the secret now. It cannot be shown again.</p>
      <input
        readOnly
        data-focus
        className="mono"
        aria-label="Secret"
        value={secret}
        onFocus={(event) => event.target.select()}
      />
    </div>
    <footer>
      <button type="button" className="primary" onClick={onClose}>
        Done
      </button>
    </footer>
  </Dialog>
);

function NewToken({ onClose }: { onClose: () => void }) {
  const [name, setName] = useState('');
  const [ttl, setTtl] = useState('720h');
  const [isManagement, setManagement] = useState(false);
  const [policies, setPolicies] = useState<string[]>([]);
  const [secret, setSecret] = useState('');
  const names = usePolicies().data?.map((policy): [string, string] => [policy.Name, policy.Name]) ?? [];
  if (secret) return <Issued secret={secret} onClose={onClose} />;
  const save = async () => {
    const body = { name, ttl, ...(isManagement ? { type: 'management' } : { policies }) };
    setSecret((await change<{ secret: string }>('POST', 'v1/acl/tokens', body)).value.secret);
  };
  const isReady = name !== '' && (isManagement || policies.length > 0);
  return (
    <FormDialog title="New token" action="Create token" isReady={isReady} save={save} onClose={onClose}>
      <TextField label="Name" focus value={name} onChange={setName} hint="Shown in the audit log." />
      <TextField
        label="Expires after"
        mono
        value={ttl}
        onChange={setTtl}
        hint="For example, 30m or 720h. Leave empty for a token that never expires."
      />
      <Switch
        label="Management token"
        value={isManagement}
        onChange={setManagement}
        hint="May do everything, including creating other tokens."
      />
      {!isManagement && <Several label="Policies" value={policies} onChange={setPolicies} options={names} />}
    </FormDialog>
  );
}

export function Tokens() {
  const [start, setStart] = useState(0);
  const [isCreating, setCreating] = useState(false);
  const { confirmed } = useActions();
  const { data, error } = useQuery({
    queryKey: ['tokens', start],
    queryFn: ({ signal }) => getPage<Token>(`v1/acl/tokens?_start=${start}&_end=${start + PAGE}`, signal),
    placeholderData: keepPreviousData,
  });
  const total = data?.total ?? 0;
  const revoke = (name: string, accessor: string) =>
    confirmed(
      `Revoke ${name}?`,
      'Everything that uses this token loses access at once.',
      'Revoke token',
      () => change('DELETE', `v1/acl/tokens/${encodeURIComponent(accessor)}`),
      `${name} was revoked.`,
      `${name} was not revoked:`,
    );
  return (
    <Listing
      title="Tokens and sessions"
      action={
        <WriteButton className="primary" onClick={() => setCreating(true)}>
          New token
        </WriteButton>
      }
      rows={data?.rows}
      error={error}
      empty="There are no tokens."
      columns={[
        ['Name', (token) => token.name],
        ['Type', (token) => (token.session ? 'session' : token.type)],
        ['Policies', (token) => token.policies.join(', ') || '–'],
        ['Accessor', (token) => <code>{token.accessor}</code>],
        ['Created', (token) => <When at={token.create_time} />],
        ['Expires', (token) => (token.expired ? 'Expired' : <Moment at={token.expire_time} empty="Never" />)],
        [
          '',
          ({ name, accessor }) => (
            <RowButton
              text="Revoke"
              name={name || accessor}
              isDangerous
              onClick={() => void revoke(name || accessor, accessor)}
            />
          ),
        ],
      ]}
    >
      {(start > 0 || total > PAGE) && (
        <div className="row">
          <button type="button" disabled={start === 0} onClick={() => setStart(start - PAGE)}>
            Older
          </button>
          <button type="button" disabled={start + PAGE >= total} onClick={() => setStart(start + PAGE)}>
            Newer
          </button>
          <span className="soft">{formatCount(total)} in total</span>
        </div>
      )}
      {isCreating && <NewToken onClose={() => setCreating(false)} />}
    </Listing>
  );
}
