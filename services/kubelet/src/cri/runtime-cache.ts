// Caches the runtime's state per pod and reports which pods changed, like upstream's PLEG. It follows the runtime's
// event stream if there is one and relists occasionally; without events it relists frequently.
import type { Clock, Logger, Scope } from "@keelson/ports";
import { emptyRuntimePod, type RuntimePod } from "@keelson/pods";
import {
  eventStreamRetryMs,
  eventStreamSettledMs,
  eventStreamUnsupportedRetryMs,
  relistWithEventsMs,
  relistWithoutEventsMs,
} from "../limits.ts";
import type { KubeletMetrics } from "../metrics/kubelet-metrics.ts";
import { describeFailure, isUnimplemented } from "./rpc-errors.ts";
import type { RuntimeClient } from "./runtime-client.ts";

export type RuntimeCacheOptions = {
  readonly client: RuntimeClient;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: Pick<KubeletMetrics, "relist" | "relistInterval" | "time">;
  /** The state of this pod may have changed. */
  readonly onChange: (uid: string) => void;
};

export class RuntimeCache {
  readonly #options: RuntimeCacheOptions;
  readonly #refreshing = new Map<string, Promise<void>>();
  readonly #again = new Set<string>();
  #pods = new Map<string, RuntimePod>();
  /** Pods refreshed individually since the current relist began. */
  #seenSince = new Set<string>();
  #evented = false;
  #listedMs = Number.NEGATIVE_INFINITY;

  constructor(options: RuntimeCacheOptions) {
    this.#options = options;
  }

  /** UIDs of all pods that have a sandbox or container in the runtime. */
  uids(): readonly string[] {
    return [...this.#pods.keys()];
  }

  get(uid: string): RuntimePod {
    return this.#pods.get(uid) ?? emptyRuntimePod(uid, "", "");
  }

  /** Monotonic time of the last relist. */
  get listedMs(): number {
    return this.#listedMs;
  }

  /** Relists everything and reports the pods that changed. */
  async relist(): Promise<void> {
    const seen = (this.#seenSince = new Set());
    const { client, clock, metrics } = this.#options;
    if (Number.isFinite(this.#listedMs)) metrics.relistInterval.record((clock.monoMs() - this.#listedMs) / 1000);
    const fresh = new Map(await metrics.time(metrics.relist, client.pods()));
    const before = this.#pods;
    // Pods refreshed meanwhile are newer than the list.
    for (const uid of seen) {
      const pod = before.get(uid);
      if (pod === undefined) fresh.delete(uid);
      else fresh.set(uid, pod);
    }
    this.#pods = fresh;
    this.#listedMs = clock.monoMs();
    for (const uid of new Set([...before.keys(), ...fresh.keys()])) {
      if (JSON.stringify(before.get(uid)) !== JSON.stringify(fresh.get(uid))) this.#options.onChange(uid);
    }
  }

  /** Refreshes one pod. Calls made during a refresh share one further refresh. */
  async refresh(uid: string): Promise<void> {
    const running = this.#refreshing.get(uid);
    if (running !== undefined) {
      this.#again.add(uid);
      return await running;
    }
    const look = this.#refreshPod(uid).finally(() => this.#refreshing.delete(uid));
    this.#refreshing.set(uid, look);
    await look;
  }

  async #refreshPod(uid: string): Promise<void> {
    do {
      this.#again.delete(uid);
      const pod = (await this.#options.client.pods(uid)).get(uid);
      if (pod === undefined) this.#pods.delete(uid);
      else this.#pods.set(uid, pod);
      this.#seenSince.add(uid);
    } while (this.#again.has(uid));
  }

  /** Follows the runtime until the scope stops. */
  start(scope: Scope): void {
    scope.run("runtime events", () => this.#followEvents(scope));
    scope.run("runtime relist", () => this.#relistForever(scope));
  }

  async #followEvents(scope: Scope): Promise<void> {
    const { client, clock, logger } = this.#options;
    while (!scope.stopped) {
      const stream = client.events();
      const forget = scope.onStop(() => stream.cancel());
      // A runtime without event support fails immediately; one with it may stay silent for a long time.
      const settled = clock.after(eventStreamSettledMs, () => {
        this.#evented = true;
        this.#listedMs = Number.NEGATIVE_INFINITY; // relist, to catch changes from before the stream opened
      });
      let retryMs = eventStreamRetryMs;
      try {
        for await (const event of stream.responses) this.#onEvent(event.podSandboxStatus?.metadata?.uid ?? "");
      } catch (error) {
        if (isUnimplemented(error)) retryMs = eventStreamUnsupportedRetryMs;
        if (this.#evented && !scope.stopped)
          logger.log("warn", "runtime event stream ended", { reason: describeFailure(error) });
      }
      settled.cancel();
      forget();
      this.#evented = false;
      await scope.sleep(retryMs);
    }
  }

  #onEvent(uid: string): void {
    if (uid === "") return;
    void this.refresh(uid).then(
      () => this.#options.onChange(uid),
      (error: unknown) =>
        this.#options.logger.log("warn", "failed to get a pod's state from the runtime", {
          uid,
          reason: describeFailure(error),
        }),
    );
  }

  async #relistForever(scope: Scope): Promise<void> {
    const { clock, logger } = this.#options;
    let failing = false;
    while (!scope.stopped) {
      await scope.sleep(relistWithoutEventsMs);
      const everyMs = this.#evented ? relistWithEventsMs : relistWithoutEventsMs;
      if (scope.stopped || clock.monoMs() - this.#listedMs < everyMs) continue;
      try {
        await this.relist();
        failing = false;
      } catch (error) {
        if (!failing) logger.log("warn", "cannot list the runtime's pods", { reason: describeFailure(error) });
        failing = true;
      }
    }
  }
}
