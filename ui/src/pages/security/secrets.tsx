// Secrets for jobs. A value can be set but never read, and no draft of it is kept.
import { useState } from 'react';
import { useQuery } from '@tanstack/react-query';
import { change, get } from '../../api/client';
import { useActions } from '../../parts/actions';
import { Allowed } from '../../parts/allowed';
import { TextField } from '../../parts/fields';
import { tell } from '../../parts/overlay';
import { When } from '../../parts/time';
import { WriteButton } from '../../parts/write-button';
import { FormDialog, Listing, RowButton } from './parts';

interface Secret {
  name: string;
  changed_at: string;
  changed_by: string;
  decryptable: boolean;
}

const SET = 'PUT /v1/secrets/:secret';
const path = (name: string) => `v1/secrets/${encodeURIComponent(name)}`;

function Editor({ stored, taken, onClose }: { stored: string; taken: string[]; onClose: () => void }) {
  const [name, setName] = useState(stored);
  const [value, setValue] = useState('');
  const isTaken = !stored && taken.includes(name);
  const save = async () => {
    const { warning } = await change('PUT', path(name), new Blob([value]));
    tell(`${name} was saved. ${warning}`.trim(), warning !== '');
    onClose();
  };
  return (
    <FormDialog
      title={stored ? `Replace ${stored}` : 'New secret'}
      action="Save"
      isReady={name !== '' && value !== '' && !isTaken}
      save={save}
      onClose={onClose}
    >
      {!stored && (
        <TextField
          label="Name"
          mono
          focus
          placeholder="db/password"
          value={name}
          onChange={setName}
          error={isTaken ? 'A secret with this name already exists.' : ''}
        />
      )}
      <TextField
        label="Value"
        mono
        rows={4}
        focus={!!stored}
        value={value}
        onChange={setValue}
        hint="Stored exactly as entered, including line breaks. It cannot be shown again."
      />
    </FormDialog>
  );
}

export function Secrets() {
  const { data, error } = useQuery({
    queryKey: ['secrets'],
    queryFn: ({ signal }) => get<Secret[]>('v1/secrets', signal),
  });
  const [opened, setOpened] = useState<string>(); // Empty: a new one.
  const { confirmed } = useActions();
  const remove = (name: string) =>
    confirmed(
      `Delete ${name}?`,
      'Jobs that use this secret will fail.',
      'Delete secret',
      () => change('DELETE', path(name)),
      `${name} was deleted.`,
      `${name} was not deleted:`,
    );
  const actions = ({ name }: Secret) => (
    <>
      <Allowed to={SET}>
        <RowButton text="Replace" name={name} onClick={() => setOpened(name)} />
      </Allowed>
      <Allowed to="DELETE /v1/secrets/:secret">
        <RowButton text="Delete" name={name} isDangerous onClick={() => void remove(name)} />
      </Allowed>
    </>
  );
  return (
    <Listing
      title="Secrets"
      action={
        <WriteButton needs={SET} className="primary" onClick={() => setOpened('')}>
          New secret
        </WriteButton>
      }
      rows={data}
      error={error}
      empty="There are no secrets. Jobs receive them as environment variables or executor settings."
      columns={[
        [
          'Name',
          (secret) => (
            <>
              <code>{secret.name}</code>
              {!secret.decryptable && <span className="failures"> This server lacks its key.</span>}
            </>
          ),
        ],
        ['Changed', (secret) => <When at={secret.changed_at} />],
        ['By', (secret) => secret.changed_by],
        ['', actions],
      ]}
    >
      {opened !== undefined && (
        <Editor
          stored={opened}
          taken={data?.map((secret) => secret.name) ?? []}
          onClose={() => setOpened(undefined)}
        />
      )}
    </Listing>
  );
}
