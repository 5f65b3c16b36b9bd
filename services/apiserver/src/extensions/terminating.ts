// While a CRD is being deleted, its objects can be read, changed and deleted, but no new ones can be created.
import type { Kind } from "@keelson/api";

/** True for a custom resource whose CRD is being deleted. */
export function isTerminating(kind: Kind): boolean {
  return kind.custom !== undefined && !kind.verbs.includes("create");
}
