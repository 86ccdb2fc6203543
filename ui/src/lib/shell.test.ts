import { expect, test } from 'vitest';
import { needsShell } from './shell';

test.each(['dump && upload', 'dump > log', 'echo "$HOME"', 'rm *.log', 'a; b', 'a\nb'])(
  '%j needs a shell',
  (command) => expect(needsShell(command)).toBe(true),
);

test.each(['dump;', `sh -c 'a && $B'`, 'echo "a|b" \\*', 'dump\n'])('%j needs no shell', (command) =>
  expect(needsShell(command)).toBe(false),
);
