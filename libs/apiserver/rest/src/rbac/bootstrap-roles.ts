// The bootstrap ClusterRoles and bindings, with upstream's names. Data only; the API server creates and reconciles
// them.
import { controllerRoles } from "./bootstrap-controllers.ts";
import { type BootstrapBinding, type BootstrapRole, events, on, read, readWrite } from "./bootstrap-rule.ts";
import type { Subject } from "./authorize.ts";
import type { PolicyRule } from "./rules.ts";

const write = ["create", "delete", "deletecollection", "patch", "update"] as const;

function paths(...urls: string[]): PolicyRule {
  return { verbs: ["get"], nonResourceURLs: urls };
}

const aggregate = (to: string): Readonly<Record<string, string>> => ({
  [`rbac.authorization.k8s.io/aggregate-to-${to}`]: "true",
});

const coreView =
  "configmaps endpoints persistentvolumeclaims persistentvolumeclaims/status pods replicationcontrollers replicationcontrollers/scale serviceaccounts services services/status";
const appsView =
  "controllerrevisions daemonsets daemonsets/status deployments deployments/scale deployments/status replicasets replicasets/scale replicasets/status statefulsets statefulsets/scale statefulsets/status";

const userRoles: readonly BootstrapRole[] = [
  { name: "cluster-admin", rules: [on("*", "*", "*"), { verbs: ["*"], nonResourceURLs: ["*"] }] },
  {
    name: "system:discovery",
    rules: [
      paths(
        "/healthz",
        "/livez",
        "/openapi",
        "/openapi/*",
        "/readyz",
        "/version",
        "/version/",
        "/api",
        "/api/*",
        "/apis",
        "/apis/*",
      ),
    ],
  },
  {
    name: "system:basic-user",
    rules: [
      on("create", "authorization.k8s.io", "selfsubjectaccessreviews selfsubjectrulesreviews"),
      on("create", "authentication.k8s.io", "selfsubjectreviews"),
    ],
  },
  // The history API shows only the objects that its caller may get.
  { name: "system:history-reader", rules: [on("get list watch", "history.keelson.io", "*")] },
  // With it, a user also sees the versions that they could not read at the time, and the earlier values of Secrets.
  { name: "system:past-reader", rules: [on("reveal", "history.keelson.io", "oldsecrets past")] },
  { name: "system:old-secrets-reader", rules: [on("reveal", "history.keelson.io", "oldsecrets")] },
  // Readers of the event log need the random ID of the store.
  { name: "system:lineage-reader", rules: [paths("/controlplane/lineage")] },
  // The logs API requires pods/log of its readers, and takes from a node only the logs of its own pods.
  { name: "system:log-reader", rules: [on("list", "logs.keelson.io", "lines")] },
  { name: "system:log-shipper", rules: [on("create", "logs.keelson.io", "nodes/chunks")] },
  { name: "system:public-info-viewer", rules: [paths("/healthz", "/livez", "/readyz", "/version", "/version/")] },
  {
    name: "system:monitoring",
    rules: [
      paths("/healthz", "/healthz/*", "/livez", "/livez/*", "/metrics", "/metrics/slis", "/readyz", "/readyz/*"),
      paths("/flagz", "/statusz"),
      on("get", "core", "nodes/metrics"),
    ],
  },
  { name: "admin", rules: [], aggregates: aggregate("admin") },
  { name: "edit", rules: [], labels: aggregate("admin"), aggregates: aggregate("edit") },
  { name: "view", rules: [], labels: aggregate("edit"), aggregates: aggregate("view") },
  {
    name: "system:aggregate-to-admin",
    labels: aggregate("admin"),
    rules: [
      on("create", "authorization.k8s.io", "localsubjectaccessreviews"),
      on(readWrite, "rbac.authorization.k8s.io", "roles rolebindings"),
    ],
  },
  {
    name: "system:aggregate-to-edit",
    labels: aggregate("edit"),
    rules: [
      on(read, "core", "pods/attach pods/exec pods/portforward pods/proxy secrets services/proxy"),
      on("impersonate", "core", "serviceaccounts"),
      on(write, "core", "pods pods/attach pods/exec pods/portforward pods/proxy"),
      on("create", "core", "pods/eviction"),
      on(
        write,
        "core",
        "configmaps events persistentvolumeclaims replicationcontrollers replicationcontrollers/scale secrets serviceaccounts services services/proxy",
      ),
      on("create", "core", "serviceaccounts/token"),
      on(
        write,
        "apps",
        "daemonsets deployments deployments/rollback deployments/scale replicasets replicasets/scale statefulsets statefulsets/scale",
      ),
      on(write, "autoscaling", "horizontalpodautoscalers"),
      on(write, "batch", "cronjobs jobs"),
      on(write, "policy", "poddisruptionbudgets"),
      on(write, "networking.k8s.io", "ingresses networkpolicies"),
      on(readWrite, "coordination.k8s.io", "leases"),
      on(write, "resource.k8s.io", "resourceclaims resourceclaimtemplates"),
      on(write, "events.k8s.io", "events"),
    ],
  },
  {
    name: "system:aggregate-to-view",
    labels: aggregate("view"),
    rules: [
      on(read, "core", coreView),
      on(
        read,
        "core",
        "bindings events limitranges namespaces/status pods/log pods/status replicationcontrollers/status resourcequotas resourcequotas/status",
      ),
      on(read, "core", "namespaces"),
      on(read, "discovery.k8s.io", "endpointslices"),
      on(read, "metrics.k8s.io", "nodes pods"),
      on(read, "apps", appsView),
      on(read, "autoscaling", "horizontalpodautoscalers horizontalpodautoscalers/status"),
      on(read, "batch", "cronjobs cronjobs/status jobs jobs/status"),
      on(read, "policy", "poddisruptionbudgets poddisruptionbudgets/status"),
      on(read, "networking.k8s.io", "ingresses ingresses/status networkpolicies"),
      on(read, "resource.k8s.io", "resourceclaims resourceclaims/status resourceclaimtemplates"),
      on(read, "events.k8s.io", "events"),
    ],
  },
];

const componentRoles: readonly BootstrapRole[] = [
  {
    name: "system:node",
    rules: [
      on("create", "authentication.k8s.io", "tokenreviews"),
      on("create", "authorization.k8s.io", "localsubjectaccessreviews subjectaccessreviews"),
      on(read, "core", "services"),
      on("create get list watch", "core", "nodes"),
      on("patch update", "core", "nodes/status"),
      on("patch update", "core", "nodes"),
      events,
      on(read, "core", "pods"),
      on("create delete", "core", "pods"),
      on("patch update", "core", "pods/status"),
      on("create", "core", "pods/eviction"),
      on(read, "core", "configmaps secrets"),
      on("get", "core", "persistentvolumeclaims persistentvolumes"),
      on("get", "core", "endpoints"),
      on("create get list watch", "certificates.k8s.io", "certificatesigningrequests"),
      on("create get list watch", "certificates.k8s.io", "podcertificaterequests"),
      on(read, "certificates.k8s.io", "clustertrustbundles"),
      on("create delete get patch update", "coordination.k8s.io", "leases"),
      on("get", "storage.k8s.io", "volumeattachments"),
      on("create", "core", "serviceaccounts/token"),
      on("get", "core", "serviceaccounts"),
      on("get patch update", "core", "persistentvolumeclaims/status"),
      on(read, "storage.k8s.io", "csidrivers"),
      on("create delete get patch update", "storage.k8s.io", "csinodes"),
      on(read, "node.k8s.io", "runtimeclasses"),
      on("get", "resource.k8s.io", "resourceclaims"),
      on("deletecollection list watch create get update patch delete", "resource.k8s.io", "resourceslices"),
    ],
  },
  {
    name: "system:node-proxier",
    rules: [
      on(read, "core", "endpoints services"),
      on("get list watch", "core", "nodes"),
      events,
      on(read, "discovery.k8s.io", "endpointslices"),
      on(read, "networking.k8s.io", "servicecidrs"),
    ],
  },
  {
    name: "system:pod-network",
    rules: [
      on("list watch", "core", "namespaces nodes pods services"),
      on("list watch", "discovery.k8s.io", "endpointslices"),
      on("list watch", "networking.k8s.io", "networkpolicies"),
      on("patch", "core", "nodes/status"),
    ],
  },
  {
    name: "system:kubelet-api-admin",
    rules: [
      on(read, "core", "nodes"),
      on("proxy", "core", "nodes"),
      on("*", "core", "nodes/configz nodes/healthz nodes/log nodes/metrics nodes/pods nodes/proxy nodes/stats"),
      // The kubelet asks for these in place of nodes/proxy.
      on("*", "core", "nodes/checkpoint nodes/statusz"),
    ],
  },
  {
    name: "system:node-problem-detector",
    rules: [on("get", "core", "nodes"), on("patch", "core", "nodes/status"), events],
  },
  {
    name: "system:node-bootstrapper",
    rules: [on("create get list watch", "certificates.k8s.io", "certificatesigningrequests")],
  },
  {
    name: "system:auth-delegator",
    rules: [
      on("create", "authentication.k8s.io", "tokenreviews"),
      on("create", "authorization.k8s.io", "subjectaccessreviews"),
    ],
  },
  {
    name: "system:heapster",
    rules: [on(read, "core", "events namespaces nodes pods"), on(read, "extensions", "deployments")],
  },
  { name: "system:kube-aggregator", rules: [on(read, "core", "endpoints services")] },
  {
    name: "system:kube-dns",
    rules: [
      on("list watch", "core", "endpoints nodes services"),
      on("list watch", "discovery.k8s.io", "endpointslices"),
    ],
  },
  {
    // For components that run outside the pod network and publish their own Service.
    name: "system:publisher",
    rules: [
      on("create", "core", "services"),
      on("get patch", "core", "services", ["ingress", "kube-dns", "metrics-server"]),
      on("create delete get patch", "discovery.k8s.io", "endpointslices"),
    ],
  },
  {
    name: "system:ingress",
    rules: [
      events,
      on("list watch", "core", "secrets services"),
      on("list watch", "discovery.k8s.io", "endpointslices"),
      on("create list watch", "networking.k8s.io", "ingressclasses"),
      on("list watch", "networking.k8s.io", "ingresses"),
      on("patch", "networking.k8s.io", "ingresses/status"),
      on("list watch", "apiextensions.k8s.io", "customresourcedefinitions"),
      on("list watch", "core", "namespaces"),
      // Each Gateway has a Service in its own namespace.
      on("create delete patch", "core", "services"),
      on("create delete patch", "discovery.k8s.io", "endpointslices"),
      on("create", "gateway.networking.k8s.io", "gatewayclasses"),
      on(
        "list watch",
        "gateway.networking.k8s.io",
        "backendtlspolicies gatewayclasses gateways grpcroutes httproutes referencegrants",
      ),
      on(
        "patch",
        "gateway.networking.k8s.io",
        "gatewayclasses/status gateways/status grpcroutes/status httproutes/status",
      ),
    ],
  },
  {
    name: "system:persistent-volume-provisioner",
    rules: [
      on("create delete get list watch", "core", "persistentvolumes"),
      on("get list update watch", "core", "persistentvolumeclaims"),
      on(read, "storage.k8s.io", "storageclasses"),
      on("watch", "core", "events"),
      events,
    ],
  },
  { name: "system:cluster-trust-bundle-discovery", rules: [on(read, "certificates.k8s.io", "clustertrustbundles")] },
  {
    name: "system:service-account-issuer-discovery",
    rules: [
      paths(
        "/.well-known/openid-configuration",
        "/.well-known/openid-configuration/",
        "/openid/v1/jwks",
        "/openid/v1/jwks/",
      ),
    ],
  },
  {
    name: "system:kube-controller-manager",
    rules: [
      events,
      on("create", "coordination.k8s.io", "leases"),
      on("get update", "coordination.k8s.io", "leases", ["kube-controller-manager"]),
      on("create", "core", "secrets serviceaccounts"),
      on("delete", "core", "secrets"),
      on("get", "core", "configmaps namespaces secrets serviceaccounts"),
      on("update", "core", "secrets serviceaccounts"),
      on("create", "authentication.k8s.io", "tokenreviews"),
      on("create", "authorization.k8s.io", "subjectaccessreviews"),
      on("list watch", "*", "*"),
      on("create", "core", "serviceaccounts/token"),
    ],
  },
  {
    name: "system:keelson-cloud-controller-manager",
    rules: [
      events,
      on("create", "coordination.k8s.io", "leases"),
      on("get list update watch", "coordination.k8s.io", "leases", ["cloud-controller-manager"]),
      on("delete get list patch watch", "core", "nodes"),
      on("get list patch watch", "core", "services"),
      on("patch", "core", "nodes/status services/status"),
    ],
  },
  {
    name: "system:kube-scheduler",
    rules: [
      events,
      on("create", "coordination.k8s.io", "leases"),
      on("get list update watch", "coordination.k8s.io", "leases", ["kube-scheduler"]),
      on(read, "core", "nodes"),
      on("delete get list watch", "core", "pods"),
      on("create", "core", "bindings pods/binding"),
      on("patch update", "core", "pods/status"),
      on(read, "core", "replicationcontrollers services"),
      on(read, "apps", "replicasets statefulsets"),
      on(read, "policy", "poddisruptionbudgets"),
      on("get list watch update patch", "core", "persistentvolumeclaims persistentvolumes"),
      on("create", "authentication.k8s.io", "tokenreviews"),
      on("create", "authorization.k8s.io", "subjectaccessreviews"),
      on(read, "storage.k8s.io", "csinodes csidrivers csistoragecapacities storageclasses volumeattachments"),
      on(read, "core", "namespaces"),
      on(read, "resource.k8s.io", "deviceclasses resourceslices resourceclaims"),
      on("get list patch update watch", "resource.k8s.io", "resourceclaims resourceclaims/status"),
      on("patch update", "resource.k8s.io", "resourceclaims/binding"),
      on("create delete", "resource.k8s.io", "resourceclaims"),
      on(read, "resource.k8s.io", "devicetaintrules"),
      on("update", "core", "pods/finalizers"),
      // For the descheduler. The scheduler may delete pods anyway.
      on("create", "core", "pods/eviction"),
      on(readWrite, "coordination.k8s.io", "leasecandidates"),
    ],
  },
  {
    name: "system:volume-scheduler",
    rules: [
      on("get list patch update watch", "core", "persistentvolumes"),
      on(read, "storage.k8s.io", "storageclasses"),
      on("get list patch update watch", "core", "persistentvolumeclaims"),
    ],
  },
  {
    name: "system:certificates.k8s.io:legacy-unknown-approver",
    rules: [on("approve", "certificates.k8s.io", "signers", ["kubernetes.io/legacy-unknown"])],
  },
  {
    name: "system:certificates.k8s.io:kubelet-serving-approver",
    rules: [on("approve", "certificates.k8s.io", "signers", ["kubernetes.io/kubelet-serving"])],
  },
  {
    name: "system:certificates.k8s.io:kube-apiserver-client-approver",
    rules: [on("approve", "certificates.k8s.io", "signers", ["kubernetes.io/kube-apiserver-client"])],
  },
  {
    name: "system:certificates.k8s.io:kube-apiserver-client-kubelet-approver",
    rules: [on("approve", "certificates.k8s.io", "signers", ["kubernetes.io/kube-apiserver-client-kubelet"])],
  },
  {
    name: "system:certificates.k8s.io:certificatesigningrequests:nodeclient",
    rules: [on("create", "certificates.k8s.io", "certificatesigningrequests/nodeclient")],
  },
  {
    name: "system:certificates.k8s.io:certificatesigningrequests:selfnodeclient",
    rules: [on("create", "certificates.k8s.io", "certificatesigningrequests/selfnodeclient")],
  },
];

const user = (name: string): Subject => ({ kind: "User", name, apiGroup: "rbac.authorization.k8s.io" });
const group = (name: string): Subject => ({ kind: "Group", name, apiGroup: "rbac.authorization.k8s.io" });
const everybody = [group("system:authenticated")];

export const bootstrapClusterRoles: readonly BootstrapRole[] = [...userRoles, ...componentRoles, ...controllerRoles];

export const bootstrapClusterRoleBindings: readonly BootstrapBinding[] = [
  { name: "cluster-admin", role: "cluster-admin", subjects: [group("system:masters")] },
  { name: "system:monitoring", role: "system:monitoring", subjects: [group("system:monitoring")] },
  { name: "system:discovery", role: "system:discovery", subjects: everybody },
  { name: "system:basic-user", role: "system:basic-user", subjects: everybody },
  { name: "system:lineage-reader", role: "system:lineage-reader", subjects: everybody },
  { name: "system:history-reader", role: "system:history-reader", subjects: everybody },
  { name: "system:log-reader", role: "system:log-reader", subjects: everybody },
  { name: "system:log-shipper", role: "system:log-shipper", subjects: [group("system:nodes")] },
  {
    name: "system:public-info-viewer",
    role: "system:public-info-viewer",
    subjects: [...everybody, group("system:unauthenticated")],
  },
  { name: "system:node-proxier", role: "system:node-proxier", subjects: [user("system:kube-proxy")] },
  { name: "system:pod-network", role: "system:pod-network", subjects: [user("system:pod-network")] },
  {
    name: "system:kube-controller-manager",
    role: "system:kube-controller-manager",
    subjects: [user("system:kube-controller-manager")],
  },
  {
    name: "system:kube-dns",
    role: "system:kube-dns",
    subjects: [{ kind: "ServiceAccount", name: "kube-dns", namespace: "kube-system" }, user("system:kube-dns")],
  },
  {
    name: "system:keelson-cloud-controller-manager",
    role: "system:keelson-cloud-controller-manager",
    subjects: [user("system:keelson-cloud-controller-manager")],
  },
  { name: "system:ingress", role: "system:ingress", subjects: [user("system:ingress")] },
  {
    name: "system:publisher",
    role: "system:publisher",
    namespace: "kube-system",
    subjects: [user("system:ingress"), user("system:kube-dns"), user("system:metrics-server")],
  },
  { name: "system:kube-scheduler", role: "system:kube-scheduler", subjects: [user("system:kube-scheduler")] },
  { name: "system:volume-scheduler", role: "system:volume-scheduler", subjects: [user("system:kube-scheduler")] },
  // No subjects: the node authorizer authorizes each node according to its pods.
  { name: "system:node", role: "system:node", subjects: [] },
  {
    name: "system:service-account-issuer-discovery",
    role: "system:service-account-issuer-discovery",
    subjects: [group("system:serviceaccounts")],
  },
  {
    name: "system:cluster-trust-bundle-discovery",
    role: "system:cluster-trust-bundle-discovery",
    subjects: [group("system:serviceaccounts")],
  },
  ...controllerRoles.map((role) => ({
    name: role.name,
    role: role.name,
    // The manager runs all controllers under one certificate.
    subjects: [
      { kind: "ServiceAccount", name: role.name.replace("system:controller:", ""), namespace: "kube-system" },
      user("system:kube-controller-manager"),
    ],
  })),
];
