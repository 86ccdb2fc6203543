// The inputs that a job declares: what the fields of a run begin with, what is wrong with them, what is sent.
import type { DeclaredInput, Job, StringMap } from '../api/types';

const isOpen = ({ required, default: usual }: DeclaredInput) => !!required && usual === undefined;

/** Those first that a run cannot do without. */
export const declaredInputs = (job: Pick<Job, 'inputs'>): [string, DeclaredInput][] =>
  Object.entries(job.inputs ?? {})
    .map(([name, input]): [string, DeclaredInput] => [name, input ?? {}])
    .sort(([, a], [, b]) => Number(isOpen(b)) - Number(isOpen(a)));

/** Those of an earlier run, as far as the job still takes them; else the usual ones. */
export const firstValues = (job: Pick<Job, 'inputs'>, earlier: StringMap = {}): StringMap =>
  Object.fromEntries(
    declaredInputs(job).map(([name, { default: usual, options }]) => {
      const value = earlier[name];
      const isGood = value !== undefined && (!options?.length || options.includes(value));
      return [name, isGood ? value : (usual ?? '')];
    }),
  );

/** The inputs that a run needs and that are not given. */
export const missingInputs = (job: Pick<Job, 'inputs'>, values: StringMap): string[] =>
  declaredInputs(job)
    .filter(([name, input]) => isOpen(input) && !values[name])
    .map(([name]) => name);

/** The fields that differ from their defaults. A default that was sent would override those of the job's steps. */
export const givenInputs = (job: Pick<Job, 'inputs'>, values: StringMap): StringMap =>
  Object.fromEntries(
    declaredInputs(job)
      .filter(([name, input]) => (values[name] ?? '') !== (input.default ?? ''))
      .map(([name]) => [name, values[name] ?? '']),
  );
