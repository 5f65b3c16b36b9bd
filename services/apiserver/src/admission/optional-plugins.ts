// Small plugins that are off by default.
import { forbidden, dnsLabelProblems, jsonEqual, notFound, objectAt, objectsAt, stringAt } from "@keelson/api";
import { withField } from "@keelson/rest";
import type { Lookup } from "../storage/lookup.ts";
import { ensure, namespaceObject, type SystemWriteParts } from "../storage/system-writes.ts";
import { type AdmissionPlugin, type AdmissionRequest, isCore, unchanged } from "./admission.ts";

export const alwaysAdmit: AdmissionPlugin = { name: "AlwaysAdmit" };

export const alwaysDeny: AdmissionPlugin = {
  name: "AlwaysDeny",
  validate: ({ kind, name }) => forbidden(kind, name, "admission control is denying all modifications"),
};

export function namespaceAutoProvision(parts: SystemWriteParts, lookup: Lookup): AdmissionPlugin {
  return {
    name: "NamespaceAutoProvision",
    mutate: async (request) => {
      const { namespace: name, operation, dryRun } = request;
      if (
        operation === "CREATE" &&
        !dryRun &&
        dnsLabelProblems(name).length === 0 &&
        (await lacksNamespace(request, lookup))
      )
        await ensure(parts, `/registry/namespaces/${name}`, namespaceObject(name), request.auditId);
      return unchanged(request);
    },
  };
}

export function namespaceExists(lookup: Lookup): AdmissionPlugin {
  return {
    name: "NamespaceExists",
    validate: async (request) =>
      request.operation !== "CONNECT" && (await lacksNamespace(request, lookup))
        ? notFound({ group: "", resource: "namespaces" }, request.namespace)
        : undefined,
  };
}

async function lacksNamespace({ kind, namespace }: AdmissionRequest, lookup: Lookup): Promise<boolean> {
  return kind.namespaced && namespace !== "" && (await lookup.get(`/registry/namespaces/${namespace}`)) === undefined;
}

export const limitPodHardAntiAffinityTopology: AdmissionPlugin = {
  name: "LimitPodHardAntiAffinityTopology",
  validate: (request) => {
    if (!writesPod(request)) return undefined;
    const required = "requiredDuringSchedulingIgnoredDuringExecution";
    const key = objectsAt(request.object, "spec", "affinity", "podAntiAffinity", required)
      .map((term) => stringAt(term, "topologyKey"))
      .find((one) => one !== "kubernetes.io/hostname");
    if (key === undefined) return undefined;
    const why = `affinity.PodAntiAffinity.RequiredDuringScheduling has TopologyKey ${key} but only key kubernetes.io/hostname is allowed`;
    return forbidden(request.kind, request.name, why);
  },
};

/** A pod tolerates the taint that is named after an extended resource that it requests. */
export const extendedResourceToleration: AdmissionPlugin = {
  name: "ExtendedResourceToleration",
  mutate: (request) => {
    if (!writesPod(request)) return unchanged(request);
    const spec = objectAt(request.object, "spec");
    const tolerations = objectsAt(spec, "tolerations");
    const requested = [...objectsAt(spec, "containers"), ...objectsAt(spec, "initContainers")]
      .flatMap((container) => Object.keys(objectAt(objectAt(container, "resources"), "requests")))
      .filter((name) => name.includes("/") && !name.includes("kubernetes.io/") && !name.startsWith("requests."));
    const more = [...new Set(requested)]
      .sort()
      .map((key) => ({ key, operator: "Exists", effect: "NoSchedule" }))
      .filter((added) => !tolerations.some((toleration) => jsonEqual(toleration, added)));
    if (more.length === 0) return unchanged(request);
    return { ok: true, value: withField(request.object, "spec", { ...spec, tolerations: [...tolerations, ...more] }) };
  },
};

function writesPod(request: AdmissionRequest): boolean {
  return (request.operation === "CREATE" || request.operation === "UPDATE") && isCore(request, "pods");
}
