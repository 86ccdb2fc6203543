// What keeps the steps of a pipeline run from starting again, and which have changed.
import type { PipelineRun } from '../../api/history';
import { ShortList } from '../../parts/short-list';

export function Note({ title, items = [] }: { title: string; items?: string[] }) {
  if (items.length === 0) return null;
  return (
    <div className="notice warning run-note">
      <strong>{title}</strong>
      <ShortList items={items} />
    </div>
  );
}

export const Obstacles = ({ run }: { run?: PipelineRun }) => (
  <Note title="Cannot start again" items={run?.resume_obstacles} />
);

export const Changes = ({ run }: { run?: PipelineRun }) => (
  <Note
    title="Changed since this run began"
    items={run?.changes?.map(
      ({ job, change }) => `${job} was ${change}${change === 'added' ? ', and is not part of it' : ''}`,
    )}
  />
);
