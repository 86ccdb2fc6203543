// What people do with jobs.
import { setTimeout as pause } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { checkLook, finish, openGroups } from './browser';
import { useServer } from './single';

const { server, open } = useServer();

test('a job is created, run, and its output is read as text', async () => {
  const seen = await open('/jobs');
  const { page } = seen;
  await page.getByRole('link', { name: 'Start with the example' }).click();
  await page.getByText('Runs on node1.').waitFor();
  expect(await page.getByLabel('Retries').count()).toBe(0);
  await page.getByLabel('Command').fill('echo "<b id=bad>hi</b>"; printf "\\033[31mred\\033[0m"');
  await page.getByLabel('Schedule', { exact: true }).fill('30 2 * * 1-5');
  await page.getByRole('button', { name: 'Convert to 0 30 2 * * 1-5' }).click();
  await page.getByText('At 02:30, on weekdays').waitFor();
  await page.getByRole('button', { name: 'Create job' }).click();
  await page.getByRole('heading', { name: 'hello' }).waitFor();

  await page.getByRole('button', { name: 'Run now' }).click();
  await page.getByLabel('Output').getByText('<b id=bad>hi</b>').waitFor();
  expect(await page.locator('#bad').count()).toBe(0);
  expect(await page.getByText('red', { exact: true }).getAttribute('class')).toBe('ansi-c1');
  expect(await server.call('GET', '/v1/jobs/hello')).toMatchObject({ tags: null, nodes: 1 });
  await page.getByRole('link', { name: 'Jobs', exact: true }).first().click();
  await page.getByRole('link', { name: 'Recent results. Success: 1' }).click();
  await page.getByRole('list', { name: 'Runs' }).getByText('Manual · node1').waitFor();
  await finish(seen);
});

test('the form leaves the defaults to the server, and the description is shown', async () => {
  const seen = await open('/jobs/create');
  const { page } = seen;
  await page.getByLabel('Name', { exact: true }).fill('safe');
  await page.getByLabel('Description').fill('Checks the shop');
  await page.getByLabel('Executor', { exact: true }).selectOption('http');
  await page.getByLabel('URL', { exact: true }).fill(`${server.address}/health`);
  await page.getByLabel('Schedule', { exact: true }).fill('@daily');
  await page.getByText('starts up to 12h late').waitFor();
  await page.getByRole('button', { name: 'Create job' }).click();
  await page.getByText('Checks the shop').waitFor();
  const safe = await server.call('GET', '/v1/jobs/safe');
  const plain = await server.call('POST', '/v1/jobs', {
    name: 'plain',
    description: 'Checks the shop',
    schedule: '@daily',
    executor: 'http',
    executor_config: { method: 'GET', url: `${server.address}/health` },
  });
  await server.call('DELETE', '/v1/jobs/plain');
  expect(safe).toEqual({ ...plain, id: 'safe', name: 'safe' });
  await page.getByText('the job and its steps wait within the missed-run window').waitFor();
  await page.getByRole('link', { name: 'Jobs', exact: true }).first().click();
  await page.getByRole('row').getByText('Checks the shop').waitFor();
  await finish(seen);
});

test('the form has a field for every setting that the server describes', async () => {
  const seen = await open('/jobs/create');
  const { page } = seen;
  await page.getByText('More settings').click();
  for (const { name, settings } of await server.call('GET', '/v1/executors')) {
    await page.getByLabel('Executor', { exact: true }).selectOption(name);
    for (const { label, secret } of settings) {
      const field = page.getByLabel(label, { exact: true });
      await field.waitFor();
      expect((await field.getAttribute('type')) === 'password').toBe(secret);
    }
  }
  await finish(seen);
});

test('a change is shown before it is saved, and outlives a reload', async () => {
  await server.set('nightly', 'true', { owner: 'ops', metadata: { team: 'web' } });
  const seen = await open('/jobs/nightly/show/settings');
  const { page } = seen;
  await page.getByLabel('Owner', { exact: true }).fill('platform');
  await page.reload();
  await page.getByText('Your unsaved changes were restored.').waitFor();
  await page.getByRole('button', { name: 'Review and save' }).click();
  await page.locator('.diff .removed', { hasText: '"owner": "ops"' }).waitFor();
  await page.locator('.diff .added', { hasText: '"owner": "platform"' }).waitFor();
  await page.getByRole('button', { name: 'Save', exact: true }).click();
  await page.getByText('nightly was saved.').waitFor();
  expect(await server.call('GET', '/v1/jobs/nightly')).toMatchObject({
    owner: 'platform',
    metadata: { team: 'web' },
  });
  await finish(seen);
});

test('what a job says of its failures, its news and its days is set in the form', async () => {
  await server.set('careful', 'true', { schedule: '0 0 7 * * *', retry: { jitter: 0.37 } });
  const seen = await open('/calendars');
  const { page } = seen;
  const save = async (name: string) => {
    await page.getByRole('button', { name: 'Save', exact: true }).click();
    await page.getByText(`${name} was saved.`).first().waitFor();
  };
  await page.getByRole('button', { name: 'New calendar' }).click();
  await page.getByLabel('Name', { exact: true }).fill('holidays');
  await page.getByLabel('Days', { exact: true }).fill('every day');
  await page.getByRole('button', { name: 'Save', exact: true }).click();
  await page.getByRole('alert').getByText('"every"').waitFor();
  const event = 'BEGIN:VEVENT\nDTSTART;VALUE=DATE:20901225\nEND:VEVENT';
  await page.getByLabel('Days', { exact: true }).fill(`BEGIN:VCALENDAR\n${event}\nEND:VCALENDAR\n`);
  await save('holidays');
  await page.getByText('2090-12-25').waitFor();
  await server.call('PUT', '/v1/calendars/old', { dates: ['2020-01-01'] });
  await page.reload();
  await page.getByRole('button', { name: 'old' }).click();
  await page.getByRole('button', { name: 'Delete', exact: true }).click();
  await page.getByRole('button', { name: 'Delete calendar' }).click();
  await page.getByText('old was deleted.').waitFor();

  await page.goto(`${server.address}/ui/#/jobs/careful/show/settings`);
  await openGroups(page, 'Calendars and dates', 'Concurrency and pool', 'Notifications and deadline');
  await page.getByRole('group', { name: 'Not on days in' }).getByLabel('holidays').check();
  await page.getByLabel('Retry on').fill('75, 100-120');
  await page.getByLabel('Initial delay').fill('30s');
  await page.getByLabel('Retry node').selectOption('Another node');
  await page.getByText('Limits', { exact: true }).click();
  await page.getByLabel('Maximum run time').fill('2h');
  await page.getByLabel('Concurrency', { exact: true }).selectOption('Replace: cancel the earlier run');
  await page.getByLabel('Success', { exact: true }).uncheck();
  await page.getByLabel('Late start').check();
  await page.getByLabel('Late after').fill('10m');
  await page.getByLabel('Disable the job').selectOption('After several failed runs in a row');
  await page.getByLabel('Expect a success within').fill('26h');
  await page.getByLabel('One node').check();
  await openGroups(page, 'Nodes');
  await page.getByLabel('Wait for a node').fill('5m');
  await page.getByRole('button', { name: 'Review and save' }).click();
  await save('careful');
  expect(await server.call('GET', '/v1/jobs/careful')).toMatchObject({
    not_on: ['holidays'],
    retry_on: ['75', '100-120'],
    retry_node: 'other',
    retry: { delay: '30s', jitter: 0.37 },
    max_run_time: '2h0m0s',
    concurrency: 'replace',
    notify_on: ['failure', 'missed', 'late'],
    late_after: '10m0s',
    disable_after_failures: 3,
    expect_success_within: '26h0m0s',
    wait_for_node: '5m0s',
    nodes: 1,
  });
  await finish(seen);
});

test('a job runs behind several others', async () => {
  await Promise.all(['left', 'right'].map((name) => server.set(name, 'true')));
  const seen = await open('/jobs/create');
  const { page } = seen;
  await page.getByLabel('Name', { exact: true }).fill('merge');
  await openGroups(page, 'Dependencies');
  await page.getByLabel('Parent job', { exact: true }).fill('left');
  await page.getByLabel('Parent job 2').fill('right');
  await page.getByLabel('Parents needed').selectOption('Any: run after each parent');
  await page.getByRole('button', { name: 'Create job' }).click();
  await page.getByRole('heading', { name: 'merge' }).waitFor();
  await page.getByText('This job runs after left or right.').waitFor();
  expect(await server.call('GET', '/v1/jobs/merge')).toMatchObject({
    parent_job: '',
    parents: ['left', 'right'],
    parents_needed: 'any',
  });
  await finish(seen);
});

test('what others save meanwhile is not taken back', async () => {
  const seen = await open('/jobs/nightly/show/settings');
  const { page } = seen;
  await page.getByLabel('Owner', { exact: true }).fill('me');
  await server.set('nightly', 'echo changed by somebody else', {
    owner: 'platform',
    metadata: { team: 'web' },
  });
  await page.getByRole('button', { name: 'Merge my changes' }).click();
  await page.getByRole('button', { name: 'Review and save' }).click();
  await page.getByRole('button', { name: 'Save', exact: true }).click();
  await page.getByText('nightly was saved.').waitFor();
  expect(await server.call('GET', '/v1/jobs/nightly')).toMatchObject({
    owner: 'me',
    executor_config: { command: 'echo changed by somebody else' },
  });
  await finish(seen);
});

test('a page that missed what others saved changes nothing', async () => {
  const seen = await open('/jobs/nightly/show/settings');
  const { page } = seen;
  await page.getByLabel('Owner', { exact: true }).fill('late');
  let isCutOff = true;
  await page.route('**/v1/jobs/nightly*', (route) =>
    isCutOff && route.request().method() === 'GET' ? route.abort() : route.continue(),
  );
  await server.set('nightly', 'echo again somebody else', { owner: 'first' });
  await page.getByRole('button', { name: 'Review and save' }).click();
  await page.getByRole('button', { name: 'Save', exact: true }).click();
  await page.getByText('Not saved: someone else changed this job.').waitFor();
  expect(await server.call('GET', '/v1/jobs/nightly')).toMatchObject({ owner: 'first' });
  isCutOff = false;
  await page.getByRole('button', { name: 'Merge my changes' }).click();
  await page.getByRole('button', { name: 'Review and save' }).click();
  await page.getByRole('button', { name: 'Save', exact: true }).click();
  await page.getByText('nightly was saved.').waitFor();
  expect(await server.call('GET', '/v1/jobs/nightly')).toMatchObject({
    owner: 'late',
    executor_config: { command: 'echo again somebody else' },
  });
  await page.close();
});

test('the history tells who changed what', async () => {
  await server.set('told', 'true', { owner: 'anna' });
  await server.set('told', 'true', { owner: 'ben' });
  const seen = await open('/jobs/told/show/history');
  const { page } = seen;
  await page.locator('.diff .removed', { hasText: '"owner": "anna"' }).waitFor();
  await page.locator('.diff .added', { hasText: '"owner": "ben"' }).waitFor();
  expect(await page.getByText('by 127.0.0.1').count()).toBe(2);
  await finish(seen);
});

test('a job that waits for its first retry says so, and the retries can be cancelled', async () => {
  await server.set('again', 'false', { retries: 3, retry: { delay: '10m' } });
  await server.call('POST', '/v1/jobs/again/run');
  const seen = await open('/jobs/again/show/executions?run=latest');
  const { page } = seen;
  await page.locator('.job-head').getByText('Waiting to retry').waitFor();
  await page.getByRole('button', { name: 'Cancel retries' }).click();
  await page.getByRole('button', { name: 'Cancel execution' }).click();
  await page.getByText('The execution is being canceled.').waitFor();
  await page.locator('.job-head').getByText('Canceled').waitFor();
  await finish(seen);
});

test('the overview of a running job follows its output, and cancels it', async () => {
  await server.set('counting', 'i=0; while :; do i=$((i+1)); echo "line $i"; sleep 0.05; done');
  await server.call('POST', '/v1/jobs/counting/run');
  const seen = await open('/jobs/counting/show');
  const { page } = seen;
  await page.getByLabel('Output').getByText('line 40', { exact: true }).waitFor();
  await page.getByRole('heading', { name: /^Running for \d/ }).waitFor();
  await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
  await page.getByRole('button', { name: 'Copy' }).click();
  await page.getByText('The output was copied.').waitFor();
  expect(await page.evaluate(() => navigator.clipboard.readText())).toMatch(/^line 1\nline 2\n/);
  await page.getByRole('button', { name: 'Cancel', exact: true }).click();
  await page.getByRole('button', { name: 'Cancel execution' }).click();
  await page.getByRole('link', { name: /^Canceled, / }).click();
  const run = page.getByRole('region', { name: 'Selected execution' });
  await run.getByText('Canceled', { exact: true }).waitFor();
  await run.getByText('127.0.0.1', { exact: true }).waitFor(); // By whom.
  await finish(seen);
});

test('all that runs on a node is cancelled together', async () => {
  for (const name of ['busy-a', 'busy-b']) {
    await server.set(name, 'sleep 600');
    await server.call('POST', `/v1/jobs/${name}/run`);
  }
  const seen = await open('/busy');
  const { page } = seen;
  await page.getByRole('link', { name: 'busy-b', exact: true }).waitFor();
  expect(page.url()).toContain('#/runs?show=running');
  await page.getByLabel('Filter jobs').fill('busy-a');
  await page.getByText('1 execution', { exact: true }).waitFor();
  await page.getByLabel('Filter jobs').fill('busy');
  await page.getByText('2 executions').waitFor();
  expect(await page.getByRole('button', { name: 'Cancel all on node1' }).count()).toBe(0);
  await page.getByLabel('Filter jobs').fill('');
  await page.getByRole('button', { name: 'Cancel all on node1' }).click();
  await page.getByRole('button', { name: 'Cancel runs' }).click();
  await page.getByText('No jobs are running.').waitFor();
  await finish(seen);
});

test('the attempts of a run stand together, and a long log is searched', async () => {
  await server.set('stubborn', 'echo Needle; seq 2 2500; echo needle; exit 3', {
    retries: 2,
    retry: { delay: '10ms' },
  });
  await server.run('stubborn');
  const seen = await open('/jobs/stubborn/show/timeline'); // A tab of earlier releases.
  const { page } = seen;
  await page.getByRole('listitem').filter({ hasText: 'node1, 3 attempts' }).click();
  await page.getByText('502 earlier lines').waitFor(); // The first line is the exit status.
  expect(await page.getByRole('navigation', { name: 'Attempts' }).getByRole('link').count()).toBe(3);
  await page.getByLabel('Search the log').fill('needle');
  await page.getByText('1 of 2 lines').waitFor();
  await page.locator('.chosen[data-line="2"] .found').waitFor();
  await page.keyboard.press('Enter');
  await page.locator('.chosen[data-line="2502"] .found').waitFor();
  await finish(seen);
});

test('one long line of output does not freeze the page', async () => {
  await server.set('minified', `yes '{"id":1234},' | head -n 20000 | tr -d '\\n'; echo end; exit 1`);
  await server.run('minified');
  const seen = await open('/jobs');
  const { page } = seen;
  const browser = await page.context().newCDPSession(page);
  await browser.send('Performance.enable', { timeDomain: 'threadTicks' }); // CPU time, not wall time.
  await page.getByRole('link', { name: 'minified', exact: true }).click();
  await page.locator('.excerpt', { hasNotText: 'head -n' }).waitFor();
  await page.getByRole('link', { name: /^Failed, / }).click();
  await page.getByLabel('Search the log').fill('end');
  await page.locator('.chosen .found').waitFor();
  const { metrics } = await browser.send('Performance.getMetrics');
  expect(metrics.find(({ name }) => name === 'TaskDuration')!.value).toBeLessThan(5);
  await finish(seen);
});

test('JSON that is not whole is kept, and what the server refuses is told', async () => {
  const seen = await open('/jobs/nightly/show/settings');
  const { page } = seen;
  await page.getByRole('button', { name: 'JSON' }).click();
  const editor = page.getByLabel('The job as JSON');
  await editor.fill('{ "schedule": ');
  await page.getByText('Invalid JSON').waitFor();
  expect(await page.getByRole('button', { name: 'Review and save' }).isDisabled()).toBe(true);
  await editor.fill('{ "retries": "3", "scheduel": "@daily" }');
  await page.getByText('retries must be an integer').waitFor();
  await page.getByText('scheduel is an unknown field').waitFor();
  await editor.fill('{ "schedule": "every day" }');
  await page.getByRole('button', { name: 'Review and save' }).click();
  await page.getByRole('button', { name: 'Save', exact: true }).click();
  await page.getByRole('alert').getByText('Job validation failed').waitFor();
  expect(await editor.inputValue()).toContain('every day');
  // Of other types than the form expects: it shows them all the same.
  await editor.fill(
    '{ "schedule": "@daily", "retry_on": 75, "late_after": null, "max_run_time": 5, "parents": "a" }',
  );
  await page.getByRole('button', { name: 'Form', exact: true }).click();
  await expect.poll(() => page.getByLabel('Maximum run time').inputValue()).toBe('5');
  await page.getByRole('button', { name: 'Discard', exact: true }).click();
  await page.getByRole('button', { name: 'Discard changes' }).click();
  await finish(seen);
});

test('the list is filtered, and many jobs are changed together', async () => {
  await Promise.all(
    ['bulk-a', 'bulk-b', 'bulk-c'].map((name) => server.set(name, 'exit 1', { owner: 'bulk' })),
  );
  await server.run('bulk-a');
  const seen = await open('/jobs');
  const { page } = seen;
  const rows = page.getByRole('link', { name: /^bulk-/ });
  await page.getByLabel('Filter jobs').fill('owner:bulk');
  await page.waitForURL(/owner/);
  await expect.poll(() => rows.count()).toBe(3);
  await page.getByRole('button', { name: /^Failed/ }).click();
  await expect.poll(() => rows.allTextContents()).toEqual(['bulk-a']);
  expect(page.url()).toContain('filter=');
  await page.getByRole('button', { name: /^All/ }).click();
  await expect.poll(() => rows.count()).toBe(3);

  await page.getByLabel('Select bulk-a').check();
  await page.getByRole('button', { name: 'Select all 3' }).click();
  await page.getByRole('button', { name: 'Disable', exact: true }).click();
  await page.getByRole('button', { name: 'Disable 3 jobs' }).click();
  await page.getByText('3 jobs were disabled.').waitFor();
  expect(await server.call('GET', '/v1/jobs?owner=bulk&disabled=true')).toHaveLength(3);

  await page.getByLabel('Select bulk-b').check();
  await page.getByRole('button', { name: 'Delete', exact: true }).click();
  await page.getByRole('button', { name: 'Delete this job' }).click();
  await page.getByText('1 job was deleted.').waitFor();
  await expect.poll(() => rows.allTextContents()).toEqual(['bulk-a', 'bulk-c']);
  await finish(seen);
});

test('a filter is saved under a name', async () => {
  const seen = await open('/jobs?filter={"owner":"bulk"}');
  const { page } = seen;
  expect(await page.getByLabel('Filter jobs').inputValue()).toBe('owner:bulk');
  await page.getByRole('button', { name: 'Save this filter' }).click();
  await page.getByLabel('Filter name').fill('mine');
  await page.keyboard.press('Enter');
  await page.getByRole('button', { name: /^All/ }).click();
  await page.getByLabel('Filter jobs').fill('');
  await page.waitForURL((url) => !url.hash.includes('owner'));
  await page.reload();
  await page.getByRole('button', { name: 'mine', exact: true }).click();
  await expect.poll(() => page.getByRole('link', { name: /^bulk-/ }).count()).toBe(2);
  await finish(seen);
});

test('a dialog gives the focus back, and what cannot be undone is not chosen at first', async () => {
  await server.set('precious', 'true');
  const seen = await open('/jobs/precious/show');
  const { page } = seen;
  const focused = () => page.evaluate(() => document.activeElement?.textContent?.trim());
  await page.getByRole('button', { name: 'More' }).click();
  await page.getByRole('menuitem', { name: 'Delete' }).click();
  await page.getByRole('dialog').waitFor();
  expect(await focused()).toBe('Back');
  await page.keyboard.press('Enter');
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  await page.getByRole('main').getByRole('link', { name: 'Runs', exact: true }).focus();
  await page.keyboard.press('Control+k');
  await page.getByRole('dialog').waitFor();
  await page.keyboard.press('Escape');
  await expect.poll(focused).toBe('Runs');
  expect(await server.call('GET', '/v1/jobs/precious')).toMatchObject({ name: 'precious' });
  await finish(seen);
});

test('a job is cloned', async () => {
  const seen = await open('/jobs/nightly/show');
  const { page } = seen;
  await page.getByRole('button', { name: 'More actions' }).click();
  await page.getByRole('menuitem', { name: 'Clone' }).click();
  await page.getByRole('button', { name: 'Create job' }).click();
  await page.getByRole('heading', { name: 'nightly-copy' }).waitFor();
  const [one, other] = await Promise.all(
    ['nightly', 'nightly-copy'].map((name) => server.call('GET', `/v1/jobs/${name}`)),
  );
  expect(other).toEqual({ ...one, id: 'nightly-copy', name: 'nightly-copy' });
  await finish(seen);
});

test('settings of the page hold, also after a reload', async () => {
  const seen = await open('/settings');
  const { page } = seen;
  const background = () => page.evaluate(() => getComputedStyle(document.documentElement).backgroundColor);
  const light = await background();
  await page.getByLabel('Dark', { exact: true }).check();
  await expect.poll(background).not.toBe(light);
  await page.getByLabel('Other', { exact: true }).check();
  await page.getByLabel('Time zone name').fill('Asia/Tokyo');
  await page.reload();
  await page.getByText(/Current time: .* GMT\+9/).waitFor();
  expect(await background()).not.toBe(light);
  await finish(seen);
});

test('a pause of changes is told on every page, and why nothing can be saved', async () => {
  const seen = await open('/cluster');
  const { page } = seen;
  await page.getByRole('button', { name: 'Turn on read-only mode' }).click();
  await page.getByRole('status').getByText('Read-only mode is on.').waitFor();
  await page.goto(`${server.address}/ui/#/jobs/create`);
  await page.getByLabel('Name', { exact: true }).fill('too-late');
  await page.getByRole('button', { name: 'Manual' }).click();
  await page.getByRole('button', { name: 'Create job' }).click();
  await page.getByRole('alert').getByText('New job submissions are currently paused').waitFor();
  await page.getByRole('link', { name: 'Turn off' }).click();
  await page.getByRole('button', { name: 'Turn off read-only mode' }).click();
  await page.getByText('Read-only mode is on.').waitFor({ state: 'detached' });
  await finish(seen);
});

test('a scheduled time shows its failure or why it did not run, and is backfilled', async () => {
  const job = { schedule: '* * * * * *', concurrency: 'forbid' };
  await server.set('slow', 'sleep 3.5; exit 1', { ...job, stop_on_failure: true });
  const seen = await open('/jobs/slow/show');
  const { page } = seen;
  await page.getByText('Disabled automatically:').waitFor();
  await page.goto(`${server.address}/ui/#/jobs/slow/show/ledger`); // A tab of earlier releases.
  const rows = page.getByRole('list', { name: 'Runs' }).getByRole('listitem');
  await rows.filter({ hasText: '· node1' }).getByText('Failed').first().waitFor();
  expect(await page.locator('.ledger .state-success').count()).toBe(0);

  await server.set('slow', 'sleep 600', { ...job, disabled: true });
  await rows
    .filter({ hasText: 'Another run was in progress' })
    .getByRole('button', { name: 'Backfill …' })
    .first()
    .click();
  await page.getByText(/^\d+ scheduled times? will run/).waitFor();
  await checkLook(page, 'backfill');
  await page.getByRole('button', { name: /^Start \d+ runs?$/ }).click();
  await page.getByText(/^0 of \d+ finished: 1 running/).waitFor();
  await rows.filter({ hasText: 'Launched by a backfill' }).getByText('Running').waitFor();
  await page.getByRole('button', { name: 'Cancel backfill …' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Cancel backfill' }).click();
  await page.getByRole('heading', { name: 'Backfill canceled' }).waitFor();
  await finish(seen);
});

test('the overview tells what lasts too long, and leads to what has just ended', async () => {
  await server.set('endless', 'sleep 600', { too_long_after: '1s', notify_on: ['too_long'] });
  await server.set('brief', 'echo done');
  const seen = await open('/');
  const { page } = seen;
  await page.getByText('Live', { exact: true }).waitFor();
  await server.call('POST', '/v1/jobs/endless/run');
  await page.getByText('Running too long').waitFor();
  await server.run('brief');
  const news = page.locator('section', { hasText: 'Recent events' });
  await news.getByRole('link', { name: 'brief' }).click();
  await page.waitForURL(/brief\/show\/executions\?run=/);
  await page.getByLabel('Output').getByText('done').waitFor();

  await page.goto(`${server.address}/ui/#/jobs/endless/show`);
  await page.getByRole('button', { name: 'More actions' }).click();
  await page.getByRole('menuitem', { name: 'Cancel all runs' }).click();
  await page.getByRole('button', { name: 'Cancel runs' }).click();
  await page.locator('.job-head').getByText('Canceled').waitFor();
  await finish(seen);
});

test('everything can be done by keyboard', async () => {
  const seen = await open('/');
  const { page } = seen;
  await page.getByRole('heading', { level: 1 }).waitFor();
  await page.keyboard.press('Control+k');
  await page.keyboard.type('nightly');
  await page
    .getByRole('option', { name: /^.*nightly/ })
    .first()
    .waitFor();
  await page.keyboard.press('Enter');
  await page.getByRole('heading', { name: 'nightly' }).waitFor();
  await page.keyboard.press('Control+k');
  await page.keyboard.type('jobs');
  await page.keyboard.press('Escape');
  expect(await page.getByRole('dialog').count()).toBe(0);

  await page.getByRole('link', { name: 'Jobs', exact: true }).first().click();
  await page.getByRole('link', { name: 'bulk-a' }).focus();
  await page.keyboard.press('ArrowDown');
  await expect.poll(() => page.evaluate(() => document.activeElement?.textContent)).toBe('bulk-c');
  await page.keyboard.press('Enter');
  await page.getByRole('heading', { name: 'bulk-c' }).waitFor();
  await finish(seen);
});

test('Enter in the palette waits for the results of the current text', async () => {
  await server.set('palette-early', 'true');
  await server.set('palette-wanted', 'true');
  const seen = await open('/');
  const { page } = seen;
  let respond = () => {};
  const mayRespond = new Promise<void>((resolve) => (respond = resolve));
  await page.route(/v1\/jobs\?.*palette-wanted/, (route) => mayRespond.then(() => route.continue()));
  await page.getByRole('heading', { level: 1 }).waitFor();
  await page.keyboard.press('Control+k');
  const search = page.getByRole('combobox', { name: 'Search jobs and commands' });
  await search.fill('run palette');
  await page.getByRole('option', { name: /palette-early/ }).waitFor();
  await search.fill('run palette-wanted');
  expect(await page.getByRole('option', { name: /palette-early/ }).count()).toBe(0);
  await page.keyboard.press('Enter');
  respond();
  await expect.poll(async () => (await server.call('GET', '/v1/jobs/palette-wanted')).success_count).toBe(1);
  expect(await server.call('GET', '/v1/jobs/palette-early/executions')).toEqual([]);
  await finish(seen);
});

test('what was due while no server ran stands under "Missed" and can be caught up', async () => {
  await server.set('hasty', 'true', { schedule: '* * * * * *', missed_runs: { policy: 'skip' } });
  await expect
    .poll(async () => (await server.call('GET', '/v1/jobs/hasty')).success_count)
    .toBeGreaterThan(0);
  await server.kill();
  await pause(3_000); // Due times pass.
  await server.start();
  const seen = await open('/');
  const { page } = seen;
  await page.getByRole('button', { name: 'Catch up …' }).click();
  await page.getByLabel('Select all').uncheck();
  await page.getByRole('checkbox', { name: /^hasty/ }).check();
  await page.getByLabel('Only the latest').check();
  await checkLook(page, 'catch-up');
  await page.getByRole('button', { name: 'Start 1 run' }).click();
  await page.getByText('1 job is catching up.').waitFor();
  expect(await server.call('GET', '/v1/jobs/hasty/backfill')).toMatchObject({ total: 1 });
  await page.getByRole('link', { name: 'Runs', exact: true }).click();
  await page.getByLabel('Outcome').selectOption('Missed');
  // The unfiltered rows stay until the filtered ones arrive.
  const missed = page.getByRole('row').filter({ hasText: 'Missed, with no catch-up run' });
  await missed.getByRole('link', { name: 'hasty' }).first().click();
  await page.getByRole('heading', { name: 'hasty' }).waitFor();
  await page.getByText('Missed, with no catch-up run').first().waitFor();
  await page.getByRole('link', { name: 'Jobs', exact: true }).first().click();
  await page.getByRole('button', { name: /^Missed/ }).click();
  await expect.poll(() => page.getByRole('table').getAttribute('aria-rowcount')).toBe('2');
  await page.getByRole('link', { name: 'hasty' }).waitFor();
  await finish(seen);
});
