// Parts of forms.
import { type ReactNode, useId, useState } from 'react';
import { shortDuration } from '../lib/time';
import { Icon } from './icon';

export function Field(props: {
  label: string;
  hint?: ReactNode;
  error?: string;
  wide?: boolean;
  children: (ids: { id: string; 'aria-describedby': string }) => ReactNode;
}) {
  const id = useId();
  return (
    <div className={`field${props.wide ? ' wide' : ''}`}>
      <label htmlFor={id}>{props.label}</label>
      {props.children({ id, 'aria-describedby': `${id}-hint` })}
      <div className="hint" id={`${id}-hint`}>
        {props.error ? <span className="error-text">{props.error}</span> : props.hint}
      </div>
    </div>
  );
}

/** Fields that few need; open when one of them is set. */
export function More({ text, isSet, children }: { text: string; isSet: boolean; children: ReactNode }) {
  const [isOpen] = useState(isSet);
  return (
    <details className="more" open={isOpen}>
      <summary>
        <Icon name="right" size={14} />
        {text}
      </summary>
      <div className="form">{children}</div>
    </details>
  );
}

interface TextProps {
  label: string;
  value: string;
  onChange: (value: string) => void;
  hint?: ReactNode;
  error?: string;
  wide?: boolean;
  mono?: boolean;
  rows?: number;
  options?: string[];
  type?: string;
  required?: boolean;
  placeholder?: string;
  step?: string;
  autoComplete?: string;
  focus?: boolean; // Where a dialog begins.
}

export function TextField({
  label,
  value,
  onChange,
  hint,
  error,
  wide,
  mono,
  rows,
  options,
  focus,
  ...rest
}: TextProps) {
  const list = useId();
  const common = {
    ...rest,
    value,
    className: mono ? 'mono' : '',
    spellCheck: false,
    // Browsers ignore 'off' for passwords.
    autoComplete: rest.autoComplete ?? (rest.type === 'password' ? 'new-password' : 'off'),
    'aria-invalid': !!error,
    'data-focus': focus || undefined,
  };
  return (
    <Field label={label} hint={hint} error={error} wide={wide}>
      {(ids) =>
        rows ? (
          <textarea {...ids} {...common} rows={rows} onChange={(event) => onChange(event.target.value)} />
        ) : (
          <>
            <input
              {...ids}
              {...common}
              list={options && list}
              onChange={(event) => onChange(event.target.value)}
            />
            {options && (
              <datalist id={list}>
                {options.map((option) => (
                  <option key={option} value={option} />
                ))}
              </datalist>
            )}
          </>
        )
      }
    </Field>
  );
}

export function Select<Value extends string>(props: {
  label: string;
  value: Value;
  onChange: (value: NoInfer<Value>) => void;
  options: [Value, string][];
  hint?: ReactNode;
  error?: string;
  focus?: boolean;
}) {
  const isKnown = props.options.some(([value]) => value === props.value);
  return (
    <Field label={props.label} hint={props.hint} error={props.error}>
      {(ids) => (
        <select
          {...ids}
          data-focus={props.focus || undefined}
          value={props.value}
          onChange={(event) => props.onChange(event.target.value as Value)}
        >
          {props.options.map(([value, text]) => (
            <option key={value} value={value}>
              {text}
            </option>
          ))}
          {!isKnown && <option value={props.value}>{props.value}</option>}
        </select>
      )}
    </Field>
  );
}

export function Switch(props: {
  label: string;
  value: boolean;
  onChange: (value: boolean) => void;
  hint?: string;
}) {
  const id = useId();
  return (
    <div className="switch-field">
      <input
        type="checkbox"
        role="switch"
        id={id}
        aria-describedby={`${id}-hint`}
        checked={props.value}
        onChange={(event) => props.onChange(event.target.checked)}
      />
      <div>
        <label htmlFor={id}>{props.label}</label>
        <div className="hint" id={`${id}-hint`}>
          {props.hint}
        </div>
      </div>
    </div>
  );
}

export function Check(props: {
  value: boolean;
  onChange: (value: boolean) => void;
  disabled?: boolean;
  children: ReactNode;
}) {
  return (
    <label className="check-field">
      <input
        type="checkbox"
        checked={props.value}
        disabled={props.disabled}
        onChange={(event) => props.onChange(event.target.checked)}
      />
      <span>{props.children}</span>
    </label>
  );
}

function Options<T extends string>(props: {
  label: string;
  type: 'radio' | 'checkbox';
  options: [T, string][];
  chosen: T[];
  choose: (value: T) => void;
  hint?: ReactNode;
}) {
  return (
    <fieldset className="choice wide">
      <legend>{props.label}</legend>
      <div className="choice-options">
        {props.options.map(([value, text]) => (
          <label key={value}>
            <input
              type={props.type}
              checked={props.chosen.includes(value)}
              onChange={() => props.choose(value)}
            />
            <span>{text}</span>
          </label>
        ))}
      </div>
      {props.hint && <div className="hint">{props.hint}</div>}
    </fieldset>
  );
}

export const Choice = <T extends string>(props: {
  label: string;
  value: T;
  onChange: (value: T) => void;
  options: [T, string][];
}) => (
  <Options
    label={props.label}
    type="radio"
    options={props.options}
    chosen={[props.value]}
    choose={props.onChange}
  />
);

/** Any number of them. */
export const Several = ({
  value,
  onChange,
  ...rest
}: {
  label: string;
  value: string[];
  onChange: (value: string[]) => void;
  options: [string, string][];
  hint?: ReactNode;
}) => (
  <Options
    {...rest}
    type="checkbox"
    chosen={value}
    choose={(one) => onChange(value.includes(one) ? value.filter((other) => other !== one) : [...value, one])}
  />
);

export const DurationField = ({ value, ...rest }: Omit<TextProps, 'value'> & { value?: string }) => (
  <TextField {...rest} mono value={shortDuration(String(value ?? ''))} />
);

/** A list in one line; what is typed stays as it is. */
export function WordsField({
  value,
  onChange,
  ...rest
}: Omit<TextProps, 'value' | 'onChange'> & { value: string[]; onChange: (value: string[]) => void }) {
  const [text, setText] = useState(value.join(', '));
  const change = (next: string) => {
    setText(next);
    onChange(next.split(/[\s,]+/).filter(Boolean));
  };
  return <TextField {...rest} value={text} onChange={change} />;
}

type Pairs = Record<string, string> | null | undefined;

/** Names with values. Rows without a name stay on the screen and out of the result. */
export function PairsField(props: {
  label: string;
  value: Pairs;
  onChange: (value: Record<string, string> | null) => void;
  hint?: ReactNode;
  names?: string[];
  rows?: number;
}) {
  const [rows, setRows] = useState<[string, string][]>(() => Object.entries(props.value ?? {}));
  const list = useId();
  const change = (next: [string, string][]) => {
    setRows(next);
    const entries = next.filter(([name]) => name !== '');
    props.onChange(entries.length > 0 ? Object.fromEntries(entries) : null);
  };
  const put = (index: number, column: 0 | 1, text: string) =>
    change(rows.map((row, i) => (i !== index ? row : column === 0 ? [text, row[1]] : [row[0], text])));
  return (
    <fieldset className="pairs wide">
      <legend>{props.label}</legend>
      {rows.map(([name, value], i) => (
        <div className="pair" key={i}>
          <input
            aria-label={`${props.label}: name ${i + 1}`}
            placeholder="name"
            className="mono"
            list={list}
            value={name}
            onChange={(event) => put(i, 0, event.target.value)}
          />
          <textarea
            aria-label={`${props.label}: value ${i + 1}`}
            placeholder="value"
            className="mono"
            rows={Math.min(8, value.split('\n').length)}
            value={value}
            onChange={(event) => put(i, 1, event.target.value)}
          />
          <button
            type="button"
            className="quiet square"
            aria-label={`Remove ${name || 'this row'}`}
            onClick={() => change(rows.filter((_, other) => other !== i))}
          >
            <Icon name="close" size={16} />
          </button>
        </div>
      ))}
      <datalist id={list}>
        {props.names?.map((name) => (
          <option key={name} value={name} />
        ))}
      </datalist>
      <div className="pairs-foot">
        <button type="button" className="small" onClick={() => setRows([...rows, ['', '']])}>
          <Icon name="plus" size={14} />
          Add
        </button>
        <span className="hint">{props.hint}</span>
      </div>
    </fieldset>
  );
}
