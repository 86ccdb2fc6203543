// The output of a run: colours, following while it grows, download.
import { formatCount } from '../lib/count';
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'react';
import { useQuery } from '@tanstack/react-query';
import { get, jobPath } from '../api/client';
import { canStream, openEvents } from '../api/events';
import type { Execution } from '../api/types';
import { parseAnsi, stripAnsi } from '../lib/ansi';
import { isRunning } from '../lib/status';
import { Download } from './download';
import { save } from './export';
import { Icon } from './icon';
import { tell } from './overlay';

const KEEP = 400_000; // Characters of a stream that is followed.

export function AnsiText({ text }: { text: string }) {
  const pieces = useMemo(() => parseAnsi(text), [text]);
  return pieces.map((piece, i) =>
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
}

/** What a run writes while it runs; null when the server cannot tell. */
function useStream(job: string, id: string, isOn: boolean): string | null {
  const [text, setText] = useState<string | null>(null);
  const [isStreaming, setIsStreaming] = useState(false);
  useEffect(() => void canStream().then(setIsStreaming), []);
  useEffect(() => {
    setText(null);
    if (!isOn || !isStreaming) return;
    const source = openEvents(jobPath(job, `/executions/${encodeURIComponent(id)}/output?follow=true`));
    let isAnew = true; // A connection that is repeated begins at the first byte, unless events have ids.
    source.onerror = () => {
      isAnew = true;
    };
    source.addEventListener('output', (message: MessageEvent<string>) => {
      const piece: string = JSON.parse(message.data).text;
      const start = isAnew && message.lastEventId === '';
      isAnew = false;
      setText((before) => ((start ? '' : (before ?? '')) + piece).slice(-KEEP));
    });
    source.addEventListener('end', () => source.close());
    return () => source.close();
  }, [job, id, isOn, isStreaming]);
  return text;
}

function copy(box: HTMLElement) {
  const selection = window.getSelection();
  selection?.selectAllChildren(box);
  const isDone = document.execCommand('copy'); // The newer way is closed to pages that come without TLS.
  selection?.removeAllRanges();
  tell(
    isDone ? 'The output was copied.' : 'The browser blocked copying. Download the output instead.',
    !isDone,
  );
}

/** What is shown; the server has the rest of what was cut, and of what is still written. */
function Save({ job, id, text, isCut }: { job: string; id: string; text: string; isCut: boolean }) {
  const name = `${job}-${id}.txt`;
  if (isCut)
    return (
      <Download
        className="button quiet small"
        path={jobPath(job, `/executions/${encodeURIComponent(id)}/output`)}
        name={name}
      >
        <Icon name="download" size={14} />
        Download all
      </Download>
    );
  return (
    <button
      type="button"
      className="quiet small"
      disabled={text === ''}
      onClick={() => save(new Blob([stripAnsi(text)], { type: 'text/plain' }), name)}
    >
      <Icon name="download" size={14} />
      Download
    </button>
  );
}

export function Output({ job, execution }: { job: string; execution: Execution }) {
  const isLive = isRunning(execution);
  const streamed = useStream(job, execution.id, isLive);
  const whole = useQuery({
    queryKey: ['executions', job, 'output', execution.id, isLive],
    queryFn: ({ signal }) =>
      get<Execution>(jobPath(job, `/executions/${encodeURIComponent(execution.id)}`), signal),
    refetchInterval: isLive && streamed === null ? 2_000 : false,
    staleTime: isLive ? 0 : Infinity,
  });
  const text = streamed ?? whole.data?.output ?? '';
  const [follows, setFollows] = useState(true);
  const box = useRef<HTMLPreElement>(null);
  useLayoutEffect(() => {
    if (follows && box.current) box.current.scrollTop = box.current.scrollHeight;
  }, [text, follows]);

  const written = whole.data?.output_bytes ?? execution.output_bytes;
  return (
    <div className="output">
      <div className="output-bar">
        <span role="status">
          {isLive ? (
            <>
              <i className="pulse" /> live
            </>
          ) : whole.isPending ? (
            'loading …'
          ) : (
            `${formatCount(text.length)} ${text.length === 1 ? 'character' : 'characters'}`
          )}
          {!isLive && written ? `, truncated from ${formatCount(written)} bytes` : ''}
        </span>
        {isLive && (
          <button
            type="button"
            className="quiet small"
            aria-pressed={follows}
            onClick={() => setFollows(!follows)}
          >
            <Icon name="down" size={14} />
            {follows ? 'Following' : 'Follow'}
          </button>
        )}
        <button
          type="button"
          className="quiet small"
          disabled={text === ''}
          onClick={() => copy(box.current!)}
        >
          <Icon name="copy" size={14} />
          Copy
        </button>
        <Save job={job} id={execution.id} text={text} isCut={isLive || !!whole.data?.output_truncated} />
      </div>
      <pre
        ref={box}
        tabIndex={0}
        aria-label="Output"
        onScroll={({ currentTarget: pre }) =>
          setFollows(pre.scrollTop + pre.clientHeight > pre.scrollHeight - 24)
        }
      >
        {text === '' ? (
          <span className="output-empty">
            {whole.isError
              ? whole.error.message
              : whole.isPending
                ? ''
                : isLive
                  ? 'No output yet.'
                  : 'No output.'}
          </span>
        ) : (
          <AnsiText text={text} />
        )}
      </pre>
    </div>
  );
}
