// Marks one owed time of a job or step as done.
import { useState } from 'react';
import { jobPath } from '../../api/client';
import { useJob } from '../../api/queries';
import { TextField } from '../../parts/fields';
import { Moment } from '../../parts/time';
import { MarkForm } from '../pipelines/mark-dialog';

export interface TimeToMark {
  verb: 'mark';
  job: string;
  time: string;
  isInRange?: boolean; // The user can enter another time.
}

export default function MarkTimeDialog({
  job,
  time,
  isInRange,
  onClose,
}: TimeToMark & { onClose: () => void }) {
  const definition = useJob(job).data;
  const hasSteps = !!definition?.dependent_jobs?.length;
  const [chosen, setChosen] = useState(time);
  return (
    <MarkForm
      step={job}
      path={jobPath(job, '/mark')}
      fields={{ time: chosen.trim() }}
      hint="Shown on the job’s page."
      hasValues={hasSteps}
      onClose={onClose}
    >
      <p className="soft">
        {isInRange ? 'One time' : <Moment at={time} zone={definition?.timezone} />} counts as a success
        without running. {hasSteps ? 'The steps below it start.' : 'Jobs that wait for it can start.'}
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
    </MarkForm>
  );
}
