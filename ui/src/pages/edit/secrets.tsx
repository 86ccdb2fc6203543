// The secrets that a job's runs receive. The job holds only their names.
import type { StringMap } from '../../api/types';
import type { Draft, Put } from '../../lib/draft';
import { PairsField } from '../../parts/fields';

export function SecretFields({ draft, put }: { draft: Draft; put: Put }) {
  const set = (part: 'env' | 'config') => (names: StringMap | null) =>
    put({
      secrets: Object.fromEntries(
        Object.entries({ ...draft.secrets, [part]: names }).filter(([, value]) => value),
      ),
    });
  return (
    <>
      <PairsField
        label="Secret variables"
        value={draft.secrets?.env}
        onChange={set('env')}
        hint="An environment variable and the name of a secret, such as DB_PASSWORD and db/password."
      />
      <PairsField
        label="Secret executor settings"
        value={draft.secrets?.config}
        onChange={set('config')}
        hint="A key of the executor’s configuration and the name of a secret."
      />
    </>
  );
}
