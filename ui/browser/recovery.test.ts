// One of two servers is lost. The survivor is recovered, and the lost server returns fenced.
// Each test continues from the state that the previous one left.
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { checkLook, finish, launch, overflow, type Visit, visit } from './browser';
import { FIXED_PORTS, Server } from './server';

const [survivor, lost] = [new Server('server1', 2, FIXED_PORTS), new Server('server2', 2, FIXED_PORTS)];
const PHONE = { viewport: { width: 375, height: 812 } };
let browser: Browser;
let lostAt: string;

const open = (server: Server, route: string, options = {}) =>
  visit(browser, `${server.address}/ui/`, route, options);
const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });

/** The server closes its port on purpose, and the browser logs the requests that fail. */
const finishAfterRestart = (seen: Visit) =>
  finish({ ...seen, faults: seen.faults.filter((fault) => !fault.includes('net::ERR_')) });

beforeAll(async () => {
  [browser] = await Promise.all([launch(), survivor.start()]);
  await lost.start(survivor);
  await Promise.all([survivor.leader(), lost.leader()]);
  await survivor.set('report', 'true', { owner: '<img src=x>' });
  await survivor.set('failing', 'echo no luck; exit 1');
  await survivor.set('tick', 'true', { schedule: '* * * * * *' });
  await survivor.run('failing');
  // Both are first due after the loss, so that neither has a run in progress then.
  const soon = new Date(Date.now() + 5_000).toISOString();
  await survivor.set('failing', 'echo no luck; exit 1', { schedule: '* * * * * *', starts_at: soon });
  await survivor.set('once', 'true', { schedule: `@at ${soon}` });
  await lost.call('GET', '/v1/jobs/once?consistent=true');
  await lost.kill();
  lostAt = new Date().toISOString();
});
afterAll(async () => {
  await browser?.close();
  await Promise.all([survivor.close(), lost.close()]);
});

test('without a leader a phone shows what works, and disables the rest', async () => {
  const seen = await open(survivor, '/', PHONE);
  const { page } = seen;
  const attention = page.locator('.troubles');
  // The failing job is late as well, and is still listed only once.
  await attention.getByRole('link', { name: 'tick' }).waitFor();
  await expect
    .poll(() => survivor.call('GET', '/v1/jobs/failing?with_troubles=true'), { timeout: 30_000 })
    .toMatchObject({ troubles: ['failing', 'late'] });
  await page.reload();
  await attention.getByRole('link', { name: 'tick' }).waitFor();
  expect(await attention.getByRole('link', { name: 'failing' }).count()).toBe(1);
  for (const [route, ...names] of [
    ['/', 'Run failing again'],
    ['/jobs', 'New job'],
    ['/jobs/report/show/settings', 'Run now', 'Disable', 'Review and save'],
    ['/calendars', 'New calendar'],
    ['/cluster', 'Pause scheduler …', 'Turn on read-only mode', 'Import jobs', 'Drain server1'],
  ]) {
    await page.goto(`${survivor.address}/ui/#${route}`);
    for (const name of names) {
      expect(await button(page, name).getAttribute('title'), name).toMatch('the cluster has no leader');
      expect(await button(page, name).isDisabled(), name).toBe(true);
    }
    expect(await overflow(page), route).toBe(0);
  }
  const download = page.waitForEvent('download');
  await page.getByRole('link', { name: 'Download snapshot' }).click();
  await page.locator('input[accept*=snapshot]').setInputFiles(await (await download).path());
  await page.getByText('The snapshot is valid').waitFor();
  await finish(seen);
});

test('the survivor is recovered with a paused scheduler, which is then resumed', async () => {
  const seen = await open(survivor, '/cluster');
  const { page } = seen;
  const dialog = page.getByRole('dialog');
  await page.getByText('Start or reconnect the missing servers').waitFor();
  await button(page, 'Plan a recovery …').click();
  await dialog.getByText('Work that may have run does not start without your consent.').waitFor();
  const firstDue = () => dialog.locator('.entries li').first().innerText();
  expect(await firstDue()).toMatch(/^once One-off.*May have run, so it is owed/s);
  // The browser leaves out seconds that are zero.
  await dialog.getByLabel('The lost servers stopped at').fill(lostAt.slice(0, 19).replace(/:00$/, ''));
  await button(page, 'Update the plan').click();
  await expect.poll(firstDue).toMatch(/^once One-off.*Will run once/s);
  expect(await dialog.locator('dl').innerText()).toMatch(/Lost servers\s+server2.*server1.*Up to \d/s);
  expect(await button(page, 'Recover from server1').isDisabled()).toBe(true);
  await checkLook(page, 'recovery-plan');
  await dialog.getByLabel('Start with the scheduler paused').check();
  await dialog.getByLabel('permanently lost').check();
  await button(page, 'Recover from server1').click();
  await dialog.getByText('The cluster was recovered. The leader is server1.').waitFor();
  await button(page, 'Done').click();

  await page.getByText('The scheduler is paused.').waitFor();
  await page.goto(`${survivor.address}/ui/#/jobs/once/show/ledger`);
  await page.getByText('Waiting for the paused scheduler').waitFor();
  await button(page, 'Resume …').click();
  await dialog.getByText('Will run once').first().waitFor();
  await dialog.getByLabel('Skip all').check();
  await dialog.getByText('A one-off job that is skipped will never run.').waitFor();
  await checkLook(page, 'resume');
  await button(page, 'Resume scheduler').click();
  await page.locator('.ledger').getByText('The scheduler was paused').waitFor();
  await page.getByText('The scheduler is paused.').waitFor({ state: 'detached' });
  expect(await survivor.call('GET', '/v1/jobs/once/executions')).toEqual([]);
  await finishAfterRestart(seen);
});

test('the lost server returns fenced, gives back a job, and rejoins', async () => {
  await survivor.call('DELETE', '/v1/jobs/report');
  await survivor.set('newer', 'true');
  await lost.start(survivor);
  await expect.poll(() => survivor.call('GET', '/v1/recovery')).toMatchObject({ fenced_servers: [{}] });
  await expect.poll(() => lost.call('GET', '/v1/recovery')).toMatchObject({ fenced: true });
  const winner = await open(survivor, '/cluster');
  await winner.page.getByRole('status').getByText('server2 is fenced.').waitFor();
  await winner.page.getByText('Only on server2').waitFor();
  await button(winner.page, 'Forget …').waitFor();
  await finish(winner);

  const seen = await open(lost, '/');
  const { page } = seen;
  await page.getByRole('alert').getByText('This server is fenced.').waitFor();
  for (const [route, text] of [
    ['/jobs', 'report'],
    ['/jobs/failing/show/executions?run=latest', 'no luck'],
    ['/busy', 'this server is fenced:'],
    ['/cluster', 'Only on server2'],
  ] as const) {
    await page.goto(`${lost.address}/ui/#${route}`);
    await page.getByRole('main').getByText(text).first().waitFor();
  }
  await checkLook(page, 'fenced');
  await button(page, 'Undo the recovery …').click();
  await page.getByText('This plan undoes a recovery.').waitFor();
  await button(page, 'Back').click();
  await button(page, 'View report').click();
  await page.getByRole('dialog').getByText('<img src=x>').waitFor();
  await button(page, 'Close').click();

  expect(await page.getByRole('checkbox', { name: 'newer' }).isDisabled()).toBe(true);
  await page.getByRole('checkbox', { name: 'report' }).check();
  await button(page, 'Merge selected jobs …').click();
  await button(page, 'Merge 1 job').click();
  await page.getByText('Only on server2').waitFor({ state: 'detached' });
  expect((await survivor.call('GET', '/v1/jobs/report')).owner).toBe('<img src=x>');
  await button(page, 'Rejoin …').click();
  await button(page, 'Rejoin server2').click();
  await page.getByText('server2 has rejoined the cluster. The leader is server1.').waitFor();
  await page.getByText('This server is fenced.').first().waitFor({ state: 'detached' });
  await finishAfterRestart(seen);
});
