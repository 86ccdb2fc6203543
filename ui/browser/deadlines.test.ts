// Deadlines and expected ends.
import { expect, test } from 'vitest';
import { checkLook, finish } from './browser';
import { useServer } from './single';

const { server, open } = useServer(async (server) => {
  await server.set('export', 'false', { schedule: '@every 3s', stop_on_failure: true });
  await server.set('report', 'true', { schedule: '', parent_job: 'export', finish_by: '1h' });
  await server.set('slow', 'true');
  await server.run('slow');
});

test('the overview names the cause of a risk, and the form changes the deadline', async () => {
  await server.set('slow', 'sleep 600');
  await server.call('POST', '/v1/jobs/slow/run');
  await expect
    .poll(() => server.call('GET', '/v1/jobs/report'), { timeout: 30_000 })
    .toHaveProperty('deadline_status', 'at_risk');
  const seen = await open('/');
  const { page } = seen;
  await page.getByRole('region', { name: 'Deadlines' }).getByText('export → report').waitFor();
  await page.locator('.brief').getByText(', ends').waitFor();
  await checkLook(page, 'deadlines');

  await page.evaluate(() => (location.hash = '/jobs/report/show'));
  await page.getByText('1h after the scheduled time').waitFor();
  await page.getByRole('region', { name: 'Deadlines' }).getByText('At risk').first().waitFor();
  await page.getByRole('link', { name: 'Edit' }).click();
  await page.getByLabel('Finish by').fill('06:00');
  await page.getByRole('button', { name: 'Review and save' }).click();
  await page.getByRole('button', { name: 'Save', exact: true }).click();
  await page.getByText('report was saved.').waitFor();
  expect(await server.call('GET', '/v1/jobs/report')).toHaveProperty('finish_by', '06:00');
  await finish(seen);
});
