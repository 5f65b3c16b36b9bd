// Renews a cluster's certificates periodically while it runs.

/** Short, so that a corrected clock or a changed name takes effect soon. */
const checkEveryMs = 60 * 1_000;
const retryMs = 15 * 1_000;

export type KeptRenewed = {
  /** Why the last renewal failed; undefined when it succeeded. */
  readonly trouble: () => unknown;
  readonly stop: () => void;
};

/** Calls `renew` shortly after the start and then every minute; sooner after a failure. */
export function keepRenewed(renew: () => Promise<unknown>): KeptRenewed {
  let trouble: unknown;
  let timer: NodeJS.Timeout | undefined;
  let isStopped = false;
  const schedule = (ms: number): void => {
    if (!isStopped) timer = setTimeout(() => void check(), ms).unref();
  };
  const check = async (): Promise<void> => {
    try {
      await renew();
      trouble = undefined;
    } catch (error) {
      trouble = error;
    }
    schedule(trouble === undefined ? checkEveryMs : retryMs);
  };
  schedule(retryMs);
  return {
    trouble: () => trouble,
    stop: () => {
      isStopped = true;
      clearTimeout(timer);
    },
  };
}
