// What a plan needs to know about a GitOps controller and its applications.
import type { JsonObject } from "@keelson/api";
import type { Sync } from "../../change.ts";
import type { Caveat } from "../../report.ts";
import type { Subject } from "../dry-runs.ts";
import { caveatAbout, type ToolCluster, type ToolWrites } from "./tool.ts";

/** An Application, a Kustomization or a HelmRelease, as the cluster has it. */
export type Application = {
  readonly namespace: string;
  readonly name: string;
  readonly object: JsonObject;
  /** True if it is not known whether the installed controller follows the application's options that keep objects. */
  readonly isKeepingInDoubt?: boolean;
};

/** The objects of an application, and caveats for those that could not be looked for. */
export type Inventory = { readonly subjects: readonly Subject[]; readonly caveats: readonly Caveat[] };

/** The rules of one kind of application. */
export type GitOpsController = {
  readonly group: string;
  readonly kind: string;
  /** Returns the objects that the application manages now. */
  readonly inventory: (cluster: ToolCluster, application: Application) => Promise<Inventory>;
  /** Returns the application without the settings that the installed controller ignores. */
  readonly asUnderstood?: (cluster: ToolCluster, application: Application) => Promise<Application>;
  /** Returns whether those objects are in another cluster. */
  readonly isRemote: (application: Application) => boolean;
  /** Returns whether deleting the application deletes its objects. */
  readonly cascades: (application: Application) => boolean;
  /** Returns whether an object of the inventory survives that. */
  readonly outlives: (live: JsonObject, application: Application) => boolean;
};

/** What an application is synced to. */
export type Source = Pick<Sync, "objects" | "isPruneRequested">;

/** A controller whose sync can be planned from the files of its source. */
export type SyncingController = GitOpsController & {
  readonly sync: (cluster: ToolCluster, application: Application, source: Source) => Promise<ToolWrites>;
};

/** Returns the caveat for objects that stay only if the controller is recent enough. */
export function doubtsAbout(kept: readonly Subject[], { isKeepingInDoubt }: Application): readonly Caveat[] {
  const start =
    "The version of Argo CD is not known. Before 3.4 it ignores Prune=false and Delete=false on an Application, and may delete";
  return isKeepingInDoubt === true ? caveatAbout(kept, start, { isUnknown: true }) : [];
}
