// A job that waits for another one.
import { expect, test } from 'vitest';
import { checkLook, finish, openGroups } from './browser';
import { useServer } from './single';

const { server, open } = useServer();

test('a need is added in the form, and the job page says why a time waits', async () => {
  await server.set('export', 'true', { schedule: '@at 2099-01-01T00:00:00Z' });
  await server.set('report', 'true', { schedule: '@every 2s' });
  const seen = await open('/jobs/report/show/settings');
  const { page } = seen;
  await openGroups(page, 'Dependencies');
  await page.getByRole('button', { name: 'Add needed job' }).click();
  await page.getByLabel('Needed job').fill('export');
  await page.getByLabel('Maximum wait', { exact: true }).fill('2h');
  await checkLook(page, 'needs-form');
  await page.getByRole('button', { name: 'Review and save' }).click();
  await page.getByRole('button', { name: 'Save', exact: true }).click();
  await expect
    .poll(() => server.call('GET', '/v1/jobs/report'))
    .toMatchObject({ needs: [{ job: 'export', within: '12h0m0s' }], max_wait: '2h0m0s' });
  await finish(seen);

  const shown = await open('/jobs/report/show');
  await shown.page.getByText(/job export has no scheduled time/).waitFor();
  await checkLook(shown.page, 'needs-waiting');
  await shown.page.getByRole('link', { name: 'export', exact: true }).click();
  await shown.page.getByText('Needed by').waitFor();
  await shown.page.getByRole('link', { name: 'Pipeline', exact: true }).click();
  await shown.page.getByRole('group', { name: 'Dependencies' }).getByText('report').waitFor();
  expect(await shown.page.locator('.graph .need').count()).toBe(1);
  await finish(shown);
});

test('a job page that is already open shows a time that begins to wait', async () => {
  const never = '@at 2099-01-01T00:00:00Z';
  await server.set('extract', 'true', { schedule: never });
  await server.set('load', 'true', { schedule: never });
  const seen = await open('/jobs/load/show');
  await seen.page.getByText('Live', { exact: true }).waitFor();
  const soon = new Date(Date.now() + 4_000).toISOString().replace(/\.\d+/, '');
  await server.set('load', 'true', { schedule: `@at ${soon}`, needs: [{ job: 'extract', within: '1h' }] });
  await seen.page.getByText(/job extract has no scheduled time/).waitFor();

  await server.set('load', 'true', { schedule: never });
  await seen.page.getByText('scheduled time is waiting').waitFor({ state: 'detached' });
  await finish(seen);
});
