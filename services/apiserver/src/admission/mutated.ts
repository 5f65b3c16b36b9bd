// Processes an object mutated by a webhook or policy: it is pruned and defaulted again, and must keep its identity.
import { childAt, internalError, type KubeObject, numberAt, shape, strategyOf, subresourceOf } from "@keelson/api";
import { bindToPath, checkIdentity, withField } from "@keelson/rest";
import { atVersion } from "../extensions/at-version.ts";
import type { Outcome } from "../outcome.ts";
import { expectedOf } from "../request/body.ts";
import { type ConvertParts, isWholeObject, type VersionedRequest } from "./subject.ts";

/** `value` replaces the object in `seen`. The result is converted to the version of the request. */
export async function acceptMutated(
  { convert }: ConvertParts,
  seen: VersionedRequest,
  value: unknown,
): Promise<Outcome<KubeObject>> {
  const { request, kind } = seen;
  const subresource = subresourceOf(kind, request.subresource);
  const expected = expectedOf(kind, request.subresource === "" ? undefined : subresource);
  const shaped = shape(value, [], { expected, fieldValidation: "Ignore" });
  if (!shaped.ok) return { ok: false, status: internalError(shaped.status.message) };
  if (request.subresource === "scale") {
    const replicas = numberAt(shaped.object, "spec", "replicas") ?? 0;
    const spec = { ...childAt(request.object, "spec"), replicas };
    return { ok: true, value: withField(request.object, "spec", spec) };
  }
  if (!isWholeObject(request)) return { ok: true, value: shaped.object };
  const changed = strategyOf(kind).defaults(shaped.object);
  const failed = kind === request.kind ? undefined : await convert(request.kind, [changed]);
  if (failed !== undefined) return { ok: false, status: failed };
  const object = atVersion(changed, request.kind);
  const target = { kind: request.kind, namespace: request.namespace, name: request.name };
  // A new object's name may still change, but its namespace may not.
  const bound = request.operation === "CREATE" ? bindToPath(object, target) : checkIdentity(object, target);
  return bound.ok ? { ok: true, value: bound.object } : bound;
}
