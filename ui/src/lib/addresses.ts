// Addresses of runs in the web UI.

export const RUNNING_ADDRESS = '/runs?show=running';

const runsAddress = (job: string) => `/jobs/${encodeURIComponent(job)}/show/executions`;

/** `id` names one execution, or is "latest". */
export const runAddress = (job: string, id: string) => `${runsAddress(job)}?run=${encodeURIComponent(id)}`;

/** A whole run, which may have no execution yet. */
export const groupAddress = (job: string, group: string) =>
  `${runsAddress(job)}?group=${encodeURIComponent(group)}`;

/** Without an `id`, the latest pipeline run. */
export const pipelineAddress = (job: string, id = '', step = '') =>
  `/jobs/${encodeURIComponent(job)}/show/pipeline?${new URLSearchParams({ ...(id && { id }), ...(step && { step }) })}`;

/** The Pipeline tab with the jobs as they are defined now. */
export const dependenciesAddress = (job: string) => `${pipelineAddress(job)}show=dependencies`;

/** One run is a page of its own, although it has the path of the list. */
export const namesRun = (search: string) => /[?&](run|group)=/.test(search);
