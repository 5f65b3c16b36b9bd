// Decides the cause that is stored with a change: from a known request, else from managedFields, else from the changes
// around it. `authorFrom` says which, so that nothing inferred passes for recorded.
import { controllerReference, textAt } from "@keelson/api";
import type { WriteCause } from "@keelson/etcd-client";
import { isRoutine } from "@keelson/history";
import { HelmRuns } from "./helm-runs.ts";
import { type KnownRequest, KnownRequests } from "./known-requests.ts";
import { managerOf } from "./managers.ts";
import { authorOfManager, unknownAuthor } from "./programs.ts";
import { type Difference, Reactions, startsDeletion } from "./reactions.ts";

/** What is known of a change that a watch delivered. */
export type Sighting = { readonly version: string; readonly arrivedMs: number; readonly isLate: boolean };

export type Attribution = { readonly cause: WriteCause; readonly request?: KnownRequest | undefined };

export class Authors {
  readonly requests = new KnownRequests();
  readonly #reactions = new Reactions();
  readonly #helmRuns = new HelmRuns();

  /** Without a sighting, the change is a difference that a list found. It may stand for the writes of several users. */
  attribute(change: Difference, sighting: Sighting | undefined): Attribution {
    const { ref, before, after, paths, atMs: at } = change;
    const isStatusOnly = paths.length > 0 && paths.every(([field]) => field === "status");
    if (sighting === undefined) {
      const isDerived = /^(?:apps|batch)\/v1$/.test(textAt(controllerReference(after ?? before), "apiVersion"));
      const rest = { ...(isDerived && { isByComponent: true }), ...(isStatusOnly && { subresource: "status" }) };
      return { cause: { at, authorFrom: "list", actor: "(during a gap)", ...rest } };
    }
    const isDeletion = startsDeletion(change);
    const manager = after === undefined || isDeletion ? undefined : managerOf(before, after, paths);
    // A creation has the entries of all who wrote the object that it copies.
    const written = before === undefined ? "" : (manager?.subresource ?? (isStatusOnly ? "status" : ""));
    const action = isDeletion ? "delete" : after === undefined ? "remove" : before === undefined ? "create" : "update";
    const request = this.requests.take({ ...sighting, ref, action, subresource: written, manager: manager?.name });
    const author: WriteCause = request?.author ??
      (manager && authorOfManager(manager.name, after ?? {})) ??
      this.#reactions.authorOf(change) ??
      this.#helmRuns.authorOf(change) ?? { authorFrom: "none", actor: unknownAuthor };
    const subresource = request?.subresource ?? written;
    const hasParent = author.isByComponent === true && !isRoutine(ref);
    const parent = hasParent ? this.#reactions.parentOf(change, subresource) : undefined;
    const cause = {
      ...author,
      at,
      sourceVersion: sighting.version,
      ...(subresource !== "" && { subresource }),
      ...(parent !== undefined && { parent }),
      ...(sighting.isLate && { isLate: true }),
    };
    return { cause, request };
  }

  /** A change was written as `revision`. */
  written(change: Difference, revision: number, cause: WriteCause): void {
    this.#helmRuns.add(change, cause);
    if (cause.authorFrom !== "list" && !isRoutine(change.ref)) this.#reactions.add(change, revision, cause);
  }
}
