// Tests changes to the scheduler's scores, and what the API server grants and charges for the scheduler's claims.
import { type KubeObject, type Node, type Pod, resources, stringAt } from "@keelson/api";
import { defaultProfile, explainScheduling } from "@keelson/scheduling";
import { expect, it } from "vitest";
import { core, startServer, userNamed } from "./server.ts";

const nothing = { services: [], namespaces: [], claims: [], volumes: [], storageClasses: [] };
const node = (name: string): Node => ({
  metadata: { name, labels: { host: name } },
  status: { allocatable: { cpu: "10", memory: "10Gi", pods: "10" } },
});
const pod = (name: string, cpu: number, memory: number, nodeName = ""): Pod => ({
  metadata: { namespace: "default", name },
  spec: { nodeName, containers: [{ name: "c", resources: { requests: { cpu: `${cpu}`, memory: `${memory}Gi` } } }] },
});

it("the score for balanced resources is the change that the pod makes", () => {
  const nodes = ["better", "same", "worse"].map(node);
  const pods = [pod("a", 0, 5, "better"), pod("b", 0, 2.5, "same"), pod("c", 0, 0, "worse")];
  const verdicts = explainScheduling({ ...nothing, nodes, pods }, pod("p", 5, 0), defaultProfile);
  const scores = verdicts.map((verdict) => [verdict.node, verdict.scores["NodeResourcesBalancedAllocation"]]);
  expect(Object.fromEntries(scores)).toEqual({ better: 87, same: 75, worse: 62 });
});

it("matchLabelKeys spreads a pod among those with its own values", () => {
  const labelled = (one: Pod, version: string): Pod => ({
    ...one,
    metadata: { ...one.metadata, labels: { app: "web", version } },
  });
  const pods = [
    labelled(pod("a", 0, 0, "n1"), "1"),
    labelled(pod("b", 0, 0, "n1"), "1"),
    labelled(pod("c", 0, 0, "n2"), "2"),
  ];
  const fitting = (matchLabelKeys: readonly string[]): readonly string[] => {
    const labelSelector = { matchLabels: { app: "web" } };
    const constraint = {
      maxSkew: 1,
      topologyKey: "host",
      whenUnsatisfiable: "DoNotSchedule",
      labelSelector,
      matchLabelKeys,
    };
    const subject = {
      ...labelled(pod("p", 0, 0), "2"),
      spec: { containers: [], topologySpreadConstraints: [constraint] },
    };
    const verdicts = explainScheduling({ ...nothing, nodes: ["n1", "n2"].map(node), pods }, subject, defaultProfile);
    return verdicts.filter(({ rejections }) => rejections.length === 0).map((verdict) => verdict.node);
  };
  expect([fitting([]), fitting(["version"])]).toEqual([["n2"], ["n1"]]);
});

it("a quota charges a pod's extended resource once, although the scheduler makes a claim for it", async () => {
  const { create, send } = await startServer();
  const group = `/apis/${resources.resourceclaims.group}/v1`;
  const gpus = { "example.com/gpu": "2" };
  await create(`${group}/deviceclasses`, {
    metadata: { name: "gpu" },
    spec: { extendedResourceName: "example.com/gpu" },
  });
  const hard = { "requests.example.com/gpu": "4", "gpu.deviceclass.resource.k8s.io/devices": "10" };
  await create(`${core}/resourcequotas`, { metadata: { name: "q" }, spec: { hard } });
  const createPod = async (name: string, more: object): Promise<string> => {
    const spec = { containers: [{ name: "c", image: "i", resources: { limits: gpus } }], ...more };
    return stringAt(await create(`${core}/pods`, { metadata: { name }, spec }), "metadata", "uid");
  };
  const [pending, bound] = [await createPod("pending", {}), await createPod("bound", { nodeName: "n1" })];
  const claims = `${group}/namespaces/default/resourceclaims`;
  const rbac = "/apis/rbac.authorization.k8s.io/v1/namespaces/default";
  await create(`${rbac}/roles`, {
    metadata: { name: "claims" },
    rules: [{ verbs: ["create"], apiGroups: ["resource.k8s.io"], resources: ["resourceclaims"] }],
  });
  await create(`${rbac}/rolebindings`, {
    metadata: { name: "claims" },
    roleRef: { kind: "Role", name: "claims" },
    subjects: [{ kind: "User", name: "tenant" }],
  });
  const claim = async (name: string, uid: string, count: number, author = "system:kube-scheduler"): Promise<number> => {
    const metadata = {
      name,
      annotations: { "resource.kubernetes.io/extended-resource-claim": "true" },
      ownerReferences: [{ apiVersion: "v1", kind: "Pod", name: "pending", uid, controller: true }],
    };
    const body = {
      metadata,
      spec: { devices: { requests: [{ name: "r", exactly: { deviceClassName: "gpu", count } }] } },
    };
    const user = userNamed(author);
    return (await send({ method: "POST", path: claims, body, user })).code;
  };
  const refused = [
    await claim("more", pending, 3),
    await claim("of-bound", bound, 1),
    await claim("of-none", "none", 1),
    await claim("of-tenant", pending, 2, "tenant"),
  ];
  expect(refused).toEqual([403, 403, 403, 403]);
  expect([await claim("own", pending, 2), await claim("second", pending, 1)]).toEqual([201, 403]);
  const own = (await send({ path: `${claims}/own` })).json() as KubeObject;
  const update = async (change: object): Promise<number> => {
    const body = { ...own, metadata: { ...own.metadata, ...change } };
    return (await send({ method: "PUT", path: `${claims}/own`, body })).code;
  };
  // Without its annotation or its pod, the claim would need quota of its own.
  const updates = [
    await update({ annotations: {} }),
    await update({ ownerReferences: [] }),
    await update({ labels: { a: "b" } }),
  ];
  expect(updates).toEqual([403, 403, 200]);
  expect((await send({ path: `${core}/resourcequotas/q` })).json()).toMatchObject({
    status: { used: { "requests.example.com/gpu": "4", "gpu.deviceclass.resource.k8s.io/devices": "2" } },
  });
});
