// What a recovery plan keeps, loses and launches.
import type { RecoveryPlan } from '../../api/cluster';
import {
  describeFollower,
  describePendingRun,
  describeRetryRisk,
  interruptedJobs,
  uncertainChanges,
  undoesRecovery,
} from '../../lib/recovery';
import { formatDuration } from '../../lib/time';
import { DueJobs } from '../../parts/due-jobs';
import { Fact } from '../../parts/fact';
import { ShortList } from '../../parts/short-list';
import { Moment } from '../../parts/time';

/** What a plan allows between its confirmation and the start of the scheduler. */
const RECOVERY_TIME_MS = 10_000;

function Outlook({ outlook }: Pick<RecoveryPlan, 'outlook'>) {
  const running = outlook?.due_jobs.filter((job) => job.runs > 0) ?? [];
  return (
    <section>
      <h3>Jobs that are due when scheduling starts</h3>
      {outlook ? (
        <DueJobs jobs={outlook.due_jobs} total={outlook.due_total} />
      ) : (
        <p className="note">Unknown. To check them first, start with the scheduler paused.</p>
      )}
      {outlook?.hosts && (
        <p className="note">
          Work that may have run does not start without your consent. It is listed as owed, together with the
          work of any agent that does not report its runs after the recovery.
        </p>
      )}
      {!outlook?.hosts && running.length > 0 && (
        <p className="note">
          {running.some((job) => job.one_off) && <strong>A one-off job might run a second time. </strong>}
          The lost servers may have run these jobs already. Runs that a reachable node remembers are not
          repeated. To decide later, start with the scheduler paused.
        </p>
      )}
    </section>
  );
}

interface ListingProps {
  title: string;
  text: string;
  items: string[];
  total?: number;
}

function Listing({ title, text, items, total }: ListingProps) {
  if (items.length === 0) return null;
  return (
    <section>
      <h3>{title}</h3>
      <p className="soft">{text}</p>
      <ShortList items={items} total={total} className="names mono" />
    </section>
  );
}

export function Plan({ plan }: { plan: RecoveryPlan }) {
  const { chosen, others, stale_seconds: stale, continuous_backup: backup } = plan;
  const usesBackup = !!backup?.entries;
  const takeover = plan.outlook?.takeover;
  const pending = plan.outlook?.pending ?? [];
  const withholdsWork = !!plan.outlook?.hosts;
  const takeoverJobs = plan.outlook?.due_jobs.filter((due) => !plan.stopped_at || due.may_have_run) ?? [];
  return (
    <>
      {undoesRecovery(plan) && (
        <p className="note error">
          <strong>This plan undoes a recovery.</strong> It fences the servers that continued. Their later
          changes are lost unless you merge them afterwards.
        </p>
      )}
      {plan.warnings?.map((warning) => (
        <p key={warning} className="note">
          {warning}
        </p>
      ))}
      <dl className="facts narrow">
        {takeover && (
          <Fact name="Takeover">
            <strong>{takeover.to}</strong> replaces {takeover.from} as the active region.
          </Fact>
        )}
        <Fact name="Lost servers">{plan.lost.map((server) => server.id).join(', ') || 'None'}</Fact>
        <Fact name="Chosen survivor">
          <strong>{chosen.node}</strong> has the most recent data and becomes the leader.
        </Fact>
        {chosen.mends && <Fact name="Repairs">{chosen.mends}</Fact>}
        {others.length > 0 && (
          <Fact name="Followers">
            These survivors are reset and copy the state from {chosen.node}:
            <ShortList items={others.map((other) => describeFollower(plan, other))} />
          </Fact>
        )}
        {backup && (
          <Fact name="Backup">
            <code>{backup.location}</code>{' '}
            {usesBackup ? 'adds newer changes.' : backup.problem ? 'is not used.' : 'has nothing newer.'}
          </Fact>
        )}
        <Fact name="Staleness">
          {stale === undefined ? (
            'Unknown.'
          ) : (
            <>
              <strong>Up to {formatDuration(stale * 1000)}.</strong> {usesBackup ? 'The backup' : chosen.node}{' '}
              {takeover ? 'has all changes up to' : 'received its last change at'}{' '}
              <Moment at={usesBackup ? backup.until : (takeover?.synced_at ?? chosen.news_at)} />.
            </>
          )}{' '}
          Changes that did not reach a survivor{usesBackup && ' or the backup'} are lost: the requests, such
          as edits, manual runs and marks, from then until{' '}
          {plan.stopped_at ? <Moment at={plan.stopped_at} /> : 'the lost servers stopped'}.
        </Fact>
        {plan.valid_until && (
          <Fact name="Valid until">
            <Moment at={plan.valid_until} />
          </Fact>
        )}
      </dl>
      <Listing
        title="Changes from the backup"
        text="No survivor has them. They are recovered, together with the records of runs."
        items={(backup?.changes ?? []).map((change, index) => `${index + 1}. ${change}`)}
        total={backup?.changes_total}
      />
      {takeover ? (
        <Listing
          title={`Jobs that may have run in ${takeover.from}`}
          text="Their scheduled times up to the takeover are not launched. They are then listed as owed."
          items={takeoverJobs.map((due) => due.name)}
          total={plan.outlook!.due_total - plan.outlook!.due_jobs.length + takeoverJobs.length}
        />
      ) : (
        <Outlook outlook={plan.outlook} />
      )}
      <Listing
        title="Steps that may have run"
        text="They are listed as owed if their turn came before the lost servers stopped."
        items={(plan.outlook?.steps ?? []).filter((step) => step.may_have_run).map((step) => step.job)}
      />
      <Listing
        title="Backfills that are canceled"
        text="What is left of them is then listed as owed."
        items={(plan.outlook?.backfills ?? []).map(
          (backfill) => `${backfill.job}: ${backfill.remaining} of ${backfill.total} times are left`,
        )}
        total={plan.outlook?.backfills_total}
      />
      <Listing
        title="Due jobs that may be missed"
        text="These run only if scheduling starts by the given time."
        items={(plan.outlook?.deadlines ?? [])
          .filter(
            ({ at }) => !plan.valid_until || Date.parse(at) < Date.parse(plan.valid_until) + RECOVERY_TIME_MS,
          )
          .map(({ job, at }) => `${job}: ${at}`)}
      />
      <Listing
        title="Deadlines in danger"
        text="These are missed or at risk, even if scheduling starts now."
        items={(plan.outlook?.endangered ?? []).map(
          ({ job, finish_by, cause }) => `${job}: finish by ${finish_by}; ${cause}`,
        )}
        total={plan.outlook?.endangered_total}
      />
      <Listing
        title="Pending runs"
        text={`They start unless a reachable node has run them. ${withholdsWork ? '' : describeRetryRisk(pending)}`}
        items={pending.map(describePendingRun)}
      />
      <Listing
        title={`Jobs that were running ${takeover ? `in ${takeover.from}` : 'on a lost server'}`}
        text={
          !takeover
            ? 'If such a run is recorded as lost, it may be retried, or start its failure and finally steps.'
            : withholdsWork
              ? 'They count as running until lost-run-timeout, and are then owed.'
              : 'Those with retries might run a second time.'
        }
        items={takeover?.running ?? interruptedJobs(plan)}
      />
      <Listing
        title="Uncertain changes"
        text="These changes may not have been committed. They are kept."
        items={uncertainChanges(plan)}
      />
    </>
  );
}
