// How many slots of a pool or a node are in use.
import { formatCount } from '../lib/count';

/** A limit of 0 means that there is none. */
export const Usage = ({ used, limit }: { used: number; limit: number }) => (
  <span className="usage">
    {formatCount(used)}
    {limit > 0 && (
      <>
        {` of ${formatCount(limit)}`}
        <span>
          <i style={{ width: `${Math.min(100, (100 * used) / limit)}%` }} />
        </span>
      </>
    )}
  </span>
);
