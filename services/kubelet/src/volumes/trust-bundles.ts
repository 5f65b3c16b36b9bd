// Caches the cluster's ClusterTrustBundles, from the first pod on that projects one until the last has gone.
import { type ClusterTrustBundle, keyOf, resources } from "@keelson/api";
import { AppError } from "@keelson/base";
import { followWatch, type WatchFollower } from "@keelson/control";
import type { ObjectsWorld } from "./objects.ts";

const type = resources.clustertrustbundles;

export class TrustBundles {
  readonly #world: ObjectsWorld;
  readonly #onChange: (uid: string) => void;
  readonly #users = new Set<string>();
  /** Undefined while nothing is watched. */
  #bundles: Promise<Map<string, ClusterTrustBundle>> | undefined;
  #watch: WatchFollower | undefined;

  /** `onChange` receives the UID of each pod that has to read the bundles again. */
  constructor(world: ObjectsWorld, onChange: (uid: string) => void) {
    this.#world = world;
    this.#onChange = onChange;
    world.scope.onStop(() => this.#watch?.close());
  }

  /** Throws AppError if the API fails. */
  async read(uid: string): Promise<ClusterTrustBundle[]> {
    this.#users.add(uid);
    this.#bundles ??= this.#listAndWatch().catch((error: unknown) => {
      this.#bundles = undefined;
      throw error;
    });
    return [...(await this.#bundles).values()];
  }

  release(uid: string): void {
    if (this.#users.delete(uid) && this.#users.size === 0) this.#watch?.close();
  }

  async #listAndWatch(): Promise<Map<string, ClusterTrustBundle>> {
    const listed = await this.#world.client.list(type);
    if (!listed.ok) throw new AppError("kubelet.reference", listed.status.message, { retryable: true });
    const bundles = new Map(listed.object.items.map((bundle) => [keyOf(bundle), bundle]));
    const notify = (): void => {
      for (const uid of this.#users) this.#onChange(uid);
    };
    const watch = followWatch(
      this.#world,
      { type, after: listed.object.revision, selection: {} },
      {
        put: (key, bundle) => {
          bundles.set(key, bundle);
          notify();
        },
        delete: (key) => {
          bundles.delete(key);
          notify();
        },
        progress: () => undefined,
        expired: () => undefined,
      },
    );
    this.#watch = watch;
    // When the watch ends, the next read of a remaining pod lists again.
    this.#world.scope.run("trust bundles", async (scope) => {
      if (scope.stopped || this.#users.size === 0) watch.close();
      await watch.ended;
      this.#bundles = undefined;
      if (!scope.stopped) notify();
    });
    return bundles;
  }
}
