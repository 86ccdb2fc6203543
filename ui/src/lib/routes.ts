// Compares requests with the routes that the server lists for the user.

export type Capability = 'read' | 'logs' | 'trigger' | 'run' | 'cancel' | 'toggle' | 'write';

/** `request` is a method and a path, such as "GET /v1/calendars/holidays?pretty". */
export function isRouteListed(routes: string[], request: string): boolean {
  const wanted = request.split('?')[0]!.split('/');
  return routes.some((route) => {
    const parts = route.split('/');
    return parts.length === wanted.length && parts.every((part, i) => part[0] === ':' || part === wanted[i]);
  });
}

/** What reading the path needs, if it belongs to one job. */
export function jobNeedOf(path: string): [Capability, string] | undefined {
  const [, job, executions] = /^v1\/jobs\/([^/?]+)(\/executions)?/.exec(path) ?? [];
  return job ? [executions ? 'logs' : 'read', decodeURIComponent(job)] : undefined;
}
