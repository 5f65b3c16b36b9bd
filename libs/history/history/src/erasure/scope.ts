// Decides whose past an erasure covers: the named object's, and that of every object that it controls or controlled,
// directly or through others. Owners are matched by name, because an erasure covers all objects that ever had a name.
import { controllerReference, isStored, type JsonObject, textAt } from "@keelson/api";
import { AppError } from "@keelson/base";
import { builtinRef, displayName, isResource, type ObjectRef } from "@keelson/findings/object-ref";
import { isLease } from "../heartbeats.ts";
import { readBatch } from "../limits.ts";
import { keyOfRef, refOfKind } from "../object-keys.ts";
import { ownerOf } from "../owners.ts";
import { batchesOf } from "../queries/page.ts";
import { state } from "../queries/state.ts";
import type { Found, Reader } from "../reader.ts";
import type { Row } from "../revision-index.ts";
import { formerRevisionsOf } from "./former-revisions.ts";
import { ownedSearch } from "./limits.ts";
import { holdsData } from "./values.ts";

/** An object with its current version, or else its last one. */
export type Member = Found & { readonly exists: boolean };

export type ErasureScope = {
  readonly owned: readonly Member[];
  readonly formerRevisions: readonly Found[];
  /** False if a limit ended the search. */
  readonly isComplete: boolean;
};

export type ScopeOptions = {
  /** The keys that earlier erasures of the same object covered. Their versions no longer name their owners. */
  readonly covered: ReadonlySet<string>;
  /** Whether this deletion's version is erased already, so that reading it tells nothing. */
  readonly isErased: (deletion: Row) => boolean;
};

/** Throws AppError `history.forbidden` if something that `root` owned may be hidden from the caller. */
export async function findScope(reader: Reader, root: ObjectRef, options: ScopeOptions): Promise<ErasureScope> {
  if (holdsData(root) || isResource(root, "pods")) return { owned: [], formerRevisions: [], isComplete: true };
  const search = new OwnedSearch(reader, root);
  // The likeliest come first, in case a limit ends the search: controllers name an object after its owner.
  const deletions = deletionsAround(reader, root).filter((row) => !options.isErased(row));
  const isNamedAlike = ({ ref }: Row): boolean => ref.name.includes(root.name.slice(0, ownedSearch.nameCharsMax));
  await search.readDeleted(deletions.filter(isNamedAlike));
  await search.readExisting();
  await search.readDeleted(deletions.filter((row) => !isNamedAlike(row)));

  if (reader.lastWithheld > 0 || !(await reader.mayReadEverything())) {
    const needs = "permission to list all resources, and the role system:past-reader";
    throw new AppError("history.forbidden", `finding all that ${displayName(root)} has owned needs ${needs}`);
  }

  const owned = search.descendantsOf([keyOfRef(root), ...options.covered]);
  const current = await reader.get(root);
  const owners = [...(current === undefined ? [] : [{ ref: root, object: current }]), ...owned.filter(exists)];
  const formerRevisions = owners
    .filter(({ ref }) => ref.group === "apps")
    .flatMap(({ ref, object }) => formerRevisionsOf(object, search.childrenOf(keyOfRef(ref)).filter(exists)));
  return { owned, formerRevisions, isComplete: search.isComplete };
}

function exists(member: Member): boolean {
  return member.exists;
}

/** The objects that `root` can have owned and that no longer exist, newest first. */
function deletionsAround(reader: Reader, root: ObjectRef): readonly Row[] {
  const kinds = reader.kinds.all.filter((kind) => isStored(kind) && (kind.namespaced || root.namespace === ""));
  const resources = new Map(
    kinds.map((kind) => refOfKind(kind, root.namespace, "")).map((ref) => [keyOfRef(ref), ref]),
  );
  resources.delete(keyOfRef(builtinRef("events", root.namespace, "")));
  return [...resources.values()]
    .filter((resource) => !isLease(resource))
    .flatMap((resource) => [...reader.index.lastChangesOf(resource).filter(({ type }) => type === "delete")])
    .toSorted((a, b) => b.revision - a.revision);
}

class OwnedSearch {
  readonly #reader: Reader;
  readonly #root: ObjectRef;
  /** By the key of their controller. */
  readonly #children = new Map<string, Member[]>();
  isComplete = true;

  constructor(reader: Reader, root: ObjectRef) {
    this.#reader = reader;
    this.#root = root;
  }

  async readDeleted(deletions: readonly Row[]): Promise<void> {
    for (const batch of batchesOf(deletions, readBatch)) {
      if (!this.#hasRoom()) return;
      for (const { row, before } of await this.#reader.load(batch))
        if (before !== undefined) this.#add({ ref: row.ref, object: before, exists: false });
    }
  }

  async readExisting(): Promise<void> {
    const { revision } = this.#reader;
    const query = { revision, resource: undefined, namespace: this.#root.namespace, limit: ownedSearch.pageItems };
    for (let after: string | undefined = ""; after !== undefined && this.#hasRoom();) {
      const page = await state(this.#reader, { ...query, after });
      for (const found of page.items) this.#add({ ...found, exists: true });
      after = page.last;
    }
  }

  childrenOf(key: string): readonly Member[] {
    return this.#children.get(key) ?? [];
  }

  descendantsOf(keys: readonly string[]): readonly Member[] {
    const found = new Map<string, Member>();
    // A Set is iterated up to its current end, and takes each key once, even if owners form a cycle.
    const owners = new Set(keys);
    for (const owner of owners)
      for (const child of this.childrenOf(owner)) {
        found.set(keyOfRef(child.ref), child);
        owners.add(keyOfRef(child.ref));
      }
    found.delete(keyOfRef(this.#root));
    return [...found.values()];
  }

  #add(member: Member): void {
    if (controllerReference(member.object) === undefined) return;
    const owner = ownerOf(this.#reader.kinds, member.ref, member.object);
    if (owner === undefined) return;
    const siblings = this.#children.get(keyOfRef(owner)) ?? [];
    this.#children.set(keyOfRef(owner), siblings);
    siblings.push({ ...member, object: isResource(member.ref, "pods") ? outlineOf(member.object) : member.object });
  }

  #hasRoom(): boolean {
    this.isComplete &&= this.#reader.work < ownedSearch.readsMax && this.#reader.bytes < ownedSearch.bytesMax;
    return this.isComplete;
  }
}

/** There can be tens of thousands of pods, so only what is needed of each is kept. */
function outlineOf(pod: JsonObject): JsonObject {
  const labels = { "controller-revision-hash": textAt(pod, "metadata", "labels", "controller-revision-hash") };
  return { kind: "Pod", apiVersion: "v1", metadata: { labels }, spec: { nodeName: textAt(pod, "spec", "nodeName") } };
}
