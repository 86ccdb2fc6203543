// The variables that a run may be given, as the job declares them.
import { useState } from 'react';
import type { DeclaredInput } from '../../api/types';
import { type Draft, listOf, type Put } from '../../lib/draft';
import { Switch, TextField } from '../../parts/fields';
import { Icon } from '../../parts/icon';

interface Row {
  name: string;
  input: DeclaredInput;
  options: string; // One a line, as typed.
}

const rowsOf = (inputs: Draft['inputs']): Row[] =>
  Object.entries(inputs ?? {}).map(([name, input]) => ({
    name,
    input: input ?? {},
    options: listOf(input?.options).join('\n'),
  }));

/** Inputs without a name stay on the screen and out of the job. */
function inputsOf(rows: Row[]): Draft['inputs'] {
  const named = rows.filter(({ name }) => name !== '');
  return named.length === 0
    ? undefined
    : Object.fromEntries(
        named.map(({ name, input, options }) => {
          const values = options.split('\n').filter(Boolean);
          return [name, { ...input, options: values.length > 0 ? values : undefined }];
        }),
      );
}

export function Inputs({ draft, put }: { draft: Draft; put: Put }) {
  const [rows, setRows] = useState(() => rowsOf(draft.inputs));
  const change = (next: Row[]) => {
    setRows(next);
    put({ inputs: inputsOf(next) });
  };
  const set = (index: number, part: Partial<Row>) =>
    change(rows.map((row, i) => (i === index ? { ...row, ...part } : row)));
  return (
    <>
      <p className="wide soft">
        If you declare inputs, a manual run prompts for them and accepts no others. The command receives each
        input as an environment variable.
      </p>
      {rows.map(({ name, input, options }, i) => (
        <fieldset key={i} className="input form wide">
          <legend className="hidden">Input {name || i + 1}</legend>
          <TextField
            label="Input name"
            mono
            value={name}
            placeholder="TABLE"
            onChange={(next) => set(i, { name: next })}
          />
          <TextField
            label="Default value"
            mono
            value={input.default ?? ''}
            onChange={(text) => set(i, { input: { ...input, default: text || undefined } })}
            hint="Used when a run does not set the input."
          />
          <TextField
            label="Allowed values"
            mono
            rows={Math.min(8, Math.max(2, options.split('\n').length))}
            value={options}
            onChange={(text) => set(i, { options: text })}
            hint="One per line. Leave empty to allow any value."
          />
          <div className="input-end">
            <Switch
              label="Required"
              value={!!input.required}
              onChange={(required) => set(i, { input: { ...input, required } })}
              hint="A run cannot start without a value."
            />
            <button
              type="button"
              className="quiet small"
              aria-label={`Remove input ${name}`}
              onClick={() => change(rows.filter((_, other) => other !== i))}
            >
              <Icon name="trash" size={14} />
              Remove
            </button>
          </div>
        </fieldset>
      ))}
      <div className="wide">
        <button
          type="button"
          className="small"
          onClick={() => setRows([...rows, { name: '', input: {}, options: '' }])}
        >
          <Icon name="plus" size={14} />
          Add input
        </button>
      </div>
    </>
  );
}
