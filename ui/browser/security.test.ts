// Signing in, hidden controls and the security pages, on a server with ACLs.
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { afterAll, expect, test } from 'vitest';
import { checkLook, finish, screenshot } from './browser';
import { useServer } from './single';

const directory = mkdtempSync(join(tmpdir(), 'dkron-key-'));
const keyFile = join(directory, 'secrets.key');
writeFileSync(keyFile, randomBytes(32).toString('base64'), { mode: 0o600 });
afterAll(() => rmSync(directory, { recursive: true }));

const { server, open } = useServer(
  async (started) => {
    await started.bootstrapAcls({ Authorization: `Basic ${btoa('root:sesame')}` });
    for (const name of ['billing-run', 'billing-read', 'payroll']) await started.set(name, 'false');
    await started.run('billing-read');
  },
  [
    '--acl-enabled',
    '--username=root',
    '--password=sesame',
    `--secrets-key-file=${keyFile}`,
    '--executors-allow=all',
  ],
);

const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });
const field = (page: Page, name: string) => page.getByRole('dialog').getByLabel(name, { exact: true });

async function signIn(route: string, token = server.token) {
  const seen = await open(route);
  await seen.page.getByLabel('Access token').fill(token);
  await seen.page.keyboard.press('Enter');
  await seen.page.getByRole('button', { name: 'Signed in as' }).waitFor();
  return seen;
}

async function checkBothThemes(page: Page, name: string) {
  await checkLook(page, name);
  await page.emulateMedia({ colorScheme: 'dark' });
  await screenshot(page, `${name}-dark`);
  await page.emulateMedia({ colorScheme: 'light' });
}

test('a password creates a session, and the page returns to sign-in when that ends', async () => {
  const seen = await open('/jobs');
  const { page } = seen;
  await page.getByLabel('A password').check();
  await page.getByLabel('User name').fill('root');
  await page.getByLabel('Password', { exact: true }).fill('wrong');
  await button(page, 'Sign in').click();
  await page.getByText('Wrong user name or password.').waitFor();
  await checkBothThemes(page, 'sign-in-password');
  await page.getByLabel('Password', { exact: true }).fill('sesame');
  await button(page, 'Sign in').click();
  await page.getByText('Live', { exact: true }).waitFor();
  const session = (await server.call('GET', '/v1/acl/tokens')).find(
    (token: { session: boolean }) => token.session,
  );
  expect(Date.parse(session.expire_time) - Date.now()).toBeCloseTo(8 * 3_600_000, -6);
  await server.call('DELETE', `/v1/acl/tokens/${session.accessor}`);
  await page.getByText('Your session has ended.').waitFor();
  await finish(seen);
});

test('the cookie is Secure after a proxy has ended TLS, and takes no foreign attributes', async () => {
  const logIn = (path: string) =>
    fetch(`${server.address}/v1/auth/login`, {
      method: 'POST',
      headers: { 'X-Forwarded-Proto': 'https' },
      body: JSON.stringify({ token: server.token, path }),
    });
  expect((await logIn('/a/')).headers.get('Set-Cookie')).toMatch(
    /; Path=\/a\/; HttpOnly; SameSite=Strict; Secure$/,
  );
  expect((await logIn('/;Domain=example.com')).status).toBe(400);
});

test('a user with only job rules sees only what they may do, and is never denied', async () => {
  const job = {
    'billing-run': { capabilities: ['read', 'logs', 'run'] },
    'billing-read': { capabilities: ['read'] },
  };
  await server.call('PUT', '/v1/acl/policies/team', { job });
  const { secret } = await server.call('POST', '/v1/acl/tokens', { name: 'team', policies: ['team'] });
  const seen = await signIn('/', secret);
  const { page } = seen;
  await page.getByRole('heading', { name: '1 job is failing' }).waitFor();
  await screenshot(page, 'limited-overview');
  const stored = await page.evaluate(() => JSON.stringify([localStorage, sessionStorage, document.cookie]));
  expect(stored).not.toContain(secret);
  const places = page.getByRole('navigation', { name: 'Pages' }).getByRole('link');
  expect(await places.allTextContents()).toEqual([
    'Overview',
    'Jobs',
    'Pipelines',
    'Runs',
    'Alerts',
    'Settings',
  ]);
  await places.getByText('Pipelines').click();
  await page.getByText('There are no pipelines.').waitFor();
  await places.getByText('Jobs').click();
  await button(page, 'Run billing-run now').waitFor();
  expect(await page.getByRole('button', { name: /New job|More actions|Run billing-read/ }).count()).toBe(0);
  const recent = await page.request.get(`${server.address}/v1/recent-runs?job=billing-read&job=payroll`);
  expect(Object.keys(await recent.json())).toEqual(['billing-read']);
  await page.getByRole('link', { name: 'billing-read' }).click();
  await page.getByRole('heading', { name: 'Definition' }).waitFor();
  const tabs = page.getByRole('navigation', { name: 'Job sections' }).getByRole('link');
  expect(await tabs.allTextContents()).toEqual(['Overview', 'Runs', 'History']);
  await tabs.getByText('Runs').click();
  await page.getByText('This job has not run yet.').waitFor();
  expect(await page.locator('.job-actions button, [role=alert]').count()).toBe(0);
  await places.getByText('Runs').click();
  await page.getByRole('table').getByText('billing-read').waitFor();
  await page.getByRole('link', { name: 'Running now' }).click();
  await page.getByText('No jobs are running.').waitFor();
  await page.goto(`${server.address}/ui/#/jobs/billing-read/show/dependencies`);
  await page.getByText('This job has no parent or dependent jobs.').waitFor();
  expect(await server.call('GET', '/v1/audit?result=denied&caller=team')).toEqual([]);

  await places.getByText('Pipelines').click();
  await page.getByText('There are no pipelines.').waitFor();
  await places.getByText('Jobs').click();
  await button(page, 'Run billing-run now').waitFor();
  await server.call('PUT', '/v1/acl/policies/team', { job: { 'billing-*': { capabilities: ['read'] } } });
  await button(page, 'Run billing-run now').click();
  await page.getByText('billing-run was not started: permission denied').waitFor();
  await button(page, 'Signed in as team').waitFor();
  await finish(seen);
});

test('an administrator writes a policy, issues a token for it and revokes the token', async () => {
  const seen = await signIn('/security/policies');
  const { page } = seen;
  await button(page, 'New policy').click();
  await field(page, 'Name').fill('deploy');
  await field(page, 'Rules').fill('{"job": {"a": {"capabilities": ["fly"]}}}');
  await button(page, 'Save').click();
  await page.getByRole('alert').getByText('invalid policy').waitFor();
  await field(page, 'Rules').fill('{"job": {"*": {"capabilities": ["read"], "executors": ["http"]}}}');
  await button(page, 'Save').click();
  await page.getByText('Saved with a warning').waitFor();
  await checkBothThemes(page, 'policy');
  await button(page, 'Back').click();

  await page.getByRole('link', { name: 'Tokens' }).click();
  await button(page, 'New token').click();
  await field(page, 'Name').fill('ci');
  await field(page, 'deploy').check();
  await screenshot(page, 'new-token');
  await button(page, 'Create token').click();
  const secret = await field(page, 'Secret').inputValue();
  const status = async () =>
    (await fetch(`${server.address}/v1/jobs`, { headers: { 'X-Dkron-Token': secret } })).status;
  expect(await status()).toBe(200);
  await button(page, 'Done').click();
  await button(page, 'Revoke ci').waitFor();
  expect(await page.content()).not.toContain(secret);
  await checkBothThemes(page, 'tokens');
  await button(page, 'Revoke ci').click();
  await button(page, 'Revoke token').click();
  await page.getByText('ci was revoked.').waitFor();
  expect(await status()).toBe(401);
  await finish(seen);
});

test('a secret is set on its page and given to a job in the form', async () => {
  await server.set('db', 'echo ${#ONE} ${#TWO}', { secrets: { env: { ONE: 'db/password' } } });
  const seen = await signIn('/security/secrets');
  const { page } = seen;
  await button(page, 'New secret').click();
  await field(page, 'Name').fill('db/password');
  await field(page, 'Value').fill('correct horse');
  await button(page, 'Save').click();
  await button(page, 'Replace db/password').waitFor();
  await checkBothThemes(page, 'secrets');
  await page.goto(`${server.address}/ui/#/jobs/db/show/settings`);
  await page.getByRole('group', { name: 'Secret variables' }).getByRole('button', { name: 'Add' }).click();
  await page.getByLabel('Secret variables: name 2').fill('TWO');
  await page.getByLabel('Secret variables: value 2').fill('db/password');
  await screenshot(page, 'job-secrets');
  await button(page, 'Review and save').click();
  await button(page, 'Save').click();
  await page.getByText('No changes.').waitFor();
  await server.run('db');
  expect(await server.call('GET', '/v1/jobs/db/executions')).toMatchObject([{ output: '13 13\n' }]);
  await finish(seen);
});

test('the audit log is filtered, and shows older records on request', async () => {
  for (let i = 0; i < 105; ++i) await server.call('POST', '/v1/jobs/payroll/toggle');
  const seen = await signIn('/security/audit');
  const { page } = seen;
  await page.getByLabel('Result').selectOption('denied');
  await page.getByText('wrong user name or password').waitFor();
  await checkBothThemes(page, 'audit');
  await page.getByLabel('Result').selectOption('');
  await page.getByLabel('Target').fill('payroll');
  await expect.poll(() => page.locator('tbody tr', { hasText: 'payroll/toggle' }).count()).toBe(100);
  await button(page, 'Show older records').click();
  await expect.poll(() => page.locator('tbody tr', { hasText: 'payroll/toggle' }).count()).toBe(105);
  await finish(seen);
});

test('a new job starts with the node tags that the policy requires', async () => {
  const job = { 'web-*': { capabilities: ['read', 'write'], tags: { team: 'web' } } };
  await server.call('PUT', '/v1/acl/policies/web', { job });
  const { secret } = await server.call('POST', '/v1/acl/tokens', { name: 'web', policies: ['web'] });
  const seen = await signIn('/jobs/create', secret);
  const value = seen.page.getByLabel('Node tags: value 1');
  expect(await value.inputValue()).toBe('web');
  await value.fill('billing');
  await seen.page.getByText('Your permissions require these node tags: team=web.').waitFor();
  await finish(seen);
});
