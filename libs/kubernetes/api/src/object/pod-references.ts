// The API objects that a pod refers to. A node may read only those, and a static pod may have none.
import { childAt, objectsAt, stringAt } from "./fields.ts";
import type { KubeObject } from "./kube-object.ts";

/** True when the pod refers to the secret, config map or claim; without a name, to any. */
export function uses(pod: KubeObject, resource: string, name?: string): boolean {
  const spec = childAt(pod, "spec");
  const is = (text: string): boolean => (name === undefined ? text !== "" : text === name);
  for (const volume of objectsAt(spec, "volumes")) {
    if (resource === "secrets" && is(stringAt(volume, "csi", "nodePublishSecretRef", "name"))) return true;
    const sources = [volume, ...objectsAt(volume, "projected", "sources")];
    for (const source of sources) {
      if (
        resource === "secrets" &&
        (is(stringAt(source, "secret", "secretName")) || is(stringAt(source, "secret", "name")))
      )
        return true;
      if (resource === "configmaps" && is(stringAt(source, "configMap", "name"))) return true;
      if (resource === "persistentvolumeclaims" && is(stringAt(source, "persistentVolumeClaim", "claimName")))
        return true;
      const ephemeral =
        childAt(volume, "ephemeral") !== undefined && is(`${pod.metadata.name ?? ""}-${stringAt(volume, "name")}`);
      if (resource === "persistentvolumeclaims" && ephemeral) return true;
    }
  }
  if (resource === "secrets" && objectsAt(spec, "imagePullSecrets").some((secret) => is(stringAt(secret, "name"))))
    return true;
  if (resource === "persistentvolumeclaims") return false;
  const ref = resource === "secrets" ? "secret" : "configMap";
  for (const list of ["containers", "initContainers", "ephemeralContainers"]) {
    for (const container of objectsAt(spec, list)) {
      if (objectsAt(container, "envFrom").some((from) => is(stringAt(from, `${ref}Ref`, "name")))) return true;
      if (objectsAt(container, "env").some((env) => is(stringAt(env, "valueFrom", `${ref}KeyRef`, "name"))))
        return true;
    }
  }
  return false;
}

/** Volume sources and projections that name an API object, beyond those that `uses` finds. */
const referencingSources: Readonly<Record<string, string>> = {
  csi: "csidrivers",
  glusterfs: "endpoints",
  azureFile: "secrets",
  serviceAccountToken: "serviceaccounts",
  clusterTrustBundle: "clustertrustbundles",
  podCertificate: "podcertificates",
};

/** The resource of some object that the pod refers to; undefined if there is none. */
export function referencedResource(pod: KubeObject): string | undefined {
  const spec = childAt(pod, "spec");
  if (stringAt(spec, "serviceAccountName") !== "") return "serviceaccounts";
  const used = ["secrets", "configmaps", "persistentvolumeclaims"].find((resource) => uses(pod, resource));
  if (used !== undefined) return used;
  if (objectsAt(spec, "resourceClaims").length > 0) return "resourceclaims";
  const sources = objectsAt(spec, "volumes").flatMap((volume) => [
    volume,
    ...objectsAt(volume, "projected", "sources"),
  ]);
  for (const source of sources)
    for (const type of Object.keys(source)) {
      const settings = childAt(source, type);
      if (settings === undefined) continue;
      const resource = childAt(settings, "secretRef") === undefined ? referencingSources[type] : "secrets";
      if (resource !== undefined) return resource;
    }
  return undefined;
}
