import { expect, test } from 'vitest';
import type { Job } from '../api/types';
import { listTroubles } from './troubles';

const jobs = (names: string) => [...names].map((name) => ({ name }) as Job);
const listed = (late: string, failing: string) =>
  listTroubles(jobs(late), jobs(failing))
    .map((job) => job.name)
    .join('');

test('a failing job that is also late is listed once', () => expect(listed('ab', 'bcc')).toBe('abc'));

test('late jobs leave room for failing ones', () => expect(listed('vabcdefg', 'vwxyz')).toBe('abcdevwxy'));
