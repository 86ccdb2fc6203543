// The choices and the requests of the forms for destinations and silences.
import type { Destination, DestinationSettings } from '../api/alerts';

export const FORMATS: Record<Destination['format'], string> = {
  slack: 'Slack',
  discord: 'Discord',
  mattermost: 'Mattermost',
  teams: 'Teams',
  ntfy: 'ntfy',
  pagerduty: 'PagerDuty',
  alertmanager: 'Alertmanager',
  email: 'Email',
  webhook: 'Webhook',
};

export const EVENTS: Record<Destination['events'][number], string> = {
  owed: 'Owed work',
  deadline: 'Deadlines',
  job: 'Other job problems',
  cluster: 'Cluster problems',
  success: 'Each success',
  failure: 'Each failure',
  late: 'Late starts',
  too_long: 'Long runs',
  too_short: 'Short runs',
};

/** Spaces and commas separate the patterns, except for the commas of `{a,b}`. */
export const splitPatterns = (text: string): string[] => text.match(/(?:\{[^}]*\}|[^\s,])+/g) ?? [];

/** A request replaces all settings. This one changes none of them, and keeps the address. */
export function settingsOf(destination: Destination): DestinationSettings {
  const { format, jobs, events, min_severity, remind_after, template, disabled } = destination;
  return { format, jobs, events, min_severity, remind_after, template, disabled };
}
