// The cluster is switched to its standby region. That region is then lost, and the first one takes over.
import { expect, onTestFinished, test } from 'vitest';
import { checkLook, finish, launch, screenshot, visit } from './browser';
import { FIXED_PORTS, Server } from './server';

test('a switch, and a takeover after which scheduled times may have run', async () => {
  const [east, west] = [new Server('east1', 1, FIXED_PORTS), new Server('west1', 1, FIXED_PORTS)];
  const browser = await launch();
  onTestFinished(async () => void (await Promise.all([browser.close(), east.close(), west.close()])));
  east.flags = ['--region=east', '--snapshot-continuous'];
  west.flags = ['--region=west', '--snapshot-continuous', '--federation-mode=passive'];
  await east.start();
  await east.set('tick', 'true', { schedule: '* * * * * *' });
  await east.set('only-east', 'true', { schedule: '@yearly', tags: { region: 'east' } });
  await west.start(east);

  const seen = await visit(browser, `${east.address}/ui/`, '/cluster');
  const { page } = seen;
  const button = (name: string) => page.getByRole('button', { name, exact: true });
  const regions = page.getByRole('region', { name: 'Regions' });
  const dialog = page.getByRole('dialog');
  for (const text of ['west1 (current)', 'Not ready', 'only-east']) await regions.getByText(text).waitFor();
  await page.locator('.periods li').first().scrollIntoViewIfNeeded();
  await checkLook(page, 'regions');
  await expect
    .poll(() => east.call('POST', '/v1/regions/switch', { region: 'west', dry_run: true }))
    .toBeTruthy();
  await button('Switch to west …').click();
  await dialog.getByText('only-east').waitFor();
  await screenshot(page, 'region-switch');
  expect((await east.call('GET', '/v1/regions')).active).toBe('east');
  await button('Switch to west').click();
  await dialog.getByText('The active region is west.').waitFor();
  await button('Done').click();
  await regions.getByText('Ready', { exact: true }).waitFor();

  await west.kill();
  await expect
    .poll(() => east.call('POST', '/v1/recovery/plan'))
    .toMatchObject({ outlook: { due_total: 1 } });
  await button('Plan a takeover …').click();
  await dialog.locator('section', { hasText: 'may have run in west' }).getByText('tick').waitFor();
  expect(await dialog.getByLabel('Start with the scheduler paused').isChecked()).toBe(true);
  await screenshot(page, 'takeover');
  await dialog.getByLabel('The region west is down').check();
  await button('Take over in east').click();
  await button('Done').click();
  await page.getByText('The scheduler is paused.').first().waitFor();
  await east.call('POST', '/v1/scheduler/resume');
  await page.goto(`${east.address}/ui/#/jobs/tick/show/ledger`);
  await page.getByText('May have run', { exact: true }).first().waitFor();
  await screenshot(page, 'may-have-run');
  await page
    .getByRole('listitem')
    .filter({ hasText: 'after a recovery' })
    .getByRole('button')
    .first()
    .click();
  expect(await dialog.getByLabel('Missed times only').isChecked()).toBe(false);
  await page.keyboard.press('Escape');
  await page.goto(`${east.address}/ui/#/runs`);
  await page.getByRole('button', { name: /^Catch up/ }).click();
  await button('Dismiss …').click();
  await screenshot(page, 'dismiss');
  await dialog.getByRole('button', { name: /^Dismiss \d+ time/ }).click();
  await page.getByText('Dismissed the times of 1 job.').waitFor();
  expect(JSON.stringify(await east.call('GET', '/v1/jobs/tick/ledger'))).toContain('dismissed_by');
  // The server closes its port during the takeover.
  await finish({ ...seen, faults: seen.faults.filter((fault) => !fault.includes('net::ERR_')) });
}, 120_000);
