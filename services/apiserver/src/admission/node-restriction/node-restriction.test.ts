// Tests each check of NodeRestriction. The authorizer allows everything here, so every rejection comes from the plugin.
import { nodeRequests } from "@keelson/api/testing/certificates";
import { createVirtualClock } from "@keelson/sim";
import { beforeAll, describe, expect, it } from "vitest";
import { createTestServer, type TestRequest, type TestServer } from "../../testing/test-server.ts";

const core = "/api/v1/namespaces/default";
const rbac = "/apis/rbac.authorization.k8s.io/v1";
const node = { commonName: "system:node:n1", organizations: ["system:nodes"] };
const containers = [{ name: "c", image: "i" }];
const uids = new Map<string, string>();
let test: TestServer;

async function create(path: string, name: string, object: object = {}): Promise<void> {
  const answer = await test.send({ method: "POST", path, body: { metadata: { name }, ...object } });
  expect(answer.code, answer.text()).toBe(201);
  uids.set(name, (answer.json()["metadata"] as { uid: string }).uid);
}

/** Returns "admitted" or the rejection message. Nothing is stored. */
async function attempt(method: string, path: string, body?: object, user: TestRequest["user"] = node): Promise<string> {
  const headers = method === "PATCH" ? { "content-type": "application/merge-patch+json" } : {};
  const answer = await test.send({ method, path: `${path}?dryRun=All`, body, headers, user });
  return answer.code < 300 ? "admitted" : `${answer.code} ${String(answer.json()["message"])}`;
}

const forbiddenFor = (reason: string): unknown => expect.stringMatching(new RegExp(`^403 .*${reason}`));

beforeAll(async () => {
  test = await createTestServer(createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve))));
  const verbs = ["create", "update", "patch", "delete"];
  await create(`${rbac}/clusterroles`, "write", { rules: [{ apiGroups: ["*"], resources: ["*"], verbs }] });
  await create(`${rbac}/clusterrolebindings`, "write", {
    roleRef: { kind: "ClusterRole", name: "write" },
    subjects: [{ kind: "Group", name: "system:authenticated" }],
  });
  await create(`${core}/serviceaccounts`, "default");
  await create("/apis/storage.k8s.io/v1/csidrivers", "disk", { spec: { tokenRequests: [{ audience: "disk" }] } });
  const podCertificate = { signerName: "example.com/pods", keyType: "ED25519", credentialBundlePath: "b" };
  const volumes = [
    { name: "a", projected: { sources: [{ serviceAccountToken: { audience: "broker", path: "t" } }] } },
    { name: "c", projected: { sources: [{ podCertificate }] } },
    { name: "b", csi: { driver: "disk" } },
  ];
  for (const name of ["n1", "n2"]) {
    await create("/api/v1/nodes", name);
    const resourceClaims = [{ name: "r", resourceClaimTemplateName: "r" }];
    const initContainers = [{ name: "gpu", image: "gpu", resources: { limits: { "example.com/gpu": "1" } } }];
    const spec = { nodeName: name, containers, initContainers, resourceClaims, volumes };
    await create(`${core}/pods`, `on-${name}`, { spec });
  }
  const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
  await create(`${core}/persistentvolumeclaims`, "claim", { spec });
});

it("refuses a node without a name", async () => {
  const user = { ...node, commonName: "system:node:" };
  expect(await attempt("DELETE", `${core}/pods/on-n1`, undefined, user)).toEqual(forbiddenFor("could not determine"));
});

describe("a mirror pod", () => {
  const owner = (): object => ({ apiVersion: "v1", kind: "Node", name: "n1", uid: uids.get("n1"), controller: true });
  const mirror = (metadata: object, spec: object = {}): Promise<string> =>
    attempt("POST", `${core}/pods`, {
      metadata: {
        name: "m",
        annotations: { "kubernetes.io/config.mirror": "x" },
        ownerReferences: [owner()],
        ...metadata,
      },
      spec: { nodeName: "n1", containers, ...spec },
    });
  const volume = (source: object): object => ({ volumes: [{ name: "v", ...source }] });
  const projected = (source: object): object => volume({ projected: { sources: [source] } });

  it("is admitted when its Node owns it", async () => {
    expect(await mirror({}, volume({ hostPath: { path: "/etc" } }))).toBe("admitted");
  });

  it("needs the annotation", async () => {
    expect(await mirror({ annotations: {} })).toEqual(forbiddenFor("can only create mirror pods"));
  });

  it("is bound to its node", async () => {
    expect(await mirror({}, { nodeName: "n2" })).toEqual(forbiddenFor("spec.nodeName set to itself"));
  });

  it.each<[string, readonly object[], string]>([
    ["nobody", [], "with an owner reference"],
    ["two owners", [{}, { name: "n2", controller: false }], "single owner reference"],
    ["a ReplicaSet", [{ apiVersion: "apps/v1", kind: "ReplicaSet" }], "with an owner reference"],
    ["another Node", [{ name: "n2" }], "with an owner reference"],
    ["a Node that is not its controller", [{ controller: false }], "controller owner reference"],
    ["a Node whose deletion it blocks", [{ blockOwnerDeletion: true }], "blockOwnerDeletion"],
    ["an earlier Node of the name", [{ uid: "earlier" }], "UID mismatch"],
  ])("is not owned by %s", async (_what, changes, reason) => {
    const ownerReferences = changes.map((change) => ({ ...owner(), ...change }));
    expect(await mirror({ ownerReferences })).toEqual(forbiddenFor(reason));
  });

  it.each<[string, object]>([
    ["serviceaccounts", { serviceAccountName: "default" }],
    ["secrets", { imagePullSecrets: [{ name: "s" }] }],
    ["secrets", volume({ cephfs: { monitors: ["m"], secretRef: { name: "s" } } })],
    ["configmaps", volume({ configMap: { name: "c" } })],
    ["persistentvolumeclaims", volume({ persistentVolumeClaim: { claimName: "claim" } })],
    ["csidrivers", volume({ csi: { driver: "disk" } })],
    ["endpoints", volume({ glusterfs: { endpoints: "e", path: "p" } })],
    ["clustertrustbundles", projected({ clusterTrustBundle: { name: "b", path: "p" } })],
  ])("references no %s", async (resource, spec) => {
    expect(await mirror({}, spec)).toEqual(forbiddenFor(`reference ${resource}`));
  });
});

const eviction = (name: string): object => ({ apiVersion: "policy/v1", kind: "Eviction", metadata: { name } });
const leases = (namespace: string): string => `/apis/coordination.k8s.io/v1/namespaces/${namespace}/leases`;
const csiNodes = "/apis/storage.k8s.io/v1/csinodes";
const slices = "/apis/resource.k8s.io/v1/resourceslices";
const slice = (nodeName: string): object => ({
  metadata: { name: "s" },
  spec: { nodeName, driver: "d.example.com", pool: { name: "p", generation: 1, resourceSliceCount: 1 } },
});
const [ownPod, otherPod, claim] = ["pods/on-n1", "pods/on-n2", "persistentvolumeclaims/claim"].map(
  (path) => `${core}/${path}`,
) as [string, string, string];
const ownNode = "/api/v1/nodes/n1";
const labelled = (key: string): object => ({ metadata: { labels: { [key]: "x" } } });

it.each<[string, string, string, object?]>([
  ["delete its pod", "DELETE", ownPod],
  ["evict its pod", "POST", `${ownPod}/eviction`, eviction("on-n1")],
  ["report on its pod", "PATCH", `${ownPod}/status`, { status: { phase: "Running" } }],
  ["set a kubelet's label", "PATCH", ownNode, labelled("topology.kubernetes.io/zone")],
  ["report a claim's capacity", "PATCH", `${claim}/status`, { status: { capacity: { storage: "2Gi" } } }],
  ["create its Lease", "POST", leases("kube-node-lease"), { metadata: { name: "n1" } }],
  ["create its CSINode", "POST", csiNodes, { metadata: { name: "n1" }, spec: { drivers: [] } }],
  ["create its ResourceSlice", "POST", slices, slice("n1")],
])("a node may %s", async (_what, method, path, body) => {
  expect(await attempt(method, path, body)).toBe("admitted");
});

it.each<[string, string, string, object | undefined, string]>([
  ["delete another's pod", "DELETE", otherPod, undefined, "can only delete pods"],
  ["evict another's pod", "POST", `${otherPod}/eviction`, eviction("on-n2"), "can only evict pods"],
  ["update a pod", "PATCH", ownPod, labelled("app"), "unexpected operation"],
  ["use other subresources of a pod", "PATCH", `${ownPod}/ephemeralcontainers`, {}, "unexpected pod subresource"],
  ["report on another's pod", "PATCH", `${otherPod}/status`, { status: { phase: "Failed" } }, "only update pod status"],
  ["label a pod through its status", "PATCH", `${ownPod}/status`, labelled("app"), "cannot update labels"],
  [
    "change a pod's resource claims",
    "PATCH",
    `${ownPod}/status`,
    { status: { resourceClaimStatuses: [{ name: "r", resourceClaimName: "r" }] } },
    "resource claim statuses",
  ],
  [
    "change a pod's extended resource claim",
    "PATCH",
    `${ownPod}/status`,
    {
      status: {
        extendedResourceClaimStatus: {
          resourceClaimName: "r",
          requestMappings: [{ containerName: "gpu", resourceName: "example.com/gpu", requestName: "r" }],
        },
      },
    },
    "extended resource claim",
  ],
  ["create another Node", "POST", "/api/v1/nodes", { metadata: { name: "n3" } }, "modify node"],
  ["change another Node", "PATCH", "/api/v1/nodes/n2/status", labelled("app"), "modify node"],
  ["delete its Node", "DELETE", ownNode, undefined, "delete itself"],
  ["set a role", "PATCH", ownNode, labelled("node-role.kubernetes.io/control-plane"), "modify labels"],
  ["set a restricted label", "PATCH", `${ownNode}/status`, labelled("a.node-restriction.kubernetes.io/b"), "labels"],
  ["change its taints", "PATCH", ownNode, { spec: { taints: [{ key: "k", effect: "NoSchedule" }] } }, "taints"],
  [
    "change its owners",
    "PATCH",
    ownNode,
    { metadata: { ownerReferences: [{ apiVersion: "v1", kind: "Node", name: "x", uid: "x" }] } },
    "ownerReferences",
  ],
  ["change a claim", "PATCH", claim, labelled("app"), "may only update PVC status"],
  ["change a claim's phase", "PATCH", `${claim}/status`, { status: { phase: "Lost" } }, "fields other than"],
  ["create another's Lease", "POST", leases("kube-node-lease"), { metadata: { name: "n2" } }, "same name"],
  ["create a Lease elsewhere", "POST", leases("kube-system"), { metadata: { name: "n1" } }, "system namespace"],
  ["create another's CSINode", "POST", csiNodes, { metadata: { name: "n2" }, spec: { drivers: [] } }, "same name"],
  ["create another's ResourceSlice", "POST", slices, slice("n2"), "same NodeName"],
])("a node may not %s", async (_what, method, path, body, reason) => {
  expect(await attempt(method, path, body)).toEqual(forbiddenFor(reason));
});

it.each<[string, object, string]>([
  ["a reserved label", { metadata: { name: "n3", labels: { "k8s.io/a": "b" } } }, "following labels: k8s.io/a"],
])("a node does not register with %s", async (_what, body, reason) => {
  const user = { ...node, commonName: "system:node:n3" };
  expect(await attempt("POST", "/api/v1/nodes", body, user)).toEqual(forbiddenFor(reason));
});

it("a worker's pod network reports on its own Node only", async () => {
  const user = { commonName: "system:pod-network:n1", organizations: ["system:pod-networks"] };
  const patch = { status: { conditions: [{ type: "NetworkUnavailable", status: "False" }] } };
  expect(await attempt("PATCH", `${ownNode}/status`, patch, user)).toBe("admitted");
  expect(await attempt("PATCH", "/api/v1/nodes/n2/status", patch, user)).toEqual(forbiddenFor("modify node"));
});

describe("a token", () => {
  const token = (pod: string, ref: object, audiences: readonly string[] = []): Promise<string> =>
    attempt("POST", `${core}/serviceaccounts/default/token`, {
      spec: { audiences, boundObjectRef: { apiVersion: "v1", kind: "Pod", name: pod, uid: uids.get(pod), ...ref } },
    });

  it.each([[[]], [["broker"]], [["disk"]]])("is issued for the audiences %j that the pod uses", async (audiences) => {
    expect(await token("on-n1", {}, audiences)).toBe("admitted");
  });

  it.each<[string, string, object, readonly string[], string]>([
    ["a Node", "n1", { kind: "Node" }, [], "not bound to a pod"],
    ["a pod without its uid", "on-n1", { uid: "" }, [], "without a uid"],
    ["an earlier pod", "on-n1", { uid: "earlier" }, [], "does not match"],
    ["another's pod", "on-n2", {}, [], "different node"],
    ["two audiences", "on-n1", {}, ["broker", "disk"], "0 or 1 audiences"],
    ["an audience that the pod does not use", "on-n1", {}, ["bank"], "not found in pod spec"],
  ])("is not issued for %s", async (_what, pod, ref, audiences, reason) => {
    expect(await token(pod, ref, audiences)).toEqual(forbiddenFor(reason));
  });

  it("is issued for an audience that RBAC grants", async () => {
    const rules = [{ apiGroups: [""], resources: ["granted"], verbs: ["request-serviceaccounts-token-audience"] }];
    await create(`${rbac}/clusterroles`, "audience", { rules });
    await create(`${rbac}/clusterrolebindings`, "audience", {
      roleRef: { kind: "ClusterRole", name: "audience" },
      subjects: [{ kind: "Group", name: "system:nodes" }],
    });
    expect(await token("on-n1", {}, ["granted"])).toBe("admitted");
  });
});

it.each(["kubelet-serving", "kube-apiserver-client-kubelet"])(
  "a request to %s is in the node's name",
  async (signer) => {
    const requestFor = (node: keyof typeof nodeRequests): Promise<string> => {
      const pem = nodeRequests[node];
      return attempt("POST", "/apis/certificates.k8s.io/v1/certificatesigningrequests", {
        metadata: { name: "r" },
        spec: { request: btoa(pem), signerName: `kubernetes.io/${signer}`, usages: ["digital signature"] },
      });
    };
    expect(await requestFor("n1")).toBe("admitted");
    expect(await requestFor("n2")).toEqual(forbiddenFor("CN=system:node:n1"));
  },
);

it("a pod certificate is requested only for a pod of the node, as it is", async () => {
  const requestFor = (podName: string, change: object = {}): Promise<string> =>
    attempt("POST", "/apis/certificates.k8s.io/v1/namespaces/default/podcertificaterequests", {
      metadata: { name: "r" },
      spec: {
        signerName: "example.com/pods",
        stubPKCS10Request: nodeRequests.n1.replaceAll(/-----[A-Z ]+-----|\n/g, ""),
        podName,
        podUID: uids.get(podName),
        nodeName: "n1",
        nodeUID: uids.get("n1"),
        serviceAccountName: "default",
        serviceAccountUID: uids.get("default"),
        ...change,
      },
    });
  expect(await requestFor("on-n1")).toBe("admitted");
  expect(await requestFor("on-n2")).toEqual(forbiddenFor("is not running on"));
  expect(await requestFor("on-n2", { nodeName: "n2" })).toEqual(forbiddenFor("not the requesting node"));
  expect(await requestFor("on-n1", { serviceAccountName: "boss" })).toEqual(forbiddenFor("serviceAccountName"));
  expect(await requestFor("on-n1", { signerName: "example.com/banks" })).toEqual(forbiddenFor("does not mount"));
  const verbs = ["request-serviceaccounts-podcertificate-signer"];
  const rules = [{ apiGroups: ["certificates.k8s.io"], resources: ["example.com:banks"], verbs }];
  await create(`${rbac}/clusterroles`, "banks", { rules });
  await create(`${rbac}/clusterrolebindings`, "banks", {
    roleRef: { kind: "ClusterRole", name: "banks" },
    subjects: [{ kind: "Group", name: "system:nodes" }],
  });
  expect(await requestFor("on-n1", { signerName: "example.com/banks" })).toBe("admitted");
});

it("lets a node publish any WireGuard key but that of another node", async () => {
  const withKey = (key: string) => ({ annotations: { "keelson.dev/wireguard-public-key": key } });
  await create("/api/v1/nodes", "encrypting", { metadata: { name: "encrypting", ...withKey("taken") } });
  const podNetwork = { commonName: "system:pod-network:n1", organizations: ["system:pod-networks"] };
  for (const user of [node, podNetwork]) {
    const publish = (key: string) => attempt("PATCH", "/api/v1/nodes/n1/status", { metadata: withKey(key) }, user);
    expect(await publish("taken")).toEqual(forbiddenFor('the WireGuard key of node "encrypting"'));
    expect(await publish("fresh")).toBe("admitted");
  }
});
