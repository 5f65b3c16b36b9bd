// RuntimeClass: the pod's class must exist. It supplies the pod's overhead and scheduling constraints.
import { childAt, forbidden, jsonEqual, type JsonObject, objectAt, objectsAt, stringAt } from "@keelson/api";
import { withField } from "@keelson/rest";
import type { Lookup } from "../storage/lookup.ts";
import { type AdmissionPlugin, type AdmissionRequest, isCore, unchanged } from "./admission.ts";

export function runtimeClass(lookup: Lookup): AdmissionPlugin {
  return {
    name: "RuntimeClass",
    mutate: async (request) => {
      if (request.operation !== "CREATE" || !isCore(request, "pods")) return unchanged(request);
      const spec = objectAt(request.object, "spec");
      const name = stringAt(spec, "runtimeClassName");
      const found = name === "" ? undefined : await lookup.get(`/registry/runtimeclasses/${name}`);
      if (name !== "" && found === undefined) return rejected(request, `RuntimeClass "${name}" not found`);
      const overhead = childAt(found, "overhead", "podFixed");
      const given = childAt(spec, "overhead");
      if (overhead === undefined && given !== undefined)
        return rejected(request, "Pod Overhead set without corresponding RuntimeClass defined Overhead");
      if (given !== undefined && !jsonEqual(given, overhead))
        return rejected(request, "Pod's Overhead doesn't match RuntimeClass's defined Overhead");
      const placed = applyScheduling(spec, childAt(found, "scheduling"));
      if (placed === undefined)
        return rejected(request, "conflict: runtimeClass nodeSelector and pod nodeSelector differ");
      const next = overhead === undefined ? placed : { ...placed, overhead };
      return { ok: true, value: withField(request.object, "spec", next) };
    },
  };
}

/** Undefined if the node selectors of the pod and the class conflict. */
function applyScheduling(spec: JsonObject, scheduling: JsonObject | undefined): JsonObject | undefined {
  const wanted = objectAt(scheduling, "nodeSelector");
  const own = objectAt(spec, "nodeSelector");
  if (Object.entries(wanted).some(([label, value]) => own[label] !== undefined && own[label] !== value))
    return undefined;
  const known = objectsAt(spec, "tolerations");
  const more = objectsAt(scheduling, "tolerations").filter(
    (toleration) => !known.some((other) => jsonEqual(other, toleration)),
  );
  return {
    ...spec,
    ...(Object.keys(wanted).length === 0 ? {} : { nodeSelector: { ...own, ...wanted } }),
    ...(more.length === 0 ? {} : { tolerations: [...known, ...more] }),
  };
}

function rejected(
  request: AdmissionRequest,
  why: string,
): { readonly ok: false; readonly status: ReturnType<typeof forbidden> } {
  return { ok: false, status: forbidden(request.kind, request.name, `pod rejected: ${why}`) };
}
