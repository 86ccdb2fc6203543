// Two servers need each other. When one is gone, the page says so, and what to do.
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, test } from 'vitest';
import { checkLook, finish, launch, screenshot, visit } from './browser';
import { Server } from './server';

const [first, second] = [new Server('server1', 2), new Server('server2', 2)];
let browser: Browser;

beforeAll(async () => {
  browser = await launch();
  await first.start();
  await second.start(first);
  await Promise.all([first.leader(), second.leader()]);
});
afterAll(async () => {
  await browser?.close();
  await Promise.all([first.close(), second.close()]);
});

test('a change is seen at once on every server', async () => {
  const follower = (await first.leader()) === 'server1' ? second : first;
  const seen = await visit(browser, `${follower.address}/ui/`, '/jobs/create');
  await seen.page.getByLabel('Name', { exact: true }).fill('hello');
  await seen.page.getByRole('button', { name: 'Manual' }).click();
  await seen.page.getByRole('button', { name: 'Create job' }).click();
  await seen.page.getByRole('heading', { name: 'hello' }).waitFor();
  await seen.page.getByRole('button', { name: 'Disable' }).click();
  await seen.page.getByRole('button', { name: 'Enable' }).waitFor();
  await finish(seen);
});

test('without a leader the page names who is missing and the way back', async () => {
  const seen = await visit(browser, `${first.address}/ui/`, '/cluster');
  const { page } = seen;
  await page.getByText(/server[12] is the leader, 2 of 2 servers alive/).waitFor();
  await screenshot(page, 'two-servers');
  await second.kill();
  await page.getByText('No leader: no new runs can start.').waitFor();
  await page.getByText('Start or reconnect the missing servers, if possible').waitFor();
  await page.getByText('Issue: voter server2 is down').waitFor();
  await checkLook(page, 'no-leader');
  await page.getByRole('link', { name: 'Overview', exact: true }).click();
  await page
    .getByRole('heading', { level: 1, name: 'No leader: this server reaches no other node' })
    .waitFor();
  await page.getByText('this list may be incomplete').waitFor();
  await screenshot(page, 'no-leader-overview');

  // The missing server returns while the operator reads the plan.
  await page.getByRole('alert').getByRole('link', { name: 'What to do', exact: true }).click();
  await page.getByRole('button', { name: 'Plan a recovery …' }).click();
  await page.getByLabel('permanently lost').check();
  await second.start(first);
  await page.getByText('No leader: no new runs can start.').waitFor({ state: 'detached' });
  await page.getByRole('button', { name: 'Recover from server1' }).click();
  await page
    .getByRole('dialog')
    .getByText(/^recovery refused: .* nothing to recover$/)
    .waitFor();
  await finish(seen);
});
