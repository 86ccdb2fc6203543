// The vertical scale of a chart: a labeled line at each tick, with the chart drawn over them.
import type { ReactNode } from 'react';
import type { Scale } from '../lib/scale';

interface Props {
  scale: Scale;
  format: (value: number) => string;
  edges: [string, string]; // Below the first and the last column.
  children: ReactNode;
}

export function Scaled({ scale, format, edges, children }: Props) {
  return (
    <div className="scaled">
      <div className="scale" aria-hidden="true">
        {scale.ticks.map((tick) => (
          <span key={tick}>{tick === 0 ? 0 : format(tick)}</span>
        ))}
      </div>
      <div className="scale-field" style={{ backgroundSize: `100% ${100 / (scale.ticks.length - 1)}%` }}>
        {children}
      </div>
      <div className="bars-edges" aria-hidden="true">
        <span>{edges[0]}</span>
        <span>{edges[1]}</span>
      </div>
    </div>
  );
}
