// Single sign-on and JWTs, with two servers behind a load balancer that adds a path prefix.
import { execFile, spawn } from 'node:child_process';
import { createHmac, createPublicKey } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { checkLook, launch, visit } from './browser';
import { CLIENT, encodePart, IdentityProvider, logInAs, makeKey } from './identity';
import { type Proxy, startProxy } from './proxy';
import { BINARY, FIXED_PORTS, SANITIZER_OPTIONS, Server } from './server';

const provider = new IdentityProvider();
const [first, second] = [new Server('s1', 2, FIXED_PORTS), new Server('s2', 2, FIXED_PORTS)] as const;
let browser: Browser;
let proxy: Proxy;
let root = '';

beforeAll(async () => {
  proxy = await startProxy('', '/cron');
  proxy.targetOf = (path) => (path.includes('/oidc/callback') ? second : first).address;
  root = proxy.base.slice(0, -'/ui/'.length);
  await provider.start(`${root}/v1/auth/oidc/callback`);
  provider.isDown = true;
  const flags = [
    '--acl-enabled',
    `--oidc-issuer=${provider.issuer}`,
    `--oidc-client-id=${CLIENT.id}`,
    `--oidc-client-secret=${CLIENT.secret}`,
    `--oidc-redirect-url=${root}/v1/auth/oidc/callback`,
    '--oidc-policy-groups="admin:cn=ops,dc=example",readonly:developers',
  ];
  first.flags = second.flags = flags;
  [browser] = await Promise.all([launch(), first.start().then(() => second.start(first))]);
  await Promise.all([first.leader(), second.leader()]);
  await first.bootstrapAcls();
  await first.set('hello', 'true');
});
afterAll(async () => {
  await browser?.close();
  proxy.close();
  provider.close();
  await Promise.all([first.close(), second.close()]);
});

async function callWith(token: string) {
  const response = await fetch(`${root}/v1/jobs`, { headers: { Authorization: `Bearer ${token}` } });
  return `${response.status} ${await response.text()}`;
}

async function openLogin(route = '/') {
  const seen = await visit(browser, proxy.base, route);
  onTestFinished(() => seen.close());
  return seen.page;
}
const SIGN_ON = { name: 'Continue with single sign-on' };

test('while the provider is down, tokens work and JWTs are unavailable', async () => {
  onTestFinished(() => void (provider.isDown = false));
  expect(await callWith(first.token)).toMatch(/^200 /);
  expect(await callWith(provider.jwt())).toMatch(/^503 cannot use the identity provider/);
});

test('a login ends on the page where it began, and signing out revokes its session', async () => {
  const page = await openLogin('/jobs/hello/show');
  await page.getByRole('button', SIGN_ON).waitFor();
  await checkLook(page, 'single-sign-on');
  await page.getByRole('button', SIGN_ON).click();
  await logInAs(page, 'admin');
  await page.getByRole('button', { name: 'Run now' }).waitFor();
  const cookies = await page.context().cookies(proxy.base);
  expect(cookies).toMatchObject([
    { name: 'dkron_session', path: '/cron/', httpOnly: true, sameSite: 'Strict' },
  ]);
  await expect
    .poll(() => first.call('GET', '/v1/audit?kind=login&result=ok'))
    .toMatchObject([{ caller: 'user admin@example.com', action: 'GET /v1/auth/oidc/callback' }]);
  await page.getByRole('button', { name: 'Signed in as admin@example.com' }).click();
  await page.getByRole('button', { name: 'Sign out' }).click();
  await page.getByRole('button', SIGN_ON).waitFor();
  await expect.poll(() => callWith(cookies[0]!.value)).toMatch(/^401 /);
});

test('a user without a mapped group is told so', async () => {
  const page = await openLogin();
  await page.getByRole('button', SIGN_ON).click();
  await logInAs(page, 'guest');
  await page.getByText('guest@example.com has no group in the claim "groups" that is mapped').waitFor();
  expect(await page.context().cookies(proxy.base)).toEqual([]);
});

test('a login cannot be finished in a browser that did not start it', async () => {
  const elsewhere = await fetch(`${root}/v1/auth/oidc/start`, { redirect: 'manual' });
  const page = await openLogin();
  await page.goto(`${root}/v1/auth/oidc/start`);
  await page.goto(elsewhere.headers.get('Location')!);
  await logInAs(page, 'admin');
  await page.getByText('this login was not started in this browser').waitFor();
});

test('dkron login saves a token for one address, and dkron logout revokes it', async () => {
  const home = mkdtempSync(join(tmpdir(), 'dkron-login-'));
  const env = { ...SANITIZER_OPTIONS, HOME: home, DKRON_API_ADDR: root };
  const dkron = (...words: string[]) => promisify(execFile)(BINARY, words, { env });
  const login = spawn(BINARY, ['login', '--no-browser'], { env, stdio: ['ignore', 'pipe', 'inherit'] });
  onTestFinished(() => {
    login.kill();
    rmSync(home, { recursive: true });
  });
  let output = '';
  login.stdout.on('data', (part) => (output += part));
  const ended = once(login, 'close');
  await expect.poll(() => output).toMatch(/http\S+\n/);
  const page = await openLogin();
  await page.goto(/http\S+/.exec(output)![0]);
  await logInAs(page, 'dev');
  await page.getByText('You are logged in.').waitFor();
  expect(await ended).toEqual([0, null]);
  expect(output).toContain('Logged in as dev@example.com');

  const tokens = join(home, '.config/dkron/tokens');
  const file = join(tokens, readdirSync(tokens)[0]!);
  const secret = readFileSync(file, 'utf8').trim();
  expect(statSync(file).mode & 0o777).toBe(0o600);
  expect((await dkron('job', 'list')).stdout).toContain('hello');
  await expect(dkron('job', 'run', 'hello')).rejects.toThrow('permission denied: user dev@example.com');
  await expect(dkron('job', 'list', '--api-addr', first.address)).rejects.toThrow('authentication required');
  await dkron('logout');
  expect(readdirSync(tokens)).toEqual([]);
  await expect.poll(() => callWith(secret)).toMatch(/^401 /);
});

test('a JWT needs the right issuer, audience, algorithm and time', async () => {
  const key = makeKey();
  provider.useKeys([key]);
  expect(await callWith(provider.jwt())).toMatch(/^200 .*hello/);
  expect(await callWith(provider.jwt({ iss: 'https://other.example' }))).toMatch(/^401 .*issuer/);
  expect(await callWith(provider.jwt({ aud: 'other' }))).toMatch(/^401 .*audience/);
  expect(await callWith(provider.jwt({ exp: Date.now() / 1000 - 1 }))).toMatch(/^401 .*expired/);
  expect(await callWith(provider.jwt({ groups: ['x'] }))).toMatch(/^403 .*mapped to a policy/);
  const withAlgorithm = (alg: string) =>
    `${encodePart({ alg, kid: key.kid })}.${provider.jwt().split('.')[1]}`;
  const publicKey = createPublicKey(key.key).export({ type: 'spki', format: 'pem' });
  const mac = createHmac('sha256', publicKey).update(withAlgorithm('HS256')).digest('base64url');
  expect(await callWith(`${withAlgorithm('HS256')}.${mac}`)).toMatch(/^401 .*algorithm "HS256"/);
  expect(await callWith(`${withAlgorithm('none')}.`)).toMatch(/^401 .*algorithm "none"/);
});

test('after a key rotation, logins work and the withdrawn key does not', async () => {
  const ofOldKey = provider.jwt({ jti: 'never used' });
  provider.useKeys([makeKey()]);
  expect(await callWith(provider.jwt())).toMatch(/^200 /);
  expect(await callWith(ofOldKey)).toMatch(/^401 .*has no key/);
  const page = await openLogin();
  await page.getByRole('button', SIGN_ON).click();
  await logInAs(page, 'dev');
  await page.getByRole('button', { name: 'Signed in as dev@example.com' }).waitFor();
});

test('an address that keeps sending wrong codes no longer reaches the provider', async () => {
  const body = JSON.stringify({ code: 'wrong', code_verifier: 'A'.repeat(43) });
  const statuses = [];
  while (statuses.length < 60 && statuses.at(-1) !== 429)
    statuses.push((await fetch(`${first.address}/v1/auth/oidc/token`, { method: 'POST', body })).status);
  expect(new Set(statuses)).toEqual(new Set([401, 429]));
});

test('without a leader, an administrator signs in with a token and reaches the outage page', async () => {
  await second.kill();
  const page = await openLogin('/cluster');
  await expect.poll(async () => (await (await fetch(`${root}/health/ready`)).json()).leader).toBe('');
  await page.getByLabel('Access token').fill(first.token);
  await page.keyboard.press('Enter');
  await page.getByText('No leader: no new runs can start.').waitFor();
  await page.getByRole('heading', { name: 'Data on s1' }).waitFor();
});
