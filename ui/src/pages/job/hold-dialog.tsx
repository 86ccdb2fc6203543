// Puts a job on hold, with a reason and an optional end.
import { useState } from 'react';
import { useMutation, useQueryClient } from '@tanstack/react-query';
import { change, jobPath } from '../../api/client';
import type { Job } from '../../api/types';
import { useZone } from '../../lib/preferences';
import { instantIn, localZone } from '../../lib/time';
import { TextField } from '../../parts/fields';
import { Dialog } from '../../parts/overlay';
import { WriteButton } from '../../parts/write-button';

export default function HoldDialog({ job, onClose }: { job: Job; onClose: () => void }) {
  const client = useQueryClient();
  const zone = useZone(job.timezone);
  const [reason, setReason] = useState('');
  const [until, setUntil] = useState('');
  const hold = useMutation({
    mutationFn: () =>
      change('PUT', jobPath(job.name, '/hold'), {
        reason,
        until: until ? instantIn(zone, until) : undefined,
      }),
    onSuccess: () => {
      void client.invalidateQueries();
      onClose();
    },
  });
  return (
    <Dialog title={`Hold ${job.name}`} onClose={onClose}>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          hold.mutate();
        }}
      >
        <div className="dialog-body stack">
          <p className="soft">
            Scheduled times are skipped until the job is released, even if it is edited or applied from files.
          </p>
          <TextField
            label="Reason"
            value={reason}
            onChange={setReason}
            hint="Shown to everyone who can see the job."
            focus
          />
          <TextField
            label="Until"
            type="datetime-local"
            value={until}
            onChange={setUntil}
            hint={`Optional, in ${zone || localZone()}.`}
          />
          {hold.error && (
            <p className="note error" role="alert">
              {hold.error.message}
            </p>
          )}
        </div>
        <footer>
          <button type="button" onClick={onClose}>
            Back
          </button>
          <WriteButton type="submit" className="primary" disabled={!reason.trim() || hold.isPending}>
            Hold job
          </WriteButton>
        </footer>
      </form>
    </Dialog>
  );
}
