import { expect, test } from 'vitest';
import { isRouteListed, jobNeedOf } from './routes';

test('a request matches a listed route by its method and all of its path', () => {
  const routes = ['GET /v1', 'PUT /v1/calendars/:calendar'];
  expect(isRouteListed(routes, 'GET /v1?a=b/c')).toBe(true);
  expect(isRouteListed(routes, 'PUT /v1/calendars/holidays')).toBe(true);
  expect(isRouteListed(routes, 'GET /v1/calendars/holidays')).toBe(false);
  expect(isRouteListed(routes, 'GET /v1/members')).toBe(false);
});

test('executions need the capability logs, and the rest of a job needs read', () => {
  expect(jobNeedOf('v1/jobs/caf%C3%A9/executions/1/output')).toEqual(['logs', 'café']);
  expect(jobNeedOf('v1/jobs/executions?consistent=true')).toEqual(['read', 'executions']);
  expect(jobNeedOf('v1/jobs?_start=0')).toBeUndefined();
});
