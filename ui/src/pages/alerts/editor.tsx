// The dialog that adds or changes a destination. The server never returns its URL and key.
import { useState } from 'react';
import { type Destination, destinationPath, type DestinationSettings } from '../../api/alerts';
import { change } from '../../api/client';
import { EVENTS, FORMATS, settingsOf, splitPatterns } from '../../lib/alerts';
import { DurationField, More, Select, Several, TextField } from '../../parts/fields';
import { tell } from '../../parts/overlay';
import { FormDialog } from '../security/parts';

interface FieldsProps {
  settings: DestinationSettings;
  put: (change: DestinationSettings) => void;
}

function AddressOptions({ settings, put }: FieldsProps) {
  return (
    <>
      <Select<string>
        label="Format"
        value={settings.format ?? ''}
        options={[['', 'Detect from the URL'], ...Object.entries(FORMATS)]}
        onChange={(format) => put({ format: (format || undefined) as DestinationSettings['format'] })}
      />
      <TextField
        label="Key"
        type="password"
        value={settings.key ?? ''}
        onChange={(key) => put({ key: key || undefined })}
        hint="PagerDuty’s integration key, a token for ntfy or Alertmanager, or a webhook’s signing secret."
      />
    </>
  );
}

function MessageOptions({ settings, put }: FieldsProps) {
  const [jobs, setJobs] = useState(settings.jobs?.join(', ') ?? '*');
  return (
    <>
      <TextField
        label="Jobs"
        mono
        wide
        value={jobs}
        onChange={(text) => {
          setJobs(text);
          put({ jobs: splitPatterns(text) });
        }}
        hint="Patterns, such as billing-*, !billing-test. If empty, it gets only the jobs that name it."
      />
      <Several
        label="Events"
        value={settings.events ?? []}
        options={Object.entries(EVENTS)}
        onChange={(events) => put({ events: events as Destination['events'] })}
        hint="If none is selected, it gets everything that needs attention."
      />
      <Select<Destination['min_severity']>
        label="Minimum severity"
        value={settings.min_severity || 'warning'}
        options={[
          ['info', 'Info'],
          ['warning', 'Warning'],
          ['error', 'Error'],
          ['critical', 'Critical'],
        ]}
        onChange={(severity) => put({ min_severity: severity === 'warning' ? '' : severity })}
      />
      <DurationField
        label="Remind after"
        placeholder="Never"
        value={settings.remind_after}
        onChange={(remind_after) => put({ remind_after })}
        hint="For example, 4h. Repeats an open incident."
      />
      {(!settings.format || settings.format === 'webhook' || settings.template) && (
        <TextField
          label="Template"
          mono
          wide
          rows={3}
          value={settings.template ?? ''}
          onChange={(template) => put({ template })}
          hint="Only for a webhook: its body, as a Go template. The default is JSON."
        />
      )}
    </>
  );
}

function initialSettings(destination?: Destination): DestinationSettings {
  if (!destination) return {};
  return { ...settingsOf(destination), remind_after: destination.remind_after.replace(/^0s$/, '') };
}

export function DestinationEditor(props: {
  destination?: Destination; // Absent for a new one.
  taken: string[];
  onSaved: (saved: Destination, hasNewAddress: boolean) => void;
  onClose: () => void;
}) {
  const { destination } = props;
  const [name, setName] = useState(destination?.name ?? '');
  const [settings, setSettings] = useState(() => initialSettings(destination));
  const put = (next: DestinationSettings) => setSettings({ ...settings, ...next });
  const isTaken = !destination && props.taken.includes(name);
  const url = settings.url?.trim() || undefined;
  const hasAddress = !!(url || settings.key); // PagerDuty needs no URL.
  const save = async () => {
    const { value, warning } = await change<Destination>('PUT', destinationPath(name), { ...settings, url });
    if (warning) tell(warning, true);
    props.onSaved(value, hasAddress);
  };
  return (
    <FormDialog
      title={destination ? `Destination ${name}` : 'New destination'}
      action={destination ? 'Save' : 'Add and test'}
      isReady={!!destination || (name !== '' && !isTaken && hasAddress)}
      save={save}
      onClose={props.onClose}
      wide
    >
      {!destination && (
        <TextField
          label="Name"
          mono
          required
          focus
          value={name}
          onChange={setName}
          error={isTaken ? 'A destination with this name already exists.' : ''}
          hint="Lowercase letters, digits, “-” and “_”."
        />
      )}
      <TextField
        label="URL"
        mono
        focus
        value={settings.url ?? ''}
        placeholder={destination?.target}
        onChange={(text) => put({ url: text })}
        hint={
          destination
            ? 'Leave the URL and the key empty to keep them. They are replaced together.'
            : 'The URL of a chat, a pager or a webhook, or email addresses. It is not shown again.'
        }
      />
      {destination && (
        <div className="form">
          <AddressOptions settings={settings} put={put} />
        </div>
      )}
      <More text="More options" isSet={!!destination}>
        {!destination && <AddressOptions settings={settings} put={put} />}
        <MessageOptions settings={settings} put={put} />
      </More>
    </FormDialog>
  );
}
