// The changes that can be planned. They are plain data, so that they can be sent to another process.
import type { JsonObject } from "@keelson/api";
import type { ManifestObject } from "@keelson/control/manifests";

/** `resource` is any name that kubectl takes, such as `deploy` or `deployments.apps`. */
export type Target = { readonly resource: string; readonly namespace: string; readonly name: string };

/** `namespace` is that of objects which name none. With `isNamespaceFixed`, naming another one is an error. */
export type Manifests = {
  readonly objects: readonly ManifestObject[];
  readonly namespace: string;
  readonly isNamespaceFixed?: boolean;
};

export type Apply = Manifests & {
  readonly kind: "apply";
  /** Undefined for a client-side apply. */
  readonly serverSide?: { readonly isForced: boolean } | undefined;
  readonly fieldManager?: string | undefined;
  readonly prune?: Prune | undefined;
  /** True if `helm template` printed the objects, so that it is probably Helm that will apply them. */
  readonly isFromHelm?: boolean | undefined;
};

/** What `kubectl apply --prune` may delete. An empty selector selects everything, and `kinds` is kubectl's list by default. */
export type Prune = {
  readonly selector: string;
  readonly kinds?: readonly { readonly group: string; readonly kind: string }[] | undefined;
};

/** A sync of an Argo CD Application or a Flux Kustomization whose source now holds exactly these objects. */
export type Sync = {
  readonly kind: "sync";
  readonly tool: "argocd" | "flux";
  readonly application: { readonly namespace: string; readonly name: string };
  readonly objects: readonly ManifestObject[];
  /** True if the sync prunes although the application's own policy does not. */
  readonly isPruneRequested: boolean;
  /** Set if the objects were read from a folder without the options of the source. `overrides` names Argo CD's files there. */
  readonly folder?:
    | { readonly tool: "kustomize" | "directory"; readonly isRecursive: boolean; readonly overrides: readonly string[] }
    | undefined;
};

/** One operation of Helm on a release, with the manifests as Helm renders and stores them. */
export type HelmOperation = {
  readonly kind: "helm";
  readonly action: "install" | "upgrade" | "rollback" | "delete";
  readonly release: string;
  readonly namespace: string;
  /** The release's manifest before and after. The first is empty for an install, and the second for a deletion. */
  readonly previous: readonly ManifestObject[];
  readonly objects: readonly ManifestObject[];
  /** The hooks of all events, in Helm's order of kinds. */
  readonly hooks: readonly ManifestObject[];
  /** The objects in the chart's `crds` folders, which only an install writes. */
  readonly definitions: readonly ManifestObject[];
  /** How existing objects are written. `forced-apply` is a server-side apply with `--force-conflicts`. */
  readonly method: "patch" | "replace" | "apply" | "forced-apply";
  /** A rollback of Helm 3 fails at an object that exists and is not in `previous`, such as one that an upgrade has kept. */
  readonly rejectsLeftovers?: boolean | undefined;
  /** Helm 4.0.0 to 4.1.0 take an object with a new `apiVersion` for another one, and delete the old one, which is the same. */
  readonly matchesByVersion?: boolean | undefined;
  /** True for an upgrade to another version of the same chart, with the same values. */
  readonly isVersionOnly?: boolean | undefined;
  readonly createsNamespace?: boolean | undefined;
  readonly propagation?: "Background" | "Foreground" | "Orphan" | undefined;
};

/** A write that the caller has tried by dry run already. Without a merge patch, it deletes the object. */
export type AdmittedWrite = {
  readonly target: Target;
  readonly patch?: JsonObject | undefined;
  /** The patch is a whole new object. An earlier write has deleted the present one, if there is one. */
  readonly isCreation?: boolean;
  /** The propagation policy of a deletion, which is `Background` by default. */
  readonly propagation?: "Background" | "Orphan";
  /** The deletion is a step of an undo, whose user has not named the object. */
  readonly isUndo?: boolean;
};

export type Change =
  | Apply
  | Sync
  | HelmOperation
  | ({ readonly kind: "delete-manifests" } & Manifests)
  | { readonly kind: "delete"; readonly targets: readonly Target[] }
  | {
      readonly kind: "delete-selected";
      readonly resources: readonly string[];
      readonly namespace: string;
      readonly selector: string;
    }
  | { readonly kind: "admitted"; readonly writes: readonly AdmittedWrite[] }
  /** Several nodes are drained one after the other, in this order. */
  | { readonly kind: "drain"; readonly node: string | readonly string[] }
  | { readonly kind: "drain-selected"; readonly selector: string }
  /** A node's name, a zone's name or a label selector. */
  | { readonly kind: "lose"; readonly selector: string };
