// The schedules of a job after its first one.
import { type Draft, type Put, schedulesOf, withSchedules } from '../../lib/draft';
import { describeSchedule } from '../../lib/words';
import { Field } from '../../parts/fields';
import { Icon } from '../../parts/icon';

const LIMIT = 16;

export function FurtherSchedules({ draft, put }: { draft: Draft; put: Put }) {
  const [first = '', ...others] = schedulesOf(draft);
  const set = (next: string[]) => put(withSchedules([first, ...next]));
  return (
    <>
      {others.map((schedule, i) => (
        <Field
          key={i}
          label={`Schedule ${i + 2}`}
          hint={describeSchedule(schedule, draft.name, draft.timezone)}
        >
          {(ids) => (
            <div className="removable">
              <input
                {...ids}
                className="mono"
                spellCheck={false}
                value={schedule}
                onChange={(event) => set(others.map((other, j) => (j === i ? event.target.value : other)))}
              />
              <button
                type="button"
                className="quiet square"
                aria-label={`Remove schedule ${i + 2}`}
                onClick={() => set(others.filter((_, j) => j !== i))}
              >
                <Icon name="close" size={16} />
              </button>
            </div>
          )}
        </Field>
      ))}
      <div className="pairs-foot wide">
        <button
          type="button"
          className="small"
          disabled={others.length + 1 >= LIMIT}
          onClick={() => set([...others, ''])}
        >
          <Icon name="plus" size={14} />
          Another schedule
        </button>
        <span className="hint">A time that several schedules share runs once.</span>
      </div>
    </>
  );
}
