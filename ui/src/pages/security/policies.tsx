// ACL policies, edited as the JSON that `dkron acl policy apply` takes.
import { useState } from 'react';
import { useQuery } from '@tanstack/react-query';
import { change, get } from '../../api/client';
import { useActions } from '../../parts/actions';
import { TextField } from '../../parts/fields';
import { tell } from '../../parts/overlay';
import { WriteButton } from '../../parts/write-button';
import { FormDialog, Listing, RowButton } from './parts';

interface Policy {
  Name: string;
  Rules: string;
  Builtin: boolean;
}

const EXAMPLE = `{
  "job": {
    "billing-*": {
      "capabilities": ["read", "logs", "run", "cancel", "toggle", "write"],
      "executors": ["http"],
      "secrets": ["billing/*"],
      "processors": ["log"]
    }
  }
}`;
const path = (name: string) => `v1/acl/policies/${encodeURIComponent(name)}`;

export const usePolicies = () =>
  useQuery({ queryKey: ['policies'], queryFn: ({ signal }) => get<Policy[]>('v1/acl/policies', signal) });

function Editor({ policy, taken, onClose }: { policy: Policy; taken: string[]; onClose: () => void }) {
  const [name, setName] = useState(policy.Name);
  const [rules, setRules] = useState(policy.Rules);
  const [saved, setSaved] = useState({ name: policy.Name, rules: policy.Rules, warning: '' });
  const isTaken = !saved.name && taken.includes(name);
  const isFixed = saved.name === 'admin';
  const save = async () => {
    const { warning } = await change('PUT', path(name), { Rules: rules });
    if (warning) return setSaved({ name, rules, warning });
    tell(`${name} was saved.`);
    onClose();
  };
  return (
    <FormDialog
      title={saved.name ? `Policy ${name}` : 'New policy'}
      action="Save"
      wide
      isReady={name !== '' && !isTaken && !isFixed && (!saved.name || rules !== saved.rules)}
      save={save}
      onClose={onClose}
    >
      {!saved.name && (
        <TextField
          label="Name"
          mono
          focus
          value={name}
          onChange={setName}
          error={isTaken ? 'A policy with this name already exists.' : ''}
        />
      )}
      <TextField
        label="Rules"
        mono
        rows={14}
        value={rules}
        onChange={setRules}
        hint={
          isFixed
            ? 'This policy cannot be changed.'
            : policy.Builtin
              ? 'Saving replaces the built-in policy. Delete your version to get it back.'
              : 'Job capabilities: read, logs, run, cancel, toggle and write. Only listed secrets are allowed.'
        }
      />
      {saved.warning && (
        <p className="notice warning" role="status">
          Saved with a warning: {saved.warning}
        </p>
      )}
    </FormDialog>
  );
}

export function Policies() {
  const { data, error } = usePolicies();
  const [opened, setOpened] = useState<Policy>();
  const { confirmed } = useActions();
  const remove = (name: string) =>
    confirmed(
      `Delete ${name}?`,
      'Tokens and sessions lose what this policy grants.',
      'Delete policy',
      () => change('DELETE', path(name)),
      `${name} was deleted.`,
      `${name} was not deleted:`,
    );
  return (
    <Listing
      title="Policies"
      action={
        <WriteButton
          className="primary"
          onClick={() => setOpened({ Name: '', Rules: EXAMPLE, Builtin: false })}
        >
          New policy
        </WriteButton>
      }
      rows={data}
      error={error}
      empty="There are no policies."
      columns={[
        [
          'Name',
          (policy) => (
            <button type="button" className="plain" onClick={() => setOpened(policy)}>
              {policy.Name}
            </button>
          ),
        ],
        ['Source', (policy) => (policy.Builtin ? 'Built in' : 'Custom')],
        [
          '',
          ({ Name, Builtin }) =>
            !Builtin && <RowButton text="Delete" name={Name} isDangerous onClick={() => void remove(Name)} />,
        ],
      ]}
    >
      {opened && (
        <Editor
          policy={opened}
          taken={data?.map((policy) => policy.Name) ?? []}
          onClose={() => setOpened(undefined)}
        />
      )}
    </Listing>
  );
}
