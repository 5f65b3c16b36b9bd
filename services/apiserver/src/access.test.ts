// Tests requests that must be denied although the user's roles seem to allow them: nodes reading other Secrets and
// tokens, creation through other verbs, recreating deleted objects, and CSRs in another user's name.
import { nodeRequests } from "@keelson/api/testing/certificates";
import { createVirtualClock } from "@keelson/sim";
import { beforeEach, expect, it } from "vitest";
import { createTestServer, type TestRequest, type TestServer } from "./testing/test-server.ts";

const core = "/api/v1/namespaces/default";
const rbac = "/apis/rbac.authorization.k8s.io/v1";
const node = { commonName: "system:node:n1", organizations: ["system:nodes"] };
const bob = { commonName: "bob", organizations: [] };
const certificateRequest = Buffer.from(nodeRequests.n1).toString("base64");
const mergePatch = { "content-type": "application/merge-patch+json" };

let test: TestServer;
beforeEach(async () => {
  test = await createTestServer(createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve))));
});

const send = (method: string, path: string, body?: unknown, more: Partial<TestRequest> = {}) =>
  test.send({ method, path, ...(body === undefined ? {} : { body }), ...more });

async function allowBob(rules: readonly object[]): Promise<void> {
  await send("POST", `${rbac}/clusterroles`, { metadata: { name: "bobs" }, rules });
  await send("POST", `${rbac}/clusterrolebindings`, {
    metadata: { name: "bobs" },
    roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "bobs" },
    subjects: [{ kind: "User", name: "bob", apiGroup: "rbac.authorization.k8s.io" }],
  });
}

it("a node makes no pod that would open secrets or accounts to it", async () => {
  await send("POST", `${core}/serviceaccounts`, { metadata: { name: "boss" } });
  const registered = (await send("POST", "/api/v1/nodes", { metadata: { name: "n1" } })).json()["metadata"];
  const owner = {
    apiVersion: "v1",
    kind: "Node",
    name: "n1",
    uid: (registered as { uid: string }).uid,
    controller: true,
  };
  const mirror = async (spec: object): Promise<number> => {
    const metadata = { name: "m", annotations: { "kubernetes.io/config.mirror": "x" }, ownerReferences: [owner] };
    const pod = { metadata, spec: { nodeName: "n1", containers: [{ name: "c", image: "i" }], ...spec } };
    return (await send("POST", `${core}/pods`, pod, { user: node })).code;
  };
  expect(await mirror({ volumes: [{ name: "v", secret: { secretName: "crown" } }] })).toBe(403);
  expect(await mirror({ serviceAccountName: "boss" })).toBe(403);
  expect(await mirror({})).toBe(201);
  const { uid } = (await send("GET", `${core}/pods/m`)).json()["metadata"] as { uid: string };
  await send("POST", `${core}/serviceaccounts`, { metadata: { name: "default" } });
  const bound = { spec: { boundObjectRef: { apiVersion: "v1", kind: "Pod", name: "m", uid } } };
  expect((await send("POST", `${core}/serviceaccounts/default/token`, bound, { user: node })).code).toBe(403);
  // No other user can bind a token to a pod that runs as a different service account either.
  expect((await send("POST", `${core}/serviceaccounts/boss/token`, bound)).code).toBe(400);
});

it("a node reads its own pods and itself, and moves no pod to another Service", async () => {
  await send("POST", `${core}/serviceaccounts`, { metadata: { name: "default" } });
  for (const name of ["n1", "n2"]) {
    const pod = { metadata: { name: `on-${name}` }, spec: { nodeName: name, containers: [{ name: "c", image: "i" }] } };
    await send("POST", `${core}/pods`, pod);
    await send("POST", "/api/v1/nodes", { metadata: { name } });
  }
  const codes = async (...paths: readonly string[]): Promise<number[]> =>
    await Promise.all(paths.map(async (path) => (await send("GET", path, undefined, { user: node })).code));
  expect(await codes("/api/v1/pods", "/api/v1/nodes", `${core}/pods/on-n2`, "/api/v1/nodes/n2")).toEqual([
    403, 403, 403, 403,
  ]);
  const own = "/api/v1/pods?fieldSelector=spec.nodeName%3Dn1";
  expect(await codes(own, `${core}/pods/on-n1`, "/api/v1/nodes/n1")).toEqual([200, 200, 200]);
  await send("POST", `${core}/serviceaccounts`, { metadata: { name: "boss" } });
  expect(await codes(`${core}/serviceaccounts/default`, `${core}/serviceaccounts/boss`)).toEqual([200, 403]);
  const patch = { metadata: { labels: { app: "payments" } } };
  const options = { headers: mergePatch, user: node };
  expect((await send("PATCH", `${core}/pods/on-n1/status`, patch, options)).code).toBe(403);
  expect((await send("PATCH", `${core}/pods/on-n1/status`, { status: { phase: "Running" } }, options)).code).toBe(200);
});

it("a node lets go of its own volumes, and changes nothing else about any", async () => {
  const volumes = "/api/v1/persistentvolumes";
  const finalizer = "keelson.dev/local-volume";
  for (const name of ["n1", "n2"]) {
    const metadata = { name, labels: { "keelson.dev/node": name }, finalizers: [finalizer] };
    const spec = { capacity: { storage: "1Gi" }, accessModes: ["ReadWriteOnce"], hostPath: { path: "/v" } };
    await send("POST", volumes, { metadata, spec });
  }
  const update = async (name: string, change: (volume: Record<string, unknown>) => object): Promise<number> => {
    const volume = (await send("GET", `${volumes}/${name}`)).json();
    return (await send("PUT", `${volumes}/${name}`, change(volume), { user: node })).code;
  };
  const released = (volume: Record<string, unknown>): object => {
    const metadata = volume["metadata"] as { finalizers: string[] };
    return {
      ...volume,
      metadata: { ...metadata, finalizers: metadata.finalizers.filter((name) => name !== finalizer) },
    };
  };
  expect(await update("n2", released)).toBe(403);
  expect(
    await update("n1", (volume) => ({ ...volume, metadata: { ...(volume["metadata"] as object), finalizers: [] } })),
  ).toBe(403);
  expect(
    await update("n1", (volume) => ({ ...volume, spec: { ...(volume["spec"] as object), storageClassName: "x" } })),
  ).toBe(403);
  expect(await update("n1", released)).toBe(200);
  expect((await send("DELETE", `${volumes}/n1`, undefined, { user: node })).code).toBe(403);
});

it("a role that gathers others holds what they hold", async () => {
  const aggregationRule = { clusterRoleSelectors: [{ matchLabels: { gather: "yes" } }] };
  await send("POST", `${rbac}/clusterroles`, { metadata: { name: "bobs" }, aggregationRule });
  await allowBob([]);
  expect((await send("GET", `${core}/configmaps`, undefined, { user: bob })).code).toBe(403);
  const rules = [{ apiGroups: [""], resources: ["configmaps"], verbs: ["list"] }];
  await send("POST", `${rbac}/clusterroles`, { metadata: { name: "part", labels: { gather: "yes" } }, rules });
  expect((await send("GET", `${core}/configmaps`, undefined, { user: bob })).code).toBe(200);
});

it("approving a request for a certificate takes the right for its signer", async () => {
  const requests = "/apis/certificates.k8s.io/v1/certificatesigningrequests";
  const spec = { request: certificateRequest, signerName: "example.com/web", usages: ["client auth"] };
  await send("POST", requests, { metadata: { name: "r" }, spec });
  const approval = {
    status: { certificate: "eA==", conditions: [{ type: "Approved", status: "True", reason: "r", message: "m" }] },
  };
  const approve = (): Promise<{ readonly code: number }> =>
    send("PATCH", `${requests}/r/approval`, approval, { headers: mergePatch, user: bob });
  const endpoint = {
    apiGroups: ["certificates.k8s.io"],
    resources: ["certificatesigningrequests/approval"],
    verbs: ["*"],
  };
  await allowBob([endpoint]);
  expect((await approve()).code).toBe(403);
  const signer = { apiGroups: ["certificates.k8s.io"], resources: ["signers"], resourceNames: ["example.com/*"] };
  const rules = [endpoint, { ...signer, verbs: ["approve"] }];
  await send("PATCH", `${rbac}/clusterroles/bobs`, { rules }, { headers: mergePatch });
  expect((await approve()).code).toBe(200);
  const { status } = (await send("GET", `${requests}/r`)).json() as { readonly status: object };
  const time = expect.stringContaining("Z") as string;
  expect(status).toMatchObject({ conditions: [{ type: "Approved", lastUpdateTime: time, lastTransitionTime: time }] });
  expect(status).not.toHaveProperty("certificate");
});

it("a node gets tokens for the pods it runs, and no others", async () => {
  await send("POST", `${core}/serviceaccounts`, { metadata: { name: "boss" } });
  const spec = { nodeName: "n1", serviceAccountName: "boss", containers: [{ name: "c", image: "i" }] };
  const pod = (await send("POST", `${core}/pods`, { metadata: { name: "p" }, spec })).json();
  const { uid } = pod["metadata"] as { uid: string };
  const token = async (asked: object): Promise<number> =>
    (await send("POST", `${core}/serviceaccounts/boss/token`, { spec: asked }, { user: node })).code;
  expect(await token({})).toBe(403);
  expect(await token({ boundObjectRef: { apiVersion: "v1", kind: "Pod", name: "p", uid } })).toBe(201);
});

it("a node reports its own labels and sets none that steer pods", async () => {
  const labels = { "kubernetes.io/os": "linux", own: "1" };
  expect((await send("POST", "/api/v1/nodes", { metadata: { name: "n1", labels } }, { user: node })).code).toBe(201);
  const patch = { metadata: { labels: { "node-restriction.kubernetes.io/pci": "yes" } } };
  const answer = await send("PATCH", "/api/v1/nodes/n1", patch, { headers: mergePatch, user: node });
  expect(answer.code).toBe(403);
});

it("creating takes the right to create, whatever the verb, and under the name that was allowed", async () => {
  await allowBob([
    { apiGroups: [""], resources: ["configmaps", "services"], verbs: ["update", "patch"] },
    { apiGroups: [""], resources: ["secrets"], verbs: ["create"], resourceNames: ["mine"] },
  ]);
  const map = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "a" } };
  const headers = { "content-type": "application/apply-patch+yaml" };
  const applied = await send("PATCH", `${core}/configmaps/a?fieldManager=m`, map, { headers, user: bob });
  const service = { metadata: { name: "s" }, spec: { ports: [{ port: 80 }] } };
  const put = await send("PUT", `${core}/services/s`, service, { user: bob });
  const named = await send("POST", `${core}/secrets/mine`, { metadata: { name: "evil" } }, { user: bob });
  expect([applied.code, put.code, named.code]).toEqual([403, 403, 405]);
});

it("an update does not bring back what was deleted", async () => {
  const bindings = `${rbac}/clusterrolebindings`;
  const binding = { metadata: { name: "l" }, roleRef: { kind: "ClusterRole", name: "view" }, subjects: [] };
  const made = (await send("POST", bindings, binding)).json();
  await send("DELETE", `${bindings}/l`);
  expect((await send("PUT", `${bindings}/l`, made)).code).toBe(409);
});

it("a request for a certificate names who sent it", async () => {
  const type = { apiGroups: ["certificates.k8s.io"], resources: ["certificatesigningrequests"] };
  await allowBob([{ ...type, verbs: ["create"] }]);
  const spec = {
    request: certificateRequest,
    signerName: "a.b/c",
    usages: ["client auth"],
    username: "system:node:n1",
    uid: "7",
  };
  const path = "/apis/certificates.k8s.io/v1/certificatesigningrequests";
  const made = (await send("POST", path, { metadata: { name: "x" }, spec }, { user: bob })).json();
  expect(made["spec"]).toMatchObject({ username: "bob", groups: ["system:authenticated"] });
  expect(made["spec"]).not.toHaveProperty("uid");
});
