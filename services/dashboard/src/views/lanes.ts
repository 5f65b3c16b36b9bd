// Builds the rows of a timeline from the versions of objects. Pure.
import { controllerReference, type JsonObject, textAt } from "@keelson/api";
import type { Change, PastEvent } from "@keelson/history";
import { type State, stateOf } from "../cluster/health.ts";
import { type KindInfo, kindOfOwner, type Target, targetOf } from "../cluster/kinds.ts";
import { type Mark, markOf, type Moment } from "./clock.ts";

/** A state from `atMs` until the next segment. The state is undefined while the object does not exist. */
export type Segment = Moment & { readonly state: State | undefined };

export type LaneMark = Mark & { readonly type: "change" | "warning" | "event" };

export type Lane = {
  readonly target: Target;
  readonly depth: number;
  readonly segments: readonly Segment[];
  readonly marks: readonly LaneMark[];
};

type Draft = {
  readonly target: Target;
  owner: string | undefined;
  readonly segments: Segment[];
  readonly marks: LaneMark[];
};

/** Of one row. A container that crashes for days would add them without end. */
const entriesMax = 200;

export class Lanes {
  readonly #kinds: readonly KindInfo[];
  readonly #drafts = new Map<string, Draft>();

  constructor(kinds: readonly KindInfo[]) {
    this.#kinds = kinds;
  }

  update(resource: string, object: JsonObject, moment: Moment): void {
    const namespace = textAt(object, "metadata", "namespace");
    const target = { resource, namespace, name: textAt(object, "metadata", "name") };
    const draft = this.#drafts.get(keyOf(target)) ?? { target, owner: undefined, segments: [], marks: [] };
    const owner = controllerReference(object);
    const kind = kindOfOwner(this.#kinds, owner);
    draft.owner =
      kind && keyOf({ resource: kind.id, namespace: kind.isNamespaced ? namespace : "", name: textAt(owner, "name") });
    this.#drafts.set(keyOf(target), draft);
    append(draft, { ...moment, state: stateOf(resource, object) });
  }

  remove(target: Target, moment: Moment): void {
    const draft = this.#drafts.get(keyOf(target));
    if (draft !== undefined) append(draft, { ...moment, state: undefined });
  }

  addChange(change: Change): void {
    this.#mark(targetOf(change.ref), { ...markOf(change), type: "change" });
  }

  addEvent({ revision, atMs, namespace, object, type, reason, message }: PastEvent): void {
    const [singular, name = ""] = object.split("/");
    const kind = this.#kinds.find((one) => one.kind.toLowerCase() === singular);
    if (kind === undefined) return;
    const mark = {
      revision,
      atMs,
      label: `${reason}: ${message}`,
      type: type === "Warning" ? "warning" : "event",
    } as const;
    this.#mark({ resource: kind.id, namespace: kind.isNamespaced ? namespace : "", name }, mark);
  }

  /** Each owner before what it owns, and the trees that changed last first. With `root`, only its tree. */
  inOrder(root: Target | undefined): readonly Lane[] {
    const byOwner = Map.groupBy(this.#drafts.values(), ({ owner }) =>
      owner !== undefined && this.#drafts.has(owner) ? owner : "",
    );
    const seen = new Set<Draft>();
    const treeOf = (draft: Draft, depth: number): Lane[] => {
      if (seen.has(draft)) return []; // owner references can form a cycle
      seen.add(draft);
      const { target, segments, marks } = draft;
      const owned = byOwner.get(keyOf(target)) ?? [];
      return [{ target, depth, segments, marks }, ...owned.flatMap((one) => treeOf(one, depth + 1))];
    };
    const roots = root === undefined ? (byOwner.get("") ?? []) : [this.#drafts.get(keyOf(root)) ?? []].flat();
    return roots
      .map((draft) => treeOf(draft, 0))
      .map((tree) => ({
        tree,
        last: tree.reduce((last, { segments }) => Math.max(last, segments.at(-1)?.revision ?? 0), 0),
      }))
      .sort((a, b) => b.last - a.last)
      .flatMap(({ tree }) => tree);
  }

  #mark(target: Target, mark: LaneMark): void {
    const marks = this.#drafts.get(keyOf(target))?.marks;
    if (marks !== undefined && marks.push(mark) > entriesMax) marks.sort((a, b) => a.revision - b.revision).shift();
  }
}

function append({ segments }: Draft, segment: Segment): void {
  const last = segments.at(-1);
  if (last !== undefined && (last.revision >= segment.revision || last.state?.label === segment.state?.label)) return;
  if (segments.push(segment) > entriesMax) segments.shift();
}

function keyOf({ resource, namespace, name }: Target): string {
  return `${resource}/${namespace}/${name}`;
}
