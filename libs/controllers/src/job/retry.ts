// The backoff before a Job replaces a failed pod.
const retryBaseMs = 10_000;
const retryMaxMs = 600_000;

/** 10 s after the first failure, doubled with each further one, ten minutes at most. */
export function retryDelayMs(failures: number): number {
  return Math.min(retryMaxMs, retryBaseMs * 2 ** Math.min(failures - 1, 10));
}
