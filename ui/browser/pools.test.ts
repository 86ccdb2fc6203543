// A pool from its creation to a run that waits in it.
import { expect, test } from 'vitest';
import { checkLook, finish, openGroups, screenshot } from './browser';
import { useServer } from './single';

const { server, open } = useServer(undefined, ['--max-running-jobs=8']);

test('a job joins a new pool, and its run waits until the limit is raised', async () => {
  const seen = await open('/pools');
  const { page } = seen;
  const go = (route: string) => page.goto(`${server.address}/ui/#${route}`);
  const click = (name: string) => page.getByRole('button', { name, exact: true }).click();
  await click('New pool');
  await page.getByLabel('Name').fill('database');
  await page.getByLabel('Maximum running').fill('one');
  await click('Save');
  await page.getByText('max_running must be a whole number').waitFor();
  await screenshot(page, 'pool-editor');
  await page.getByLabel('Maximum running').fill('1');
  await click('Save');
  await page.getByText('database was saved.').waitFor();
  await server.set('vacuum', 'sleep 600', { pool: 'database', priority: 1000 });
  await server.call('POST', '/v1/jobs/vacuum/run');

  await server.set('report', 'true', { schedule: '0 0 6 29 2 *' });
  await go('/jobs/report/show/settings');
  await openGroups(page, 'Calendars and dates', 'Nodes', 'Concurrency and pool', 'Limits');
  await click('Another schedule');
  await page.getByRole('group', { name: 'Preferred tags' }).getByRole('button', { name: 'Add' }).click();
  await page.getByLabel('Choose a node').selectOption('sticky');
  for (const [label, text] of Object.entries({
    'Schedule 2': '0 30 18 29 2 *',
    'Preferred tags: name 1': 'disk',
    'Preferred tags: value 1': 'ssd',
    Pool: 'database',
    Priority: '5',
    'Delete after': '24h',
  }))
    await page.getByLabel(label, { exact: true }).fill(text);
  await page.locator('.next-runs').getByText('18:30').first().waitFor();
  await page.getByRole('button', { name: /^(Review|Save)/ }).click();
  await page.getByRole('dialog').getByRole('button', { name: /^Save/ }).click();
  await page.getByText('report was saved').waitFor();
  expect(await server.call('GET', '/v1/jobs/report')).toMatchObject({
    schedules: ['0 0 6 29 2 *', '0 30 18 29 2 *'],
    placement: 'sticky',
    prefer_tags: { disk: 'ssd' },
    pool: 'database',
    priority: 5,
    delete_after: '24h0m0s',
  });

  await click('Run now');
  await page.getByText('This run is waiting for a slot in pool database.').waitFor();
  await go('/cluster');
  await page.getByText('1 of 8').waitFor();
  await go('/jobs');
  await page.getByRole('row', { name: /report.*06:00.*18:30.*Waiting/ }).waitFor();
  await go('/jobs/report/show');
  await page.getByRole('link', { name: 'Waiting runs' }).click();
  await page.getByRole('row', { name: /report.*a slot in pool database/ }).waitFor();
  await checkLook(page, 'pools');
  await click('Pause database');
  await click('Pause pool');
  await page.getByRole('row', { name: /report.*the paused pool database/ }).waitFor();
  await page.getByRole('row', { name: /database paused by/ }).waitFor();
  await click('Resume database');
  await click('Resume pool');
  await page.getByText('database was resumed.').waitFor();
  await click('Edit database');
  await page.getByLabel('Maximum running').fill('2');
  await click('Save');
  await page.getByText('No runs are waiting for a slot.').waitFor();

  // The confirmed number of jobs is a condition.
  await page.getByRole('link', { name: '2 jobs' }).click();
  await page.getByLabel('Select report').check();
  await click('Select all 2');
  await click('Delete');
  await page.getByRole('dialog').waitFor();
  await server.set('newcomer', 'true', { pool: 'database' });
  await click('Delete 2 jobs');
  await page.getByText('nothing was changed').waitFor();
  await screenshot(page, 'bulk-refused');
  expect(await server.call('GET', '/v1/jobs')).toHaveLength(3);
  await finish(seen);
});
