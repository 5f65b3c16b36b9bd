// Every change of a run, straight from the store.
import { text } from "@keelson/base";
import { type ObjectRef, refOfKey } from "@keelson/history";
import { mvccpb } from "@keelson/wire";
import { isOfType, markersIn } from "./markers.ts";
import type { World } from "./world.ts";

export type TrueChange = {
  readonly revision: number;
  readonly ref: ObjectRef;
  /** The revision that wrote the object as it was after the change or, for a deletion, before it. */
  readonly versionRevision: number;
  /** Of that version. */
  readonly versionMarkers: ReadonlySet<string>;
  /** Those that the change shows: of both versions, and of its author, command and reason. */
  readonly markers: ReadonlySet<string>;
};

export class GroundTruth {
  readonly changes: TrueChange[] = [];
  /** The revisions of the objects that every cluster starts with. They are not judged. */
  readonly unmarked = new Set<number>();
  readonly #world: World;
  #revision = 0;

  constructor(world: World) {
    this.#world = world;
  }

  /** Call it before every compaction. */
  async update(): Promise<void> {
    const { revision: latest, api } = this.#world;
    const wanted = Array.from({ length: latest - this.#revision }, (_, i) => this.#revision + 1 + i);
    for (const { revision, cause, events } of await api.server.history.source.revisions(wanted))
      for (const { type, kv, prevKv } of events) {
        const ref = kv && refOfKey(text(kv.key));
        const version = type === mvccpb.EventType.DELETE ? prevKv : kv;
        if (ref === undefined || version === undefined) continue;
        const versionMarkers = markersIn(text(version.value));
        // A reason can also name another object, which this change does not make readable.
        const ofCause = [...markersIn(text(cause))].filter((marker) => isOfType(marker, "cause"));
        // A kubelet's user name has that of its node.
        ofCause.push(...markersIn(/"actor":"system:node:([^"]*)"/.exec(text(cause))?.[1] ?? ""));
        const markers = new Set([...versionMarkers, ...markersIn(prevKv ? text(prevKv.value) : ""), ...ofCause]);
        if (versionMarkers.size === 0) this.unmarked.add(revision);
        else this.changes.push({ revision, ref, versionRevision: version.modRevision, versionMarkers, markers });
      }
    this.#revision = latest;
  }

  /** Whether a revision is from before the creation of today's namespace of this name. */
  isOfEarlierNamespace(namespace: string, revision: number): boolean {
    return (
      revision < (this.#world.api.server.objects.inCache(`/registry/namespaces/${namespace}`)?.createRevision ?? 0)
    );
  }
}
