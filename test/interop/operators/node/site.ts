// The Site resource and the operator's pure logic.
import type { KubernetesObject, V1Condition, V1Deployment, V1ObjectMeta } from "@kubernetes/client-node";

export const group = "web.example.com";
export const manager = "site-operator";
export const finalizer = `${group}/index`;

export type Site = KubernetesObject & {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: V1ObjectMeta & { readonly namespace: string; readonly name: string; readonly uid: string };
  readonly spec: { readonly image: string; readonly replicas?: number };
  readonly status?: SiteStatus;
};
export type SiteStatus = { readonly readyReplicas: number; readonly conditions: readonly V1Condition[] };

/** The first API version of Site. */
export type OldSite = Omit<Site, "spec"> & { readonly spec: { readonly image: string; readonly count?: number } };

const replicasDefault = 2;
const replicasMax = 10;

export function defaulted(site: Site): Site {
  return { ...site, spec: { ...site.spec, replicas: site.spec.replicas ?? replicasDefault } };
}

/** The validation error of a Site; undefined if it is valid. */
export function validationError({ spec }: Site): string | undefined {
  return (spec.replicas ?? 0) > replicasMax ? `spec.replicas: at most ${replicasMax}` : undefined;
}

export function converted(site: Site | OldSite, apiVersion: string): Site | OldSite {
  const { image, ...rest } = site.spec;
  const number = "count" in rest ? rest.count : (rest as Site["spec"]).replicas;
  const name = apiVersion === `${group}/v1` ? "replicas" : "count";
  return { ...site, apiVersion, spec: { image, ...(number !== undefined && { [name]: number }) } };
}

export function deploymentOf({ metadata, spec }: Site): V1Deployment {
  const { name, namespace, uid } = metadata;
  const labels = { site: name };
  const owner = { apiVersion: `${group}/v1`, kind: "Site", name, uid, controller: true, blockOwnerDeletion: true };
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name, namespace, ownerReferences: [owner], labels: { "app.kubernetes.io/managed-by": manager } },
    spec: {
      replicas: spec.replicas ?? replicasDefault,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [{ name: "web", image: spec.image }] } },
    },
  };
}

/** The status after a look at the Deployment; the old one where nothing changed. */
export function statusOf({ metadata, spec, status }: Site, deployment: V1Deployment, now: Date): SiteStatus {
  const readyReplicas = deployment.status?.readyReplicas ?? 0;
  const isReady = readyReplicas === spec.replicas && deployment.status?.replicas === spec.replicas;
  const value = isReady ? "True" : "False";
  const { generation = 0 } = metadata;
  const before = status?.conditions.find(({ type }) => type === "Ready");
  const isSame = before?.status === value && before.observedGeneration === generation;
  if (status !== undefined && isSame && status.readyReplicas === readyReplicas) return status;
  const condition: V1Condition = {
    type: "Ready",
    status: value,
    reason: isReady ? "AllReady" : "Progressing",
    message: `${readyReplicas} of ${spec.replicas} replicas are ready`,
    observedGeneration: generation,
    lastTransitionTime: before?.status === value ? before.lastTransitionTime : now,
  };
  return { readyReplicas, conditions: [condition] };
}
