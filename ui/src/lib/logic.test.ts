// What the pages conclude from the server's answers.
import { expect, test } from 'vitest';
import type { Execution, Job, Member } from '../api/types';
import { staleKeys } from '../api/live';
import { csvCell } from '../parts/export';
import { diffLines } from './diff';
import { calendarBody, daysAhead } from './days';
import { type Draft, newsOf, parseDraft, rebase, toText, withNews, withParents, writtenPart } from './draft';
import { collectGraph } from './graph';
import { estimateLoad, MINUTE } from './load';
import { parseMetrics } from './metrics';
import { describePeer } from './peers';
import { endedBadly, groupRuns, jobState } from './status';
import { matchingNodes } from './targets';
import { formatDuration, formatRelative, fromInput, instantIn, ZERO_TIME } from './time';
import { describeParents, parentsOf } from './words';

const job = (change: Partial<Job>): Job => ({
  name: 'a',
  displayname: '',
  timezone: 'UTC',
  schedule: '@hourly',
  owner: '',
  owner_email: '',
  success_count: 0,
  error_count: 0,
  last_success: null,
  last_error: null,
  disabled: false,
  tags: null,
  metadata: null,
  retries: 0,
  dependent_jobs: null,
  parent_job: '',
  processors: {},
  concurrency: 'allow',
  executor: 'shell',
  executor_config: null,
  status: '',
  next: ZERO_TIME,
  ephemeral: false,
  starts_at: null,
  expires_at: null,
  ...change,
});
const run = (change: Partial<Execution>): Execution => ({
  id: '1-n',
  job_name: 'a',
  started_at: '2026-01-01T00:00:00Z',
  finished_at: '2026-01-01T00:00:01Z',
  success: true,
  node_name: 'n',
  group_id: '1',
  attempt: 1,
  ...change,
});

test('the state of a job is the most urgent thing known about it', () => {
  const now = Date.parse('2026-01-01T00:00:00Z');
  const late = job({ status: 'success', next: '2025-12-31T23:59:00Z' });
  const missed = {
    outcome: {
      scheduled_at: '',
      until: '',
      count: 1,
      outcome: 'missed',
      reason: 'overload',
      group: null,
      blocked_by: null,
    } as const,
  };
  expect(jobState(late, { now })).toBe('late');
  expect(jobState(late, { now, isRunning: true })).toBe('running');
  expect(jobState({ ...late, disabled: true }, { now })).toBe('disabled');
  expect(jobState(job({ status: 'success' }), { now, ...missed })).toBe('missed');
  expect(jobState(job({ status: 'failed' }), { now, last: run({ success: false, lost: true }) })).toBe(
    'lost',
  );
  expect(
    jobState(job({ status: 'failed' }), { now, last: run({ success: false, status: 'cancelled' }) }),
  ).toBe('cancelled');
  expect(jobState(job({ status: 'partially_failed' }), { now })).toBe('partial');
  expect(jobState(job({}), { now })).toBe('new');
});

test('a job with several troubles shows the one that the server ranks first', () => {
  const now = Date.parse('2026-01-01T00:00:00Z');
  const late = { status: 'failed', next: '2025-12-31T23:59:00Z' } as const;
  expect(jobState(job({ ...late, troubles: ['failing', 'late'] }), { now })).toBe('failed');
  expect(jobState(job({ ...late, troubles: ['deadline_missed', 'failing'] }), { now })).toBe('breached');
  expect(jobState(job({ status: 'success', troubles: ['hung'] }), { now, isRunning: true })).toBe('hung');
  expect(jobState(job({ status: 'success', blocked_by: 'a' }), { now })).toBe('blocked');
});

test('a run is as good as the last attempt of each node', () => {
  const failed = run({ id: '1', success: false });
  const retried = run({ id: '2', attempt: 2, started_at: '2026-01-01T00:00:02Z' });
  const other = run({ id: '3', node_name: 'm', success: false });
  expect(groupRuns([failed]).map((one) => one.state)).toEqual(['failed']);
  expect(groupRuns([retried, failed]).map((one) => one.state)).toEqual(['success']);
  expect(groupRuns([retried, failed, other]).map((one) => one.state)).toEqual(['partial']);
  expect(
    groupRuns([
      failed,
      run({ id: '4', group_id: '2', finished_at: ZERO_TIME, started_at: '2026-01-02T00:00:00Z' }),
    ]).map((one) => one.state),
  ).toEqual(['running', 'failed']);
});

test('the load of the next minutes follows the schedules', () => {
  const from = Date.parse('2026-01-01T09:58:00Z');
  const next = '2026-01-01T09:58:30Z';
  const load = (change: Partial<Job>) => estimateLoad([job({ next, ...change })], 10, from, 4);
  expect(load({ schedule: '@hourly' })).toEqual([0, 0, 10, 0]);
  expect(load({ schedule: '@every 30s' })).toEqual([10, 20, 20, 20]);
  expect(load({ schedule: '*/20 * * * * *' })).toEqual([30, 30, 30, 30]);
  expect(load({ schedule: '0 0 11 * * *', timezone: 'Europe/Berlin' })).toEqual([0, 0, 10, 0]);
  expect(load({ schedule: '@at 2026-01-01T09:58:30Z' })).toEqual([10, 0, 0, 0]);
  expect(load({ schedule: '@hourly', disabled: true })).toEqual([0, 0, 0, 0]);
  expect(load({ schedule: '@manually', next: ZERO_TIME })).toEqual([0, 0, 0, 0]);
  expect(from % MINUTE).toBe(0);
});

test('the graph has parents, siblings and dependents, and ends at loops', async () => {
  const jobs = [
    job({ name: 'root', dependent_jobs: ['a', 'sibling'] }),
    job({ name: 'a', parent_job: 'root', dependent_jobs: ['child'] }),
    job({ name: 'sibling', parent_job: 'root' }),
    job({ name: 'child', parent_job: 'a', dependent_jobs: ['a', 'gone'] }),
  ];
  const graph = await collectGraph(jobs[1]!, async (names) => jobs.filter((one) => names.includes(one.name)));
  expect(Object.fromEntries(graph.nodes.map((node) => [node.name, node.level]))).toEqual({
    root: -1,
    a: 0,
    sibling: 0,
    child: 1,
    gone: 2,
  });
  expect(graph.edges).toContainEqual({ from: 'child', to: 'a' });
  expect(graph.isCut).toBe(false);
});

test('the graph has all parents of a job', async () => {
  const jobs = [
    job({ name: 'fetch', dependent_jobs: ['left', 'right'] }),
    job({ name: 'left', parent_job: 'fetch', dependent_jobs: ['merge'] }),
    job({ name: 'right', parent_job: 'fetch', dependent_jobs: ['merge', 'beside'] }),
    job({ name: 'beside', parent_job: 'right' }),
    job({ name: 'merge', parents: ['left', 'right'] }),
  ];
  const graph = await collectGraph(jobs[4]!, async (names) => jobs.filter((one) => names.includes(one.name)));
  expect(Object.fromEntries(graph.nodes.map((node) => [node.name, node.level]))).toEqual({
    fetch: -2,
    left: -1,
    right: -1,
    merge: 0,
    beside: 0,
  });
  expect(graph.edges.map(({ from, to }) => `${from} ${to}`).sort()).toEqual([
    'fetch left',
    'fetch right',
    'left merge',
    'right beside',
    'right merge',
  ]);
});

test('a job stands behind the last of those that lead to it', async () => {
  const jobs = [
    job({ name: 'a', dependent_jobs: ['b', 'c'] }),
    job({ name: 'b', parent_job: 'a', dependent_jobs: ['c'] }),
    job({ name: 'c', parents: ['a', 'b'] }),
  ];
  const read = async (names: string[]) => jobs.filter((one) => names.includes(one.name));
  for (const start of jobs) {
    const graph = await collectGraph(start, read);
    const levels = graph.nodes.sort((x, y) => x.level - y.level).map((node) => node.name);
    expect(levels.join('')).toBe('abc');
    expect(new Set(graph.nodes.map((node) => node.level)).size).toBe(3);
    expect(graph.edges).toHaveLength(3);
  }
});

test('tags choose the nodes that a run goes to', () => {
  const member = (Name: string, Tags: Record<string, string>, statusText = 'alive') =>
    ({ Name, Tags, statusText }) as unknown as Member;
  const members = [
    member('n1', { dc: 'eu' }),
    member('n2', { dc: 'eu' }),
    member('n3', { dc: 'us' }),
    member('n4', { dc: 'eu' }, 'failed'),
  ];
  expect(matchingNodes(members, {})).toEqual({ nodes: ['n1', 'n2', 'n3'], count: 3 });
  expect(matchingNodes(members, { dc: 'eu' })).toEqual({ nodes: ['n1', 'n2'], count: 2 });
  expect(matchingNodes(members, { dc: 'eu:1' })).toEqual({ nodes: ['n1', 'n2'], count: 1 });
  expect(matchingNodes([member('n5', { region: 'far' })], {}, 'global').nodes).toEqual([]);
  expect(matchingNodes(members, { gpu: 'yes' })).toEqual({ nodes: [], count: 0 });
});

test('a draft is what people write, in one order', () => {
  const text = toText(
    writtenPart(
      job({ owner: 'ops', executor_config: { b: '2', a: '1' }, success_count: 3, status: 'failed' }),
    ),
  );
  expect(text).not.toMatch(/success_count|status|next/);
  expect(text.indexOf('"a"')).toBeLessThan(text.indexOf('"b"'));
  expect(parseDraft(text)).toEqual({ draft: expect.objectContaining({ name: 'a', owner: 'ops' }) });
  for (const broken of ['{', '[]', 'null', '3']) expect(parseDraft(broken)).toHaveProperty('error');
});

test('members that the page does not know are kept', () => {
  const known = writtenPart({ ...job({}), later: { x: 1 } } as Job);
  expect(JSON.parse(toText(known))).toHaveProperty('later', { x: 1 });
});

test('of what people are told is each end until they choose', () => {
  const draft = (change: Partial<Draft>): Draft => ({ name: 'a', ...change });
  expect(newsOf(draft({}))).toEqual(['success', 'failure', 'missed']);
  expect(newsOf(draft({ metadata: { notify: 'failure' } }))).toEqual(['failure', 'missed']);
  expect(newsOf(draft({ notify_on: ['none'] }))).toEqual([]);
  expect(withNews(draft({}), ['failure', 'missed', 'success'])).toEqual({});
  expect(withNews(draft({}), ['success', 'failure'])).toEqual({ notify_on: ['success', 'failure'] });
  expect(withNews(draft({}), [])).toEqual({ notify_on: ['none'] });
  expect(withNews(draft({}), ['failure', 'late'])).toEqual({
    notify_on: ['failure', 'late'],
    late_after: '5m',
  });
  expect(withNews(draft({ too_long_after: '2h', late_after: '1m' }), ['too_long'])).toEqual({
    notify_on: ['too_long'],
    too_long_after: '2h',
  });
});

test('one parent is written as the original does, several as a list', () => {
  for (const names of [[], ['a'], ['a', 'b']]) expect(parentsOf(withParents(names))).toEqual(names);
  expect(withParents(['a'])).toEqual({ parent_job: 'a' });
  expect(withParents(['a', 'b'])).toEqual({ parent_job: '', parents: ['a', 'b'] });
  expect(describeParents(job({ parents: ['a', 'b', 'c'] }))).toBe('a, b and c');
  expect(describeParents(job({ parents: ['a', 'b'], parents_needed: 'any' }))).toBe('a or b');
});

test('the days of a calendar are a list or an iCalendar text', () => {
  expect(calendarBody(' 2026-12-25\n2026-12-28..2026-12-31, 2027-01-01\n').body).toEqual({
    dates: ['2026-12-25', '2026-12-28..2026-12-31', '2027-01-01'],
  });
  const text = 'BEGIN:VCALENDAR\nEND:VCALENDAR\n';
  expect(calendarBody(text)).toEqual({ body: text, type: 'text/calendar' });
  const dates = ['2026-12-25', '2026-12-28..2026-12-31', '2027-01-01'];
  expect(daysAhead(dates, new Date('2026-12-30T12:00:00Z'))).toEqual([
    '2026-12-28 to 2026-12-31',
    '2027-01-01',
  ]);
});

test('changes go on top of those that others made meanwhile', () => {
  const base = { owner: 'a', retries: 1, config: { command: 'x', cwd: '/' }, gone: 1 };
  const mine = { owner: 'b', retries: 1, config: { command: 'y', cwd: '/' } };
  const theirs = {
    owner: 'a',
    retries: 5,
    config: { command: 'x', cwd: '/tmp', env: 'E=1' },
    gone: 1,
    later: true,
  };
  expect(rebase(base, mine, theirs)).toEqual({
    owner: 'b',
    retries: 5,
    config: { command: 'y', cwd: '/tmp', env: 'E=1' },
    later: true,
  });
});

test('a diff has the lines that changed', () => {
  expect(diffLines('a\nb\nc', 'a\nx\nc\nd').map((line) => `${line.kind} ${line.text}`)).toEqual([
    'same a',
    'removed b',
    'added x',
    'same c',
    'added d',
  ]);
  expect(diffLines('a', 'a')).toEqual([{ kind: 'same', text: 'a' }]);
});

test('metrics are read with their labels', () => {
  const metrics = parseMetrics(
    '# HELP x\nx{a="1"} 2\nx{a="2"} 3\nlag_count 10\nlag_bucket{le="0.1"} 9\nlag_bucket{le="+Inf"} 10\n',
  );
  expect(metrics.sum('x')).toBe(5);
  expect(metrics.sum('y')).toBeUndefined();
  expect(metrics.by('x', 'a')).toEqual(
    new Map([
      ['1', 2],
      ['2', 3],
    ]),
  );
  expect(metrics.quantile('lag', 0.9)).toBe(0.1);
  expect(metrics.quantile('lag', 0.99)).toBe(Infinity);
});

test('a table for spreadsheets has no formulas in it', () => {
  expect(csvCell('=cmd()')).toBe("'=cmd()");
  expect(csvCell(-3)).toBe('-3');
  expect(csvCell('a,"b"')).toBe('"a,""b"""');
  expect(csvCell(null)).toBe('');
});

test('times are told as people do', () => {
  expect([850, 4_200, 60_000, 200_000, 7_500_000, 273_600_000].map(formatDuration)).toEqual([
    '850 ms',
    '4.2 s',
    '1 min',
    '3 min 20 s',
    '2 h 5 min',
    '3 d 4 h',
  ]);
  const now = Date.parse('2026-01-01T00:00:00Z');
  expect(formatRelative('2026-01-01T00:05:10Z', now)).toBe('in 5 min');
  expect(formatRelative('2025-12-30T23:00:00Z', now)).toBe('1 d ago');
  expect(fromInput('2026-01-01T10:00')).toBe('2026-01-01T10:00:00Z');
});

test('what is typed as a time is one of the zone that is shown, also beside a change of its clocks', () => {
  expect(instantIn('Asia/Tokyo', '2026-01-01T10:00')).toBe('2026-01-01T01:00:00Z');
  expect(instantIn('Europe/Berlin', '2027-03-28T01:59:59')).toBe('2027-03-28T00:59:59Z');
  expect(instantIn('Europe/Berlin', '2027-03-28T03:00')).toBe('2027-03-28T01:00:00Z');
  expect(instantIn('Europe/Berlin', '2027-10-31T03:00')).toBe('2027-10-31T02:00:00Z');
  expect(instantIn('America/New_York', '2027-03-14T03:00')).toBe('2027-03-14T07:00:00Z');
});

test('an event makes stale what it concerns', () => {
  expect(staleKeys('run_finished', { job_name: 'a' })).toContainEqual(['executions', 'a']);
  expect(staleKeys('job', { name: 'a' })).toContainEqual(['job', 'a']);
  expect(staleKeys('reset', {})).toEqual([[]]);
});

test('a job whose next attempt waits has run, and says so', () => {
  const now = Date.parse('2026-01-01T00:00:00Z');
  const failed = job({ last_error: '2026-01-01T00:00:00Z', error_count: 1, retries: 3 });
  const last = run({ success: false, retry_at: '2026-01-01T00:00:20Z' });
  expect(endedBadly(failed)).toBe(true);
  expect(endedBadly(job({ last_error: '2026-01-01T00:00:00Z', last_success: '2026-01-02T00:00:00Z' }))).toBe(
    false,
  );
  expect(jobState(failed, { now, last })).toBe('retrying');
  expect(groupRuns([last])[0]!.state).toBe('retrying');
});

test('a server that keeps up is told from one that is behind or silent', () => {
  const server = { node: 'b', state: 'follower' as const, voter: true };
  const peers = (more: object) => ({
    answered_by: 'a',
    why_no_leader: '',
    servers: [
      { node: 'a', state: 'leader' as const, voter: true },
      { ...server, ...more },
    ],
  });
  const describe = (more: object) => describePeer(peers(more), 'b');
  expect(describePeer(peers({}), 'a')).toBe('leader');
  expect(describe({})).toBe('unknown');
  expect(describe({ lag_entries: 3, last_contact_ms: 90 })).toBe('up to date');
  expect(describe({ lag_entries: 4000, last_contact_ms: 90_000 })).toBe(
    '4,000 entries behind, last contact 1 min 30 s ago',
  );
  expect(describe({ lag_entries: 0, last_contact_ms: 5_000 })).toBe('last contact 5 s ago');
  expect(describePeer(undefined, 'b')).toBe('');
});
