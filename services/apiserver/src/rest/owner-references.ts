// Removes owner references that repeat an earlier one exactly, with a warning, as upstream does.
import { jsonEqual, type KubeObject } from "@keelson/api";
import { withMeta } from "@keelson/rest";
import type { RequestContext } from "../request/request-context.ts";

export function withoutRepeatedOwners(object: KubeObject, { info, warnings }: RequestContext): KubeObject {
  const all = object.metadata.ownerReferences ?? [];
  if (all.length < 2) return object;
  const firstByUid = new Map(all.toReversed().map((owner) => [owner.uid, owner]));
  const repeated = new Set(
    all.filter((owner) => owner !== firstByUid.get(owner.uid) && jsonEqual(owner, firstByUid.get(owner.uid))),
  );
  if (repeated.size === 0) return object;
  const when = info.verb === "patch" ? " after mutating admission happens" : "";
  warnings.push(
    `.metadata.ownerReferences contains duplicate entries${when}; API server dedups owner references in 1.20+, and may reject such ` +
      `requests as early as 1.24; please fix your requests; duplicate UID(s) observed: ${[...repeated].map(({ uid }) => uid).join(", ")}`,
  );
  return withMeta(object, { ownerReferences: all.filter((owner) => !repeated.has(owner)) });
}
