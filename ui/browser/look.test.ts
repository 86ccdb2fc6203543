// Each page in both themes and on a phone: accessible, and pictured for people to look at.
import { expect, test } from 'vitest';
import { finish, IS_SOAK, screenshot, violations } from './browser';
import { useServer } from './single';

const LONG = 'long-name-'.repeat(20);
const { server, open } = useServer(async (server) => {
  await server.set('import-prices', 'echo fetched 1204 prices', { schedule: '0 */5 * * * *', owner: 'shop' });
  await server.set('reindex', 'echo reindexed', { schedule: '', parent_job: 'import-prices' });
  await server.set('warm-cache', 'echo warm', { schedule: '', parent_job: 'reindex' });
  await server.set('backup-orders', 'true', {
    schedule: '0 30 2 * * *',
    timezone: 'Europe/Berlin',
    displayname: 'Backup of the orders',
    owner: 'platform',
    metadata: { tier: '1' },
  });
  await server.set(
    'send-invoices',
    'echo connecting; printf "\\033[31mERROR\\033[0m authentication failed\\n"; exit 1',
    { schedule: '0 0 * * * *', retries: 1, owner: 'billing' },
  );
  // Whatever people write has to fit, and is text.
  await server.set(LONG, 'seq 1 300; exit 3', {
    schedule: '0 1,3,7,19,23,29,31,37 1,5,7 1,5,9,20 1,2,7 1,3',
    displayname: `${'Without-any-space-'.repeat(9)}<img src=x>`,
    owner: 'x'.repeat(90),
    metadata: { ['k'.repeat(60)]: 'v'.repeat(300) },
  });
  await server.call('PUT', '/v1/calendars/holidays', {
    dates: ['2020-01-01', '2090-12-25', '2090-12-28..2090-12-31', '2091-01-01', '2091-04-06'],
  });
  await server.call('PUT', '/v1/calendars/month-ends', { dates: ['2090-01-31'] });
  await server.set('month-report', 'true', {
    schedule: '0 0 7 * * 1-5',
    not_on: ['holidays'],
    retries: 3,
    retry_on: ['75', 'timeout'],
    retry: { delay: '30s' },
    max_run_time: '2h',
    notify_on: ['failure', 'recovery', 'late', 'too_long'],
    late_after: '5m',
    too_long_after: '1h',
  });
  await server.set('merge-prices', 'true', { schedule: '', parents: ['reindex', 'warm-cache'] });
  await server.set('cleanup', 'true', { schedule: '@hourly', disabled: true });
  await server.set('overlapping', 'sleep 600', { schedule: '@every 1s', concurrency: 'forbid' });
  for (const name of ['import-prices', 'import-prices', 'import-prices', 'send-invoices', LONG])
    await server.run(name);
});

// What is there when the page is complete.
const PAGES: [string, string, string][] = [
  ['overview', '/', 'ERROR authentication failed'],
  ['jobs', '/jobs', 'Backup of the orders'],
  ['job', '/jobs/send-invoices/show', 'The last run failed'],
  ['long-names', `/jobs/${LONG}/show`, 'The last run failed'],
  ['run', '/jobs/send-invoices/show/executions?run=latest', 'authentication failed'],
  ['runs', '/jobs/overlapping/show/ledger', 'Another run was in progress'],
  ['all-runs', '/runs', 'By node'],
  ['pipeline', '/jobs/reindex/show/pipeline', 'Open run'],
  ['dependencies', '/jobs/reindex/show/dependencies', 'Dependencies and their current state'],
  ['history', '/jobs/send-invoices/show/history', 'Oldest stored version'],
  ['job-running', '/jobs/overlapping/show', 'No output yet.'],
  ['job-with-all', '/jobs/month-report/show/settings', 'Maximum run time'],
  ['job-with-parents', '/jobs/merge-prices/show/settings', 'Parents needed'],
  ['calendars', '/calendars', '2090-12-25'],
  ['new-job', '/jobs/create', 'Runs on node1.'],
  ['running', '/busy', 'Running for'],
  ['cluster', '/cluster', 'Usable:'],
  ['settings', '/settings', 'Keyboard shortcuts'],
];

const LOOKS = [
  ['light', { colorScheme: 'light' }],
  ['dark', { colorScheme: 'dark' }],
  ['phone', { colorScheme: 'light', viewport: { width: 390, height: 844 }, hasTouch: true }],
] as const;

test.each(LOOKS)(
  'every page, %s',
  async (kind, options) => {
    const seen = await open('/', { ...options, reducedMotion: 'reduce' });
    const found: string[] = [];
    for (const [index, [name, route, text]] of PAGES.entries()) {
      await seen.page.goto(`${server.address}/ui/#${route}`);
      await seen.page.getByText(text).first().waitFor();
      await screenshot(seen.page, `${name}-${kind}`);
      // The accessibility check is slow, so only the soak repeats it for each look of a page.
      if (IS_SOAK || LOOKS[index % LOOKS.length]![0] === kind)
        found.push(...(await violations(seen.page)).map((violation) => `${name}: ${violation}`));
      const excess = await seen.page.evaluate(() => document.documentElement.scrollWidth - window.innerWidth);
      if (excess > 0) found.push(`${name}: ${excess} pixels wider than its window`);
    }
    expect(found).toEqual([]);
    await finish(seen);
  },
  360_000,
);

test('what lies above the pages', async () => {
  const seen = await open('/jobs/send-invoices/show');
  const { page } = seen;
  await page.getByRole('button', { name: 'More actions' }).click();
  await page.getByRole('menuitem', { name: 'Run with inputs …' }).click();
  await page.getByRole('dialog').waitFor();
  await screenshot(page, 'run-with-parameters');
  expect(await violations(page)).toEqual([]);
  await page.keyboard.press('Escape');
  await page.goto(`${server.address}/ui/#/jobs/send-invoices/show/settings`);
  await page.getByRole('button', { name: 'JSON' }).click();
  await page.getByLabel('The job as JSON').fill('{"name": "send-invoices", "retries": "many", "colour": 1}');
  await page.locator('#json-faults li').first().waitFor();
  await screenshot(page, 'json-with-faults');
  expect(await violations(page)).toEqual([]);
  await page.goto(`${server.address}/ui/#/calendars`);
  await page.getByRole('button', { name: 'holidays' }).click();
  await page.getByRole('link', { name: 'month-report' }).waitFor();
  await screenshot(page, 'calendar');
  expect(await violations(page)).toEqual([]);
  await page.keyboard.press('Escape');
  await page.keyboard.press('/');
  await page.getByRole('option').first().waitFor();
  await screenshot(page, 'palette');
  expect(await violations(page)).toEqual([]);
  await finish(seen);
});
