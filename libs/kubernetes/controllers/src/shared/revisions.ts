// ControllerRevisions: the history of templates that DaemonSets and StatefulSets keep for rollout history and undo.
import {
  type Action,
  type ControllerRevision,
  type JsonObject,
  keyOf,
  type LabelSelector,
  lastAppliedAnnotation,
  type ObjectLike,
  type ObjectView,
  type PodTemplateSpec,
  resources,
  type ResourceType,
} from "@keelson/api";
import { compareInt64, nextInt64 } from "./int64.ts";
import { objectNameMax, sameJson, suffixedName, templateHash } from "./names.ts";
import { candidatesOf } from "./indexes.ts";
import { claim, controllerReference } from "./owners.ts";

export const revisionHashLabel = "controller-revision-hash";

export type HistoryRequest = {
  readonly ownerType: ResourceType;
  readonly owner: ObjectLike;
  readonly template: PodTemplateSpec;
  readonly labels: Readonly<Record<string, string>>;
  /** The label that holds a revision's hash. */
  readonly hashLabel: string;
  readonly collisionCount: number | undefined;
  /** Names or hashes of the revisions that pods still carry or the status still mentions. */
  readonly live: ReadonlySet<string>;
  readonly limit: number;
};

export type History = {
  /** Hash of the present template. */
  readonly hash: string;
  /** Name of its ControllerRevision. */
  readonly name: string;
  /** Its number, which grows with each change of the template. */
  readonly revision: number;
  /** Writes that create, renumber and delete revisions; empty if the history is up to date. */
  readonly actions: readonly Action[];
  readonly revisions: readonly ControllerRevision[];
};

type Owner = ObjectLike & { readonly spec?: { readonly selector?: LabelSelector | undefined } | undefined };

/** Adopts revisions orphaned by an earlier owner, whose names would otherwise collide. */
export function claimRevisions(view: ObjectView, ownerType: ResourceType, owner: Owner): readonly Action[] {
  const type = resources.controllerrevisions;
  const candidates = candidatesOf(view, type, owner);
  return claim({ ownerType, owner, selector: owner.spec?.selector, type, candidates }).actions;
}

/** Keeps one revision per template, the present one with the highest number. */
export function planHistory(view: ObjectView, request: HistoryRequest): History {
  const { owner, template } = request;
  const base = owner.metadata?.name ?? "";
  const nameOf = (hash: string): string => suffixedName(base, hash, objectNameMax);
  const isTaken = (suffix: string): boolean =>
    view.get(resources.controllerrevisions, `${owner.metadata?.namespace ?? ""}/${nameOf(suffix)}`) !== undefined;
  const revisions = [...view.by(resources.controllerrevisions, "owner", owner.metadata?.uid ?? "")].sort((a, b) =>
    compareInt64(a.revision, b.revision),
  );
  const data: JsonObject = { spec: { template: { ...(template as unknown as JsonObject), $patch: "replace" } } };
  const highest = revisions.at(-1)?.revision ?? 0;
  const equal = revisions.filter((revision) => sameJson(revision.data, data));
  const present = equal.find(({ revision }) => revision === highest) ?? equal.at(-1);
  let hash = present === undefined ? hashFor(request, nameOf) : "";
  // The name can collide: a DaemonSet and a StatefulSet with one name, or two templates with one hash.
  for (let i = (request.collisionCount ?? 0) + 1; present === undefined && isTaken(hash); i++)
    hash = templateHash(template, i);
  const name = nameOf(hash);
  const actions: Action[] = [];
  if (present === undefined) actions.push(creation(request, { hash, name, data, revision: nextInt64(highest) }));
  else if (present.revision < highest) {
    const bumped: ControllerRevision = { ...present, revision: nextInt64(highest) };
    actions.push({ verb: "update", type: resources.controllerrevisions, object: bumped });
  }
  const current = present?.metadata.name ?? name;
  const isLive = ({ metadata }: ControllerRevision): boolean =>
    [metadata.name, metadata.labels?.[request.hashLabel]].some((id) => id !== undefined && request.live.has(id));
  const spare = revisions.filter((revision) => revision !== present && !isLive(revision));
  for (const revision of spare.slice(0, Math.max(0, spare.length - request.limit))) {
    actions.push({
      verb: "delete",
      type: resources.controllerrevisions,
      key: keyOf(revision),
      uid: revision.metadata.uid,
    });
  }
  return {
    hash: present === undefined ? hash : (present.metadata.labels?.[request.hashLabel] ?? hashFor(request, nameOf)),
    name: current,
    revision: present?.revision === highest ? highest : nextInt64(highest),
    actions,
    revisions,
  };
}

/**
 * A revision that was deleted comes back with the hash that its pods carry, so that they stay. It may have been made before
 * the status had a collision count, or had the present one.
 */
function hashFor({ template, collisionCount, live }: HistoryRequest, nameOf: (hash: string) => string): string {
  const earlier = [undefined, 0, collisionCount].map((count) => templateHash(template, count));
  return earlier.find((hash) => live.has(hash) || live.has(nameOf(hash))) ?? templateHash(template, collisionCount);
}

/** The template that a revision keeps. */
export function templateOf(revision: ControllerRevision): PodTemplateSpec | undefined {
  const spec = revision.data?.["spec"] as
    | { readonly template?: PodTemplateSpec & { readonly $patch?: string } }
    | undefined;
  if (spec?.template === undefined) return undefined;
  const { $patch: _patch, ...template } = spec.template;
  return template;
}

function creation(
  request: HistoryRequest,
  made: { readonly hash: string; readonly name: string; readonly data: JsonObject; readonly revision: number },
): Action {
  const object: ControllerRevision = {
    apiVersion: "apps/v1",
    kind: "ControllerRevision",
    metadata: {
      name: made.name,
      namespace: request.owner.metadata?.namespace ?? "",
      labels: { ...request.labels, [request.hashLabel]: made.hash },
      ...(request.owner.metadata?.annotations === undefined
        ? {}
        : { annotations: withoutApplied(request.owner.metadata.annotations) }),
      ownerReferences: [controllerReference(request.ownerType, request.owner)],
    },
    data: made.data,
    revision: made.revision,
  };
  return { verb: "create", type: resources.controllerrevisions, object };
}

function withoutApplied(annotations: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
  const { [lastAppliedAnnotation]: _applied, ...rest } = annotations;
  return rest;
}
