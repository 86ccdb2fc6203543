// Columns of stacked values over time, with what is pointed at in words above them.
import { useState } from 'react';
import { formatCount } from '../lib/count';
import { countScale } from '../lib/scale';
import { Scaled } from './scale';

export interface Column {
  title: string; // "12 Dec: 1,204 successful, 3 failed"
  parts: { value: number; kind: string }[]; // From the bottom up.
}

interface Props {
  columns: Column[];
  summary: string;
  label: string; // What the chart shows, for those who do not see it.
  edges: [string, string]; // Below the first and the last column.
}

export function Bars({ columns, summary, label, edges }: Props) {
  const [pointed, setPointed] = useState(-1);
  const sum = (column: Column) => column.parts.reduce((total, part) => total + part.value, 0);
  const scale = countScale(Math.max(1, ...columns.map(sum)), 3);
  return (
    <figure className="bars">
      <figcaption>{columns[pointed]?.title ?? summary}</figcaption>
      <Scaled scale={scale} format={formatCount} edges={edges}>
        <div
          className="bars-field"
          role="img"
          aria-label={`${label}. ${summary}`}
          data-dense={columns.length > 90}
          onMouseLeave={() => setPointed(-1)}
        >
          {columns.map((column, i) => (
            <div key={i} className="bars-column" onMouseEnter={() => setPointed(i)}>
              {column.parts.map(
                (part) =>
                  part.value > 0 && (
                    <div
                      key={part.kind}
                      className={`bars-part ${part.kind}`}
                      style={{ height: `max(2px, ${(100 * part.value) / scale.top}%)` }}
                    />
                  ),
              )}
            </div>
          ))}
        </div>
      </Scaled>
    </figure>
  );
}
