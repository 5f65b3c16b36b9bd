// What a plan needs to know about a GitOps controller and its applications.
import type { JsonObject, JsonValue } from "@keelson/api";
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
export type Source = Pick<Sync, "objects" | "isPruneRequested" | "folder">;

/** A controller whose sync can be planned from the files of its source. */
export type SyncingController = GitOpsController & {
  readonly sync: (cluster: ToolCluster, application: Application, source: Source) => Promise<ToolWrites>;
};

/** Returns the fields of an object that are set and are not among the `known` ones, which are separated by white space. */
export function otherFields(object: JsonObject, known: string): readonly string[] {
  const names = known.split(/\s+/);
  return Object.keys(object).filter((field) => !names.includes(field) && isSet(object[field]));
}

/** Returns whether a value says anything. Go's controllers take an empty one for none. */
export function isSet(value: JsonValue | undefined): boolean {
  return typeof value === "object" && value !== null ? Object.values(value).some(isSet) : Boolean(value);
}

/** Returns the caveat that names the settings of an application which may change a sync, and which the plan does not follow. */
export function notFollowed({ namespace, name }: Application, settings: readonly string[]): readonly Caveat[] {
  const message = `The sync of ${namespace}/${name} may differ, because the plan does not follow ${[...new Set(settings)].join(", ")}.`;
  return settings.length === 0 ? [] : [{ topic: "input", message, isUnknown: true }];
}

/** Returns the caveat for objects that stay only if the controller is recent enough. */
export function doubtsAbout(kept: readonly Subject[], { isKeepingInDoubt }: Application): readonly Caveat[] {
  const start =
    "The version of Argo CD is not known. Before 3.4 it ignores Prune=false and Delete=false on an Application, and may delete";
  return isKeepingInDoubt === true ? caveatAbout(kept, start, { isUnknown: true }) : [];
}
