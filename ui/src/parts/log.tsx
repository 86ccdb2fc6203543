// The lines of an output, numbered and searchable. Only a window of a long output is drawn.
import { memo, useDeferredValue, useLayoutEffect, useMemo, useRef, useState } from 'react';
import { parseAnsi, type Piece } from '../lib/ansi';
import { countOf, formatCount } from '../lib/count';
import { findLines, type Line, markMatches, patternOf } from '../lib/log';
import { Icon } from './icon';

const WINDOW = 2_000; // Lines.

const draw = (pieces: Piece[]) =>
  pieces.map((piece, i) =>
    piece.className || piece.color || piece.background ? (
      <span
        key={i}
        className={piece.className}
        style={{ color: piece.color, backgroundColor: piece.background }}
      >
        {piece.text}
      </span>
    ) : (
      piece.text
    ),
  );

export const AnsiText = ({ text }: { text: string }) => draw(useMemo(() => parseAnsi(text), [text]));

/** `skipped` lines came before `lines`. Lines are identified by their number, which starts at 1. */
export function useLog(lines: Line[], skipped: number) {
  const [query, setQuery] = useState('');
  const [follows, setFollows] = useState(true);
  const [goal, setGoal] = useState<{ number: number } | null>(null); // The line to scroll to.
  const sought = useDeferredValue(query);
  const pattern = useMemo(() => (sought ? patternOf(sought) : null), [sought]);
  const matches = useMemo(
    () => (pattern ? findLines(lines, pattern).map((i) => skipped + i + 1) : []),
    [lines, skipped, pattern],
  );
  const show = (number: number) => {
    setFollows(false);
    setGoal({ number });
  };
  const [chosen, setChosen] = useState({ sought: '', number: 0 });
  const choose = (number: number) => {
    setChosen({ sought, number });
    if (number > 0) show(number);
  };
  if (chosen.sought !== sought || (matches.length > 0 && !matches.includes(chosen.number)))
    choose(matches[0] ?? 0);
  const place = matches.indexOf(chosen.number);
  return {
    lines,
    skipped,
    query,
    setQuery,
    pattern,
    matches,
    place,
    follows,
    goal,
    show,
    step: (by: number) => matches.length > 0 && choose(matches.at((place + by) % matches.length)!),
    follow(isOn: boolean) {
      setFollows(isOn);
      if (isOn) setGoal(null);
    },
  };
}
type Log = ReturnType<typeof useLog>;

export function LogSearch({ log }: { log: Log }) {
  const { query, matches, place, step } = log;
  return (
    <div className="log-search" role="search">
      <input
        type="search"
        aria-label="Search the log"
        placeholder="Search the log"
        value={query}
        onChange={(event) => log.setQuery(event.target.value)}
        onKeyDown={(event) => event.key === 'Enter' && step(event.shiftKey ? -1 : 1)}
      />
      <span role="status" className="number">
        {log.pattern &&
          (matches.length > 0
            ? `${formatCount(place + 1)} of ${countOf(matches.length, 'line', 'lines')}`
            : 'No matches')}
      </span>
      {matches.length > 1 &&
        ([-1, 1] as const).map((by) => (
          <button
            key={by}
            type="button"
            className="quiet small"
            aria-label={by < 0 ? 'Previous match' : 'Next match'}
            onClick={() => step(by)}
          >
            <Icon name={by < 0 ? 'up' : 'down'} size={14} />
          </button>
        ))}
    </div>
  );
}

const LogLine = memo((props: { line: Line; number: number; pattern: RegExp | null; isChosen: boolean }) => (
  <span className={props.isChosen ? 'line chosen' : 'line'} data-line={props.number}>
    {draw(props.pattern ? markMatches(props.line, props.pattern) : props.line.pieces)}
    {'\n'}
  </span>
));

export function LogLines({ log, empty }: { log: Log; empty: string }) {
  const { lines, skipped, follows, goal, pattern } = log;
  const box = useRef<HTMLPreElement>(null);
  const tail = lines.length - WINDOW;
  const from = Math.max(0, goal ? Math.min(tail, goal.number - skipped - WINDOW / 2) : tail);
  const shown = lines.slice(from, from + WINDOW);
  const after = lines.length - from - shown.length;
  useLayoutEffect(() => {
    if (follows) box.current!.scrollTop = box.current!.scrollHeight;
  }, [lines, follows]);
  useLayoutEffect(() => {
    const line = goal && box.current!.querySelector<HTMLElement>(`[data-line="${goal.number}"]`);
    if (line) box.current!.scrollTop = line.offsetTop - box.current!.clientHeight / 3;
  }, [goal]);
  const more = (count: number, word: string, number: number) =>
    count > 0 && (
      <button type="button" className="quiet small" onClick={() => log.show(number)}>
        {countOf(count, `${word} line`, `${word} lines`)} …
      </button>
    );
  return (
    <pre
      ref={box}
      tabIndex={0}
      aria-label="Output"
      style={{ '--digits': String(skipped + lines.length).length } as React.CSSProperties}
      onScroll={({ currentTarget: pre }) => {
        const isAtEnd = after === 0 && pre.scrollTop + pre.clientHeight > pre.scrollHeight - 24;
        if (!isAtEnd || !pattern) log.follow(isAtEnd); // A match near the end stays in sight.
      }}
    >
      {lines.length === 0 && <span className="output-empty">{empty}</span>}
      {more(from, 'earlier', skipped + from)}
      {shown.map((line, i) => {
        const number = skipped + from + i + 1;
        return (
          <LogLine
            key={number}
            line={line}
            number={number}
            pattern={pattern}
            isChosen={number === log.matches[log.place]}
          />
        );
      })}
      {more(after, 'later', skipped + from + shown.length + 1)}
    </pre>
  );
}
