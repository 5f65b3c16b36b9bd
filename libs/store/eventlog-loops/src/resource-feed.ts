// A filtered follower: all changes of some resources, in order per resource, each once. Informers of scheduler and
// controllers are built on it (see contract.ts for how).
import { assert } from "@keelson/base";
import { resourceOfKey } from "@keelson/wire";
import type { ResourceEvent, ResourceFeed } from "./contract.ts";
import { type Delivery, FollowerLoop, type FollowerLoopOptions } from "./follower-loop.ts";

export interface ResourceFeedOptions extends Omit<FollowerLoopOptions, "replay"> {
  /** As resourceOfKey names them: "pods", "minions", "services/specs" … */
  readonly resources: readonly string[];
  /** Synchronous and quick: it must only enqueue or apply. */
  readonly onEvent: (event: ResourceEvent) => void;
  /** The history of this resource is gone: list it again, then `startAfter`. No events of it come before that. */
  readonly onRelist: (resource: string, reason: string) => void;
}

/** Subscribes at once and holds what arrives; each resource begins with its `startAfter`. */
export function createResourceFeed(options: ResourceFeedOptions): ResourceFeed {
  const lastRevisions = new Map<string, number>();
  const deliver = ({ resource, record, previous }: Delivery, traceparent: string | undefined): void => {
    const { revision, cause } = record;
    const last = lastRevisions.get(resource) ?? 0;
    assert(revision > last, "changes of a resource are delivered in order", { resource, last, revision });
    lastRevisions.set(resource, revision);
    for (const { type, key, value } of record.events) {
      if (resourceOfKey(key) !== resource) continue;
      options.onEvent({ resource, type, key, value, revision, prevRevision: previous, cause, traceparent });
    }
  };
  const watermark = (): number => loop.machine.watermark;
  const hooks = { resources: options.resources, deliver, snapshot: options.onRelist, revision: watermark };
  const loop: FollowerLoop = new FollowerLoop({ ...options, replay: false }, hooks);
  return {
    startAfter: (resource, revision) => {
      lastRevisions.set(resource, revision);
      loop.start(resource, revision);
    },
    watermark,
    watermarkOf: (resource) => loop.machine.watermarkOf(resource),
    status: () => loop.status(),
    stop: () => loop.stop(),
  };
}
