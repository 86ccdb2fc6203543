// Runs across jobs, views, pipeline runs, holds and alerts.
import { expect, test } from 'vitest';
import { checkLook, finish, openGroups } from './browser';
import { useServer } from './single';

const after = (...parents: string[]) => ({ schedule: '', parents });
const { server, open } = useServer(async (server) => {
  await server.set('extract', 'echo "batch=<b>7</b>" >> "$DKRON_OUTPUT"', { schedule: '@yearly' });
  await server.set('left', 'true', after('extract'));
  await server.set('right', 'false', after('extract'));
  await server.set('publish', 'true', after('left', 'right'));
  await server.set('invoices', 'false', { owner: 'billing', stop_on_failure: true });
  await server.set('receipts', 'true', { owner: 'billing', metadata: { dkron_set: 'billing' } });
  for (const name of ['extract', 'invoices', 'receipts']) await server.run(name);
});
const stored = (name: string) => server.call('GET', `/v1/jobs/${name}`);

test('a blocked job leads to its pipeline run, which resumes from the failed step', async () => {
  const seen = await open('/', { colorScheme: 'dark' });
  const { page } = seen;
  await page.getByRole('heading', { name: '4 jobs need attention' }).waitFor();
  await page.locator('.troubles').getByRole('link', { name: 'publish' }).click();
  const steps = page.getByRole('group', { name: 'Steps' });
  await steps.getByText('blocked by right').waitFor();
  await steps.getByRole('link', { name: /^extract/ }).click();
  await page.getByText('batch=<b>7</b>').waitFor();
  await checkLook(page, 'pipeline-blocked');
  await server.set('right', 'true', after('extract'));
  await page.locator('.card').getByRole('button', { name: 'Resume the pipeline run' }).click();
  await expect
    .poll(() => page.getByLabel('Steps that start').getByRole('listitem').allInnerTexts())
    .toEqual(['right']);
  await page.getByRole('button', { name: 'Resume', exact: true }).click();
  await page
    .getByRole('row', { name: /^publish/ })
    .getByRole('img', { name: 'Success' })
    .waitFor();
  expect((await stored('extract')).success_count).toBe(1);

  await page.goto(`${server.address}/ui/#/jobs/extract/show/executions`);
  await page.getByRole('button', { name: 'Backfill a range' }).click();
  await page.getByLabel('From', { exact: true }).fill('2020-06-01T00:00');
  await page.getByLabel('To', { exact: true }).fill('2021-06-01T00:00');
  await page.getByLabel('Missed times only').uncheck();
  await page.getByLabel('Dependent jobs').selectOption('include');
  await page.getByRole('button', { name: 'Start 1 run' }).click();
  await expect.poll(async () => (await stored('publish')).success_count).toBe(2);
  await finish(seen);
});

test('a saved filter becomes the view of every page, and limits bulk actions', async () => {
  const seen = await open('/runs?filter={"owner":"billing"}');
  const { page } = seen;
  const go = (name: string) => page.getByRole('link', { name, exact: true }).click();
  const rows = () => page.getByRole('list', { name: 'Chart' }).getByRole('listitem').allTextContents();
  await page.getByRole('button', { name: 'Save this filter' }).click();
  await page.getByLabel('Filter name').fill('Billing');
  await page.keyboard.press('Enter');
  await page.getByRole('button', { name: 'View: All jobs' }).click();
  await page.getByRole('menuitem', { name: 'Billing' }).click();
  await go('Overview');
  await page.getByRole('heading', { name: '1 job needs attention' }).waitFor();
  await page.locator('.troubles').getByText('Auto-disabled').waitFor();
  await go('Runs');
  await page.reload();
  await expect.poll(rows).toEqual(['invoices', 'receipts']);
  await page.getByLabel('Outcome').selectOption('Problems');
  await expect.poll(rows).toEqual(['invoices']);
  await page.getByRole('button', { name: 'By node' }).click();
  await expect.poll(rows).toEqual(['node1']);
  const track = page.locator('.track');
  await track.dragTo(track, { targetPosition: { x: 10, y: 5 } });
  await page.getByText('No matching runs').waitFor();
  await go('Jobs');
  await page.getByLabel('Select invoices').check();
  await page.getByRole('button', { name: /^Select all/ }).click();
  await page.getByRole('button', { name: 'Delete', exact: true }).click();
  await page.getByRole('dialog', { name: /2 jobs/ }).waitFor();
  await finish(seen);
});

test('a job from files is held, edited after a warning, and released', async () => {
  const seen = await open('/jobs/receipts/show/settings');
  const { page } = seen;
  await page.getByText('This job is managed from files').waitFor();
  await page.getByRole('button', { name: 'More actions' }).click();
  await page.getByRole('menuitem', { name: 'Hold …' }).click();
  await page.getByLabel('Reason').fill('<i>migration</i>');
  await page.getByLabel('Until').fill('2020-01-01T00:00');
  await page.getByRole('button', { name: 'Hold job' }).click();
  await page.getByRole('dialog').getByRole('alert').waitFor();
  await checkLook(page, 'hold');
  await page.getByLabel('Until').fill('');
  await page.getByRole('button', { name: 'Hold job' }).click();
  await page.getByText(': <i>migration</i>').waitFor();

  await openGroups(page, 'Notifications and deadline');
  await page.getByRole('button', { name: 'Send a test notification' }).click();
  await page.getByText('No destination is configured.').waitFor();
  await page.getByLabel('Notify after failures').fill('3');
  await page.getByLabel('Short run').check();
  await openGroups(page, 'Secrets, inputs and outputs');
  await page.getByRole('group', { name: 'Outputs' }).getByRole('button', { name: 'Add' }).click();
  await page.getByLabel('Outputs: name 1').fill('id');
  await page.getByLabel('Outputs: value 1').fill('/id');
  await page.getByRole('button', { name: 'Review and save' }).click();
  await page.getByRole('button', { name: 'Save', exact: true }).click();
  await page.getByText('receipts was saved.').waitFor();
  expect(await stored('receipts')).toMatchObject({
    notify_after_failures: 3,
    too_short_under: '1s',
    outputs: { id: '/id' },
  });
  await page.getByRole('button', { name: 'Release' }).click();
  await page.getByText('receipts was released.').waitFor();
  expect(await stored('receipts')).not.toHaveProperty('held_since');
  await finish(seen);
});
