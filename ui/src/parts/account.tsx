// Who is signed in, and the way to sign out.
import { session, signOut } from '../api/session';
import { messageOf } from './actions';
import { Icon } from './icon';
import { Drop, tell } from './overlay';
import { Moment } from './time';

export const SignOutButton = () => (
  <button
    type="button"
    onClick={() => signOut().catch((error) => tell(`Sign-out is incomplete: ${messageOf(error)}`, true))}
  >
    Sign out
  </button>
);

export function Account() {
  const { self } = session.use();
  if (!self) return null;
  const name = self.name || 'Unnamed token';
  return (
    <Drop
      kind="dialog"
      label={`Signed in as ${name}`}
      className="quiet account"
      button={
        <>
          <Icon name="user" />
          <span>{name}</span>
        </>
      }
    >
      {() => (
        <div className="account-details stack">
          <div>
            <strong>{name}</strong>
            <p className="soft">{self.admin ? 'Administrator' : `Policies: ${self.policies.join(', ')}`}</p>
            {self.expire_time && (
              <p className="soft">
                Expires <Moment at={self.expire_time} />
              </p>
            )}
          </div>
          <SignOutButton />
        </div>
      )}
    </Drop>
  );
}
