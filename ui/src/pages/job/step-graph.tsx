// The steps of one pipeline run as a graph, with the jobs that are linked to them by `needs`.
import { useQuery } from '@tanstack/react-query';
import { Link } from 'react-router';
import type { PipelineRun, Step } from '../../api/history';
import { readJobs } from '../../api/queries';
import { pipelineAddress } from '../../lib/addresses';
import { findNeeds, GRAPH_LIMIT, type Node } from '../../lib/graph';
import { isHidden } from '../../lib/pipeline';
import { resultState } from '../../lib/status';
import { StateIcon } from '../../parts/icon';
import { jobAddress } from '../../parts/palette';
import { Took } from '../../parts/time';
import { GraphView, HiddenJob, NeedsLegend } from './graph';

/** A lost step keeps its outcome while its node, which has returned, still runs it. */
export const stepState = (step: Step) =>
  step.still_running ? 'running' : resultState(step.outcome, step.cause);

/** A pipeline run does not record `needs`, so they come from the current definitions of its first steps. */
function useDefinitions(steps: Step[]) {
  const names = steps
    .slice(0, GRAPH_LIMIT)
    .map((step) => step.job)
    .filter((name) => !isHidden(name));
  const { data } = useQuery({
    queryKey: ['jobs', 'steps', names],
    queryFn: () => readJobs(names),
    enabled: names.length > 0,
  });
  return new Map(data?.map((job) => [job.name, job]));
}

export function StepGraph({ job, run, chosen }: { job: string; run: PipelineRun; chosen?: Step }) {
  const { steps } = run;
  const definitions = useDefinitions(steps);
  const levels = new Map<string, number>(); // Parents are listed before their children.
  for (const step of steps)
    levels.set(step.job, Math.max(-1, ...step.parents.map((name) => levels.get(name) ?? -1)) + 1);
  const nodes = steps.map((step): Node & { step?: Step } => ({
    name: step.job,
    level: levels.get(step.job)!,
    job: definitions.get(step.job),
    step,
  }));
  const needs = findNeeds(nodes);
  const edges = [
    ...steps.flatMap((step) => step.parents.map((from) => ({ from, to: step.job }))),
    ...needs.edges,
  ];
  const describeNeed = (name: string) => {
    const { from, to } = needs.edges.find((edge) => edge.from === name || edge.to === name)!;
    return from === name ? `needed by ${to}` : `needs ${from}`;
  };
  const all: typeof nodes = [...nodes, ...needs.nodes].sort((a, b) => a.level - b.level);
  return (
    <div>
      <GraphView label="Steps" focus={chosen?.job ?? ''} nodes={all} edges={edges}>
        {({ name, step }, style) =>
          step ? (
            <Link
              key={name}
              to={pipelineAddress(job, run.id, name)}
              replace
              title={[name, step.text, step.cause].filter(Boolean).join(': ')}
              className={`state-${stepState(step)}`}
              aria-current={step === chosen || undefined}
              style={style}
            >
              <StateIcon state={stepState(step)} label={false} />
              <span className="two">
                <span>{name}</span>
                <small>
                  {step.text}
                  {step.changed && ` · ${step.changed}`}
                  {step.started_at && (
                    <>
                      {' '}
                      · <Took from={step.started_at} to={step.finished_at ?? undefined} />
                    </>
                  )}
                </small>
              </span>
            </Link>
          ) : isHidden(name) ? (
            <HiddenJob key={name} style={style} />
          ) : (
            <Link
              key={name}
              to={jobAddress(name)}
              title={`${name}: ${describeNeed(name)}`}
              className="outside"
              style={style}
            >
              <span className="two">
                <span>{name}</span>
                <small>{describeNeed(name)}</small>
              </span>
            </Link>
          )
        }
      </GraphView>
      <NeedsLegend edges={edges} />
    </div>
  );
}
