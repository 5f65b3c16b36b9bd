// Every change and every version of a run, straight from the store.
import { textAt } from "@keelson/api";
import { text } from "@keelson/base";
import { type ObjectRef, refOfKey } from "@keelson/history";
import { mvccpb } from "@keelson/wire";
import { isOfType, markersIn } from "./markers.ts";
import type { Trace, World } from "./world.ts";

export type TrueVersion = {
  readonly ref: ObjectRef;
  /** The revision that wrote it, and the one that replaced or deleted it, which is Infinity until there is one. */
  readonly from: number;
  until: number;
  readonly object: object;
  /** Of a pod. */
  readonly node: string;
  readonly markers: ReadonlySet<string>;
};

export type TrueChange = {
  readonly revision: number;
  readonly ref: ObjectRef;
  /** Those before and after it. A creation and a deletion have one. */
  readonly versions: readonly TrueVersion[];
  /** Of its author, command and reason. */
  readonly causeMarkers: readonly string[];
};

export class GroundTruth {
  readonly changes: TrueChange[] = [];
  /** The revisions of the objects that every cluster starts with. They are not judged. */
  readonly unmarked = new Set<number>();
  readonly #world: World;
  /** By resource, and by key. */
  readonly #versions = new Map<string, TrueVersion[]>();
  readonly #current = new Map<string, TrueVersion>();
  readonly #creations = new Map<string, number>();
  readonly #deletions: { readonly key: string; readonly revision: number }[] = [];
  #revision = 0;

  constructor(world: World) {
    this.#world = world;
  }

  get revision(): number {
    return this.#revision;
  }

  /** Call it before every compaction and erasure. */
  async update(): Promise<void> {
    const { revision: latest, api } = this.#world;
    const wanted = Array.from({ length: latest - this.#revision }, (_, i) => this.#revision + 1 + i);
    for (const { revision, cause, events } of await api.server.history.source.revisions(wanted))
      for (const event of events) this.#add(revision, text(cause), event);
    this.#revision = latest;
  }

  versionsOf(resource: string): readonly TrueVersion[] {
    return this.#versions.get(resource) ?? [];
  }

  stateAt(revision: number, resource: string): readonly TrueVersion[] {
    return this.versionsOf(resource).filter(({ from, until }) => from <= revision && revision < until);
  }

  /** Of the latest object with this key below `/registry/`. */
  creationOf(key: string): number {
    return this.#creations.get(`/registry/${key}`) ?? 0;
  }

  /** The revision that deleted the pod; Infinity if it still exists. */
  deletionOf({ namespace, pod, revision }: Trace): number {
    const key = `/registry/pods/${namespace}/${pod}`;
    return this.#deletions.find((one) => one.key === key && one.revision > revision)?.revision ?? Infinity;
  }

  /** Whether a revision is from before the creation of today's namespace of this name. */
  isOfEarlierNamespace(namespace: string, revision: number): boolean {
    return revision < this.creationOf(`namespaces/${namespace}`);
  }

  #add(revision: number, cause: string, { type, kv }: mvccpb.Event): void {
    const key = text(kv?.key ?? new Uint8Array(0));
    const ref = refOfKey(key);
    if (kv === undefined || ref === undefined) return;
    const before = this.#current.get(key);
    const versions = before === undefined ? [] : [before];
    if (before === undefined) this.#creations.set(key, revision);
    else before.until = revision;
    if (type === mvccpb.EventType.DELETE) {
      this.#current.delete(key);
      this.#deletions.push({ key, revision });
    } else {
      const object = JSON.parse(text(kv.value)) as object;
      const node = textAt(object as never, "spec", "nodeName");
      const after = { ref, from: revision, until: Infinity, object, node, markers: markersIn(text(kv.value)) };
      this.#current.set(key, after);
      this.#versions.set(ref.resource, [...this.versionsOf(ref.resource), after]);
      versions.push(after);
    }
    // A reason can also name another object, which this change does not make readable.
    const causeMarkers = [...markersIn(cause)].filter((marker) => isOfType(marker, "cause"));
    // A kubelet's user name has that of its node.
    causeMarkers.push(...markersIn(/"actor":"system:node:([^"]*)"/.exec(cause)?.[1] ?? ""));
    if (versions.at(-1)?.markers.size === 0) this.unmarked.add(revision);
    else this.changes.push({ revision, ref, versions, causeMarkers });
  }
}
