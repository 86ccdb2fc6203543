import { expect, test } from 'vitest';
import type { Job } from '../api/types';
import { collectGraph } from './graph';

test('needed jobs are left of a job, and those that need it are right of it', async () => {
  const within = '1h';
  const jobs = [
    {
      name: 'load',
      dependent_jobs: ['check'],
      needs: [
        { job: 'export', within },
        { job: '(hidden)', within },
      ],
      needed_by: ['report'],
    },
    { name: 'check', parent_job: 'load', needed_by: ['report', '(hidden)'] },
    { name: 'export', needed_by: ['load'] },
    { name: 'report' },
  ] as unknown as Job[];
  const asked: string[] = [];
  const graph = await collectGraph(jobs[0]!, async (names) => {
    asked.push(...names);
    return jobs.filter((job) => names.includes(job.name));
  });
  expect(Object.fromEntries(graph.nodes.map((node) => [node.name, node.level]))).toEqual({
    export: -1,
    '(hidden, needed)': -1,
    load: 0,
    check: 1,
    report: 2,
    '(hidden, waiting)': 2,
  });
  expect(graph.edges).toContainEqual({ from: 'export', to: 'load', isNeed: true });
  expect(graph.edges.filter((edge) => !edge.isNeed)).toEqual([{ from: 'load', to: 'check' }]);
  expect(asked.sort()).toEqual(['check', 'export', 'report']);
});
