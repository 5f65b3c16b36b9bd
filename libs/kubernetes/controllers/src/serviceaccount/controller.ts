// Ensures that every active namespace has the `default` service account and the `kube-root-ca.crt` ConfigMap, which
// pods mount next to their token. Both are recreated if deleted, and changes to the CA are reverted.
import {
  type Action,
  type ConfigMap,
  type ControllerSpec,
  idlePlan,
  isTerminating,
  type ObjectView,
  type Plan,
  resources,
  type ServiceAccount,
  trigger,
} from "@keelson/api";

const defaultAccount = "default";
const rootCaMap = "kube-root-ca.crt";
const rootCaAnnotation = "kubernetes.io/description";

/** The default service account of each namespace. */
export const serviceAccountController: ControllerSpec = {
  name: "serviceaccount",
  component: "serviceaccount-controller",
  triggers: [
    trigger(resources.namespaces, (change) => [change.key]),
    trigger(resources.serviceaccounts, (change) =>
      change.kind === "deleted" && change.previous.metadata.name === defaultAccount
        ? [change.previous.metadata.namespace ?? ""]
        : [],
    ),
  ],
  plan: (view, key) => planServiceAccount(view, key),
};

function planServiceAccount(view: ObjectView, key: string): Plan {
  if (!isActive(view, key) || view.get(resources.serviceaccounts, `${key}/${defaultAccount}`) !== undefined)
    return idlePlan();
  const object: ServiceAccount = {
    apiVersion: "v1",
    kind: "ServiceAccount",
    metadata: { namespace: key, name: defaultAccount },
  };
  return {
    steps: [[{ verb: "create", type: resources.serviceaccounts, object }]],
    why: "the namespace has no default service account",
  };
}

/** Resync interval that propagates a rotated CA bundle. A new CA only starts signing about a year later. */
const resyncMs = 60 * 60 * 1_000;

/** Publishes `ca` (PEM) to each namespace. Pass a function if the bundle can change. */
export function rootCaPublisher(ca: string | (() => string)): ControllerSpec {
  return {
    name: "root-ca-certificate-publisher",
    component: "root-ca-cert-publisher",
    triggers: [
      trigger(resources.namespaces, (change) => [change.key]),
      trigger(resources.configmaps, (change) => {
        const { name, namespace } = (change.object ?? change.previous).metadata;
        return name === rootCaMap ? [namespace ?? ""] : [];
      }),
    ],
    plan: (view, key, { nowMs }) =>
      typeof ca === "string"
        ? planRootCa(ca, view, key)
        : { ...planRootCa(ca(), view, key), ...(isActive(view, key) ? { wakeAtMs: nowMs + resyncMs } : {}) },
  };
}

function planRootCa(ca: string, view: ObjectView, key: string): Plan {
  if (!isActive(view, key)) return idlePlan();
  const present = view.get(resources.configmaps, `${key}/${rootCaMap}`);
  if (present?.data?.["ca.crt"] === ca && Object.keys(present.data).length === 1) return idlePlan();
  const description =
    "Contains a CA bundle that can be used to verify the kube-apiserver when using internal endpoints such as the internal service IP or kubernetes.default.svc. No other usage is guaranteed across distributions of Kubernetes clusters.";
  const object: ConfigMap = {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: {
      ...(present?.metadata ?? { namespace: key, name: rootCaMap }),
      annotations: { ...present?.metadata.annotations, [rootCaAnnotation]: description },
    },
    data: { "ca.crt": ca },
  };
  const action: Action = { verb: present === undefined ? "create" : "update", type: resources.configmaps, object };
  return {
    steps: [[action]],
    why: present === undefined ? "the namespace lacks the cluster's CA" : "the cluster's CA was changed",
  };
}

function isActive(view: ObjectView, key: string): boolean {
  const namespace = view.get(resources.namespaces, key);
  return namespace !== undefined && !isTerminating(namespace);
}
