// The objects of the application that the scenarios of scenarios/application.ts watch: one pod on each node, and every way
// to reach them that the cluster offers.
import { existsSync } from "node:fs";
import { join } from "node:path";
import { aggregatedGroup, backendPorts } from "../traffic/application/probe.ts";
import { affinitySeconds } from "../traffic/application/prober.ts";

/** Where clients find the application. */
export const application = {
  clusterIp: "10.96.0.80",
  nodePort: 30_080,
  affinityIp: "10.96.0.81",
  /** Affinity is kept for each port, so one of several ports is likely to be tied to a given pod. */
  affinityPorts: Array.from({ length: 8 }, (_, i) => 9_000 + i),
  name: "web.default.svc.cluster.local",
  headlessName: "headless.default.svc.cluster.local",
  hostname: "web.example",
  /** The webhook is called for ConfigMaps with these labels. */
  admittedLabels: { probe: "webhook" },
} as const;

export type ApplicationSettings = {
  /** Mounted into the pods; see traffic/application/main.ts. */
  readonly folder: string;
  /** The CA of the backend's certificate, as PEM. */
  readonly ca: string;
  /** Each gets a LoadBalancer Service. */
  readonly loadBalancerIps: readonly string[];
  /** Each gets a Gateway. */
  readonly gatewayIps: readonly string[];
  /** A NetworkPolicy shuts out all but the pods, so they cannot extend the API either. */
  readonly isDefaultDeny: boolean;
};

const gatewayGroup = "gateway.networking.k8s.io";
const selector = { app: "web" };
const httpPort = { name: "http", port: 80, targetPort: backendPorts.http };

/** Gateway API's kinds without their schemas. The real definitions would have to be downloaded. */
export const gatewayDefinitions: readonly object[] = [
  definition("GatewayClass", "gatewayclasses", "v1"),
  definition("Gateway", "gateways", "v1"),
  definition("HTTPRoute", "httproutes", "v1"),
  definition("ReferenceGrant", "referencegrants", "v1beta1"),
];

/** All objects of the application. `gatewayDefinitions` must be established first. */
export function applicationObjects(settings: ApplicationSettings): readonly object[] {
  return [
    pods(settings.folder),
    ...services(settings.loadBalancerIps),
    ingress(),
    ...gateways(settings.gatewayIps),
    ...(settings.isDefaultDeny ? [defaultDeny()] : apiExtensions(settings.ca)),
  ];
}

function definition(kind: string, plural: string, version: string): object {
  const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
  return {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: `${plural}.${gatewayGroup}`, annotations: { "api-approved.kubernetes.io": "unapproved" } },
    spec: {
      group: gatewayGroup,
      names: { kind, plural },
      scope: kind === "GatewayClass" ? "Cluster" : "Namespaced",
      versions: [{ name: version, served: true, storage: true, schema, subresources: { status: {} } }],
    },
  };
}

/** The pods run the host's Node with the host's libraries, which spares each machine the import of a large image. */
function pods(folder: string): object {
  const program = join(import.meta.dirname, "../traffic/application");
  const libraries = ["/lib", "/lib64", "/usr/lib"].filter((path) => existsSync(path));
  const mounts = [
    ...libraries.map((path) => ({ path, mountPath: path, readOnly: true })),
    { path: process.execPath, mountPath: "/node", readOnly: true },
    { path: program, mountPath: "/program", readOnly: true },
    { path: folder, mountPath: "/shared", readOnly: false },
  ];
  const container = {
    name: "main",
    image: "keelson.local/web:1",
    command: ["/node", "/program/main.ts", "/shared", "$(NODE)"],
    env: [{ name: "NODE", valueFrom: { fieldRef: { fieldPath: "spec.nodeName" } } }],
    // Without a request, a pod on a busy host can wait for the CPU for longer than its clients do.
    resources: { requests: { cpu: "1" } },
    readinessProbe: { tcpSocket: { port: backendPorts.http }, periodSeconds: 2, timeoutSeconds: 5 },
    volumeMounts: mounts.map(({ mountPath, readOnly }, i) => ({ name: `host-${i}`, mountPath, readOnly })),
  };
  const volumes = mounts.map(({ path }, i) => ({ name: `host-${i}`, hostPath: { path } }));
  const spec = { containers: [container], volumes, tolerations: [{ operator: "Exists" }] };
  return {
    apiVersion: "apps/v1",
    kind: "DaemonSet",
    metadata: { name: "web" },
    spec: { selector: { matchLabels: selector }, template: { metadata: { labels: selector }, spec } },
  };
}

function services(loadBalancerIps: readonly string[]): readonly object[] {
  const service = (name: string, spec: object): object => ({
    apiVersion: "v1",
    kind: "Service",
    metadata: { name },
    spec: { selector, ...spec },
  });
  const udpPort = { name: "udp", port: backendPorts.udp, protocol: "UDP" };
  return [
    service("web", { clusterIP: application.clusterIp, ports: [httpPort, udpPort] }),
    service("node-port", { type: "NodePort", ports: [{ ...httpPort, nodePort: application.nodePort }] }),
    service("headless", { clusterIP: "None", ports: [httpPort] }),
    service("extension", { ports: [{ port: 443, targetPort: backendPorts.https }] }),
    service("affinity", {
      clusterIP: application.affinityIp,
      sessionAffinity: "ClientIP",
      sessionAffinityConfig: { clientIP: { timeoutSeconds: affinitySeconds } },
      ports: application.affinityPorts.map((port) => ({ ...httpPort, name: `http-${port}`, port })),
    }),
    ...loadBalancerIps.map((loadBalancerIP, i) =>
      service(`load-balancer-${i}`, {
        type: "LoadBalancer",
        loadBalancerIP,
        allocateLoadBalancerNodePorts: false,
        ports: [httpPort],
      }),
    ),
  ];
}

function defaultDeny(): object {
  const own = { podSelector: {} };
  const dns = { namespaceSelector: {}, podSelector: { matchLabels: { "k8s-app": "kube-dns" } } };
  const egress = [{ to: [own] }, { to: [dns], ports: [{ port: 53, protocol: "UDP" }] }];
  return {
    apiVersion: "networking.k8s.io/v1",
    kind: "NetworkPolicy",
    metadata: { name: "default-deny" },
    spec: { podSelector: {}, ingress: [{ from: [own] }], egress },
  };
}

function ingress(): object {
  const paths = [{ path: "/", pathType: "Prefix", backend: { service: { name: "web", port: { number: 80 } } } }];
  return {
    apiVersion: "networking.k8s.io/v1",
    kind: "Ingress",
    metadata: { name: "web" },
    spec: { rules: [{ host: application.hostname, http: { paths } }] },
  };
}

function gateways(addresses: readonly string[]): readonly object[] {
  const apiVersion = `${gatewayGroup}/v1`;
  const listeners = [{ name: "http", port: 80, protocol: "HTTP" }];
  const all = addresses.map((value, i) => ({
    apiVersion,
    kind: "Gateway",
    metadata: { name: `public-${i}` },
    spec: { gatewayClassName: "keelson", addresses: [{ type: "IPAddress", value }], listeners },
  }));
  const parentRefs = all.map(({ metadata }) => ({ name: metadata.name }));
  const rules = [
    { matches: [{ path: { type: "PathPrefix", value: "/" } }], backendRefs: [{ name: "web", port: 80, weight: 1 }] },
  ];
  return [...all, { apiVersion, kind: "HTTPRoute", metadata: { name: "web" }, spec: { parentRefs, rules } }];
}

function apiExtensions(ca: string): readonly object[] {
  const caBundle = Buffer.from(ca).toString("base64");
  const service = { namespace: "default", name: "extension" };
  const webhook = {
    name: `admit.${aggregatedGroup}`,
    admissionReviewVersions: ["v1"],
    sideEffects: "None",
    clientConfig: { caBundle, service: { ...service, path: "/admit" } },
    objectSelector: { matchLabels: application.admittedLabels },
    rules: [{ apiGroups: [""], apiVersions: ["v1"], operations: ["CREATE"], resources: ["configmaps"] }],
  };
  return [
    {
      apiVersion: "admissionregistration.k8s.io/v1",
      kind: "ValidatingWebhookConfiguration",
      metadata: { name: "web" },
      webhooks: [webhook],
    },
    {
      apiVersion: "apiregistration.k8s.io/v1",
      kind: "APIService",
      metadata: { name: `v1.${aggregatedGroup}` },
      spec: { group: aggregatedGroup, version: "v1", groupPriorityMinimum: 100, versionPriority: 1, caBundle, service },
    },
  ];
}
