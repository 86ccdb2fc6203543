// A list that is longer than anybody reads.
import { expect, test } from 'vitest';
import { finish, IS_SOAK } from './browser';
import { useServer } from './single';

// Measurements need an idle machine, so only `./dev soak` runs them.
const measurement = test.runIf(IS_SOAK);
const COUNT = IS_SOAK ? 100_000 : 16_000;
const nameOf = (i: number) => `job-${String(i).padStart(5, '0')}`;
const { open } = useServer((server) =>
  server.call(
    'POST',
    '/v1/restore',
    Array.from({ length: COUNT }, (_, i) => ({
      name: nameOf(i),
      schedule: '@hourly',
      executor: 'shell',
      executor_config: { command: 'true' },
    })),
  ),
);

test('only what is in sight is read and drawn', async () => {
  const seen = await open('/jobs');
  const { page } = seen;
  const ranges = new Set<number>(); // Their first rows.
  page.on('request', (request) => {
    const range = /_start=(\d+)&_end=(\d+)/.exec(request.url());
    if (range) ranges.add(Number(range[1]));
  });
  await page.getByRole('link', { name: 'job-00000' }).waitFor();
  await page.evaluate(() => window.scrollTo(0, document.body.scrollHeight));
  await page.getByRole('link', { name: nameOf(COUNT - 1) }).waitFor();
  expect(await page.getByRole('row').count()).toBeLessThan(60);
  expect([...ranges]).toContain(COUNT - 100);
  expect([...ranges].filter((first) => first > 1_000 && first < COUNT - 1_000)).toEqual([]);

  // Back from a job, the list is where it was.
  await page.getByRole('link', { name: nameOf(COUNT - 1) }).click();
  await page.getByRole('heading', { name: nameOf(COUNT - 1) }).waitFor();
  expect(await page.evaluate(() => window.scrollY)).toBe(0);
  await page.goBack();
  await page.getByRole('link', { name: nameOf(COUNT - 1) }).waitFor();

  await page.getByRole('button', { name: 'Job', exact: true }).click(); // The other way round.
  await page.getByRole('link', { name: nameOf(COUNT - 1) }).waitFor();
  await page.getByLabel('Filter jobs').fill('job-15');
  await expect.poll(() => page.getByRole('table').getAttribute('aria-rowcount')).toBe('1001');
  await page.getByRole('link', { name: 'job-15999' }).waitFor();
  await finish(seen);
});

measurement('the first jobs are there within a second', async () => {
  const seen = await open('/jobs');
  const { page } = seen;
  const firstRow = async () => {
    await page.reload({ waitUntil: 'commit' });
    const row = await page.waitForFunction(
      () => document.querySelector('[data-index="0"] a') && performance.now(),
    );
    return Number(await row.jsonValue());
  };
  await expect.poll(firstRow).toBeLessThan(1_000); // Other programs may take the machine for a moment.
  await finish(seen);
});

measurement('scrolling leaves time for 50 frames a second', async () => {
  const seen = await open('/jobs');
  const { page } = seen;
  await page.getByRole('link', { name: 'job-00000' }).waitFor();
  const devtools = await page.context().newCDPSession(page);
  await devtools.send('Performance.enable', { timeDomain: 'threadTicks' }); // What others use does not count.
  const worked = async () =>
    (await devtools.send('Performance.getMetrics')).metrics.find(({ name }) => name === 'TaskDuration')!
      .value;
  const frames = 50;
  const scroll = async (from: number) => {
    const before = await worked();
    await page.evaluate(
      async ([first, count]) => {
        for (let i = 1; i <= count; ++i) {
          await new Promise(requestAnimationFrame);
          window.scrollTo(0, (first + i) * 120);
        }
      },
      [from, frames] as const,
    );
    return ((await worked()) - before) / frames;
  };
  // A core that is shared takes longer for the same: the quickest of four stretches counts.
  const times = [await scroll(0), await scroll(50), await scroll(100), await scroll(150)];
  expect(Math.min(...times)).toBeLessThan(1 / 50);
  expect(await page.getByRole('link', { name: /^job-/ }).count()).toBeGreaterThan(15);
  await finish(seen);
});

test('the load to come is estimated from some of them', async () => {
  const seen = await open('/');
  const runs = `About ${COUNT.toLocaleString('en')} runs`;
  await seen.page
    .getByText(new RegExp(`${runs}, peak at \\d\\d:00 \\(estimated from 1,000 jobs\\)`))
    .waitFor();
  await finish(seen);
});
