// Records for each kind which component acts on its objects, or why none does. In the latter case the API server
// returns a warning on creation, and docs/reference/unsupported.md lists the kind.
import { resourceId } from "../plan/resource-type.ts";

export type Effect =
  /** The programs that act on it. */
  | { readonly by: string }
  /** What is missing. */
  | { readonly missing: string };

const apiserver: Effect = { by: "keelson-apiserver" };
const controllers: Effect = { by: "keelson-controller-manager" };
const scheduler: Effect = { by: "keelson-scheduler" };
const kubelet: Effect = { by: "keelson-kubelet" };
const proxy: Effect = { by: "keelson-proxy" };
const clients: Effect = { by: "programs that read it" };

/** By resource and group. */
const effects: Readonly<Record<string, Effect>> = {
  bindings: apiserver,
  componentstatuses: clients,
  configmaps: kubelet,
  endpoints: proxy,
  events: clients,
  limitranges: apiserver,
  namespaces: controllers,
  nodes: scheduler,
  persistentvolumeclaims: controllers,
  persistentvolumes: controllers,
  pods: kubelet,
  podtemplates: clients,
  replicationcontrollers: controllers,
  resourcequotas: apiserver,
  secrets: kubelet,
  serviceaccounts: apiserver,
  services: proxy,
  "mutatingadmissionpolicies.admissionregistration.k8s.io": apiserver,
  "mutatingadmissionpolicybindings.admissionregistration.k8s.io": apiserver,
  "mutatingwebhookconfigurations.admissionregistration.k8s.io": apiserver,
  "validatingadmissionpolicies.admissionregistration.k8s.io": apiserver,
  "validatingadmissionpolicybindings.admissionregistration.k8s.io": apiserver,
  "validatingwebhookconfigurations.admissionregistration.k8s.io": apiserver,
  "customresourcedefinitions.apiextensions.k8s.io": apiserver,
  "apiservices.apiregistration.k8s.io": apiserver,
  "controllerrevisions.apps": controllers,
  "daemonsets.apps": controllers,
  "deployments.apps": controllers,
  "replicasets.apps": controllers,
  "statefulsets.apps": controllers,
  "selfsubjectreviews.authentication.k8s.io": apiserver,
  "tokenreviews.authentication.k8s.io": apiserver,
  "localsubjectaccessreviews.authorization.k8s.io": apiserver,
  "selfsubjectaccessreviews.authorization.k8s.io": apiserver,
  "selfsubjectrulesreviews.authorization.k8s.io": apiserver,
  "subjectaccessreviews.authorization.k8s.io": apiserver,
  "horizontalpodautoscalers.autoscaling": controllers,
  "cronjobs.batch": controllers,
  "jobs.batch": controllers,
  "certificatesigningrequests.certificates.k8s.io": controllers,
  "clustertrustbundles.certificates.k8s.io": kubelet,
  "podcertificaterequests.certificates.k8s.io": kubelet,
  "leases.coordination.k8s.io": clients,
  "endpointslices.discovery.k8s.io": proxy,
  "events.events.k8s.io": clients,
  "flowschemas.flowcontrol.apiserver.k8s.io": apiserver,
  "prioritylevelconfigurations.flowcontrol.apiserver.k8s.io": apiserver,
  "ingresses.networking.k8s.io": { by: "keelson-ingress" },
  "ingressclasses.networking.k8s.io": { by: "keelson-ingress" },
  "networkpolicies.networking.k8s.io": { by: "keelson-pod-network" },
  "ipaddresses.networking.k8s.io": apiserver,
  "servicecidrs.networking.k8s.io": apiserver,
  "runtimeclasses.node.k8s.io": kubelet,
  "poddisruptionbudgets.policy": controllers,
  "clusterrolebindings.rbac.authorization.k8s.io": apiserver,
  "clusterroles.rbac.authorization.k8s.io": apiserver,
  "rolebindings.rbac.authorization.k8s.io": apiserver,
  "roles.rbac.authorization.k8s.io": apiserver,
  "deviceclasses.resource.k8s.io": scheduler,
  "devicetaintrules.resource.k8s.io": scheduler,
  "resourceclaims.resource.k8s.io": scheduler,
  "resourceclaimtemplates.resource.k8s.io": controllers,
  "resourceslices.resource.k8s.io": scheduler,
  "priorityclasses.scheduling.k8s.io": apiserver,
  "csidrivers.storage.k8s.io": kubelet,
  "csinodes.storage.k8s.io": scheduler,
  "csistoragecapacities.storage.k8s.io": scheduler,
  "storageclasses.storage.k8s.io": controllers,
  "volumeattachments.storage.k8s.io": kubelet,
  "volumeattributesclasses.storage.k8s.io": clients,
  "storageversionmigrations.storagemigration.k8s.io": controllers,
};

/** Undefined for custom resources and for kinds missing from the table. */
export function effectOf(kind: { readonly group: string; readonly resource: string }): Effect | undefined {
  return effects[resourceId(kind)];
}

/** The warning for creating an object of this kind; undefined if the kind has an effect. */
export function effectWarning(kind: {
  readonly group: string;
  readonly resource: string;
  readonly kind: string;
}): string | undefined {
  const effect = effectOf(kind);
  if (effect === undefined || "by" in effect) return undefined;
  return `${resourceId(kind)}: this ${kind.kind} is stored and has no effect: ${effect.missing}`;
}
