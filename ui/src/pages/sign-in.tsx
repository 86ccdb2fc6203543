// Asks for the access token when the server answers nothing without one.
import { useEffect, useRef, useState } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import { isAccepted } from '../api/client';
import { setToken } from '../api/token';
import { messageOf } from '../parts/actions';
import { Switch, TextField } from '../parts/fields';

export function SignInPage() {
  const client = useQueryClient();
  const [text, setText] = useState('');
  const [stays, setStays] = useState(false);
  const [problem, setProblem] = useState('');
  const form = useRef<HTMLFormElement>(null);
  useEffect(() => form.current?.querySelector('input')?.focus(), []);
  const signIn = async (event: React.FormEvent) => {
    event.preventDefault();
    try {
      if (!(await isAccepted(text)))
        return setProblem('The server rejected this token. Check it and try again.');
    } catch (error) {
      return setProblem(messageOf(error));
    }
    setToken(text, stays);
    void client.invalidateQueries();
  };
  return (
    <form ref={form} className="page sign-in" onSubmit={(event) => void signIn(event)}>
      <h1>Sign in</h1>
      <section className="card stack">
        <TextField
          label="Access token"
          type="password"
          value={text}
          onChange={(next) => {
            setText(next);
            setProblem('');
          }}
          error={problem}
          hint="Ask your cluster administrator for a token."
        />
        <Switch
          label="Stay signed in"
          value={stays}
          onChange={setStays}
          hint="Stores the token in this browser. Otherwise, closing the tab signs you out."
        />
        <button type="submit" className="primary" disabled={text === ''}>
          Sign in
        </button>
      </section>
    </form>
  );
}
