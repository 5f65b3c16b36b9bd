// Writes pod statuses to the API: one write at a time per pod, always the newest status, retried until it succeeds or
// the pod is gone. The patch contains only the kubelet's own conditions. Each write has a resourceVersion precondition,
// so that a timed-out write that is still in flight cannot undo a later one.
import { jsonEqual, keyOf, resources, type Pod, type PodCondition, type PodStatus } from "@keelson/api";
import { AppError, backoffMs, type Prng, withJitter } from "@keelson/base";
import { isTerminalPhase, resizeConditionTypes } from "@keelson/pods";
import type { Logger, Scope } from "@keelson/ports";
import type { ApiClient } from "@keelson/control";
import { apiRetryMaxMs, apiRetryMinMs, transitionalStatusMs } from "../limits.ts";

export type StatusWriterOptions = {
  readonly client: ApiClient;
  readonly scope: Scope;
  readonly prng: Prng;
  readonly logger: Logger;
};

/** The condition types that the kubelet writes. */
export const ownConditions: ReadonlySet<string> = new Set([
  "PodReadyToStartContainers",
  "AllContainersRestarting",
  "Initialized",
  "Ready",
  "ContainersReady",
  "PodScheduled",
  "DisruptionTarget",
  ...resizeConditionTypes,
]);

/** Whether the status only says that the pod is starting. It is held back briefly, to be merged with the next. */
function isTransitional(status: PodStatus): boolean {
  if (status.phase !== "Pending") return false;
  const states = [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])].map(
    ({ state }) => state,
  );
  return states.every(
    (state) => state?.waiting?.reason === "ContainerCreating" || state?.waiting?.reason === "PodInitializing",
  );
}

/** Whether another writer has made the pod terminal. A status from before that must not be written. */
function isLate(status: PodStatus | undefined, present: PodStatus | undefined): boolean {
  return isTerminalPhase(present?.phase) && !isTerminalPhase(status?.phase);
}

function hasCondition(status: PodStatus | undefined, type: string): boolean {
  return status?.conditions?.some((condition) => condition.type === type) === true;
}

/** The part of a patch that replaces a list of addresses, if the API may hold another. */
function replacing(list: "podIPs" | "hostIPs", status: PodStatus, earlier: readonly (PodStatus | undefined)[]): object {
  const wanted = status[list];
  if (wanted === undefined || earlier.every((one) => jsonEqual(one?.[list] ?? wanted, wanted))) return {};
  return { [list]: [...wanted, { $patch: "replace" }] };
}

/** "dropped": the write can never succeed. "outdated": its resourceVersion was stale. */
type WriteResult = "written" | "dropped" | "outdated" | "failed";

/** One pod's reports. */
export class StatusWriter {
  readonly #options: StatusWriterOptions;
  #wanted: { readonly pod: Pod; readonly status: PodStatus; readonly traceparent: string | undefined } | undefined;
  #written: PodStatus | undefined;
  /** The status at `#revision`. */
  #stored: PodStatus | undefined;
  /** The pod as it was last seen. */
  #latest: Pod | undefined;
  #writing: Promise<void> | undefined;
  /** Ends the delay of a transitional status. */
  #onNewerStatus: (() => void) | undefined;
  /** The API has no such pod on this node any more. */
  #gone = false;
  /** The highest resourceVersion returned by this writer's requests. */
  #revision = 0;

  constructor(options: StatusWriterOptions) {
    this.#options = options;
  }

  /** The newest status that was asked to be reported. */
  get reported(): PodStatus | undefined {
    return this.#wanted?.status ?? this.#written;
  }

  /** Writes the status in the background, unless it is unchanged or the pod is gone. */
  report(pod: Pod, status: PodStatus, traceparent: string | undefined): void {
    this.#latest = pod;
    this.#gone = false;
    if (jsonEqual(status, this.reported ?? pod.status) && (this.#wanted !== undefined || !this.#isOverwritten(status)))
      return;
    this.#wanted = { pod, status, traceparent };
    if (!isTransitional(status)) this.#onNewerStatus?.();
    this.#writing ??= this.#write().finally(() => (this.#writing = undefined));
  }

  /** The API has no such pod on this node any more. */
  gone(): void {
    this.#gone = true;
  }

  /** Whether another writer has overwritten it, as the node lifecycle controller does for an unreachable node. */
  #isOverwritten(status: PodStatus): boolean {
    const { metadata, status: present } = this.#latest ?? {};
    if (this.#revision === 0 || Number(metadata?.resourceVersion ?? 0) <= this.#revision) return false;
    if (isLate(status, present)) return false;
    const has = ({ type, status: value }: PodCondition): boolean =>
      !ownConditions.has(type) ||
      present?.conditions?.some((other) => other.type === type && other.status === value) === true;
    return present?.phase !== status.phase || !(status.conditions ?? []).every(has);
  }

  /** Resolves when everything reported so far is in the API, or never will be. */
  async flushed(): Promise<void> {
    while (this.#writing !== undefined) await this.#writing;
  }

  async #write(): Promise<void> {
    const { scope, prng } = this.#options;
    let failures = 0;
    while (this.#wanted !== undefined && !scope.stopped) {
      if (isTransitional(this.#wanted.status)) await this.#waitForNewerStatus();
      const { pod, status, traceparent } = this.#wanted;
      const answer = await this.#attempt(() => this.#patch(pod, status, traceparent));
      if (answer === "written" || answer === "dropped") {
        this.#written = status;
        const again = answer === "written" && this.#isOverwritten(status);
        if (this.#wanted.status === status)
          this.#wanted = again ? { ...this.#wanted, pod: this.#latest ?? pod } : undefined;
        failures = 0;
      } else if (answer === "failed" || (await this.#attempt(() => this.#readLatest(pod))) === "failed") {
        await scope.sleep(withJitter(backoffMs(++failures, apiRetryMinMs, apiRetryMaxMs), prng));
      }
    }
  }

  async #waitForNewerStatus(): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#onNewerStatus = resolve;
    await Promise.race([promise, this.#options.scope.sleep(transitionalStatusMs)]);
    this.#onNewerStatus = undefined;
  }

  async #attempt<T>(step: () => Promise<T>): Promise<T | "failed"> {
    try {
      return await step();
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      this.#options.logger.log("warn", "failed to update pod status", { reason: error.message });
      return "failed";
    }
  }

  async #patch(pod: Pod, status: PodStatus, traceparent: string | undefined): Promise<WriteResult> {
    const key = keyOf(pod);
    const revision = Math.max(this.#revision, Number(pod.metadata?.resourceVersion ?? 0));
    const patch = {
      metadata: { uid: pod.metadata?.uid, ...(revision > 0 ? { resourceVersion: String(revision) } : {}) },
      status: {
        ...status,
        resize: status.resize ?? null,
        // Conditions are merged, so fields that are no longer set must be cleared explicitly.
        conditions: [
          ...(status.conditions ?? [])
            .filter(({ type }) => ownConditions.has(type))
            .map((condition) => ({ reason: null, message: null, ...condition })),
          ...resizeConditionTypes
            .filter(
              (type) =>
                !hasCondition(status, type) && [pod.status, this.#stored].some((one) => hasCondition(one, type)),
            )
            .map((type) => ({ type, $patch: "delete" })),
        ],
        // Addresses are merged too, which would keep that of an earlier sandbox.
        ...replacing("podIPs", status, [pod.status, this.#stored]),
        ...replacing("hostIPs", status, [pod.status, this.#stored]),
        ...(pod.status?.reason !== undefined && status.reason === undefined ? { reason: null, message: null } : {}),
      },
    };
    const outcome = await this.#options.client.patch(resources.pods, key, patch, {
      type: "strategic",
      subresource: "status",
      cause: { traceparent, parentRevision: revision > 0 ? revision : undefined },
    });
    if (outcome.ok) {
      this.#revision = revision;
      this.#saw(outcome.object);
      return "written";
    }
    const { code, message } = outcome.status;
    if (code === 404) return "dropped";
    if (code === 409) return "outdated";
    this.#options.logger.log("warn", "pod status update was rejected", { pod: key, reason: message });
    // 401 and 403 can be transient while the client certificate is rotated.
    const isTransient = code >= 500 || [401, 403, 429].includes(code);
    return isTransient ? "failed" : "dropped";
  }

  /** Reads the current resourceVersion after a conflict with another writer, or with our own timed-out write. */
  async #readLatest(pod: Pod): Promise<"found" | "gone" | "failed"> {
    const outcome = await this.#options.client.get(resources.pods, keyOf(pod));
    // The node authorizer hides a pod of the same name on another node.
    const isElsewhere = this.#gone && !outcome.ok && outcome.status.code === 403;
    if (!outcome.ok && outcome.status.code !== 404 && !isElsewhere) return "failed";
    if (outcome.ok && outcome.object.metadata?.uid === pod.metadata?.uid) {
      this.#saw(outcome.object);
      if (isLate(this.#wanted?.status, outcome.object.status)) this.#wanted = undefined;
      return "found";
    }
    // The pod was deleted or replaced, so drop the status.
    this.#written = this.#wanted?.status;
    this.#wanted = undefined;
    return "gone";
  }

  #saw(pod: Pod): void {
    this.#stored = pod.status;
    this.#revision = Math.max(this.#revision, Number(pod.metadata?.resourceVersion ?? 0));
  }
}
