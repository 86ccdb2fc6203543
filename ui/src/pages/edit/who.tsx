// Whose job it is, and what they are told of it.
import { type Draft, NEWS, newsOf, type Put, withNews } from '../../lib/draft';
import { webhookOf } from '../../lib/webhook';
import { DurationField, PairsField, Several, TextField } from '../../parts/fields';
import { NotificationTest } from '../../parts/notification-test';
import { Group } from './group';
import { DestinationChoice } from './notify';

/** While the events are the usual ones, the group stays closed and its note names them. */
export function NotificationsGroup({ draft, put, isNew }: { draft: Draft; isNew: boolean; put: Put }) {
  const news = newsOf(draft);
  const names = NEWS.filter(([word]) => news.includes(word)).map(([, name]) => name.toLowerCase());
  const isSet =
    !!draft.notify_on ||
    !!(draft.notify || draft.notify_after_failures || draft.finish_by || draft.expect_success_within);
  return (
    <Group
      title="Notifications and deadline"
      note={`Notifies on: ${names.join(', ') || 'nothing'}`}
      isSet={isSet}
    >
      <DestinationChoice draft={draft} put={put} />
      <Several
        label="Notify on"
        value={news}
        options={NEWS}
        onChange={(words) => put(withNews(draft, words))}
        hint="Sent by email and webhook, if the servers are configured for them."
      />
      {news.includes('failure') && (
        <TextField
          label="Notify after failures"
          type="number"
          placeholder="1"
          value={String(draft.notify_after_failures || '')}
          onChange={(text) => put({ notify_after_failures: Number(text) || undefined })}
          hint="Notifies only when this many consecutive runs have failed."
        />
      )}
      {news.includes('too_short') && (
        <DurationField
          label="Too short under"
          value={draft.too_short_under}
          onChange={(too_short_under) => put({ too_short_under })}
          hint="For example, 30s. Notifies when a run succeeds faster than this."
        />
      )}
      {news.includes('late') && (
        <DurationField
          label="Late after"
          value={draft.late_after}
          onChange={(late_after) => put({ late_after })}
          hint="For example, 5m. Measured from the scheduled time."
        />
      )}
      {news.includes('too_long') && (
        <DurationField
          label="Too long after"
          value={draft.too_long_after}
          onChange={(too_long_after) => put({ too_long_after })}
          hint="For example, 1h30m. Measured from the launch. The run continues."
        />
      )}
      <TextField
        label="Finish by"
        value={draft.finish_by ?? ''}
        onChange={(text) => put({ finish_by: text.trim() || undefined })}
        hint="A time of day such as 06:00, or a duration after the scheduled time such as 90m. Notifies when it is at risk, and when it is missed."
      />
      <DurationField
        label="Expect a success within"
        value={draft.expect_success_within}
        onChange={(expect_success_within) => put({ expect_success_within })}
        hint="For example, 26h. Notifies when the job has not succeeded for this long, whatever the reason."
      />
      {!isNew && <NotificationTest job={draft.name} />}
    </Group>
  );
}

export function OwnerGroup({ draft, put }: { draft: Draft; put: Put }) {
  const hasLabels = Object.keys(draft.metadata ?? {}).length > 0;
  return (
    <Group
      title="Owner and labels"
      note="Owner, display name and metadata"
      isSet={hasLabels || !!(draft.owner || draft.owner_email || draft.displayname)}
    >
      <TextField label="Owner" value={draft.owner ?? ''} onChange={(owner) => put({ owner })} />
      <TextField
        label="Owner email"
        type="email"
        value={draft.owner_email ?? ''}
        onChange={(owner_email) => put({ owner_email })}
      />
      <TextField
        label="Display name"
        value={draft.displayname ?? ''}
        onChange={(displayname) => put({ displayname })}
        hint="Shown in the web UI instead of the name."
      />
      <PairsField
        label="Metadata"
        value={draft.metadata}
        onChange={(metadata) => put({ metadata })}
        hint={
          webhookOf(draft)
            ? 'Searchable labels. To change a hidden URL, replace all of it.'
            : 'Searchable labels.'
        }
      />
    </Group>
  );
}
