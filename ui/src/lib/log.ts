// A run's output as lines, and searching in them.
import { parseAnsi, type Piece } from './ansi';

export interface Line {
  text: string;
  pieces: Piece[];
}

/** A color continues across the end of a line. */
export function toLines(output: string): Line[] {
  const lines: Line[] = [{ text: '', pieces: [] }];
  for (const piece of parseAnsi(output)) {
    piece.text.split('\n').forEach((text, i) => {
      if (i > 0) lines.push({ text: '', pieces: [] });
      if (text === '') return;
      const line = lines.at(-1)!;
      line.text += text;
      line.pieces.push({ ...piece, text });
    });
  }
  if (lines.at(-1)!.text === '') lines.pop();
  return lines;
}

/** Finds the text as it was typed, in either case. */
export const patternOf = (query: string) => new RegExp(query.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&'), 'giu');

/** The indexes of the lines that match. */
export const findLines = (lines: Line[], pattern: RegExp) =>
  lines.flatMap((line, i) => (line.text.search(pattern) < 0 ? [] : [i]));

const MARKS_PER_LINE = 200;

/** Divides the pieces where a match begins or ends, and gives those within a match the class "found". */
export function markMatches({ text, pieces }: Line, pattern: RegExp): Piece[] {
  const edges: number[] = [];
  for (const match of text.matchAll(pattern)) {
    if (edges.push(match.index, match.index + match[0].length) === 2 * MARKS_PER_LINE) break;
  }
  const marked: Piece[] = [];
  let [at, passed] = [0, 0];
  for (const piece of pieces) {
    for (const end = at + piece.text.length; at < end;) {
      while (passed < edges.length && edges[passed]! <= at) ++passed;
      const stop = Math.min(end, edges[passed] ?? end);
      const part = text.slice(at, stop);
      marked.push(passed % 2 ? { text: part, className: 'found' } : { ...piece, text: part });
      at = stop;
    }
  }
  return marked;
}
