// The dialog that creates, changes or deletes a pool.
import { useState } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import { change } from '../../api/client';
import type { Pool } from '../../api/pools';
import { messageOf } from '../../parts/actions';
import { DurationField, TextField } from '../../parts/fields';
import { ask, Dialog, tell } from '../../parts/overlay';
import { WriteButton } from '../../parts/write-button';

interface Props {
  pool?: Pool; // Absent for a new pool.
  taken: string[];
  onClose: () => void;
}

// The server refuses a typo, which it gets as text.
const limitOf = (text: string) =>
  text.trim() === '' ? 'unlimited' : Number.isFinite(Number(text)) ? Number(text) : text;

export function PoolEditor({ pool, taken, onClose }: Props) {
  const client = useQueryClient();
  const [name, setName] = useState(pool?.name ?? '');
  const [running, setRunning] = useState(String(pool?.max_running || ''));
  const [rate, setRate] = useState(String(pool?.max_starts_per_second || ''));
  const [wait, setWait] = useState(pool?.max_wait ?? '1h');
  const [problem, setProblem] = useState('');
  const isTaken = !pool && taken.includes(name);
  const send = async (method: string, done: string, body?: object) => {
    try {
      await change(method, `v1/pools/${encodeURIComponent(name)}`, body);
      tell(`${name} was ${done}.`);
      onClose();
    } catch (error) {
      setProblem(messageOf(error));
    } finally {
      void client.invalidateQueries();
    }
  };
  const remove = async () => {
    const text = 'The pool will be deleted permanently.';
    if (await ask({ title: `Delete ${name}?`, text, action: 'Delete pool', isDangerous: true }))
      await send('DELETE', 'deleted');
  };
  // The fields are text, because a number field would turn a typo into "no limit".
  const save = (event: React.FormEvent) => {
    event.preventDefault();
    if (limitOf(running) === 0 || limitOf(rate) === 0)
      return setProblem(
        'A limit cannot be 0. To stop runs from starting, pause the pool. To remove the limit, clear its field.',
      );
    void send('PUT', 'saved', {
      max_running: limitOf(running),
      max_starts_per_second: limitOf(rate),
      max_wait: wait || undefined,
    });
  };
  return (
    <Dialog title={pool ? `Pool ${name}` : 'New pool'} onClose={onClose}>
      <form onSubmit={save} noValidate>
        <div className="dialog-body stack">
          {!pool && (
            <TextField
              label="Name"
              mono
              required
              focus
              value={name}
              onChange={setName}
              error={isTaken ? 'A pool with this name already exists.' : ''}
            />
          )}
          <TextField
            label="Maximum running"
            placeholder="No limit"
            focus
            value={running}
            onChange={setRunning}
            hint="A run takes one slot on each of its nodes."
          />
          <TextField
            label="Maximum starts per second"
            placeholder="No limit"
            value={rate}
            onChange={setRate}
            hint="For example, 20 or 0.5."
          />
          <DurationField
            label="Maximum wait"
            value={wait}
            onChange={setWait}
            hint="A run that waits longer is dropped and recorded as failed."
          />
          {problem && (
            <p className="error-text" role="alert">
              {problem}
            </p>
          )}
        </div>
        <footer>
          {pool && (
            <WriteButton
              needs="DELETE /v1/pools/:pool"
              className="danger-text"
              disabled={pool.jobs > 0}
              title={pool.jobs > 0 ? 'Jobs still use this pool' : undefined}
              onClick={() => void remove()}
            >
              Delete
            </WriteButton>
          )}
          <span className="spring" />
          <button type="button" onClick={onClose}>
            Back
          </button>
          <WriteButton type="submit" className="primary" disabled={name === '' || isTaken}>
            Save
          </WriteButton>
        </footer>
      </form>
    </Dialog>
  );
}
