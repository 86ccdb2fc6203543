// How this browser shows things.
import { useState } from 'react';
import { useToken } from '../api/token';
import { setPreferences, usePreferences } from '../lib/preferences';
import { formatExact, localZone } from '../lib/time';
import { SignOutButton } from '../parts/account';
import { useNow } from '../parts/time';
import { Choice, TextField } from '../parts/fields';

const ZONES: string[] = Intl.supportedValuesOf?.('timeZone') ?? [];

export default function SettingsPage() {
  const { theme, zone, density } = usePreferences();
  const now = useNow();
  const token = useToken();
  const [isOther, setOther] = useState(!['', 'UTC', 'job'].includes(zone));
  const [typed, setTyped] = useState(isOther ? zone : localZone());
  const isZone = ZONES.includes(typed) || typed === 'UTC';
  const chooseKind = (kind: string) => {
    setOther(kind === 'other');
    if (kind !== 'other') setPreferences({ zone: kind });
    else if (isZone) setPreferences({ zone: typed });
  };
  return (
    <div className="page narrow">
      <header className="page-head">
        <h1>Settings</h1>
      </header>
      <section className="card settings">
        <Choice
          label="Theme"
          value={theme}
          onChange={(value) => setPreferences({ theme: value })}
          options={[
            ['system', 'System'],
            ['light', 'Light'],
            ['dark', 'Dark'],
          ]}
        />
        <Choice
          label="Density"
          value={density}
          onChange={(value) => setPreferences({ density: value })}
          options={[
            ['comfortable', 'Comfortable'],
            ['compact', 'Compact'],
          ]}
        />
        <Choice
          label="Time zone"
          value={isOther ? 'other' : zone}
          onChange={chooseKind}
          options={[
            ['', `Local (${localZone()})`],
            ['UTC', 'UTC'],
            ['job', 'Job’s time zone'],
            ['other', 'Other'],
          ]}
        />
        {isOther && (
          <TextField
            label="Time zone name"
            value={typed}
            options={ZONES}
            error={typed && !isZone ? 'Unknown time zone. Use a name such as Europe/Berlin.' : ''}
            onChange={(value) => {
              setTyped(value);
              if (ZONES.includes(value)) setPreferences({ zone: value });
            }}
          />
        )}
        <p className="soft">Current time: {formatExact(new Date(now), zone === 'job' ? '' : zone)}</p>
      </section>
      <section className="card">
        <header>
          <h2>Keyboard shortcuts</h2>
        </header>
        <dl className="keys">
          <div>
            <dt>
              <kbd>Ctrl</kbd> <kbd>K</kbd> or <kbd>/</kbd>
            </dt>
            <dd>Search jobs, pages and commands</dd>
          </div>
          <div>
            <dt>
              <kbd>↑</kbd> <kbd>↓</kbd>
            </dt>
            <dd>Move through the job list</dd>
          </div>
          <div>
            <dt>
              <kbd>Esc</kbd>
            </dt>
            <dd>Close a dialog or menu</dd>
          </div>
        </dl>
      </section>
      {token && (
        <p className="row">
          <SignOutButton />
        </p>
      )}
      <p className="soft">
        These settings are stored in this browser. See also the{' '}
        <a href="./licences.txt">third-party licenses</a>.
      </p>
    </div>
  );
}
