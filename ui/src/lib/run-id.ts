// Reads the value of $DKRON_RUN_ID, which is JOB/RUN/TARGET with the job's name percent-encoded.

export function parseRunId(text: string | null): { job: string; run: string } | undefined {
  const [, job, run] = /^([^/]+)\/(\d+)\/[^/]+$/.exec(text?.trim() ?? '') ?? [];
  if (!job || !run) return undefined;
  try {
    return { job: decodeURIComponent(job), run };
  } catch {
    return undefined; // The percent-encoding is invalid.
  }
}

/** A run's ID is its launch time in nanoseconds. */
export const isRunNumber = (text: string) => /^\d{18,19}$/.test(text.trim());
