// The ways to sign in that the server offers, or the token that a proxy in front of it wants.
import { type ReactNode, useEffect, useRef, useState } from 'react';
import { isAccepted } from '../api/client';
import { loadSession, type Methods, session, signIn, startSingleSignOn } from '../api/session';
import { setToken } from '../api/token';
import { messageOf } from '../parts/actions';
import { Choice, Switch, TextField } from '../parts/fields';

function SignInForm(props: { submit: () => Promise<void>; isReady: boolean; children: ReactNode }) {
  const [problem, setProblem] = useState('');
  const form = useRef<HTMLFormElement>(null);
  useEffect(() => form.current?.querySelector('input')?.focus(), []);
  const submit = (event: React.FormEvent) => {
    event.preventDefault();
    props.submit().catch((error) => setProblem(messageOf(error)));
  };
  return (
    <form ref={form} className="stack" onSubmit={submit} onChange={() => setProblem('')}>
      {props.children}
      {problem && (
        <p className="error-text" role="alert">
          {problem.charAt(0).toUpperCase() + problem.slice(1)}.
        </p>
      )}
      <button type="submit" className="primary" disabled={!props.isReady}>
        Sign in
      </button>
    </form>
  );
}

/** Only a proxy's token is stored where scripts can read it, because they must send it. */
function TokenForm({ isForProxy = false }) {
  const [token, setText] = useState('');
  const [stays, setStays] = useState(false);
  const submit = async () => {
    if (!isForProxy) return signIn({ token: token.trim() });
    if (!(await isAccepted(token))) throw new Error('The server rejected this token. Check it and try again');
    setToken(token, stays);
    await loadSession();
  };
  return (
    <SignInForm submit={submit} isReady={token !== ''}>
      <TextField
        label="Access token"
        type="password"
        value={token}
        onChange={setText}
        hint="Ask your cluster administrator for a token."
      />
      {isForProxy && (
        <Switch
          label="Stay signed in"
          value={stays}
          onChange={setStays}
          hint="Stores the token in this browser. Otherwise, closing the tab signs you out."
        />
      )}
    </SignInForm>
  );
}

function PasswordForm() {
  const [username, setUsername] = useState('');
  const [password, setPassword] = useState('');
  return (
    <SignInForm submit={() => signIn({ username, password })} isReady={username !== '' && password !== ''}>
      <TextField label="User name" autoComplete="username" value={username} onChange={setUsername} />
      <TextField
        label="Password"
        type="password"
        autoComplete="current-password"
        value={password}
        onChange={setPassword}
      />
    </SignInForm>
  );
}

function OwnMethods({ methods }: { methods: Methods }) {
  const [method, setMethod] = useState('token');
  return (
    <>
      {methods.oidc_url && (
        <section className="card stack">
          <button type="button" className="primary" onClick={() => startSingleSignOn(methods.oidc_url)}>
            Continue with single sign-on
          </button>
        </section>
      )}
      <section className="card stack">
        {methods.password && (
          <Choice
            label="Sign in with"
            value={method}
            onChange={setMethod}
            options={[
              ['token', 'A token'],
              ['password', 'A password'],
            ]}
          />
        )}
        {method === 'token' ? <TokenForm /> : <PasswordForm />}
      </section>
    </>
  );
}

export default function SignInPage() {
  const { methods, hasEnded } = session.use();
  return (
    <div className="page sign-in">
      <h1>Sign in</h1>
      <div className="stack">
        {hasEnded && (
          <p className="notice" role="status">
            Your session has ended. Sign in again to continue.
          </p>
        )}
        {methods?.token ? (
          <OwnMethods methods={methods} />
        ) : methods?.password ? (
          // The browser asks for the password when it loads the page.
          <button type="button" className="primary" onClick={() => window.location.reload()}>
            Enter your password
          </button>
        ) : (
          <section className="card">
            <TokenForm isForProxy />
          </section>
        )}
      </div>
    </div>
  );
}
