// What the user may do. The server enforces it; the web UI only hides controls, and sends no request
// that would be denied, because every denial is audited.
import { useQuery } from '@tanstack/react-query';
import { type Capability, isRouteListed, jobNeedOf } from '../lib/routes';
import { ApiError, get, setReadCheck } from './client';
import { session } from './session';

/** A route such as "POST /v1/pause", or a capability on a job. */
export type Need = string | [Capability, string];

type Capabilities = Record<string, Capability[]>;

const BATCH_LIMIT = 20; // Keeps the URL short enough for proxies.
let batch: { names: string[]; answer: Promise<Capabilities> } | undefined;
const known = new Map<string, Promise<Capability[]>>();
session.subscribe(() => known.clear());

/** The rows of a list share a request. */
function joinBatch(job: string): Promise<Capabilities> {
  if (!batch || batch.names.length === BATCH_LIMIT) {
    const names: string[] = [];
    const answer = new Promise((resume) => setTimeout(resume)).then(async () => {
      if (batch?.names === names) batch = undefined;
      const search = new URLSearchParams(names.map((name) => ['job', name]));
      return (await get<{ jobs: Capabilities }>(`v1/acl/self?${search}`)).jobs;
    });
    batch = { names, answer };
  }
  batch.names.push(job);
  return batch.answer;
}

const withImplied = (listed: Capability[]): Capability[] =>
  listed.includes('run') ? [...listed, 'trigger'] : listed;

function capabilitiesOn(job: string): Promise<Capability[]> {
  const answer = known.get(job) ?? joinBatch(job).then((jobs) => withImplied(jobs[job] ?? []));
  known.set(job, answer);
  answer.catch(() => known.delete(job));
  return answer;
}

export function mayCall(route: string): boolean {
  const { self } = session.get();
  return !self || self.admin || isRouteListed(self.routes, route);
}

const isLimited = () => session.get().self?.admin === false;

export const mayOnJob = async (job: string, capability: Capability) =>
  !isLimited() || (await capabilitiesOn(job)).includes(capability);

export function checkReads() {
  setReadCheck(async (path) => {
    if (!isLimited() || path.startsWith('v1/auth/')) return;
    const need = jobNeedOf(path);
    const isAllowed = need ? (await capabilitiesOn(need[1])).includes(need[0]) : mayCall(`GET /${path}`);
    if (!isAllowed) throw new ApiError(403, 'You do not have permission to see this');
  });
}

export function useMayCall() {
  session.use();
  return mayCall;
}

/** Nothing is allowed until the server has responded. */
export function useMayOnJob(job: string): (capability: Capability) => boolean {
  const { self } = session.use();
  const { data } = useQuery({
    queryKey: ['capabilities', job],
    queryFn: () => capabilitiesOn(job),
    enabled: self?.admin === false && job !== '',
  });
  return (capability) => !isLimited() || !!data?.includes(capability);
}
