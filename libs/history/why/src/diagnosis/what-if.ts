// The cluster as it would be without some changes: the present objects, with those changes' edits taken back.
import { isStored, type JsonObject, textAt } from "@keelson/api";
import { isFinished, type Read, replicasOf, type ServedKind, templatePathOf } from "@keelson/findings";
import {
  builtinRef,
  type Found,
  isErased,
  isResource,
  keyOfRef,
  type ObjectRef,
  plainRef,
  type Reader,
  uidOf,
} from "@keelson/history";
import { isCreation, takeBack } from "./edits.ts";
import { listedObjectsMax } from "./limits.ts";
import type { Step } from "./steps.ts";
import { belongsTo, inTemplate, type Subject, workloadOf } from "./workload.ts";

/** What was read of the present, once for each request. */
type Reads = {
  readonly objects: Map<string, Promise<JsonObject | undefined>>;
  readonly lists: Map<string, Promise<readonly Found[]>>;
};

/** The objects that a read returned, and whether those are all that it asked for. */
export type Listed = { readonly found: readonly Found[]; readonly isWhole: boolean };

export class WhatIf {
  readonly #reader: Reader;
  readonly #reads: Reads;
  /** Newest first. */
  readonly #undone: readonly Step[];
  #isPartial = false;

  constructor(reader: Reader, reads: Reads = { objects: new Map(), lists: new Map() }, undone: readonly Step[] = []) {
    this.#reader = reader;
    this.#reads = reads;
    this.#undone = undone;
  }

  /** The present without these changes. */
  without(steps: readonly Step[]): WhatIf {
    const newestFirst = steps.toSorted((a, b) => b.change.row.id - a.change.row.id);
    return new WhatIf(this.#reader, this.#reads, newestFirst);
  }

  /** True once this view was asked for something that the caller may not read, or for a list that is too long. */
  get isPartial(): boolean {
    return this.#isPartial;
  }

  /** A Secret has its keys, and its values only if the caller may see them. */
  async get(ref: ObjectRef): Promise<JsonObject | undefined> {
    if (ref.name === "") return undefined;
    if (!(await this.#reader.mayGet(ref))) this.#isPartial = true;
    const present = await this.#present(ref);
    if (!isErased(present)) return this.#earlier(ref, present);
    this.#isPartial = true;
    return undefined;
  }

  /** All objects of a resource in a namespace, or in all of them. */
  async list(resource: string, namespace: string): Promise<readonly Found[]> {
    return (await this.#list(builtinRef(resource, namespace, ""))).found;
  }

  /** Answers a get or a list of the model. The pods are as their workloads would have made them. */
  async read({ namePrefix = "", ...ref }: Read): Promise<Listed> {
    if (ref.name !== "") {
      const object = await this.get(ref);
      const isWhole = (await this.#reader.mayGet(ref)) && !isErased(await this.#present(ref));
      return { found: object === undefined ? [] : [{ ref, object }], isWhole };
    }
    const { found, isWhole } = await this.#list({ ...ref, name: namePrefix });
    if (!isResource(ref, "pods") || this.#undone.length === 0) return { found, isWhole };
    const pods = found.flatMap((one) => {
      const object = this.podOf({ pod: one.object, workload: workloadOf(one) });
      return object === undefined ? [] : { ref: one.ref, object };
    });
    return { found: pods, isWhole };
  }

  /** The objects that a get or list would have returned at any time, also deleted ones. */
  async everExisting({ group, resource, namespace, name }: ObjectRef): Promise<readonly ObjectRef[]> {
    const reader = this.#reader;
    const read = { group, resource, namespace, name };
    if (!(await (name === "" ? reader.mayRead(read) : reader.mayGet(read)))) return [];
    const keys = name === "" ? reader.index.lastChangesOf(read).map(({ key }) => key) : [keyOfRef(read)].values();
    const rows = await reader.visible(keys.take(listedObjectsMax).flatMap((key) => reader.changesOf(key).take(1)));
    return rows.map(({ ref }) => plainRef(ref));
  }

  /** The kinds that the cluster stores. */
  get kinds(): readonly ServedKind[] {
    return this.#reader.kinds.all.filter(isStored);
  }

  /** The time of the reader's revision. */
  get nowMs(): number {
    return nowOf(this.#reader);
  }

  /** The objects whose names begin with that of `start`. */
  async #list(start: ObjectRef): Promise<Listed> {
    const prefix = keyOfRef(start);
    const reading = this.#reads.lists.get(prefix) ?? this.#reader.list(start, listedObjectsMax);
    this.#reads.lists.set(prefix, reading);
    const all = await reading;
    const listed = all.filter(({ object }) => !isErased(object));
    const isWhole =
      all.length < listedObjectsMax &&
      listed.length === all.length &&
      (await this.#reader.mayRead({ ...start, name: "" }));
    if (!isWhole) this.#isPartial = true;
    const changed = this.#undone.map(({ change }) => change.row).filter(({ key }) => key.startsWith(prefix));
    if (changed.length === 0) return { found: listed, isWhole };
    const byKey = new Map(listed.map((found) => [keyOfRef(found.ref), found]));
    for (const [key, ref] of new Map(changed.map((row) => [row.key, row.ref]))) {
      const object = this.#earlier(ref, byKey.get(key)?.object);
      if (object === undefined) byKey.delete(key);
      else byKey.set(key, { ref, object });
    }
    return { found: [...byKey.values()], isWhole };
  }

  /** The pod as its workload would have made it; undefined if the workload would not exist. */
  podOf({ pod, workload }: Subject): JsonObject | undefined {
    let result: JsonObject | undefined = pod;
    for (const whole of this.#editsOf(workload)) {
      if (isCreation(whole)) return undefined;
      const edit = inTemplate(workload, whole);
      if (edit !== undefined) result = takeBack(result, edit);
    }
    return result;
  }

  /** The pods that hold resources, apart from the subject. They follow their workloads' templates and replicas. */
  async podsBeside(subject: Subject, namespace: string): Promise<readonly JsonObject[]> {
    let pods = (await this.list("pods", namespace)).filter(
      ({ object }) => uidOf(object) !== uidOf(subject.pod) && !isFinished(object),
    );
    const changed = new Map(this.#undone.map(({ change: { row } }) => [row.key, row.ref]));
    for (const [key, workload] of changed) {
      if ((templatePathOf(workload) ?? []).length === 0) continue;
      const own = new Set(pods.filter((pod) => belongsTo(pod, workload)));
      const [now, then] = [replicasOf(await this.#present(workload)), replicasOf(await this.get(workload))];
      const wanted = Math.max(own.size, key === keyOfRef(subject.workload) ? now - 1 : now);
      const kept = [...own]
        .sort((a, b) => Number(isBound(b.object)) - Number(isBound(a.object)))
        .slice(0, Math.max(0, wanted - Math.max(0, now - then)))
        .flatMap(({ ref, object: pod }) => {
          const object = this.podOf({ pod, workload });
          return object === undefined ? [] : { ref, object };
        });
      pods = [...pods.filter((pod) => !own.has(pod)), ...kept];
    }
    return pods.map(({ object }) => object);
  }

  #present(ref: ObjectRef): Promise<JsonObject | undefined> {
    const read = async (): Promise<JsonObject | undefined> =>
      (await this.#reader.present(ref, { before: undefined, after: await this.#reader.get(ref) })).after;
    const reading = this.#reads.objects.get(keyOfRef(ref)) ?? read();
    this.#reads.objects.set(keyOfRef(ref), reading);
    return reading;
  }

  #earlier(ref: ObjectRef, present: JsonObject | undefined): JsonObject | undefined {
    return this.#editsOf(ref).reduce(takeBack, present);
  }

  #editsOf(ref: ObjectRef): Step["edits"] {
    const key = keyOfRef(ref);
    return this.#undone.flatMap(({ change, edits }) => (change.row.key === key ? edits : []));
  }
}

/** The time of the last change that a reader's view has, in Unix milliseconds. */
export function nowOf({ index, revision }: Reader): number {
  return index.backward(revision).next().value?.timeMs ?? index.oldestTimeMs ?? 0;
}

function isBound(pod: JsonObject): boolean {
  return textAt(pod, "spec", "nodeName") !== "";
}
