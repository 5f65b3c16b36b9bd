// Owner references: finding an object's controller, adopting orphans that match a selector, and releasing objects that
// no longer match.
import {
  type Action,
  formatApiVersion,
  keyOf,
  type LabelSelector,
  type ObjectLike,
  type OwnerReferenceLike,
  type ResourceType,
} from "@keelson/api";
import { selectorMatches } from "./labels.ts";
import { patchMetadata } from "./update.ts";

type Owned = ObjectLike & { readonly metadata: { readonly labels?: Readonly<Record<string, string>> | undefined } };

/** The reference that makes `owner` the controller of another object. */
export function controllerReference(type: ResourceType, owner: ObjectLike): OwnerReferenceLike {
  return {
    apiVersion: formatApiVersion(type),
    kind: type.kind,
    name: owner.metadata?.name ?? "",
    uid: owner.metadata?.uid ?? "",
    controller: true,
    blockOwnerDeletion: true,
  };
}

export function controllerReferenceOf(object: ObjectLike): OwnerReferenceLike | undefined {
  return object.metadata?.ownerReferences?.find((reference) => reference.controller === true);
}

export function isControlledBy(object: ObjectLike, owner: ObjectLike): boolean {
  return controllerReferenceOf(object)?.uid === owner.metadata?.uid;
}

export type Claims<T> = {
  /** Objects that belong to the owner from now on. */
  readonly mine: readonly T[];
  /** Patches that adopt and release. */
  readonly actions: readonly Action[];
};

export type ClaimRequest<T> = {
  readonly ownerType: ResourceType;
  readonly owner: ObjectLike;
  readonly selector: LabelSelector | undefined;
  readonly type: ResourceType;
  /** Objects in the owner's namespace: those it controls and those without a controller. */
  readonly candidates: readonly T[];
  /** Added to each adopted object. */
  readonly finalizer?: string;
};

/** Adopts and releases candidates by label and owner reference. A terminating owner adopts nothing. */
export function claim<T extends Owned>(request: ClaimRequest<T>): Claims<T> {
  const { owner, selector, type, candidates } = request;
  const leaving = (owner.metadata?.deletionTimestamp ?? undefined) !== undefined;
  // An owner that was just deleted with --cascade=orphan must not adopt its orphans, or the garbage collector deletes them.
  const dependsOn = { type: request.ownerType, key: keyOf(owner), uid: owner.metadata?.uid, isTerminating: false };
  const mine: T[] = [];
  const actions: Action[] = [];
  for (const object of candidates) {
    const controller = controllerReferenceOf(object);
    const matches = selectorMatches(selector, object.metadata.labels);
    const going = (object.metadata.deletionTimestamp ?? undefined) !== undefined;
    if (controller?.uid === owner.metadata?.uid) {
      if (matches) mine.push(object);
      else if (!leaving)
        actions.push(
          patchOwners(
            type,
            object,
            (object.metadata.ownerReferences ?? []).filter(({ uid }) => uid !== controller?.uid),
          ),
        );
    } else if (controller === undefined && matches && !leaving && !going) {
      const reference = controllerReference(request.ownerType, owner);
      const { finalizers = [], ownerReferences = [] } = object.metadata;
      const more =
        request.finalizer === undefined ? {} : { finalizers: [...new Set([...finalizers, request.finalizer])] };
      const adoption = patchMetadata(type, object, { ownerReferences: [...ownerReferences, reference], ...more });
      actions.push({ ...adoption, dependsOn });
    }
  }
  return { mine, actions };
}

/** Replaces the owner references of exactly this version of the object. */
export function patchOwners(type: ResourceType, object: ObjectLike, references: readonly OwnerReferenceLike[]): Action {
  return patchMetadata(type, object, { ownerReferences: references.length === 0 ? null : references });
}
