// Marks one owed time of a job or step as done.
import { useState } from 'react';
import { jobPath } from '../../api/client';
import { useJob } from '../../api/queries';
import { Switch, TextField } from '../../parts/fields';
import { Moment } from '../../parts/time';
import { MarkForm } from '../pipelines/mark-dialog';

export interface TimeToMark {
  verb: 'mark';
  job: string;
  time: string;
  mayHaveRun?: boolean;
  isInRange?: boolean; // The user can enter another time.
}

export default function MarkTimeDialog({
  job,
  time,
  isInRange,
  mayHaveRun,
  onClose,
}: TimeToMark & { onClose: () => void }) {
  const definition = useJob(job).data;
  const hasSteps = !!definition?.dependent_jobs?.length;
  const [chosen, setChosen] = useState(time);
  const [hasConsent, setConsent] = useState(false);
  return (
    <MarkForm
      step={job}
      path={jobPath(job, '/mark')}
      fields={{ time: chosen.trim(), include_may_have_run: hasConsent }}
      hint="Shown on the job’s page."
      hasValues={hasSteps}
      onClose={onClose}
    >
      <p className="soft">
        {isInRange ? 'One time' : <Moment at={time} zone={definition?.timezone} />} counts as a success
        without running.{' '}
        {hasSteps
          ? `The steps below it start${mayHaveRun ? ', unless they may have run' : ''}.`
          : 'Jobs that wait for it can start.'}
      </p>
      {isInRange && (
        <TextField
          label="Scheduled time"
          mono
          required
          value={chosen}
          onChange={setChosen}
          hint="The other times stay owed."
        />
      )}
      {mayHaveRun && hasSteps && (
        <Switch
          label="Also start the steps that may have run"
          value={hasConsent}
          onChange={setConsent}
          hint="Otherwise they stay owed, until you mark or finish them."
        />
      )}
    </MarkForm>
  );
}
