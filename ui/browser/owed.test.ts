// Owed work on the overview, on a job's page and in the form. Each test leaves nothing owed.
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import type { Locator, Page } from 'playwright-core';
import { expect, onTestFinished, test, vi } from 'vitest';
import { checkLook, finish, openGroups } from './browser';
import { BINARY, Server } from './server';
import { useServer } from './single';

const awaitList = (node: Server) =>
  vi.waitUntil(async () => (await node.call('GET', '/v1/attention')).owed, 20_000);
const { server, open } = useServer(awaitList);

const YEARLY = { schedule: '@yearly', timezone: 'UTC', must_succeed: 'each' };
const newYear = (year: number) => `${year}-01-01T00:00:00Z`;
const press = (within: Page | Locator, name: string) =>
  within.getByRole('button', { name, exact: true }).click();
const rows = (page: Page) => page.getByRole('list', { name: 'Owed work' }).getByRole('listitem');
const stored = (name: string) => server.call('GET', `/v1/jobs/${name}`);
const expectOwed = (times: number) =>
  expect.poll(async () => (await server.call('GET', '/v1/attention')).owed.times).toBe(times);

const runYears = (job: string, count: number, more = {}) =>
  server.call('POST', `/v1/jobs/${job}/backfill`, {
    from: newYear(2001),
    to: newYear(2000 + count),
    ...more,
  });

async function choose(row: Locator, action: string) {
  await row.getByRole('button', { name: 'Other actions' }).click();
  await row.getByRole('menuitem', { name: action }).click();
}

function startAnother(flag: string) {
  const node = new Server();
  node.flags = [flag];
  onTestFinished(() => node.close());
  return node.start();
}

test('a failed step has one row, and is finished with its own time and values', async () => {
  const step = { schedule: '', parent_job: 'export' };
  await server.set('export', 'echo batch=7 >> "$DKRON_OUTPUT"', YEARLY);
  await server.set('pdf', 'echo "no <b>fonts</b>"; false', step);
  const seen = await open('/');
  const { page } = seen;
  await page.locator('.headline.state-success').waitFor();
  await runYears('export', 1, { include_dependents: true });
  await page.locator('.headline.state-owed').getByText('1 scheduled time is owed').waitFor();
  await rows(page).getByText('no <b>fonts</b>').waitFor();
  expect(await page.locator('.troubles li', { hasText: /export|pdf/ }).count()).toBe(1);
  expect(await page.getByText('No jobs are failing').count()).toBe(0);
  await checkLook(page, 'owed-overview');

  const [failed] = await server.call('GET', '/v1/jobs/pdf/executions');
  const file = `${server.directory}/sent`;
  await server.set('pdf', `echo $DKRON_PIPELINE_SCHEDULED_AT $DKRON_VALUE_batch >> ${file}`, step);
  await press(page, 'Finish export');
  await page.getByRole('list', { name: 'Plan' }).waitFor();
  expect((await server.call('GET', '/v1/owed')).entries).toMatchObject([{ state: 'owed' }]);
  await press(page, 'Finish 1 time');
  await page.locator('.headline.state-success').waitFor();
  expect(readFileSync(file, 'utf8')).toBe(`${newYear(2001)} 7\n`);
  expect((await stored('export')).success_count).toBe(1);

  await page.goto(`${server.address}/ui/#/jobs/pdf/show/executions?run=${failed.id}`);
  await press(page, 'Replay');
  await press(page, 'Back');
  await press(page, 'Replay');
  await page
    .getByRole('dialog')
    .getByText(/succeeded/)
    .first()
    .waitFor();
  expect(await server.call('GET', '/v1/jobs/pdf/executions')).toHaveLength(2);
  await press(page, 'Replay anyway');
  await expect.poll(async () => (await stored('pdf')).success_count).toBe(2);
  await finish(seen);
});

test('a job’s page warns before a manual run, and records marks and dismissals', async () => {
  await server.set('report', 'false', YEARLY);
  await runYears('report', 12);
  await expectOwed(12);
  const seen = await open('/jobs/report/show');
  const { page } = seen;
  await press(page, 'Show more');
  await expect.poll(() => rows(page).count()).toBe(12);
  expect(await page.locator('.job-actions .primary').allInnerTexts()).toEqual(['Finish …']);
  await press(page, 'Run …');
  await page.getByText('A manual run does not finish').waitFor();
  await press(page, 'Back');

  await choose(rows(page).nth(1), 'Mark as done');
  expect(await page.getByRole('button', { name: 'Mark as done' }).isDisabled()).toBe(true);
  await page.getByLabel('Reason').fill('sent manually');
  await press(page, 'Mark as done');
  await page.getByText(/Marked as done by .*: sent manually/).waitFor();
  expect((await server.call('GET', '/v1/owed?job=report')).closed).toMatchObject([{ first: newYear(2002) }]);
  await checkLook(page, 'owed-job');

  // A time that fails after the plan was shown is not dismissed with it.
  await press(page, 'Dismiss all …');
  await page.getByRole('list', { name: 'Plan' }).waitFor();
  await runYears('report', 13, { from: newYear(2013) });
  await expectOwed(12);
  await page.getByLabel('Reason').fill('too old');
  await press(page, 'Dismiss 11 times');
  await page.getByText(/Dismissed by .*: too old/).waitFor();
  await expect.poll(() => rows(page).count()).toBe(1);
  await server.call('POST', '/v1/owed/dismiss', { all: true });
  await page.getByRole('button', { name: 'Run now' }).waitFor();
  await finish(seen);
});

test('the main button first releases a hold that is in the way', async () => {
  await server.set('sync', 'false', YEARLY);
  await runYears('sync', 1);
  await expectOwed(1);
  await server.call('PUT', '/v1/jobs/sync/hold', { reason: 'migration' });
  const seen = await open('/');
  const { page } = seen;
  await press(page, 'Release sync');
  await page.getByText('It is on hold: migration').waitFor();
  await press(page, 'Release');
  await page.getByRole('button', { name: 'Finish sync' }).waitFor();
  await choose(rows(page), 'Dismiss');
  await press(page, 'Dismiss 1 time');
  await expectOwed(0);
  await finish(seen);
});

async function fillForm(page: Page, name: string) {
  await page.getByLabel('Name', { exact: true }).fill(name);
  await page.getByLabel('Command', { exact: true }).fill('printenv DKRON_SCHEDULED_AT');
  await page.getByLabel('Schedule', { exact: true }).fill('@yearly');
}

test('each is the default of a job that uses its time, and is dropped for a step', async () => {
  await server.set('prepare', 'true');
  const seen = await open('/jobs/create');
  const { page } = seen;
  await fillForm(page, 'archive');
  await press(page, 'Create job');
  await page.getByText('each scheduled time', { exact: true }).waitFor();
  await page.getByRole('link', { name: 'Edit', exact: true }).click();
  await openGroups(page, 'Dependencies', 'Missed runs and clock changes');
  expect(await page.getByLabel('Must succeed').textContent()).toContain('Default: each');
  await page.getByLabel('Must succeed').selectOption('each');
  await page.getByLabel('Parent job', { exact: true }).fill('prepare');
  expect(await page.getByLabel('Must succeed').count()).toBe(0);
  await press(page, 'Review and save');
  await press(page, 'Save');
  await expect.poll(() => stored('archive')).toMatchObject({ parent_job: 'prepare' });
  await finish(seen);
});

test('work from before a restore is finished only with consent', async () => {
  await server.set('charge', 'false', YEARLY);
  await server.set('receipt', 'true', { schedule: '', parent_job: 'charge' });
  await runYears('charge', 3, { include_dependents: true });
  await expectOwed(3);
  await server.set('charge', 'true', YEARLY);
  const file = `${server.directory}/state.snap`;
  for (const words of [
    ['save', file],
    ['restore', file, '--yes'],
  ])
    await promisify(execFile)(BINARY, ['snapshot', ...words, '--api-addr', server.address]);
  await server.leader();
  await server.call('POST', '/v1/scheduler/resume');
  const seen = await open('/jobs/charge/show');
  const { page } = seen;
  await choose(rows(page).first(), 'Mark as done');
  await page.getByLabel('Reason').fill('charged before');
  await page.getByText('unless they may have run').waitFor();
  await page.getByLabel('Also start the steps that may have run').check();
  await press(page, 'Mark as done');
  await page.getByText('charge was marked as done.').waitFor();
  await expectOwed(2);
  await press(page, 'Finish owed work');
  await page.getByText('2 times will stay owed.').waitFor();
  expect(await page.getByRole('button', { name: 'Finish', exact: true }).isDisabled()).toBe(true);
  await checkLook(page, 'owed-consent');
  await page.getByLabel('Include work that may have run').check();
  await press(page, 'Finish 2 times');
  await expectOwed(0);
  await finish(seen);
});

test('a token finishes only the jobs that it may run, and is never denied', async () => {
  const node = await startAnother('--acl-enabled');
  await node.bootstrapAcls();
  await awaitList(node);
  await node.call('POST', '/v1/scheduler/pause');
  const names = ['ours', 'theirs', 'hidden'];
  for (const name of names) await node.set(name, 'true', { ...YEARLY, schedule: '@every 1s' });
  await node.set('step', 'true', { schedule: '', parent_job: 'hidden' });
  await expect.poll(async () => (await node.call('GET', '/v1/scheduler')).due_jobs).toHaveLength(3);
  await node.call('POST', '/v1/scheduler/resume?missed=skip');
  const owingJobs = async () => (await node.call('GET', '/v1/attention')).owed.jobs;
  await expect.poll(owingJobs).toBe(3);
  for (const name of names) await node.call('POST', `/v1/jobs/${name}/toggle`);
  const job = { ours: { capabilities: ['read', 'run'] }, '{theirs,step}': { capabilities: ['read'] } };
  await node.call('PUT', '/v1/acl/policies/team', { job });
  const { secret } = await node.call('POST', '/v1/acl/tokens', { name: 'team', policies: ['team'] });
  const seen = await open('/', {}, `${node.address}/ui/`);
  const { page } = seen;
  await page.getByLabel('Access token').fill(secret);
  await page.keyboard.press('Enter');
  const group = rows(page).filter({ hasText: /times of 2 jobs.*paused/ });
  await group.getByRole('button', { name: /^Finish/ }).click();
  await page.getByRole('list', { name: 'Plan' }).getByText('ours').first().waitFor();
  await page
    .getByRole('dialog')
    .getByRole('button', { name: /^Finish/ })
    .click();
  await group.waitFor({ state: 'detached' });
  await page.goto(`${node.address}/ui/#/jobs/theirs/show`);
  await page.getByRole('heading', { name: 'Owed work' }).waitFor();
  expect(await page.getByRole('button', { name: /Finish|Other actions/ }).count()).toBe(0);
  await page.goto(`${node.address}/ui/#/jobs/step/show`);
  await page.getByText('Owed work is not shown').waitFor();
  expect(await node.call('GET', '/v1/audit?result=denied&caller=team')).toEqual([]);
  await finish(seen);
});
