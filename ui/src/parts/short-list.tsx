// A list that shows its first items, and how many more there are.
import type { ReactNode } from 'react';
import { formatCount } from '../lib/count';

const LIMIT = 20;

export function ShortList<T extends string | object>(props: {
  items: T[];
  total?: number; // If the server has already shortened the list.
  className?: string;
  children?: (item: T) => ReactNode;
}) {
  const shown = props.items.slice(0, LIMIT);
  const more = (props.total ?? props.items.length) - shown.length;
  return (
    <ul className={props.className ?? 'names'}>
      {shown.map((item, i) => (
        <li key={i}>{props.children?.(item) ?? String(item)}</li>
      ))}
      {more > 0 && <li className="soft">and {formatCount(more)} more</li>}
    </ul>
  );
}
