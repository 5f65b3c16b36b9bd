// The ownership graph, read through the view: keys that identify an object of any resource, owner lookup by reference,
// and dependent lookup by UID.
import {
  formatApiVersion,
  type ObjectKey,
  type ObjectLike,
  type ObjectView,
  type OwnerReferenceLike,
  resourceId,
  type ResourceType,
  viewIndex,
  type ViewIndex,
} from "@keelson/api";

/** Indexes all owner references, not only the controller. */
const ownersIndex = "owners";

/** `deployments.apps|namespace/name`. */
export function nodeKey(type: ResourceType, key: ObjectKey): string {
  return `${resourceId(type)}|${key}`;
}

export type GraphNode = { readonly type: ResourceType; readonly key: ObjectKey };

export class OwnerGraph {
  readonly types: readonly ResourceType[];
  readonly #byId: ReadonlyMap<string, ResourceType>;
  readonly #byKind: ReadonlyMap<string, ResourceType>;

  constructor(types: readonly ResourceType[]) {
    this.types = types;
    this.#byId = new Map(types.map((type) => [resourceId(type), type]));
    // Look kinds up by group only, because a reference may name an older version.
    this.#byKind = new Map(types.map((type) => [`${type.group}/${type.kind}`, type]));
  }

  indexes(): readonly ViewIndex[] {
    return this.types.map((type) =>
      viewIndex(type, ownersIndex, (object) => (object.metadata?.ownerReferences ?? []).map(({ uid }) => uid)),
    );
  }

  node(key: string): GraphNode | undefined {
    const bar = key.indexOf("|");
    const type = this.#byId.get(key.slice(0, bar));
    return type === undefined ? undefined : { type, key: key.slice(bar + 1) };
  }

  typeOf(reference: OwnerReferenceLike): ResourceType | undefined {
    const slash = reference.apiVersion.indexOf("/");
    const group = slash < 0 ? "" : reference.apiVersion.slice(0, slash);
    return this.#byKind.get(`${group}/${reference.kind}`);
  }

  dependents(view: ObjectView, uid: string): readonly { readonly type: ResourceType; readonly object: ObjectLike }[] {
    return this.types.flatMap((type) => view.by(type, ownersIndex, uid).map((object) => ({ type, object })));
  }

  /** The state of the owner that a reference names. */
  owner(view: ObjectView, dependent: ObjectLike, reference: OwnerReferenceLike): OwnerState {
    const type = this.typeOf(reference);
    if (type === undefined)
      return { state: "unknown", arrives: false, why: `unknown kind ${reference.apiVersion} ${reference.kind}` };
    const namespace = type.namespaced ? (dependent.metadata?.namespace ?? "") : "";
    if (type.namespaced && namespace === "") return { state: "unreachable" };
    const object = view.get(type, namespace === "" ? reference.name : `${namespace}/${reference.name}`);
    if (object !== undefined && object.metadata?.uid === reference.uid) return { state: "present", type, object };
    if (view.gone(type, reference.uid)) return { state: "absent" };
    // A missing owner is certainly absent only once its informer has reached the dependent's revision.
    if (view.revision(type) >= Number(dependent.metadata?.resourceVersion ?? 0)) {
      const isElsewhere = type.namespaced && view.list(type).some((each) => each.metadata?.uid === reference.uid);
      return isElsewhere ? { state: "absent", isElsewhere } : { state: "absent" };
    }
    return {
      state: "unknown",
      arrives: true,
      why: `${formatApiVersion(type)} ${reference.kind} ${reference.name} may not be in the cache yet`,
    };
  }
}

export type OwnerState =
  | { readonly state: "present"; readonly type: ResourceType; readonly object: ObjectLike }
  /** `isElsewhere`: the owner is in another namespace, which makes the reference invalid. */
  | { readonly state: "absent"; readonly isElsewhere?: true }
  /** A cluster-scoped dependent names a namespaced owner, which cannot be resolved. The dependent is kept. */
  | { readonly state: "unreachable" }
  /** `arrives`: a newer view will resolve it. */
  | { readonly state: "unknown"; readonly arrives: boolean; readonly why: string };
