// Marks a step of a pipeline run as done, with a reason and the values that it would have written.
import { type ReactNode, useState } from 'react';
import { useMutation, useQueryClient } from '@tanstack/react-query';
import { change } from '../../api/client';
import { pipelinePath } from '../../api/history';
import type { StringMap } from '../../api/types';
import { Allowed } from '../../parts/allowed';
import { PairsField, TextField } from '../../parts/fields';
import { Dialog, tell } from '../../parts/overlay';
import { WriteButton } from '../../parts/write-button';

export interface MarkTarget {
  job: string;
  id: string;
  step: string;
}

export function MarkDialog({ job, id, step, onClose }: MarkTarget & { onClose: () => void }) {
  return (
    <MarkForm
      step={step}
      path={`${pipelinePath(job, id)}/mark`}
      fields={{ step }}
      hint="Shown with the step."
      hasValues
      onClose={onClose}
    >
      <p className="soft">The step counts as a success without running, and the steps below it start.</p>
    </MarkForm>
  );
}

interface FormProps {
  step: string;
  path: string;
  fields: object; // Sent with the reason and the values.
  hint: string;
  hasValues: boolean;
  onClose: () => void;
  children: ReactNode;
}

export function MarkForm({ step, path, fields, hint, hasValues, onClose, children }: FormProps) {
  const client = useQueryClient();
  const [reason, setReason] = useState('');
  const [values, setValues] = useState<StringMap | null>(null);
  const mark = useMutation({
    mutationFn: () => change('POST', path, { ...fields, reason, values: values ?? undefined }),
    onSuccess: ({ warning }) => {
      onClose();
      tell(`${step} was marked as done. ${warning}`);
      void client.invalidateQueries();
    },
  });
  return (
    <Dialog title={`Mark ${step} as done`} onClose={onClose}>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          mark.mutate();
        }}
      >
        <div className="dialog-body stack">
          {children}
          <TextField label="Reason" value={reason} onChange={setReason} hint={hint} focus />
          {hasValues && (
            <Allowed to={['write', step]}>
              <PairsField
                label="Values"
                value={values}
                onChange={setValues}
                hint="What the steps below it expect from this one."
              />
            </Allowed>
          )}
          {mark.error && (
            <p className="note error" role="alert">
              {mark.error.message}
            </p>
          )}
        </div>
        <footer>
          <button type="button" onClick={onClose}>
            Back
          </button>
          <WriteButton type="submit" className="primary" disabled={!reason.trim() || mark.isPending}>
            Mark as done
          </WriteButton>
        </footer>
      </form>
    </Dialog>
  );
}
