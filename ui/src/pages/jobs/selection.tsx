// Which jobs of the list are chosen, and what can be done with them together.
import { useRef, useState } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import { mayCall } from '../../api/permissions';
import { formatCount } from '../../lib/count';
import { messageOf } from '../../parts/actions';
import type { BulkAction, Plan } from '../../parts/bulk';
import { Icon, type IconName } from '../../parts/icon';
import { ask, tell } from '../../parts/overlay';
import { WriteButton } from '../../parts/write-button';

/** Either the names, or all jobs that match the filter but for the names. */
export class Selection {
  static readonly none = new Selection(false, new Set());
  constructor(
    readonly isAll: boolean,
    private readonly names: ReadonlySet<string>,
  ) {}

  has = (name: string) => this.isAll !== this.names.has(name);
  count = (total: number) => (this.isAll ? total - this.names.size : this.names.size);

  toggle(name: string): Selection {
    const names = new Set(this.names);
    if (!names.delete(name)) names.add(name);
    return new Selection(this.isAll, names);
  }

  async plan(action: BulkAction, search: string): Promise<Plan> {
    const { namesOf, planByFilter, planByName } = await import('../../parts/bulk');
    if (this.isAll && this.names.size === 0 && mayCall(`POST /v1/bulk/jobs/${action}`))
      return planByFilter(action, search);
    return planByName(action, this.isAll ? (await namesOf(search)).filter(this.has) : [...this.names]);
  }
}

const ACTIONS: [BulkAction, IconName, string, string][] = [
  ['run', 'play', 'Run', 'POST /v1/jobs/:job/run'],
  ['enable', 'power', 'Enable', 'POST /v1/jobs/:job/toggle'],
  ['disable', 'power', 'Disable', 'POST /v1/jobs/:job/toggle'],
  ['delete', 'trash', 'Delete', 'DELETE /v1/jobs/:job'],
];

function Question({ count, sample }: Plan) {
  return (
    <>
      <ul className="names">
        {sample.slice(0, 8).map((name) => (
          <li key={name} className="mono">
            {name}
          </li>
        ))}
      </ul>
      {count > 8 && <p className="soft">and {formatCount(count - 8)} more</p>}
    </>
  );
}

export function SelectionBar(props: {
  selection: Selection;
  setSelection: (selection: Selection) => void;
  total: number;
  search: string;
}) {
  const client = useQueryClient();
  const [progress, setProgress] = useState<{ done: number; all: number } | null>(null);
  const stop = useRef(new AbortController());
  const count = props.selection.count(props.total);
  if (count === 0 && !progress) return null;

  const start = async (action: BulkAction, text: string) => {
    try {
      if (props.selection.isAll) setProgress({ done: 0, all: count }); // Reading many names takes seconds.
      const plan = await props.selection.plan(action, props.search);
      if (plan.count === 0) return tell(`No job that you may ${action} matches the filter.`, true);
      const what = plan.count === 1 ? 'this job' : `${formatCount(plan.count)} jobs`;
      const yes = await ask({
        title: `${text} ${what}?`,
        text: (
          <>
            <Question {...plan} />
            {action === 'run' && (
              <p className="note">A job that has a parent starts without the values of its pipeline.</p>
            )}
            {action === 'delete' && (
              <p className="note">
                {plan.warning || 'Any work that these jobs still owe will never be finished.'}
              </p>
            )}
          </>
        ),
        action: `${text} ${what}`,
        isDangerous: action === 'delete',
      });
      if (!yes) return;
      stop.current = new AbortController();
      setProgress({ done: 0, all: plan.count });
      const summary = await plan.run((done) => setProgress({ done, all: plan.count }), stop.current.signal);
      tell(summary.text, summary.isError);
      props.setSelection(Selection.none);
    } catch (error) {
      tell(messageOf(error), true);
    } finally {
      setProgress(null);
      void client.invalidateQueries();
    }
  };

  return (
    <div className="selection" role="region" aria-label="Selected jobs">
      {progress ? (
        <>
          <progress value={progress.done} max={progress.all} aria-label="Progress" />
          <span>
            {formatCount(progress.done)} of {formatCount(progress.all)}
          </span>
          <button type="button" onClick={() => stop.current.abort()}>
            Stop
          </button>
        </>
      ) : (
        <>
          <strong>{formatCount(count)} selected</strong>
          {!props.selection.isAll && props.total > count && (
            <button
              type="button"
              className="link"
              onClick={() => props.setSelection(new Selection(true, new Set()))}
            >
              Select all {formatCount(props.total)}
            </button>
          )}
          <span className="spring" />
          {ACTIONS.map(([action, icon, text, route]) => (
            <WriteButton
              needs={route}
              key={action}
              className={action === 'delete' ? 'danger-text' : ''}
              onClick={() => void start(action, text)}
            >
              <Icon name={icon} size={16} />
              {text}
            </WriteButton>
          ))}
          <button
            type="button"
            className="quiet square"
            aria-label="Clear selection"
            onClick={() => props.setSelection(Selection.none)}
          >
            <Icon name="close" size={16} />
          </button>
        </>
      )}
    </div>
  );
}
