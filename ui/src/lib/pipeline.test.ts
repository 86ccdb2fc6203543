import { expect, test } from 'vitest';
import type { PipelineRun } from '../api/history';
import { findStoppedRun } from './pipeline';

const run = (id: string, outcome: string, more = {}) =>
  ({ id, job: 'root', can_resume: true, steps: [{ job: 'step', outcome }], ...more }) as PipelineRun;

test('a step offers only the latest regular run that has reached it', () => {
  const [step, failed] = [{ name: 'step' }, run('1', 'failed')];
  expect(findStoppedRun([run('2', 'success'), failed], step)).toBeUndefined();
  expect(findStoppedRun([run('2', 'waiting'), failed], step)).toBe('1');
  expect(findStoppedRun([run('2', 'failed', { is_backfill: true }), failed], step)).toBe('1');
  expect(findStoppedRun([run('1', 'blocked', { can_resume: false })], step)).toBeUndefined();
  expect(findStoppedRun([run('1', 'blocked', { can_resume: false, can_resume_later: true })], step)).toBe(
    '1',
  );
  expect(findStoppedRun([run('2', 'running'), failed], { name: 'root', failed_pipeline_run: '1' })).toBe('1');
});
