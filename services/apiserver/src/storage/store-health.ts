// Tracks whether the store responds. A server that is cut off from it must report not ready, so that load balancers
// skip it and clients do not wait in vain.
import { AppError } from "@keelson/base";
import type { EtcdClient } from "@keelson/etcd-client";
import type { Clock, Scope } from "@keelson/ports";
import { storeProbeTimeoutMs, storeProbeIntervalMs } from "../limits.ts";

/** Confirmed by a quorum within two seconds. */
export async function isStoreResponding(store: Pick<EtcdClient, "revision">, clock: Clock): Promise<boolean> {
  const { promise, resolve, reject } = Promise.withResolvers<boolean>();
  const timer = clock.after(storeProbeTimeoutMs, () => resolve(false));
  store.revision().then(
    () => resolve(true),
    (error: unknown) => (error instanceof AppError ? resolve(false) : reject(error)),
  );
  try {
    return await promise;
  } finally {
    timer.cancel();
  }
}

/** The result of the last probe, for synchronous callers. */
export class StoreHealth {
  #answers = true;

  get answers(): boolean {
    return this.#answers;
  }

  /** Probes every second until the scope stops. */
  async follow(store: Pick<EtcdClient, "revision">, clock: Clock, scope: Scope): Promise<void> {
    while (!scope.stopped) {
      this.#answers = await isStoreResponding(store, clock);
      await scope.sleep(storeProbeIntervalMs);
    }
  }
}
