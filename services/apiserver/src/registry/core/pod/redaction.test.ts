// Tests that a pod network, or a node acting as one, sees only the fields of other pods that NetworkPolicies need.
import { createVirtualClock } from "@keelson/sim";
import { beforeAll, describe, expect, it } from "vitest";
import { createTestServer, type TestServer } from "../../../testing/test-server.ts";

const pods = "/api/v1/namespaces/default/pods";
const node = { commonName: "system:node:n1", organizations: ["system:nodes"] };
const settle = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const clock = createVirtualClock(settle);
let test: TestServer;

const post = (path: string, body: object) => test.send({ method: "POST", path, body });

function podOn(nodeName: string, name: string, secret: string): object {
  const ports = [{ name: "http", containerPort: 8080 }];
  const container = { name: "c", image: secret, command: [secret], env: [{ name: "A", value: secret }], ports };
  return {
    metadata: { name, labels: { app: "web" }, annotations: { note: secret } },
    spec: { nodeName, containers: [container], initContainers: [{ ...container, name: "init", ports: [] }] },
  };
}

beforeAll(async () => {
  test = await createTestServer(clock);
  await post("/api/v1/namespaces/default/serviceaccounts", { metadata: { name: "default" } });
  await post("/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", {
    metadata: { name: "networks" },
    roleRef: { kind: "ClusterRole", name: "system:pod-network" },
    subjects: ["system:pod-networks", "system:nodes"].map((name) => ({ kind: "Group", name })),
  });
  await post(pods, podOn("n2", "other", "hunter2"));
});

describe.each([
  { commonName: "system:pod-network", organizations: [] },
  { commonName: "system:pod-network:n1", organizations: ["system:pod-networks"] },
  node,
])("$commonName", (user) => {
  it.each([
    "application/json",
    "application/yaml",
    "application/json;as=Table;g=meta.k8s.io;v=v1",
    "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1",
  ])("lists no secrets as %s", async (accept) => {
    const list = { path: "/api/v1/pods?includeObject=Object", headers: { accept } };
    expect((await test.send(list)).text()).toContain("hunter2");
    const text = (await test.send({ ...list, user })).text();
    expect(text).toContain("web");
    expect(text).not.toContain("hunter2");
  });

  it("watches labels and ports, and no secrets", async () => {
    const watches = await Promise.all([{}, { user }].map((who) => test.send({ path: `${pods}?watch=true`, ...who })));
    await post(pods, podOn("n2", "later", "hunter2"));
    await test.send({ method: "DELETE", path: `${pods}/later?gracePeriodSeconds=0` });
    await clock.advance(1_000);
    const [whole, redacted] = watches;
    expect(whole?.text()).toContain("hunter2");
    expect(redacted?.text()).not.toContain("hunter2");
    expect(redacted?.events().at(-1)).toMatchObject({
      type: "DELETED",
      object: {
        metadata: { labels: { app: "web" }, resourceVersion: expect.stringMatching(/^\d+$/) },
        spec: { nodeName: "n2", containers: [{ ports: [{ name: "http", containerPort: 8080 }] }] },
      },
    });
    for (const watch of watches) watch.disconnect();
  });
});

it("a node sees its own pods whole", async () => {
  await post(pods, podOn("n1", "own", "own-value"));
  for (const query of ["", "?fieldSelector=spec.nodeName%3Dn1"])
    expect((await test.send({ path: `/api/v1/pods${query}`, user: node })).text()).toContain("own-value");
});
