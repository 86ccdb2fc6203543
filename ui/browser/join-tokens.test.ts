// Adding a node to a cluster with managed credentials.
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { takeAddress } from './address';
import { checkLook, finish } from './browser';
import { BINARY, SANITIZER_OPTIONS } from './server';
import { useServer } from './single';

const directory = mkdtempSync(join(tmpdir(), 'dkron-join-'));
afterAll(() => rmSync(directory, { recursive: true }));

const dkron = (...words: string[]) =>
  execFileSync(BINARY, words, {
    env: { ...SANITIZER_OPTIONS, HOME: directory },
    stdio: 'pipe',
    timeout: 30_000,
  });

dkron('tls', 'ca', 'create', `--dir=${directory}`);
writeFileSync(`${directory}/secrets.key`, randomBytes(32).toString('base64'), { mode: 0o600 });

const { server, open } = useServer(
  (started) => started.bootstrapAcls(),
  [
    `--credentials-dir=${directory}/credentials`,
    `--trusted-ca-file=${directory}/dkron-ca.pem`,
    `--ca-key-file=${directory}/dkron-ca-key.pem`,
    `--secrets-key-file=${directory}/secrets.key`,
    `--encrypt=${randomBytes(32).toString('base64')}`,
    '--disable-http-tls',
  ],
);

async function joinAs(name: string, token: string) {
  const address = `${await takeAddress()}:8946`;
  dkron(
    'join',
    token,
    '--no-start',
    `--node-name=${name}`,
    `--config-dir=${directory}/${name}`,
    `--data-dir=${directory}/${name}/data`,
    `--bind-addr=${address}`,
    `--advertise-addr=${address}`,
  );
}

test('the command is shown once, and adds nodes until its token is revoked', async () => {
  const seen = await open('/cluster');
  const { page } = seen;
  const button = (name: string) => page.getByRole('button', { name, exact: true });
  const field = (name: string) => page.getByRole('dialog').getByLabel(name, { exact: true });
  await page.getByLabel('Access token').fill(server.token);
  await page.keyboard.press('Enter');

  await button('Add a node').click();
  await field('Server').check();
  await page.getByText('gives full control').waitFor();
  await field('Agent').check();
  await button('Add').click();
  await field('Tags: name 1').fill('team');
  await field('Tags: value 1').fill('billing');
  await field('Uses').fill('0');
  expect(await button('Create join token').isDisabled()).toBe(true);
  await field('Uses').fill('2');
  await field('Expires after').fill('soon');
  await button('Create join token').click();
  await page.getByRole('dialog').getByRole('alert').getByText('ttl').waitFor();
  await checkLook(page, 'add-node');
  await field('Expires after').fill('30m');
  await button('Create join token').click();
  const token = /^sudo dkron join '(.+)'$/.exec(await field('Command').inputValue())![1]!;
  await checkLook(page, 'join-command');
  await button('Done').click();

  await joinAs('worker1', token);
  await page.getByRole('row', { name: 'agent team=billing 1 of 2' }).waitFor();
  await checkLook(page, 'join-tokens');
  expect(await page.content()).not.toContain(token);
  const [listed] = await server.call('GET', '/v1/join-tokens');
  expect(Date.parse(listed.expires_at) - Date.parse(listed.created_at)).toBe(30 * 60_000);

  await button(`Revoke ${listed.id}`).click();
  await button('Revoke token').click();
  await page.getByText('There are no join tokens.').waitFor();
  await expect(joinAs('worker2', token)).rejects.toThrow('revoked');

  await button('Add a node').click();
  await field('Server').check();
  await field('In a standby region').check();
  await field('Region').fill('west');
  await button('Create join token').click();
  expect(await field('Command').inputValue()).toMatch(/' --region='west' --federation-mode=passive$/);
  await finish(seen);
});
