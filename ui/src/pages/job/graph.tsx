// Draws jobs in columns, with arrows between them. A wide graph shrinks to fit, and pans if it is still too wide.
import { type CSSProperties, type ReactNode, useLayoutEffect, useRef, useState } from 'react';
import type { Edge, Node } from '../../lib/graph';

const WIDTH = 192;
const HEIGHT = 56;
const GAP_X = 36;
const GAP_Y = 16;
const SMALLEST_ZOOM = 0.75; // Still readable.

function place(nodes: Node[]) {
  const levels = [...new Set(nodes.map((node) => node.level))].sort((a, b) => a - b);
  const columns = levels.map((level) => nodes.filter((node) => node.level === level));
  const height = Math.max(...columns.map((column) => column.length)) * (HEIGHT + GAP_Y) - GAP_Y;
  const places = new Map<string, { x: number; y: number }>();
  columns.forEach((column, i) => {
    const top = (height - column.length * (HEIGHT + GAP_Y) + GAP_Y) / 2;
    column.forEach((node, j) =>
      places.set(node.name, { x: i * (WIDTH + GAP_X), y: top + j * (HEIGHT + GAP_Y) }),
    );
  });
  return { places, height, width: columns.length * (WIDTH + GAP_X) - GAP_X };
}

const curve = (x1: number, y1: number, x2: number, y2: number) =>
  `C${(x1 + x2) / 2} ${y1} ${(x1 + x2) / 2} ${y2} ${x2} ${y2}`;

/** Past the columns between them it goes above the jobs there, not behind them. */
function way(x1: number, y1: number, x2: number, y2: number): string {
  const [left, right] = [x1 + GAP_X, x2 + 5 - GAP_X];
  if (right <= left) return curve(x1, y1, x2, y2);
  const above = Math.min(y1, y2) - (HEIGHT + GAP_Y) / 2;
  return `${curve(x1, y1, left, above)}H${right}${curve(right, above, x2, y2)}`;
}

interface Props<Item> {
  label: string;
  nodes: Item[];
  edges: Edge[];
  focus: string; // The node to scroll to.
  children: (node: Item, style: CSSProperties) => ReactNode;
}

export const HiddenJob = ({ style }: { style: CSSProperties }) => (
  <a className="outside" style={style}>
    <span className="two">
      <span>Hidden jobs</span>
      <small>You may not read them</small>
    </span>
  </a>
);

export const NeedsLegend = ({ edges }: { edges: Edge[] }) =>
  edges.some((edge) => edge.isNeed) && (
    <small className="soft">
      A dashed arrow is a need: the job at its tip has its own schedule, and waits for the other one.
    </small>
  );

export function GraphView<Item extends Node>({ label, nodes, edges, focus, children }: Props<Item>) {
  const { places, width, height } = place(nodes);
  const box = useRef<HTMLDivElement>(null);
  const [room, setRoom] = useState(width);
  useLayoutEffect(() => {
    const observer = new ResizeObserver(([entry]) => setRoom(entry!.contentRect.width));
    observer.observe(box.current!);
    return () => observer.disconnect();
  }, []);
  const zoom = Math.max(SMALLEST_ZOOM, Math.min(1, room / width));
  const { x = 0, y = 0 } = places.get(focus) ?? {};
  useLayoutEffect(() => {
    box.current!.scrollTo((x + WIDTH / 2) * zoom - room / 2, y * zoom - box.current!.clientHeight / 2);
  }, [x, y, zoom, room]);
  return (
    <div
      className={`graph${width * SMALLEST_ZOOM > room ? ' pans' : ''}`}
      ref={box}
      tabIndex={0}
      role="group"
      aria-label={label}
      onMouseMove={(event) =>
        event.buttons === 1 && event.currentTarget.scrollBy(-event.movementX, -event.movementY)
      }
    >
      <div style={{ width, height, zoom }}>
        <svg width={width} height={height} aria-hidden="true">
          {edges.map(({ from, to, isNeed }) => {
            const a = places.get(from);
            const b = places.get(to);
            if (!a || !b) return null;
            const [x1, y1, x2, y2] = [a.x + WIDTH, a.y + HEIGHT / 2, b.x - 5, b.y + HEIGHT / 2];
            return (
              <g key={`${from} ${to} ${isNeed}`}>
                <path className={isNeed ? 'need' : undefined} d={`M${x1} ${y1}${way(x1, y1, x2, y2)}`} />
                <path d={`M${x2 - 5} ${y2 - 4}l5 4-5 4`} />
              </g>
            );
          })}
        </svg>
        {nodes.map((node) => {
          const { x: left, y: top } = places.get(node.name)!;
          return children(node, { left, top, width: WIDTH, height: HEIGHT });
        })}
      </div>
    </div>
  );
}
