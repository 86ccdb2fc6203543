// The silences that are in force, and the dialog that creates one.
import { useState } from 'react';
import { type Silence, useSilences } from '../../api/alerts';
import { change } from '../../api/client';
import { splitPatterns } from '../../lib/alerts';
import { useActions } from '../../parts/actions';
import { Check, DurationField, TextField } from '../../parts/fields';
import { tell } from '../../parts/overlay';
import { When } from '../../parts/time';
import { WriteButton } from '../../parts/write-button';
import { FormDialog, Listing } from '../security/parts';

const mutedBy = ({ jobs, cluster }: Silence) =>
  [...jobs, ...(cluster ? ['cluster problems'] : [])].join(', ');

function SilenceDialog({ onClose }: { onClose: () => void }) {
  const [patterns, setPatterns] = useState('');
  const [cluster, setCluster] = useState(false);
  const [duration, setDuration] = useState('1h');
  const [reason, setReason] = useState('');
  const jobs = splitPatterns(patterns);
  const save = async () => {
    await change('POST', 'v1/silences', { jobs, cluster, duration, reason });
    tell('The silence was created.');
    onClose();
  };
  return (
    <FormDialog
      title="New silence"
      action="Create silence"
      isReady={(jobs.length > 0 || cluster) && duration !== '' && reason.trim() !== ''}
      save={save}
      onClose={onClose}
    >
      <TextField
        label="Jobs"
        mono
        focus
        value={patterns}
        onChange={setPatterns}
        hint="Patterns, such as billing-*, !billing-test. Use * for all jobs."
      />
      <Check value={cluster} onChange={setCluster}>
        Mute cluster problems
      </Check>
      <DurationField
        label="Duration"
        required
        value={duration}
        onChange={setDuration}
        hint="For example, 30m or 2h. What is still open at the end is sent then."
      />
      <TextField label="Reason" required value={reason} onChange={setReason} />
    </FormDialog>
  );
}

export function Silences() {
  const { data, error } = useSilences();
  const { confirmed } = useActions();
  const [isAdding, setAdding] = useState(false);
  const end = (silence: Silence) =>
    confirmed(
      `End the silence of ${mutedBy(silence)}?`,
      'Alerts for problems that are still open will be sent.',
      'End silence',
      () => change('DELETE', `v1/silences/${encodeURIComponent(silence.id)}`),
      'The silence has ended.',
      'The silence was not ended:',
    );
  return (
    <Listing
      title="Silences"
      action={
        <WriteButton needs="POST /v1/silences" onClick={() => setAdding(true)}>
          New silence
        </WriteButton>
      }
      rows={data}
      error={error}
      empty="Nothing is muted."
      columns={[
        ['Mutes', mutedBy],
        ['Reason', ({ reason }) => reason],
        ['Created by', ({ by }) => by],
        ['Ends', ({ until }) => <When at={until} isDue />],
        [
          '',
          (silence) => (
            <WriteButton
              needs="DELETE /v1/silences/:silence"
              className="small"
              aria-label={`End the silence of ${mutedBy(silence)}`}
              onClick={() => void end(silence)}
            >
              End
            </WriteButton>
          ),
        ],
      ]}
    >
      {isAdding && <SilenceDialog onClose={() => setAdding(false)} />}
    </Listing>
  );
}
