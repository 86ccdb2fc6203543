// The URL in a job's `metadata.notify_webhook` is a credential, so pages show only its scheme and host.

type WithMetadata = { metadata?: Record<string, string> | null };

const HIDDEN = '(hidden)';

export const webhookOf = (job?: WithMetadata) => job?.metadata?.notify_webhook;

export const withWebhook = <Job extends WithMetadata>(job: Job, url?: string): Job =>
  url ? { ...job, metadata: { ...job.metadata, notify_webhook: url } } : job;

function shownUrl(url: string): string {
  try {
    const { protocol, host } = new URL(url);
    return host ? `${protocol}//${host}/${HIDDEN}` : HIDDEN;
  } catch {
    return HIDDEN;
  }
}

/** If only the hidden part differs from that of `earlier`, the text says so. */
export function hideWebhook<Job extends WithMetadata>(job: Job, earlier?: WithMetadata): Job {
  const [url, before] = [webhookOf(job), webhookOf(earlier)];
  if (!url) return job;
  const isChanged = before && before !== url && shownUrl(before) === shownUrl(url);
  return withWebhook(job, shownUrl(url) + (isChanged ? ' (changed)' : ''));
}

/** Puts the stored URL back into an edit of `hideWebhook(stored)`, unless the user has replaced it. */
export const restoreWebhook = <Job extends WithMetadata>(edited: Job, stored: WithMetadata): Job =>
  webhookOf(edited) === webhookOf(hideWebhook(stored)) ? withWebhook(edited, webhookOf(stored)) : edited;

/** Saving such a job would replace its URL with the placeholder. */
export const hasHiddenWebhook = (job: WithMetadata) => String(webhookOf(job)).includes(HIDDEN);
