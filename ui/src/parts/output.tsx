// The output of a run: colours, search, following while it grows, download.
import { countOf, formatCount } from '../lib/count';
import { useEffect, useMemo, useState } from 'react';
import { useQuery } from '@tanstack/react-query';
import { get, jobPath } from '../api/client';
import { canStream, openEvents } from '../api/events';
import type { Execution } from '../api/types';
import { stripAnsi } from '../lib/ansi';
import { toLines } from '../lib/log';
import { isRunning } from '../lib/status';
import { Download } from './download';
import { save } from './export';
import { Icon } from './icon';
import { LogLines, LogSearch, useLog } from './log';
import { tell } from './overlay';

const KEEP = 400_000; // Characters of a stream that is followed.

interface Stream {
  text: string;
  skipped: number; // Lines that were dropped from the start of `text`.
}

function append(before: Stream | null, piece: string): Stream {
  const text = (before?.text ?? '') + piece;
  const dropped = text.slice(0, -KEEP);
  return { text: text.slice(-KEEP), skipped: (before?.skipped ?? 0) + dropped.split('\n').length - 1 };
}

/** What a run writes while it runs; null when the server cannot tell. */
function useStream(job: string, id: string, isOn: boolean): Stream | null {
  const [text, setText] = useState<Stream | null>(null);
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
      setText((before) => append(start ? null : before, piece));
    });
    source.addEventListener('end', () => source.close());
    return () => source.close();
  }, [job, id, isOn, isStreaming]);
  return text;
}

function copy(text: string) {
  const put = (event: ClipboardEvent) => {
    event.clipboardData?.setData('text/plain', text);
    event.preventDefault();
  };
  document.addEventListener('copy', put);
  const isDone = document.execCommand('copy'); // The newer way is closed to pages that come without TLS.
  document.removeEventListener('copy', put);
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
  const text = streamed?.text ?? whole.data?.output ?? '';
  const lines = useMemo(() => toLines(text), [text]);
  const log = useLog(lines, streamed?.skipped ?? 0);
  const { follows } = log;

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
            countOf(lines.length, 'line', 'lines')
          )}
          {!isLive && written ? `, truncated from ${formatCount(written)} bytes` : ''}
        </span>
        <LogSearch log={log} />
        {isLive && (
          <button
            type="button"
            className="quiet small"
            aria-pressed={follows}
            onClick={() => log.follow(!follows)}
          >
            <Icon name="down" size={14} />
            {follows ? 'Following' : 'Follow'}
          </button>
        )}
        <button
          type="button"
          className="quiet small"
          disabled={text === ''}
          onClick={() => copy(stripAnsi(text))}
        >
          <Icon name="copy" size={14} />
          Copy
        </button>
        <Save job={job} id={execution.id} text={text} isCut={isLive || !!whole.data?.output_truncated} />
      </div>
      <LogLines
        log={log}
        empty={
          whole.isError
            ? whole.error.message
            : whole.isPending
              ? ''
              : isLive
                ? 'No output yet.'
                : 'No output.'
        }
      />
    </div>
  );
}
