// Decides what a fork gets of a cluster's objects. It leaves out everything through which the fork could reach the
// original: addresses of its nodes and pods, webhooks, aggregated APIs and credentials.
import { fieldAt, type JsonObject, objectAt, textAt } from "@keelson/api";
import { resourceName, type StoredObject, whyLost, withField, withoutFields } from "@keelson/history";

const omitted: ReadonlySet<string> = new Set([
  "mutatingwebhookconfigurations.admissionregistration.k8s.io",
  "validatingwebhookconfigurations.admissionregistration.k8s.io",
  "apiservices.apiregistration.k8s.io",
  "certificatesigningrequests.certificates.k8s.io",
  "podcertificaterequests.certificates.k8s.io",
  "endpoints",
  "endpointslices.discovery.k8s.io",
  "ipaddresses.networking.k8s.io",
  "leases.coordination.k8s.io",
  "events",
]);

/** The fork's own control plane creates these. */
const ownObjects: ReadonlySet<string> = new Set([
  "services default/kubernetes",
  "servicecidrs.networking.k8s.io /kubernetes",
  "configmaps kube-public/cluster-info",
  "configmaps kube-system/extension-apiserver-authentication",
]);

const credentials: ReadonlySet<string> = new Set([
  "kubernetes.io/service-account-token",
  "bootstrap.kubernetes.io/token",
]);

/** Undefined for an object that the fork does not get. */
export function objectForFork({ ref, object }: StoredObject): JsonObject | undefined {
  const resource = resourceName(ref);
  if (omitted.has(resource) || ownObjects.has(`${resource} ${ref.namespace}/${ref.name}`)) return undefined;
  if (whyLost(object) !== undefined) return undefined;
  if (resource === "secrets" && credentials.has(textAt(object, "type"))) return undefined;
  if (resource === "configmaps" && ref.name === "kube-root-ca.crt") return undefined;
  return withoutAddresses(resource, withField(object, ["metadata", "resourceVersion"], undefined));
}

function withoutAddresses(resource: string, object: JsonObject): JsonObject {
  switch (resource) {
    case "nodes":
      return withoutFields(object, [
        ["spec", "podCIDR"],
        ["spec", "podCIDRs"],
        ["spec", "providerID"],
        ["status", "addresses"],
        ["status", "daemonEndpoints"],
      ]);
    case "pods":
      return withoutFields(
        object,
        ["podIP", "podIPs", "hostIP", "hostIPs"].map((field) => ["status", field]),
      );
    case "customresourcedefinitions.apiextensions.k8s.io":
      return fieldAt(object, "spec", "conversion") === undefined
        ? object
        : withField(object, ["spec", "conversion"], { strategy: "None" });
    default:
      return object;
  }
}

/** The names of the nodes, and what each had room for. */
export function nodesForFork(
  objects: readonly StoredObject[],
): readonly { readonly name: string; readonly capacity: JsonObject }[] {
  return objects
    .filter(({ ref }) => resourceName(ref) === "nodes")
    .map(({ ref, object }) => ({ name: ref.name, capacity: objectAt(object, "status", "allocatable") }));
}
