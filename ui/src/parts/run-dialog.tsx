// A run by hand with what it is given: the inputs that the job declares, or else anything.
import { useState } from 'react';
import { useOwed } from '../api/owed';
import { useMayOnJob } from '../api/permissions';
import type { Job, RunInputs } from '../api/types';
import { declaredInputs, firstValues, givenInputs, missingInputs } from '../lib/inputs';
import { useKept } from '../lib/kept';
import { mustSucceed } from '../lib/must-succeed';
import { payloadLabel } from '../lib/payload';
import { isStep } from '../lib/pipeline';
import { makeStore } from '../lib/store';
import { useActions } from './actions';
import { PairsField, Select, TextField } from './fields';
import { Icon } from './icon';
import { Dialog } from './overlay';
import { askFinish } from './owed-dialogs';
import { askResume, useStoppedRun } from './resume-run';
import { WriteButton } from './write-button';

interface Asked {
  job: Job;
  earlier?: RunInputs; // The fields begin with these.
  isPlain?: boolean; // It offers no inputs that the job does not declare.
}
const asked = makeStore<Asked | null>(null);

export const askRun = (job: Job, earlier?: RunInputs) => asked.set({ job, earlier });

export const hasInputs = (job?: Job) => !!job && declaredInputs(job).length > 0;

/** Starts a run, or first asks for its inputs or warns about a step or owed times. */
export function useStart() {
  const actions = useActions();
  return (job: Job, owesEach = job.troubles?.includes('owed') && mustSucceed(job) === 'each') =>
    hasInputs(job) || isStep(job) || owesEach
      ? asked.set({ job, isPlain: true })
      : void actions.run(job.name);
}

interface PartProps {
  given: RunInputs;
  put: (change: RunInputs) => void;
}

function Free({ given, put, executor }: PartProps & { executor: string }) {
  const label = payloadLabel(executor);
  const payload = (
    <TextField
      label={label ?? 'Standard input'}
      wide
      mono
      rows={4}
      value={given.payload ?? ''}
      onChange={(text) => put({ payload: text })}
      hint={
        label
          ? `Replaces the job’s ${label.toLowerCase()} for this run.`
          : 'Passed to the command for this run.'
      }
    />
  );
  if (label) return payload;
  return (
    <>
      <PairsField
        label="Environment variables"
        value={given.env}
        onChange={(env) => put({ env: env ?? undefined })}
        hint="For this run only."
      />
      <TextField
        label="Arguments"
        wide
        mono
        rows={2}
        value={given.args?.join('\n') ?? ''}
        onChange={(text) => put({ args: text.split('\n') })}
        hint="One per line. Appended to the command."
      />
      {payload}
    </>
  );
}

function Declared(props: PartProps & { job: Job; missing: string[]; first?: string }) {
  const { job, given, put, missing } = props;
  return declaredInputs(job).map(([name, input]) => {
    const value = given.env?.[name] ?? '';
    const common = {
      label: input.required ? `${name} (required)` : name,
      value,
      onChange: (next: string) => put({ env: { ...given.env, [name]: next } }),
      hint: input.default && value !== input.default ? `Default: ${input.default}` : '',
      error: missing.includes(name) ? 'This input is required.' : '',
      focus: name === props.first,
    };
    if (!input.options?.length) return <TextField key={name} mono {...common} />;
    const isOptional = !input.required && input.default === undefined;
    const choices = input.options.map((option): [string, string] => [option, option]);
    if (isOptional || value === '') choices.unshift(['', isOptional ? 'None' : 'Select …']);
    return <Select key={name} {...common} options={choices} />;
  });
}

function RunDialog({ job, earlier, isPlain, onClose }: Asked & { onClose: () => void }) {
  const actions = useActions();
  const stopped = useStoppedRun(job);
  const { entries, mayChange } = useOwed(job.name);
  const owesEach = entries.some(({ must_succeed }) => must_succeed === 'each');
  const isDiscouraged = isStep(job) || owesEach;
  const canFinish = owesEach && mayChange;
  const resumed = !canFinish && useMayOnJob(job.name)('run') && isStep(job) && stopped;
  const isDeclared = hasInputs(job);
  const [given, setGiven, forgetGiven] = useKept<RunInputs>(
    `run.${job.name}.${JSON.stringify(earlier ?? '')}`,
    () => (isDeclared ? { env: firstValues(job, earlier?.env) } : (earlier ?? {})),
  );
  const [missing, setMissing] = useState<string[]>([]);
  const [first] = useState(() => missingInputs(job, given.env ?? {})[0]); // Nothing to fill in: one key runs it.
  const put = (change: RunInputs) => {
    setGiven({ ...given, ...change });
    setMissing([]);
  };
  const start = async (event: React.FormEvent) => {
    event.preventDefault();
    const lacks = missingInputs(job, given.env ?? {});
    setMissing(lacks);
    if (lacks.length > 0) return;
    const args = given.args?.filter((line) => line !== '');
    const inputs = isDeclared
      ? { env: givenInputs(job, given.env ?? {}) }
      : { env: given.env, args: args?.length ? args : undefined, payload: given.payload || undefined };
    if (!(await actions.run(job.name, isPlain && !isDeclared ? undefined : inputs))) return;
    forgetGiven();
    onClose();
  };
  return (
    <Dialog title={`Run ${job.name}${isDeclared || isPlain ? '' : ' with inputs'}`} onClose={onClose}>
      <form onSubmit={(event) => void start(event)} noValidate>
        <div className="dialog-body form">
          {isStep(job) && (
            <p className="notice warning wide" role="alert">
              <span>
                <strong>This job is a step of a pipeline.</strong> A manual run gets no values from the steps
                above it, so its <code>DKRON_VALUE_</code> variables are empty. It does not continue a
                pipeline run.
              </span>
            </p>
          )}
          {owesEach && (
            <p className="notice warning wide" role="alert">
              <span>
                <strong>A manual run does not finish the times that this job owes.</strong> It is an extra
                run, without a scheduled time.
              </span>
            </p>
          )}
          {isDeclared ? (
            <Declared job={job} given={given} put={put} missing={missing} first={first} />
          ) : (
            !isPlain && <Free given={given} put={put} executor={job.executor} />
          )}
        </div>
        <footer>
          <button type="button" onClick={onClose}>
            Back
          </button>
          <WriteButton
            type="submit"
            className={isDiscouraged ? '' : 'primary'}
            data-focus={(isDeclared && !first && !isDiscouraged) || undefined}
          >
            <Icon name="play" size={16} />
            {isDiscouraged ? 'Run anyway' : 'Run'}
          </WriteButton>
          {canFinish && (
            <WriteButton
              className="primary"
              onClick={() => {
                onClose();
                askFinish(job.name);
              }}
            >
              Finish owed work …
            </WriteButton>
          )}
          {resumed && (
            <WriteButton
              className="primary"
              onClick={() => {
                onClose();
                askResume({ job: job.name, id: resumed });
              }}
            >
              Resume …
            </WriteButton>
          )}
        </footer>
      </form>
    </Dialog>
  );
}

export function RunDialogs() {
  const what = asked.use();
  return what && <RunDialog {...what} onClose={() => asked.set(null)} />;
}
