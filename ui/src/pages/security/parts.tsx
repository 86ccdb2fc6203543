// The table and the form that the security pages share.
import { type ReactNode, useState } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import { messageOf } from '../../parts/actions';
import { Dialog } from '../../parts/overlay';
import { WriteButton } from '../../parts/write-button';

export function Listing<Row>(props: {
  title: string;
  action?: ReactNode;
  rows: Row[] | undefined;
  error: Error | null;
  empty: string;
  columns: [string, (row: Row) => ReactNode][];
  children?: ReactNode;
}) {
  return (
    <section className="card">
      <header>
        <h2>{props.title}</h2>
        {props.action}
      </header>
      {props.error && (
        <div className="notice error" role="alert">
          {props.error.message}
        </div>
      )}
      {props.rows?.length === 0 && <p className="calm">{props.empty}</p>}
      {!!props.rows?.length && (
        <div className="scroll" tabIndex={0} role="group" aria-label={props.title}>
          <table>
            <thead>
              <tr>
                {props.columns.map(([text]) => (
                  <th key={text} scope="col">
                    {text || <span className="hidden">Actions</span>}
                  </th>
                ))}
              </tr>
            </thead>
            <tbody>
              {props.rows.map((row, i) => (
                <tr key={i}>
                  {props.columns.map(([text, cell]) => (
                    <td key={text} className={text ? '' : 'end'}>
                      {cell(row)}
                    </td>
                  ))}
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
      {props.children}
    </section>
  );
}

/** Stays open, with the server's error, if `save` fails. */
export function FormDialog(props: {
  title: string;
  action: string;
  isReady: boolean;
  save: () => Promise<void>;
  onClose: () => void;
  wide?: boolean;
  children: ReactNode;
}) {
  const client = useQueryClient();
  const [problem, setProblem] = useState('');
  const [isSaving, setSaving] = useState(false);
  const submit = async (event: React.FormEvent) => {
    event.preventDefault();
    setProblem('');
    setSaving(true);
    await props.save().catch((error) => setProblem(messageOf(error)));
    setSaving(false);
    void client.invalidateQueries();
  };
  return (
    <Dialog title={props.title} wide={props.wide} onClose={props.onClose}>
      <form onSubmit={(event) => void submit(event)} noValidate>
        <div className="dialog-body stack">
          {props.children}
          {problem && (
            <p className="error-text" role="alert">
              {problem}
            </p>
          )}
        </div>
        <footer>
          <button type="button" onClick={props.onClose}>
            Back
          </button>
          <WriteButton type="submit" className="primary" disabled={!props.isReady || isSaving}>
            {props.action}
          </WriteButton>
        </footer>
      </form>
    </Dialog>
  );
}

export const RowButton = (props: { text: string; name: string; isDangerous?: boolean; onClick(): void }) => (
  <WriteButton
    className={props.isDangerous ? 'small danger-text' : 'small'}
    aria-label={`${props.text} ${props.name}`}
    onClick={props.onClick}
  >
    {props.text}
  </WriteButton>
);
