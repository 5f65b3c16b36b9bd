// PodTolerationRestriction: namespace annotations set default tolerations and an allowlist for its pods.
import { forbidden, jsonEqual, type KubeObject, objectAt, objectsAt, parseJson, type Toleration } from "@keelson/api";
import { withField } from "@keelson/rest";
import type { Lookup } from "../storage/lookup.ts";
import { type AdmissionPlugin, isCore, unchanged } from "./admission.ts";

const defaults = "scheduler.alpha.kubernetes.io/defaultTolerations";
const allowed = "scheduler.alpha.kubernetes.io/tolerationsWhitelist";

export function podTolerationRestriction(lookup: Lookup): AdmissionPlugin {
  const listIn = async (namespace: string, annotation: string): Promise<readonly Toleration[]> =>
    tolerationsOf(await lookup.get(`/registry/namespaces/${namespace}`), annotation);
  return {
    name: "PodTolerationRestriction",
    mutate: async (request) => {
      if (request.operation !== "CREATE" || !isCore(request, "pods")) return unchanged(request);
      const spec = objectAt(request.object, "spec");
      const own = objectsAt(spec, "tolerations");
      const more = (await listIn(request.namespace, defaults)).filter(
        (one) => !own.some((other) => jsonEqual(other, one)),
      );
      if (more.length === 0) return unchanged(request);
      return { ok: true, value: withField(request.object, "spec", { ...spec, tolerations: [...more, ...own] }) };
    },
    validate: async (request) => {
      if (request.operation !== "CREATE" || !isCore(request, "pods")) return undefined;
      const list = await listIn(request.namespace, allowed);
      const own = objectsAt(request.object, "spec", "tolerations") as readonly unknown[] as readonly Toleration[];
      if (list.length === 0 || own.every((one) => list.some((other) => covers(other, one)))) return undefined;
      const why =
        "pod tolerations (possibly merged with namespace default tolerations) conflict with its namespace whitelist";
      return forbidden(request.kind, request.name, why);
    },
  };
}

function tolerationsOf(namespace: KubeObject | undefined, annotation: string): readonly Toleration[] {
  const parsed = parseJson(namespace?.metadata.annotations?.[annotation] ?? "[]");
  return parsed.ok && Array.isArray(parsed.value) ? (parsed.value as readonly Toleration[]) : [];
}

/** True if `list` tolerates everything that `one` tolerates, for at least as long. */
function covers(list: Toleration, one: Toleration): boolean {
  const same = (field: "key" | "effect"): boolean => (list[field] ?? "") === "" || list[field] === one[field];
  if (!same("key") || !same("effect")) return false;
  if (list.operator !== "Exists" && (one.operator === "Exists" || (list.value ?? "") !== (one.value ?? "")))
    return false;
  return list.tolerationSeconds === undefined || (one.tolerationSeconds ?? Infinity) <= list.tolerationSeconds;
}
