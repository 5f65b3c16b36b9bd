// The objects on which a resource's operations are tried, and the bodies of its subresources. Most come from the
// fixtures that compare validation.
import { formatApiVersion, type JsonObject, type Kind } from "@keelson/api";
import { customKindOf } from "../custom-resources.ts";
import { loadFixtures } from "../fixtures.ts";
import { changed, widgetVersion } from "../sequences/objects.ts";

export type Subject = {
  /** As in a `Surface` of our server. */
  readonly name: string;
  readonly kind: Kind;
  /** The version under which upstream serves the kind. */
  readonly upstreamVersion: string;
  /** A valid object with a status. */
  readonly base: JsonObject;
};

export const widgets: Kind = customKindOf("Widget", widgetVersion);

export function loadSubjects(): Subject[] {
  const builtIn = loadFixtures()
    .filter(({ served }) => served.custom === undefined)
    .map(({ served, upstreamVersion = served.version, bases }) => {
      const [first] = Object.values(bases);
      return { kind: served, upstreamVersion, base: first?.object ?? {} };
    });
  const custom = { kind: widgets, upstreamVersion: "v1", base: { spec: { replicas: 1 }, status: { phase: "Ready" } } };
  return [...builtIn, custom].map((each) => ({
    ...each,
    name: `${formatApiVersion(each.kind)} ${each.kind.resource}`,
  }));
}

type Changes = Parameters<typeof changed>[1];

const running = { phase: "Running", conditions: [{ type: "Ready", status: "True" }] };
const oneCpu = { requests: { cpu: "1" } };

/** What a kind needs so that several objects can exist. `id` is unique, and `index` counts from 0. */
const variations: Readonly<Record<string, (id: string, index: number, namespace: string) => Changes>> = {
  APIService: (id) => ({ "metadata.name": `v1.${id}.example.com`, "spec.group": `${id}.example.com` }),
  Binding: () => ({ "metadata.name": "unbound" }),
  ClusterTrustBundle: (id) => ({ "metadata.name": `example.com:signer:${id}` }),
  CustomResourceDefinition: (id) => ({
    "metadata.name": `widgets.${id}.example.com`,
    "spec.group": `${id}.example.com`,
    "spec.conversion": undefined,
  }),
  DeviceClass: () => ({ "spec.extendedResourceName": undefined }),
  IPAddress: (_id, index) => ({ "metadata.name": `192.0.2.${index + 1}` }),
  LocalSubjectAccessReview: (_id, _index, namespace) => ({ "spec.resourceAttributes.namespace": namespace }),
  // The second pod is not scheduled. The first one's Node does not exist, so no connection is opened.
  Pod: (_id, index) => ({
    "spec.containers.0.resources": oneCpu,
    ...(index === 1 ? {} : { "spec.nodeName": "node-1", status: running }),
  }),
  Service: () => ({ "spec.clusterIP": undefined }),
};

/** The objects have no status, apart from running pods. The first two have the label `group=x`. */
export function objectOf({ kind, base }: Subject, index: number, namespace: string): JsonObject {
  const id = `effects-${"abcd"[index]}`;
  const typed = { apiVersion: formatApiVersion(kind), kind: kind.kind, ...base };
  const labels = { scenario: namespace, group: index < 2 ? "x" : "y" };
  const metadata = kind.kind.endsWith("Review") ? {} : { name: id, labels };
  const event = kind.group === "" ? "involvedObject.namespace" : "regarding.namespace";
  return changed(typed, {
    metadata,
    status: undefined,
    ...(kind.kind === "Event" ? { [event]: namespace } : {}),
    ...variations[kind.kind]?.(id, index, namespace),
  });
}

/** Other objects that a kind's subresources act on. */
export const companions: Readonly<Record<string, readonly JsonObject[]>> = {
  Binding: [
    {
      apiVersion: "v1",
      kind: "Pod",
      metadata: { name: "unbound" },
      spec: { containers: [{ name: "app", image: "image" }] },
    },
  ],
  Pod: [
    {
      apiVersion: "policy/v1",
      kind: "PodDisruptionBudget",
      metadata: { name: "budget" },
      spec: { minAvailable: 1, selector: { matchLabels: { group: "x" } } },
      status: { observedGeneration: 1, disruptionsAllowed: 1, currentHealthy: 2, desiredHealthy: 1, expectedPods: 2 },
    },
  ],
  ServiceAccount: [{ apiVersion: "v1", kind: "Secret", metadata: { name: "bound" } }],
};

export type Subresource = {
  /** The body, if it is not the whole object. It gets the object's name. */
  readonly body?: JsonObject;
  /** What a write of the whole object changes, beside an annotation and the status. */
  readonly changes?: Changes;
  /** The index of the object to use; by default 0. */
  readonly index?: number;
};

/** A subresource that a server describes and that is not listed here fails the comparison. */
export const subresources: Readonly<Record<string, Subresource>> = {
  "": {},
  approval: { changes: { "status.conditions": [{ type: "Approved", status: "True" }] } },
  attach: {},
  binding: { body: { apiVersion: "v1", kind: "Binding", target: { name: "node-1" } }, index: 1 },
  ephemeralcontainers: { changes: { "spec.ephemeralContainers": [{ name: "debug", image: "image" }] } },
  eviction: { body: { apiVersion: "policy/v1", kind: "Eviction" } },
  exec: {},
  finalize: { changes: { "spec.finalizers": ["example.com/other"] } },
  log: {},
  portforward: {},
  proxy: {},
  resize: { changes: { "spec.containers.0.resources.requests.cpu": "2" }, index: 1 },
  scale: { body: { apiVersion: "autoscaling/v1", kind: "Scale", spec: { replicas: 3 } } },
  status: {},
  token: { body: { apiVersion: "authentication.k8s.io/v1", kind: "TokenRequest", spec: {} } },
};
