// A destination from its first test to its deletion, and the webhook URL that no page shows.
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { checkLook, finish, openGroups } from './browser';
import { useServer } from './single';

const { server, open } = useServer();

test('a destination is added, chosen by a job, silenced and deleted', async () => {
  const paths: string[] = [];
  const receiver = createServer((request, response) => {
    paths.push(request.url!);
    response.end();
  });
  await once(receiver.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void receiver.close());
  await server.set('export', 'false');
  const seen = await open('/jobs/export/show/settings');
  const { page } = seen;
  const click = (name: string) => page.getByRole('button', { name, exact: true }).click();
  const fill = (label: string, text: string) =>
    page.getByRole('dialog').getByLabel(label, { exact: true }).fill(text);
  await page.getByText('This job notifies nobody').waitFor();
  await page.getByRole('link', { name: 'add one' }).click();
  await page.getByText('There are no destinations.').waitFor();

  await click('New destination');
  await fill('Name', 'ops');
  await fill('URL', `http://127.0.0.1:${(receiver.address() as AddressInfo).port}/private`);
  await click('Add and test');
  await page.getByText('The test message was delivered.').waitFor();
  expect(await page.getByLabel('Signing secret').inputValue()).toMatch(/^whsec_/);
  await click('Done');
  await click('Edit ops');
  await fill('Jobs', '');
  await checkLook(page, 'destination-editor');
  await click('Save');
  await page.getByRole('row', { name: /ops.*the jobs that name it/ }).waitFor();

  await page.goto(`${server.address}/ui/#/jobs/export/show/settings`);
  await openGroups(page, 'Notifications and deadline');
  await page.getByRole('group', { name: 'Destinations' }).getByLabel('ops').check();
  await page.getByText('This job notifies nobody').waitFor({ state: 'hidden' });
  await click('Review and save');
  await click('Save');
  await page.getByText('export was saved').waitFor();
  await server.call('POST', '/v1/jobs/export/run');
  await page.getByRole('link', { name: 'Alerts', exact: true }).click();
  await page
    .getByRole('group', { name: 'Open incidents' })
    .getByText(/export/)
    .waitFor({ timeout: 90_000 });
  expect(new Set(paths)).toEqual(new Set(['/private'])); // The edit has kept the address.
  expect(await page.content()).not.toMatch(/private|whsec_/);

  await click('New silence');
  await fill('Jobs', 'report-*');
  await fill('Reason', 'migration');
  await click('Create silence');
  await page.getByRole('row', { name: /report-\*.*migration/ }).waitFor();
  await checkLook(page, 'alerts');
  await click('End the silence of report-*');
  await click('End silence');
  await page.getByText('Nothing is muted.').waitFor();

  await click('Delete ops');
  await page.getByText('It has 1 open incident').waitFor();
  await click('Back');
  await click('Disable ops');
  await page.getByRole('row', { name: /ops.*disabled/ }).waitFor();
  await click('Delete ops');
  await click('Delete destination');
  await page.getByText('There are no destinations.').waitFor();
  await finish(seen);
}, 150_000);

test('no page shows the path of a job’s webhook, and an edit keeps it', async () => {
  const metadata = { notify_webhook: 'http://127.0.0.1:1/private' };
  await server.set('report', 'true', { metadata });
  const seen = await open('/jobs/report/show');
  const { page } = seen;
  const checkHidden = async () => {
    await page.getByText('http://127.0.0.1:1/(hidden)').first().waitFor({ state: 'attached' });
    expect(await page.content()).not.toContain('private');
  };
  await checkHidden();
  await page.goto(`${server.address}/ui/#/jobs/report/show/settings`);
  await page.getByLabel('Owner', { exact: true }).fill('ops');
  await checkHidden();
  await page.getByRole('button', { name: 'JSON' }).click();
  await checkHidden();
  await page.getByRole('button', { name: 'Review and save' }).click();
  await page.getByRole('button', { name: 'Save', exact: true }).click();
  await page.getByText('report was saved').waitFor();
  expect(await server.call('GET', '/v1/jobs/report')).toMatchObject({ owner: 'ops', metadata });
  await page.goto(`${server.address}/ui/#/jobs/report/show/history`);
  await page.getByText('Oldest stored version').waitFor();
  await checkHidden();
  await finish(seen);
});
