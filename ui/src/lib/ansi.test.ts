import { expect, test } from 'vitest';
import { parseAnsi, stripAnsi } from './ansi';

const pieces = (text: string) => parseAnsi(text).map(({ text, className }) => [text, className]);

test('colours and weights end where they are reset', () => {
  expect(pieces('a\x1b[1;31mb\x1b[22mc\x1b[39md\x1b[0me')).toEqual([
    ['a', ''],
    ['b', 'ansi-bold ansi-c1'],
    ['c', 'ansi-c1'],
    ['d', ''],
    ['e', ''],
  ]);
});

test('exact colours are colours, not classes', () => {
  expect(parseAnsi('\x1b[38;2;1;2;3ma')[0]).toEqual({ text: 'a', className: '', color: 'rgb(1 2 3)' });
  expect(parseAnsi('\x1b[48;5;196ma')[0]).toEqual({ text: 'a', className: '', background: 'rgb(255 0 0)' });
  expect(parseAnsi('\x1b[38;5;9ma')[0]).toEqual({ text: 'a', className: 'ansi-c9' });
  expect(parseAnsi('\x1b[38;2;999;1ma')[0]!.color).toMatch(/^rgb\(\d+ \d+ \d+\)$/);
});

test('whatever else a terminal understands is dropped', () => {
  expect(stripAnsi('\x1b[2J\x1b[Ha\x1b]0;title\x07b\x1b]8;;http://x\x1b\\c\x1b(Bd\x00e\x1b')).toBe('abcde');
});

test('a progress bar shows its last state', () => {
  expect(stripAnsi('10 %\r50 %\r100 %\ndone\r\n')).toBe('100 %\ndone\n');
});

test('markup is text', () =>
  expect(pieces('<script>alert(1)</script>')).toEqual([['<script>alert(1)</script>', '']]));

// With quadratic rendering, any one of these exceeds the time limit of a test many times over.
test.each(['{"a":1},', '\r', 'a\r', '\x1b[', '\x1b]', '1;'])(
  'a long line of %j takes linear time',
  (unit) => {
    const line = unit.repeat(600_000 / unit.length);
    expect(parseAnsi(`\r\x1b[${line}m.\nend`).at(-1)!.text).toMatch(/end$/);
  },
);
