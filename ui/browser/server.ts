// A dkron server of its own for each test file, in a directory that goes with it.
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { createInterface } from 'node:readline';
import { takeAddress } from './address';

// A process with an environment of its own needs these, or a sanitizer's report is lost.
export const SANITIZER_OPTIONS = { ASAN_OPTIONS: process.env.ASAN_OPTIONS };
export const BINARY =
  process.env.DKRON_BINARY ?? fileURLToPath(new URL('../../build/release/dkron', import.meta.url));
const START_MS = 30_000;
const ANY_PORTS = { http: 0, gossip: 0, rpc: 0 };
/** For a server that reopens its ports when it recovers or rejoins. No other test uses its address. */
export const FIXED_PORTS = { http: 18080, gossip: 18946, rpc: 16868 };

export class Server {
  address = '';
  /** Further flags for the next start. */
  flags: string[] = [];
  /** Sent with `call`. */
  token = '';
  private process?: ChildProcess;
  readonly directory = mkdtempSync(join(tmpdir(), 'dkron-ui-'));
  private ip = '';
  private port = 0;

  constructor(
    readonly name = 'node1',
    private readonly servers = 1,
    private readonly ports = ANY_PORTS,
  ) {}

  /** Resolves when the server answers; without `join` it waits for the others. */
  async start(peer?: Server): Promise<this> {
    this.ip ||= await takeAddress();
    const process = spawn(
      BINARY,
      [
        'agent',
        '--server',
        `--bootstrap-expect=${this.servers}`,
        `--node-name=${this.name}`,
        `--data-dir=${join(this.directory, 'data')}`,
        `--bind-addr=${this.ip}:${this.ports.gossip}`,
        `--advertise-addr=${this.ip}:${this.ports.gossip}`,
        `--http-addr=${this.ip}:${this.port || this.ports.http}`,
        `--rpc-port=${this.ports.rpc}`,
        '--enable-prometheus',
        '--profile=local',
        ...this.flags,
        ...(peer ? [`--retry-join=${peer.ip}:${await peer.gossipPort()}`] : []),
      ],
      { cwd: this.directory, stdio: ['ignore', 'ignore', 'pipe'] },
    );
    this.process = process;
    const log: string[] = [];
    await new Promise<void>((resolve, reject) => {
      const timer = setTimeout(
        () => reject(new Error(`the server does not answer:\n${log.join('\n')}`)),
        START_MS,
      );
      createInterface({ input: process.stderr! }).on('line', (line) => {
        log.push(line);
        const port = /Running HTTP server" address="?[^" ]*:(\d+)/.exec(line)?.[1];
        if (!port) return;
        this.port = Number(port);
        clearTimeout(timer);
        resolve();
      });
      process.on('error', reject);
    });
    this.address = `http://${this.ip}:${this.port}`;
    if (this.servers === 1) await this.leader();
    return this;
  }

  private async gossipPort(): Promise<number> {
    return this.ports.gossip || (await this.call('GET', '/v1/members'))[0].Port;
  }

  /** Creates the first management token, as soon as the cluster's version has tokens. */
  async bootstrapAcls(headers: Record<string, string> = {}) {
    for (const end = Date.now() + START_MS; !this.token; await pause(50)) {
      const response = await fetch(`${this.address}/v1/acl/bootstrap`, { method: 'POST', headers });
      if (response.ok) this.token = (await response.json()).secret;
      else if (Date.now() > end) throw new Error(await response.text());
    }
  }

  /** Waits until there is one. */
  async leader(): Promise<string> {
    for (const end = Date.now() + START_MS; Date.now() < end; await pause(50)) {
      const ready: { status: string; leader: string } = await (
        await fetch(`${this.address}/health/ready`)
      ).json();
      if (ready.status === 'ready') return ready.leader;
    }
    throw new Error('there is no leader');
  }

  async kill() {
    const process = this.process;
    if (!process || process.exitCode !== null || process.signalCode !== null) return;
    await new Promise((resolve) => {
      process.on('exit', resolve);
      process.kill('SIGKILL');
    });
  }

  /** Runs outlive their server, as they should. Those of tests have no reason to. */
  private async endRuns() {
    const ask = (method: string, path: string) =>
      fetch(this.address + path, { method, headers: this.headers(), signal: AbortSignal.timeout(2_000) });
    try {
      await ask('POST', '/v1/busy/cancel?all=true');
      for (const end = Date.now() + 2_000; Date.now() < end; await pause(50))
        if ((await (await ask('GET', '/v1/busy')).json()).length === 0) return;
    } catch {
      // It is gone already.
    }
  }

  async close() {
    await this.endRuns();
    await this.kill();
    rmSync(this.directory, { recursive: true, force: true });
  }

  private headers = (): Record<string, string> =>
    this.token ? { Authorization: `Bearer ${this.token}` } : {};

  async call(method: string, path: string, body?: unknown) {
    const response = await fetch(this.address + path, {
      method,
      headers: this.headers(),
      body: body === undefined ? undefined : JSON.stringify(body),
    });
    if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${await response.text()}`);
    return response.json();
  }

  set(name: string, command: string, more: object = {}) {
    return this.call('POST', '/v1/jobs', {
      name,
      schedule: '@manually',
      executor: 'shell',
      executor_config: { command, shell: 'true' },
      ...more,
    });
  }

  run = (name: string) => this.call('POST', `/v1/jobs/${name}/run?wait=true`);
}
