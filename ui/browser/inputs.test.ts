// What runs are given, and which runs keep others away.
import { expect, test } from 'vitest';
import { finish, openGroups, screenshot, violations } from './browser';
import { useServer } from './single';

const { server, open } = useServer();

test('a job declares its inputs, and a run by hand asks for them', async () => {
  await server.set('dump', 'echo "$TABLE, $MODE"');
  const seen = await open('/jobs/dump/show/settings');
  const { page } = seen;
  await openGroups(page, 'Secrets, inputs and outputs');
  for (const name of ['TABLE', 'MODE']) {
    await page.getByRole('button', { name: 'Add input' }).click();
    await page.getByLabel('Input name').last().fill(name);
  }
  await page.getByRole('group', { name: 'TABLE' }).getByLabel('Required').check();
  const mode = page.getByRole('group', { name: 'MODE' });
  await mode.getByLabel('Allowed values').fill('full\nquick\n');
  await mode.getByLabel('Default value').fill('full');
  await screenshot(page, 'declared-inputs');
  expect(await violations(page)).toEqual([]);
  await page.getByRole('button', { name: 'Review and save' }).click();
  await page.getByRole('button', { name: 'Save', exact: true }).click();
  await page.getByText('dump was saved.').waitFor();
  expect((await server.call('GET', '/v1/jobs/dump')).inputs).toEqual({
    TABLE: { required: true },
    MODE: { required: false, default: 'full', options: ['full', 'quick'] },
  });

  await page.getByRole('button', { name: 'Run …' }).click();
  const dialog = page.getByRole('dialog');
  await page.keyboard.press('Enter');
  await dialog.getByText('This input is required.').waitFor();
  await screenshot(page, 'run-with-inputs');
  expect(await violations(page)).toEqual([]);
  await dialog.getByLabel('TABLE').fill('users');
  await dialog.getByLabel('MODE').selectOption('quick');
  await dialog.getByRole('button', { name: 'Run', exact: true }).click();
  await page.getByText('dump was started.').waitFor();
  await page.getByLabel('Output').getByText('users, quick').waitFor();
  await finish(seen);
});

test('a run is repeated as it was, or with changes', async () => {
  const [first] = await server.call('GET', '/v1/jobs/dump/executions');
  const seen = await open(`/jobs/dump/show/executions?run=${first.id}`);
  const { page } = seen;
  await page.getByText('TABLE=users').waitFor();
  await page.getByRole('button', { name: 'Replay' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Replay', exact: true }).click();
  await page.getByText('dump was started again.').waitFor();
  await page.getByRole('link', { name: 'replay' }).waitFor();
  await page.getByLabel('Output').getByText('users, quick').waitFor();
  await screenshot(page, 'repeated-run');
  expect(await violations(page)).toEqual([]);

  await page.getByRole('button', { name: 'Edit and run …' }).click();
  const dialog = page.getByRole('dialog');
  expect(await dialog.getByLabel('MODE').inputValue()).toBe('quick');
  await dialog.getByLabel('TABLE').fill('orders');
  await dialog.getByRole('button', { name: 'Run', exact: true }).click();
  await page.getByLabel('Output').getByText('orders, quick').waitFor();
  const executions = await server.call('GET', '/v1/jobs/dump/executions');
  expect(executions.map((one: { repeats?: string }) => one.repeats)).toEqual([
    undefined,
    first.id,
    undefined,
  ]);
  await finish(seen);
});

test('a manual run follows the concurrency policy, unless the user overrides it', async () => {
  for (const concurrency of ['allow', 'forbid', 'replace']) {
    await server.set(concurrency, 'sleep 600', { concurrency });
    await server.call('POST', `/v1/jobs/${concurrency}/run`);
  }
  const seen = await open('/jobs/allow/show');
  const { page } = seen;
  const runNow = async (name: string) => {
    await page.goto(`${server.address}/ui/#/jobs/${name}/show/executions`);
    await page.getByRole('heading', { name }).waitFor();
    await page.getByRole('button', { name: 'Run now' }).click();
  };
  await runNow('forbid');
  await page.getByRole('button', { name: 'Run anyway' }).click();
  await page.getByText('forbid was started.').waitFor();
  await runNow('replace');
  await page.getByRole('link', { name: 'All runs' }).click();
  await page.getByRole('list', { name: 'Runs' }).getByText('Canceled', { exact: true }).waitFor();
  await finish(seen);
});

test('a list asks for what a job needs, too', async () => {
  const seen = await open('/jobs');
  await seen.page.getByRole('button', { name: 'Run dump now' }).click();
  await seen.page.getByRole('dialog').getByLabel('TABLE').waitFor();
  await finish(seen);
});

test('jobs with the same key keep each other away, and the due times tell it', async () => {
  await server.set('load', 'sleep 600', { concurrency: 'forbid', concurrency_key: 'warehouse' });
  await server.set('clean', 'true', { schedule: '@every 1s' });
  await server.call('POST', '/v1/jobs/load/run');
  const seen = await open('/jobs/clean/show/settings');
  const { page } = seen;
  await openGroups(page, 'Concurrency and pool');
  await page.getByLabel('Concurrency', { exact: true }).waitFor();
  expect(await page.getByLabel('Concurrency scope').count()).toBe(0);
  await page.getByLabel('Concurrency', { exact: true }).selectOption('Forbid: skip the new run');
  await page.getByLabel('Concurrency scope').selectOption('Node');
  await page.getByLabel('Concurrency scope').selectOption('Cluster');
  await page.getByLabel('Concurrency key').fill('warehouse');
  await page.getByRole('button', { name: 'Review and save' }).click();
  await page.getByRole('button', { name: 'Save', exact: true }).click();
  await page.getByText('clean was saved.').waitFor();
  await page.getByRole('main').getByRole('link', { name: 'Runs', exact: true }).click();
  await page.getByText('A run of load was in progress').first().waitFor();
  await screenshot(page, 'kept-away');
  expect(await violations(page)).toEqual([]);
  await page.getByRole('link', { name: 'Blocking run' }).first().click();
  await page.getByRole('heading', { name: 'load' }).waitFor();

  // Without such a policy the server takes neither of them.
  await page.goto(`${server.address}/ui/#/jobs/clean/show/settings`);
  await page.getByLabel('Concurrency', { exact: true }).selectOption('Allow: both run');
  await page.getByRole('button', { name: 'Review and save' }).click();
  await page.getByRole('button', { name: 'Save', exact: true }).click();
  await page.getByText('clean was saved.').last().waitFor();
  expect(await server.call('GET', '/v1/jobs/clean')).not.toHaveProperty('concurrency_key');
  await finish(seen);
});
