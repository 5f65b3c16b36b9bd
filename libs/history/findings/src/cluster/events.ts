// The Events of an object.
import { type JsonObject, numberAt, textAt } from "@keelson/api";
import type { Cluster } from "./cluster.ts";
import type { Found } from "./object-ref.ts";
import { timeAt } from "./times.ts";

/** An Event. `atMs` is its latest occurrence, and `firstMs` its first. */
export type Note = {
  readonly isWarning: boolean;
  readonly reason: string;
  readonly message: string;
  readonly count: number;
  readonly atMs: number | undefined;
  readonly firstMs: number | undefined;
  /** The container that it is about, or "". */
  readonly container: string;
};

/** The Events of an object that have not expired, the latest first. An Event may outlive its problem. */
export function eventsOf(cluster: Cluster, { ref, object }: Found): readonly Note[] {
  const namespace = ref.namespace || "default";
  cluster.isListed("events", namespace, `${ref.name}.`);
  const byName = cluster.once(eventsOf, namespace, () =>
    Map.groupBy(cluster.atHand("events", namespace), (event) => textAt(event.object, "involvedObject", "name")),
  );
  // A kubelet gives its node's name as the UID.
  const uids = [textAt(object, "metadata", "uid"), ...(ref.resource === "nodes" ? [ref.name] : [])];
  return (byName.get(ref.name) ?? [])
    .map((event) => event.object)
    .filter((event) => uids.includes(textAt(event, "involvedObject", "uid")))
    .sort((a, b) => (lastSeenMs(b) ?? 0) - (lastSeenMs(a) ?? 0) || versionOf(b) - versionOf(a))
    .map((event) => ({
      isWarning: textAt(event, "type") === "Warning",
      reason: textAt(event, "reason"),
      message: textAt(event, "message"),
      count: numberAt(event, "series", "count") ?? numberAt(event, "count") ?? 1,
      atMs: lastSeenMs(event),
      firstMs: timeAt(event, "firstTimestamp") ?? timeAt(event, "eventTime"),
      container: /\{(.*)\}/.exec(textAt(event, "involvedObject", "fieldPath"))?.[1] ?? "",
    }));
}

/** The Warning Events of an object, the latest first. */
export function warningsOf(cluster: Cluster, found: Found): readonly Note[] {
  return eventsOf(cluster, found).filter(({ isWarning }) => isWarning);
}

function lastSeenMs(event: JsonObject): number | undefined {
  return timeAt(event, "series", "lastObservedTime") ?? timeAt(event, "lastTimestamp") ?? timeAt(event, "eventTime");
}

/** Times have whole seconds, so the version orders the Events within one. */
function versionOf(event: JsonObject): number {
  return Number(textAt(event, "metadata", "resourceVersion")) || 0;
}
