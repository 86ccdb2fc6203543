// Chooses the range of a backfill, previews its times with a dry run, and starts it.
import { useEffect, useState } from 'react';
import { useQuery } from '@tanstack/react-query';
import { change, jobPath, post } from '../../api/client';
import { usePipelineRuns } from '../../api/history';
import type { BackfillPlan, Job, LedgerRow } from '../../api/types';
import { countOf } from '../../lib/count';
import { isHidden } from '../../lib/pipeline';
import { useZone } from '../../lib/preferences';
import { formatTime, inputIn, instantIn, localZone, withZone } from '../../lib/time';
import { useActions } from '../../parts/actions';
import { type Dependents, DependentsChoice, includesDependents } from '../../parts/dependents-choice';
import { Switch, TextField } from '../../parts/fields';
import { Dialog } from '../../parts/overlay';
import { WriteButton } from '../../parts/write-button';

const DAY_MS = 86_400_000;
const CLOCK_MARGIN_MS = 60_000; // The server refuses an end in its future, and its clock may differ.
const TYPING_MS = 400; // Dry runs are audited, so not every keystroke sends one.
const MAX_PARALLEL = 100;

/** Keeps the exact instant until the user edits it: a local time can occur twice. */
function useTime(zone: string, first: string) {
  const [time, setTime] = useState({ text: inputIn(zone, Date.parse(first)), instant: first });
  const onChange = (text: string) =>
    setTime({ text, instant: /^[1-9]\d{3}-/.test(text) ? instantIn(zone, text) : '' });
  return [time.instant, { type: 'datetime-local', step: '1', value: time.text, onChange }] as const;
}

function usePlan(job: string, request: object | null) {
  const wanted = request && JSON.stringify({ ...request, dry_run: true });
  const [body, setBody] = useState(wanted);
  useEffect(() => {
    const timer = setTimeout(() => setBody(wanted), TYPING_MS);
    return () => clearTimeout(timer);
  }, [wanted]);
  const { data, error } = useQuery({
    queryKey: ['backfill-plan', job, body],
    queryFn: () => post<BackfillPlan>(jobPath(job, '/backfill'), body),
    enabled: body !== null,
    refetchInterval: false,
    refetchOnWindowFocus: false,
    gcTime: 0,
  });
  return body === wanted ? { plan: error ? undefined : data, error } : {};
}

function describePlan({ total, times }: BackfillPlan, zone: string): string {
  if (total === 0) return 'No scheduled times in this range need a run.';
  const [first, last] = [times[0]!, times.at(-1)!].map((time) => formatTime(time, zone));
  return `${countOf(total, 'scheduled time', 'scheduled times')} will run: ${first}${total > 1 ? ` to ${last}` : ''}.`;
}

interface Props {
  job: Job;
  row?: LedgerRow; // The range begins as this row's.
  onClose: () => void;
}

export default function BackfillDialog({ job, row, onClose }: Props) {
  const actions = useActions();
  const zone = useZone(job.timezone);
  const end = Math.floor(Date.now() / 1_000) * 1_000 - CLOCK_MARGIN_MS;
  const [from, fromField] = useTime(zone, row?.scheduled_at ?? new Date(end - DAY_MS).toISOString());
  const [to, toField] = useTime(zone, row?.until ?? new Date(end).toISOString());
  const [missedOnly, setMissedOnly] = useState(!row?.may_have_run);
  const [dependents, setDependents] = useState<Dependents>('');
  const withDependents = dependents === 'include';
  const hasDependents = !!job.dependent_jobs?.length;
  const [fromStep, setFromStep] = useState('');
  const steps = usePipelineRuns(job.name, 'resumable', withDependents).data?.[0]?.steps.slice(1);
  const [parallel, setParallel] = useState('1');
  const [isStarting, setStarting] = useState(false);
  const isParallelValid = /^[1-9]\d*$/.test(parallel) && Number(parallel) <= MAX_PARALLEL;
  const request =
    from && to && isParallelValid && (dependents || !hasDependents)
      ? {
          from,
          to,
          missed_only: missedOnly,
          parallel: Number(parallel),
          include_dependents: includesDependents(dependents),
          from_step: (withDependents && fromStep) || undefined,
        }
      : null;
  const { plan, error } = usePlan(job.name, request);
  const start = async (event: React.FormEvent) => {
    event.preventDefault();
    setStarting(true);
    await actions.attempt(
      () => change('POST', jobPath(job.name, '/backfill'), request).finally(onClose),
      'The backfill was started.',
      'The backfill was not started:',
    );
  };
  const hint = `Inclusive, in ${zone || localZone()}.`;
  return (
    <Dialog title={`Backfill ${job.name}`} onClose={onClose}>
      <form onSubmit={(event) => void start(event)} noValidate>
        <div className="dialog-body form">
          <p className="wide soft">
            Runs the job’s current definition once for each scheduled time in the range. Each run gets its
            time in <code>DKRON_SCHEDULED_AT</code>.
          </p>
          <TextField
            label="From"
            {...fromField}
            hint={hint}
            error={from ? '' : 'Enter a date and time.'}
            focus
          />
          <TextField label="To" {...toField} hint={hint} error={to ? '' : 'Enter a date and time.'} />
          <Switch
            label="Missed times only"
            value={missedOnly}
            onChange={setMissedOnly}
            hint="Leaves out the times that already had a run, or may have had one."
          />
          <TextField
            label="Parallel runs"
            type="number"
            value={parallel}
            onChange={setParallel}
            error={isParallelValid ? '' : `Enter a number from 1 to ${MAX_PARALLEL}.`}
            hint="The job’s concurrency policy still applies."
          />
          {hasDependents && <DependentsChoice value={dependents} onChange={setDependents} />}
          {withDependents && (
            <TextField
              label="Start at step"
              mono
              value={fromStep}
              options={
                steps?.map((step) => step.job).filter((name) => !isHidden(name)) ?? job.dependent_jobs ?? []
              }
              onChange={(name) => {
                setFromStep(name);
                if (name) setMissedOnly(false);
              }}
              hint="Optional. Runs only this step and those below it."
            />
          )}
          <div className="wide" role="status">
            {request && (
              <p className={`notice${error ? ' error' : ''}`}>
                {error ? withZone(error.message, zone) : plan ? describePlan(plan, zone) : 'Counting …'}
              </p>
            )}
            {plan?.warnings?.map((warning) => (
              <p key={warning} className="note">
                {withZone(warning, zone)}
              </p>
            ))}
          </div>
        </div>
        <footer>
          <button type="button" onClick={onClose}>
            Back
          </button>
          <WriteButton type="submit" className="primary" disabled={!plan?.total || isStarting}>
            {plan?.total ? `Start ${countOf(plan.total, 'run', 'runs')}` : 'Start'}
          </WriteButton>
        </footer>
      </form>
    </Dialog>
  );
}
