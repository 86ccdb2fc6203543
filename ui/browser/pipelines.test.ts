// Resuming, marking and canceling pipeline runs, and the list of pipelines.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import type { Page } from 'playwright-core';
import { expect, test } from 'vitest';
import { checkLook, finish, openGroups, screenshot } from './browser';
import { BINARY } from './server';
import { useServer } from './single';

const { server, open } = useServer();
const after = (parent: string) => ({ schedule: '', parent_job: parent });
const stored = (name: string) => server.call('GET', `/v1/jobs/${name}`);
const press = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click();
const RESUME = { name: /^Resume the pipeline run/ };

const expectStatus = (job: string, status: string) =>
  expect
    .poll(async () => (await server.call('GET', `/v1/jobs/${job}/pipeline-runs/latest`)).status)
    .toBe(status);
const expectSuccesses = (job: string, count: number) =>
  expect.poll(async () => (await stored(job)).success_count).toBe(count);

test('a failed step offers Resume everywhere, warns before a manual run, and is marked as done', async () => {
  await server.set('export', 'true', { schedule: '@yearly' });
  await server.set('upload', 'false', after('export'));
  await server.set('tidy', 'test "$DKRON_VALUE_dir" = batch', after('upload'));
  await server.run('export');
  await expectStatus('export', 'failed');
  await server.set('upload', 'exit 2', after('export'));
  const seen = await open('/');
  const { page } = seen;
  await page.getByText('Pipeline failed at upload').waitFor();
  for (const [route, place, count] of [
    ['/', '.troubles', 3],
    ['/runs', '.run-table', 2],
    ['/pipelines', '.pipelines', 1],
    ['/jobs/tidy/show/executions', '.ledger', 1],
    ['/jobs/upload/show/executions?run=latest', '.run', 1],
    ['/jobs/upload/show/executions', '.ledger', 1],
    ['/jobs/upload/show', '.job-actions', 1],
  ] as const) {
    await page.goto(`${server.address}/ui/#${route}`);
    await expect
      .poll(() => page.locator(place).getByRole('button', RESUME).count(), { message: route })
      .toBe(count);
    await (['.pipelines', '.run'].includes(place) ? checkLook : screenshot)(page, `resume${place}`);
  }
  await press(page, 'Run …');
  await page.getByText('A manual run gets no values').waitFor();
  await checkLook(page, 'run-step');
  await press(page, 'Resume …');
  await page.getByLabel('Steps that start').getByText('upload').waitFor();
  await page.getByText('upload was edited').waitFor();
  await press(page, 'Back');

  await page.getByRole('link', { name: 'Pipeline', exact: true }).click();
  await press(page, 'Mark as done …');
  await page.getByLabel('Reason').fill('copied manually');
  await press(page, 'Add');
  await page.getByLabel('Values: name 1').fill('dir');
  await page.getByLabel('Values: value 1').fill('batch');
  await checkLook(page, 'mark');
  await press(page, 'Mark as done');
  await expectStatus('export', 'success');
  await page.locator('.step').getByText('copied manually').waitFor();
  await page.getByRole('group', { name: 'Steps' }).getByRole('link', { name: /^tidy/ }).click();
  await page.locator('.step').getByRole('link', { name: 'tidy' }).waitFor();
  await press(page, 'Resume from this step …');
  await press(page, 'Resume');
  await expectSuccesses('tidy', 2);
  expect(await stored('upload')).toMatchObject({ success_count: 0, error_count: 1 });
  await finish(seen);
});

test('releasing a hold resumes its runs, and a backfill starts at a step', async () => {
  await server.set('bill', 'true', { schedule: '@yearly' });
  await server.set('send', 'true', after('bill'));
  await server.call('PUT', '/v1/jobs/send/hold', { reason: 'maintenance' });
  for (let i = 0; i < 2; ++i) await server.run('bill');
  await expectStatus('bill', 'failed');
  const seen = await open('/jobs/send/show');
  const { page } = seen;
  await press(page, 'Release');
  await page.getByRole('dialog', { name: 'Finish owed work' }).waitFor();
  await press(page, 'Finish 2 times');
  await expectSuccesses('send', 2);

  await page.goto(`${server.address}/ui/#/jobs/bill/show/executions`);
  await press(page, 'Backfill a range …');
  await page.getByLabel('From', { exact: true }).fill('2020-06-01T00:00');
  await page.getByLabel('To', { exact: true }).fill('2021-06-01T00:00');
  await page.getByLabel('Dependent jobs').selectOption('include');
  await page.getByLabel('Start at step').fill('send');
  await press(page, 'Start 1 run');
  await expectSuccesses('send', 3);
  await expectSuccesses('bill', 2);
  await server.call('PUT', '/v1/jobs/bill/hold', { reason: 'audit' });
  await page.getByRole('link', { name: 'Pipelines' }).click();
  await page.locator('.pipelines').getByText('On hold').waitFor();
  await finish(seen);
});

test('the form sets a limit and a finally step, which runs after a cancel', async () => {
  await server.set('rent', 'true');
  await server.set('train', 'sleep 60', after('rent'));
  await server.set('return', 'true', after('train'));
  const seen = await open('/jobs/rent/show/settings');
  const { page } = seen;
  const save = async (message: RegExp) => {
    await press(page, 'Review and save');
    await press(page, 'Save');
    await page.getByText(message).waitFor();
  };
  await openGroups(page, 'Concurrency and pool');
  await page.getByLabel('Maximum active runs').fill('1');
  await save(/rent was saved/);
  for (const [condition, message] of [
    ['always', /it can be blocked/],
    ['finally', /^return was saved\.$/],
  ] as const) {
    await page.goto(`${server.address}/ui/#/jobs/return/show/settings`);
    await page.getByLabel('Run when the parent').selectOption(condition);
    await save(message);
  }
  await server.run('rent');
  await page.getByRole('link', { name: 'Pipelines' }).click();
  await page.getByText('1 of 1 active').waitFor();
  await screenshot(page, 'pipelines');
  await page.getByRole('link', { name: 'rent', exact: true }).click();
  await press(page, 'Cancel …');
  await press(page, 'Cancel pipeline run');
  await expectStatus('rent', 'cancelled');
  await expectSuccesses('return', 1);
  await finish(seen);
});

test('a step that may have run starts again only if the user chooses that', async () => {
  await server.set('order', 'true');
  await server.set('pay', 'sleep 60', after('order'));
  await server.run('order');
  await expect.poll(() => server.call('GET', '/v1/jobs/pay/executions')).toHaveLength(1);
  await server.set('pay', 'true', after('order'));
  const snapshot = (...words: string[]) =>
    promisify(execFile)(BINARY, ['snapshot', ...words, '--api-addr', server.address]);
  const file = `${server.directory}/state.snap`;
  await snapshot('save', file);
  await server.call('POST', '/v1/jobs/pay/cancel');
  await expect.poll(() => server.call('GET', '/v1/busy')).toEqual([]);
  await snapshot('restore', file, '--yes');
  const seen = await open('/jobs/pay/show');
  const { page } = seen;
  await page.getByRole('button', RESUME).click();
  await page.getByRole('dialog').getByRole('alert').waitFor();
  expect(await page.getByRole('button', { name: 'Resume', exact: true }).isDisabled()).toBe(true);
  await checkLook(page, 'may-have-run');
  await page.getByLabel('Also start the steps that may have run').check();
  await press(page, 'Resume');
  await expectStatus('order', 'success');
  await finish(seen);
});

test('the selected step shows its cause and log, and $DKRON_RUN_ID leads to its run', async () => {
  await server.set('prices', 'true', { schedule: '@yearly' });
  await server.set('fetch', 'echo fetched', {
    schedule: '@yearly',
    needs: [{ job: 'prices', within: '1h' }],
  });
  await server.set('café', 'echo "id=$DKRON_RUN_ID"; echo "no <b>space</b>"; exit 3', after('fetch'));
  await server.run('fetch');
  await expectStatus('fetch', 'failed');
  const seen = await open('/jobs/fetch/show/pipeline');
  const { page } = seen;
  const panel = page.getByRole('region', { name: 'Selected step' });
  const steps = page.getByRole('group', { name: 'Steps' });
  await panel.locator('.step').getByText('exit code 3: no <b>space</b>').waitFor();
  const id = (await panel.getByLabel('Output').getByText(/^id=/).innerText()).slice('id='.length).trim();
  const run = id.split('/')[1]!;
  await steps.getByText('needed by fetch').waitFor();
  expect(await steps.locator('.need').count()).toBe(1);
  await checkLook(page, 'pipeline-step');
  await steps.getByRole('link', { name: /^fetch/ }).press('Enter');
  await panel.getByLabel('Output').getByText('fetched').waitFor();

  const go = (route: string) => page.goto(`${server.address}/ui/#/jobs/fetch/show/${route}`);
  const execution = page.getByRole('region', { name: 'Selected execution' });
  for (const [route, place] of [
    [`executions?run=${id}`, execution],
    [`pipeline?id=${id}`, panel],
    [`executions?group=${encodeURIComponent(id)}`, execution],
  ] as const) {
    await go(route);
    await place.getByText(run, { exact: true }).waitFor();
  }
  await go('dependencies'); // A tab of earlier releases.
  await page.getByRole('group', { name: 'Dependencies' }).getByText('prices').waitFor();
  await page.keyboard.press('Control+k');
  await page.getByRole('combobox', { name: 'Search jobs and commands' }).fill(id);
  await page.keyboard.press('Enter');
  await execution.getByText(run, { exact: true }).waitFor();
  await finish(seen);
});
