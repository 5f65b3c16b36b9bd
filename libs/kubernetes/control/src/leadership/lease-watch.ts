// Follows one Lease, so that a standby learns of a release at once, and a holder of its replacement.
import { AppError } from "@keelson/base";
import type { Scope } from "@keelson/ports";
import { followWatch } from "../informer/watch-stream.ts";
import { type Lease, leases } from "./lease.ts";

export type LeaseWatchOptions = {
  readonly namespace: string;
  readonly name: string;
  /** The pause before the Lease is listed again. */
  readonly retryMs: number;
  readonly onListed: (lease: Lease) => void;
  /** Undefined if it was deleted. */
  readonly onChanged: (lease: Lease | undefined) => void;
};

type World = Parameters<typeof followWatch>[0];

/** Runs until the scope stops. */
export async function watchLease(world: World, options: LeaseWatchOptions, scope: Scope): Promise<void> {
  const { namespace, name, onChanged, onListed, retryMs } = options;
  const selection = { namespace, fieldSelector: `metadata.name=${name}` };
  for (; !scope.stopped; await scope.sleep(retryMs)) {
    const listed = await world.client.list(leases, selection).catch((error: unknown) => {
      if (!(error instanceof AppError)) throw error;
    });
    if (listed?.ok !== true) continue;
    for (const lease of listed.object.items) onListed(lease);
    const stream = followWatch(
      world,
      { type: leases, after: listed.object.revision, selection },
      {
        put: (_key, lease) => onChanged(lease),
        delete: () => onChanged(undefined),
        progress: () => undefined,
        expired: () => undefined,
      },
    );
    const forget = scope.onStop(() => stream.close());
    await stream.ended;
    forget();
  }
}
