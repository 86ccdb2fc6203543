// Terminal output as pieces of text with styles. Only colours and the like are understood; all other
// escape sequences are dropped. The text itself is never markup.

export interface Piece {
  text: string;
  className: string;
  color?: string;
  background?: string;
}

interface Style {
  flags: Set<string>;
  front: string;
  back: string;
}

// 0-15: classes, so that they suit the theme. Others are exact colours.
function palette(index: number): string {
  if (index < 16) return `c${index}`;
  if (index >= 232) {
    const grey = 8 + (index - 232) * 10;
    return `rgb(${grey} ${grey} ${grey})`;
  }
  const level = (part: number) => (part === 0 ? 0 : 55 + part * 40);
  const cube = index - 16;
  return `rgb(${level(Math.floor(cube / 36))} ${level(Math.floor(cube / 6) % 6)} ${level(cube % 6)})`;
}

/** Reads "5;N" or "2;R;G;B" behind a 38 or 48; takes them out of the codes. */
function extended(codes: number[]): string {
  const kind = codes.pop();
  if (kind === 5) return palette((codes.pop() ?? 0) & 255);
  if (kind === 2) return `rgb(${[0, 1, 2].map(() => (codes.pop() ?? 0) & 255).join(' ')})`;
  return '';
}

const FLAGS: Record<number, string> = {
  1: 'bold',
  2: 'dim',
  3: 'italic',
  4: 'underline',
  7: 'inverse',
  9: 'strike',
};
const FLAGS_OFF: Record<number, string[]> = {
  22: ['bold', 'dim'],
  23: ['italic'],
  24: ['underline'],
  27: ['inverse'],
  29: ['strike'],
};

function apply(style: Style, codes: number[]) {
  codes.reverse(); // Removing from the front of a long array takes linear time.
  while (codes.length > 0) {
    const code = codes.pop()!;
    if (code === 0) {
      style.flags.clear();
      style.front = style.back = '';
    } else if (FLAGS[code]) style.flags.add(FLAGS[code]);
    else if (FLAGS_OFF[code]) FLAGS_OFF[code].forEach((flag) => style.flags.delete(flag));
    else if (code >= 30 && code <= 37) style.front = palette(code - 30);
    else if (code >= 90 && code <= 97) style.front = palette(code - 82);
    else if (code >= 40 && code <= 47) style.back = palette(code - 40);
    else if (code >= 100 && code <= 107) style.back = palette(code - 92);
    else if (code === 38) style.front = extended(codes);
    else if (code === 48) style.back = extended(codes);
    else if (code === 39) style.front = '';
    else if (code === 49) style.back = '';
  }
}

function piece(text: string, style: Style): Piece {
  const classes = [...style.flags].map((flag) => `ansi-${flag}`);
  const isClass = (color: string) => /^c\d+$/.test(color);
  if (isClass(style.front)) classes.push(`ansi-${style.front}`);
  if (isClass(style.back)) classes.push(`ansi-on-${style.back}`);
  return {
    text,
    className: classes.join(' '),
    ...(style.front && !isClass(style.front) ? { color: style.front } : {}),
    ...(style.back && !isClass(style.back) ? { background: style.back } : {}),
  };
}

/** What a terminal shows of a line that is written over by carriage returns, as progress bars do. */
const overwrite = (text: string) =>
  text.includes('\r')
    ? text
        .split('\n')
        .map((line) => line.split('\r').filter(Boolean).at(-1) ?? '')
        .join('\n')
    : text;

// CSI sequences; OSC sequences (titles, links); other escapes; control characters.
const ESCAPES =
  /\x1b\[([0-9;:?<=>]*)[ -/]*([@-~])|\x1b\][^\x07\x1b]*(?:\x07|\x1b\\)|\x1b[ -/]*[0-~]?|[\x00-\x08\x0b\x0c\x0e-\x1a\x1c-\x1f\x7f]/g;

export function parseAnsi(raw: string): Piece[] {
  const text = overwrite(raw);
  const pieces: Piece[] = [];
  const style: Style = { flags: new Set(), front: '', back: '' };
  let from = 0;
  for (const match of text.matchAll(ESCAPES)) {
    if (match.index > from) pieces.push(piece(text.slice(from, match.index), style));
    from = match.index + match[0].length;
    if (match[2] === 'm') apply(style, (match[1] || '0').split(/[;:]/).map(Number));
  }
  if (from < text.length) pieces.push(piece(text.slice(from), style));
  return pieces;
}

export const stripAnsi = (text: string) => overwrite(text).replace(ESCAPES, '');
