// The groups of the job form, and the fields that depend on each other.
import type { Page } from 'playwright-core';
import { expect, test } from 'vitest';
import { checkLook, finish, openGroups } from './browser';
import { useServer } from './single';

const { server, open } = useServer();
const stored = (name: string) => server.call('GET', `/v1/jobs/${name}`);
const press = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click();
const openTitles = (page: Page) => page.locator('details[open] > summary > span').allTextContents();

async function save(page: Page) {
  await press(page, 'Review and save');
  await press(page, 'Save');
  await page.getByText('No changes.').waitFor();
}

test('a new job shows few fields, and a refused value does not stay hidden', async () => {
  const seen = await open('/jobs/create');
  const { page } = seen;
  await page.getByLabel('Command', { exact: true }).fill('true');
  expect(await page.locator('.job-form :is(input, select, textarea):visible').count()).toBe(9);
  await page.getByLabel('Name', { exact: true }).fill('few');
  await press(page, 'Every night');
  await page.getByText('After an outage, the latest missed run starts up to 12h late.').waitFor();
  expect(await openTitles(page)).toEqual([]);

  const limits = page.locator('summary', { hasText: 'Limits' }).filter({ hasText: 'Maximum run time' });
  await limits.press('Enter');
  await page.getByLabel('Maximum run time').waitFor();
  await page.keyboard.press('Tab');
  await page.keyboard.type('soon');
  await limits.press('Space');
  await limits.getByText('Has values').waitFor();
  await checkLook(page, 'form-new');
  await press(page, 'Create job');
  await page.getByRole('alert').getByText('max_run_time').waitFor();
  await page.getByLabel('Maximum run time').fill('1h');

  await openGroups(page, 'Missed runs and clock changes');
  await page.getByLabel('Missed-run policy').selectOption('skip');
  await page.getByLabel('Daylight saving time').selectOption('reference');
  await press(page, 'Create job');
  await page.getByRole('heading', { name: 'few' }).waitFor();
  expect(await stored('few')).not.toHaveProperty('on_no_node');
  expect(await stored('few')).toMatchObject({ max_run_time: '1h0m0s', dst_policy: 'reference' });
  await finish(seen);
});

test('an edit makes no choices of its own, and shows the notices of the server', async () => {
  await server.set('dump', `sh -c 'pg_dump shop | gzip' | wc`, { schedule: '0 30 2 * * *', owner: 'ops' });
  const before = await stored('dump');
  const seen = await open('/jobs/dump/show/settings');
  const { page } = seen;
  await page.getByLabel('Owner', { exact: true }).fill('shop');
  expect(await openTitles(page)).toEqual(['Owner and labels']);
  await save(page);
  await page.getByText(/^dump was saved\. Notice: .*pipefail/).waitFor();
  await checkLook(page, 'form-notice');
  expect(await stored('dump')).toEqual({ ...before, owner: 'shop' });
  await finish(seen);
});

test('a time moves off a closed day, and what no longer applies is dropped', async () => {
  const year = new Date().getUTCFullYear() + 1;
  await server.call('PUT', '/v1/calendars/holidays', { dates: [`${year}-01-01`] });
  await server.set('prepare', 'true');
  const schedule = '0 0 9 1 1 *';
  await server.set('pay', 'true', { schedule, timezone: 'UTC', not_on: ['holidays'] });
  const seen = await open('/jobs/pay/show/settings');
  const { page } = seen;
  await page.getByLabel('On a closed day').selectOption('next');
  await page.locator('.next-runs').getByText(`2 Jan ${year}`).waitFor();
  await openGroups(page, 'Missed runs and clock changes');
  await page.getByLabel('If no node is available').selectOption('wait');
  await checkLook(page, 'form-closed-day');
  await save(page);
  expect(await stored('pay')).toMatchObject({ on_closed: 'next', on_no_node: 'wait' });
  await page.getByRole('main').getByRole('link', { name: 'Overview' }).click();
  await page.locator('.facts').getByText('Run on the next open day').waitFor();

  await page.getByRole('link', { name: 'Edit', exact: true }).click();
  await page.getByRole('group', { name: 'Not on days in' }).getByLabel('holidays').uncheck();
  await openGroups(page, 'Dependencies');
  await page.getByLabel('Parent job', { exact: true }).fill('prepare');
  await save(page);
  const step = await stored('pay');
  expect([step.parent_job, step.on_closed, step.on_no_node]).toEqual(['prepare', undefined, undefined]);
  await finish(seen);
});
