// Mirrors of the change feed: each must come to equal the cluster, and must never apply a change to another version than
// the one which that change replaced.
import { fieldAt, jsonEqual, type JsonObject, textAt } from "@keelson/api";
import type { FeedEvent } from "@keelson/change-feed/events";

/** A consumer that keeps its state and its position while it is stopped. */
export type Mirror = {
  readonly name: string;
  start(): void;
  stop(): Promise<void>;
  objects(): readonly JsonObject[];
  /** A number that grows whenever it notices a gap. */
  gaps(): number;
  /** What it has found wrong in the events themselves. */
  violations(): readonly string[];
};

/** Returns how a mirror differs from the listed objects, which are of one kind and namespace. */
export function differences(mirrored: readonly JsonObject[], listed: readonly JsonObject[]): string[] {
  const byName = (objects: readonly JsonObject[]) =>
    new Map(objects.map((one) => [textAt(one, "metadata", "name"), one]));
  const have = byName(mirrored);
  const want = byName(listed);
  return [...new Set([...want.keys(), ...have.keys()])].flatMap((name) => {
    const versions = [have, want].map((side) => textAt(side.get(name), "metadata", "resourceVersion") || "none");
    if (versions[0] !== versions[1]) return `${name} has version ${versions[0]} instead of ${versions[1]}`;
    return jsonEqual(fieldAt(have.get(name), "data"), fieldAt(want.get(name), "data")) ? [] : `${name} has other data`;
  });
}

/** The state that a feed's events build. */
export class MirrorState {
  readonly objects = new Map<string, JsonObject>();
  readonly violations: string[] = [];
  cursor: string | undefined;
  resets = 0;

  apply(event: FeedEvent<JsonObject>): void {
    this.cursor = event.cursor;
    if (event.type === "reset") {
      this.resets++;
      this.objects.clear();
    }
    if (!("ref" in event)) return;
    const { name } = event.ref;
    if (!jsonEqual(this.objects.get(name), event.type === "snapshot" ? undefined : event.before))
      this.violations.push(
        `the ${event.type} of ${name} at revision ${event.revision} does not follow the mirror's version`,
      );
    if (event.after === undefined) this.objects.delete(name);
    else this.objects.set(name, event.after);
  }
}
