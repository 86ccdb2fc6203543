import { expect, test } from 'vitest';
import { findLines, markMatches, patternOf, toLines } from './log';

test('a color continues on the next line, and a final newline adds no line', () => {
  const lines = toLines('a\x1b[31mb\n\nc\n');
  expect(lines.map(({ text }) => text)).toEqual(['ab', '', 'c']);
  expect(lines[2]!.pieces).toEqual([{ text: 'c', className: 'ansi-c1' }]);
});

test('a search is literal, ignores case, and finds text across colors', () => {
  const lines = toLines('axb\n(A.\x1b[1mB) a.ba.b!');
  const pattern = patternOf('a.b');
  expect(findLines(lines, pattern)).toEqual([1]);
  expect(findLines(lines, patternOf('[(-\\'))).toEqual([]);
  const marked = markMatches(lines[1]!, pattern).map(({ text, className }) =>
    className === 'found' ? `<${text}>` : text,
  );
  expect(marked.join('')).toBe('(<A.><B>) <a.b><a.b>!');
});
