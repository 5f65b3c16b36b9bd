// While a CRD is being deleted, its objects can be read, changed and deleted, but no new ones can be created.
import { type FailureStatus, forbidden, type Kind, pathNotFound, resourceId, tooManyRequests } from "@keelson/api";
import { definitionsResource } from "../catalog/served-kinds.ts";
import type { Transaction } from "../storage/transaction.ts";

/** True for a custom resource whose CRD is being deleted. */
export function isTerminating(kind: Kind): boolean {
  return kind.custom !== undefined && !kind.verbs.includes("create");
}

/** Allows the creation of a custom object only while the CRD from which `kind` was built exists and is not terminating. */
export function guardDefinition(
  transaction: Transaction,
  kind: Kind,
  name: string,
): Promise<FailureStatus | undefined> {
  return transaction.guard(`/registry/${definitionsResource}/${resourceId(kind)}`, (definition) => {
    if (definition === undefined) return pathNotFound();
    const { uid = "", deletionTimestamp } = definition.metadata;
    if (typeof deletionTimestamp === "string")
      return forbidden(kind, name, "create not allowed while custom resource definition is terminating");
    if (kind.custom?.variant.startsWith(`${uid}/`) === true) return undefined;
    return tooManyRequests("the custom resource definition was replaced during the request, please try again", 1);
  });
}
