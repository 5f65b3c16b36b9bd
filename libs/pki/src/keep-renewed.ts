// Renews a cluster's certificates for as long as it runs.

const lookMs = 60 * 60 * 1_000;
const retryMs = 15 * 1_000;

export type KeptRenewed = {
  /** Why the last renewal failed; undefined when it did not. */
  readonly trouble: () => unknown;
  readonly stop: () => void;
};

/** `renew` is called soon, and each hour; after a failure sooner, long before anything ends. */
export function keepRenewed(renew: () => Promise<unknown>): KeptRenewed {
  let trouble: unknown;
  let timer: NodeJS.Timeout | undefined;
  let isStopped = false;
  const again = (ms: number): void => {
    if (!isStopped) timer = setTimeout(() => void look(), ms).unref();
  };
  const look = async (): Promise<void> => {
    try {
      await renew();
      trouble = undefined;
    } catch (error) {
      trouble = error;
    }
    again(trouble === undefined ? lookMs : retryMs);
  };
  again(retryMs);
  return {
    trouble: () => trouble,
    stop: () => {
      isStopped = true;
      clearTimeout(timer);
    },
  };
}
