// What is done with the output of each run, besides keeping it.
import { useState } from 'react';
import type { Draft, Put } from '../../lib/draft';
import { PairsField, TextField } from '../../parts/fields';
import { Icon } from '../../parts/icon';
import { Group } from './group';

// The settings that the form suggests for each built-in processor.
const KNOWN = new Map([
  ['log', []],
  ['files', ['log_dir']],
  ['syslog', ['address']],
  ['fluent', ['address', 'tag']],
  ['elasticsearch', ['config']],
  ['email', ['provider', 'emails', 'onSuccess']],
  ['slack', ['team', 'channel', 'onSuccess']],
]);

export function Processors({ draft, put }: { draft: Draft; put: Put }) {
  const [name, setName] = useState('');
  const processors = draft.processors ?? {};
  const add = () => {
    put({ processors: { ...processors, [name]: {} } });
    setName('');
  };
  const remove = (gone: string) => {
    const { [gone]: _, ...rest } = processors;
    put({ processors: rest });
  };
  return (
    <Group
      title="Processors"
      note="Send the output to a file, syslog or another system"
      isSet={Object.keys(processors).length > 0}
    >
      {Object.entries(processors).map(([processor, config]) => (
        <div key={processor} className="processor wide">
          <PairsField
            label={processor}
            value={config}
            names={['forward', ...(KNOWN.get(processor) ?? [])]}
            onChange={(pairs) => put({ processors: { ...processors, [processor]: pairs ?? {} } })}
          />
          <button
            type="button"
            className="quiet small"
            aria-label={`Remove ${processor}`}
            onClick={() => remove(processor)}
          >
            <Icon name="trash" size={14} />
            Remove
          </button>
        </div>
      ))}
      <TextField
        label="Processor"
        value={name}
        options={[...KNOWN.keys()].filter((known) => !(known in processors))}
        onChange={setName}
        hint="Where to send the output. Set forward to true to also store it in the execution."
      />
      <div className="beside-field">
        <button type="button" disabled={name === '' || name in processors} onClick={add}>
          <Icon name="plus" size={16} />
          Add
        </button>
      </div>
    </Group>
  );
}
