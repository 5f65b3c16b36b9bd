// Tests that `forget` removes a value from the past of an object and of what it owns, and names what still has it.
import { utf8 } from "@keelson/base";
import { type ObjectDiff, patchLines } from "@keelson/history";
import type { ErasureResult } from "@keelson/history/erasure";
import { createVirtualClock } from "@keelson/sim";
import { backupInventoriesPrefix, type BackupInventory } from "@keelson/wire";
import { beforeEach, expect, it } from "vitest";
import { askHistory } from "../../testing/history-client.ts";
import { createTestServer, type TestServer } from "../../testing/test-server.ts";

const lastApplied = "kubectl.kubernetes.io/last-applied-configuration";
const secrets = "/api/v1/namespaces/default/secrets";
const deployments = "/apis/apps/v1/namespaces/default/deployments";
const replicaSets = "/apis/apps/v1/namespaces/default/replicasets";
const pods = "/api/v1/namespaces/default/pods";
const leaked = 'hunter"2!';

let test: TestServer;
beforeEach(async () => {
  test = await createTestServer(createVirtualClock(() => Promise.resolve()));
});

async function write(method: string, path: string, body?: object): Promise<void> {
  const headers = method === "PATCH" ? { "content-type": "application/merge-patch+json" } : {};
  const answer = await test.send({ method, path, body, headers });
  expect(answer.code, answer.text()).toBeLessThan(300);
}

const forget = (object: string, more = "") =>
  askHistory<ErasureResult>(test, `erasures?object=${object}&namespace=default${more}`, { method: "POST" });

const wholePast = async (): Promise<string> =>
  JSON.stringify(await askHistory(test, "records?showSecrets=true&limit=1000"));

function controlledBy(kind: string, name: string): object {
  return { ownerReferences: [{ apiVersion: "apps/v1", kind, name, uid: name, controller: true }] };
}

function deploymentWith(value: string) {
  const spec = { containers: [{ name: "app", image: "web", env: [{ name: "DB", value }] }] };
  const labels = { app: "web" };
  return {
    metadata: { name: "web" },
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
  };
}

it.each(["data", "stringData"])(
  "erases a value that was applied as %s from kubectl's annotation too",
  async (field) => {
    const spell = field === "data" ? btoa : String;
    const values = { [field]: { password: spell(leaked), user: spell("postgres") } };
    await write("POST", secrets, {
      metadata: { name: "db", annotations: { [lastApplied]: JSON.stringify(values) } },
      ...values,
    });
    await write("PATCH", `${secrets}/db`, { stringData: { password: "another one" } });
    expect(await forget("secret/db")).toMatchObject({ exists: true, copies: [], isComplete: true });
    const everything = JSON.stringify(await askHistory(test, "records?object=secrets&showSecrets=true"));
    expect(everything).not.toMatch(new RegExp(`hunter|${btoa("hunter")}`));
    expect((await test.send({ path: `${secrets}/db` })).json()).toMatchObject({
      metadata: {
        annotations: { [lastApplied]: `${JSON.stringify({ [field]: { password: "", user: spell("postgres") } })}\n` },
      },
      data: { password: btoa("another one") },
    });
  },
);

it("lists the other places that hold or held the value", async () => {
  const annotations = { "meta.helm.sh/release-name": "shop" };
  await write("POST", secrets, { metadata: { name: "db", annotations }, stringData: { password: `${leaked}\n` } });
  await write("POST", secrets, { metadata: { name: "sh.helm.release.v1.shop.v1", labels: { name: "shop" } } });
  await write("POST", secrets, { metadata: { name: "unrelated" }, stringData: { password: "something else" } });
  await write("POST", "/api/v1/namespaces/kube-public/secrets", {
    metadata: { name: "url" },
    stringData: { url: `postgres://shop:${leaked}@db` },
  });
  await write("POST", deployments, deploymentWith(leaked));
  await write("DELETE", `${deployments}/web`);
  await write("DELETE", `${secrets}/db`);
  const { copies, isComplete } = await forget("secret/db");
  expect(isComplete).toBe(true);
  expect(copies.map(({ object, ref, fields, isCurrent }) => [ref.namespace, object, ...fields, isCurrent])).toEqual([
    ["default", "secret/sh.helm.release.v1.shop.v1", "data.release", true],
    ["kube-public", "secret/url", "data.url", true],
    ["default", "deployment/web", "spec.template.spec.containers[app].env[DB].value", false],
  ]);
});

/** The second revision of a Deployment, after one that had the leaked value in a ReplicaSet and in a deleted pod. */
async function rollOut(): Promise<void> {
  const first = deploymentWith(leaked);
  const annotations = { [lastApplied]: JSON.stringify(first) };
  await write("POST", deployments, { ...first, metadata: { name: "web", annotations } });
  await write("PATCH", `${deployments}/web`, { spec: deploymentWith("from a Secret now").spec });
  const { metadata } = (await test.send({ path: `${deployments}/web` })).json() as { metadata: { generation: number } };
  await write("PATCH", `${deployments}/web/status`, { status: { observedGeneration: metadata.generation } });
  for (const [index, value] of [leaked, "from a Secret now"].entries()) {
    const revision = { "deployment.kubernetes.io/revision": String(index + 1) };
    await write("POST", replicaSets, {
      metadata: { name: `web-${index + 1}`, annotations: revision, ...controlledBy("Deployment", "web") },
      spec: { ...deploymentWith(value).spec, replicas: 0 },
    });
  }
  const { spec } = first.spec.template;
  await write("POST", "/api/v1/namespaces/default/serviceaccounts", { metadata: { name: "app" } });
  const pod = { spec: { ...spec, serviceAccountName: "app" } };
  await write("POST", pods, { ...pod, metadata: { name: "adopted", ...controlledBy("ReplicaSet", "web-1") } });
  await write("DELETE", `${pods}/adopted`);
}

it("erases the past of a workload and of what it owned, and names the revision that must go first", async () => {
  await rollOut();
  const before = await wholePast();
  const plan = await forget("deploy/web", "&dryRun=true");
  expect(plan).toMatchObject({ owned: { "replicasets.apps": 2, pods: 1 }, pods: 1, copies: [], hasAllOwned: true });
  expect(plan.formerRevisions.map(({ ref }) => ref.name)).toEqual(["web-1"]);
  expect(await wholePast()).toBe(before);

  await write("DELETE", `${replicaSets}/web-1`);
  expect(await forget("deploy/web")).toMatchObject({ formerRevisions: [], copies: [], pendingLogs: [] });
  expect(before).toContain("hunter");
  expect(await wholePast()).not.toContain("hunter");
  // The erased versions no longer name their owners.
  expect(await forget("deploy/web")).toMatchObject({ owned: { "replicasets.apps": 2, pods: 1 }, pods: 1 });
});

it("names a former revision as a copy if the client has not deleted it", async () => {
  await rollOut();
  const { copies } = await forget("deploy/web");
  expect(copies.map(({ object, isCurrent }) => [object, isCurrent])).toEqual([["replicaset/web-1", true]]);
});

it("erases all Secrets of a namespace at once, also deleted ones, and no others", async () => {
  const other = "/api/v1/namespaces/kube-public/secrets";
  for (const [path, name] of [
    [secrets, "changed"],
    [secrets, "deleted"],
    [other, "elsewhere"],
  ] as const) {
    await write("POST", path, { metadata: { name }, stringData: { value: `old ${name}` } });
    if (name === "deleted") await write("DELETE", `${path}/${name}`);
    else await write("PATCH", `${path}/${name}`, { stringData: { value: `new ${name}` } });
  }
  await forget("secrets", "&all=true");
  const past = await wholePast();
  const values = ["old changed", "new changed", "old deleted", "old elsewhere"];
  expect(values.filter((value) => past.includes(btoa(value)))).toEqual(["new changed", "old elsewhere"]);
  await expect(forget("pods", "&all=true")).rejects.toThrow(/^400: with all, object must be secrets or configmaps/);
});

it("names the backups, also those older than the object, and waits for the removal of a safety copy", async () => {
  await write("POST", "/api/v1/nodes", { metadata: { name: "cp-1" } });
  await write("POST", secrets, { metadata: { name: "db" } });
  const files = [{ name: "old.enc", atMs: -3_600_000 }];
  const inventoryOf = (machine: string): BackupInventory => ({
    lastErasure: 0,
    safetyCopies: files.map(({ name, atMs }) => ({ machine, path: `/copies/${name}`, atMs })),
    backups: [{ kind: "single", location: "/backups", machine, files }],
  });
  for (const machine of ["cp-1", "has-left"])
    await test.store.create(backupInventoriesPrefix + machine, utf8(JSON.stringify(inventoryOf(machine))));
  const { backups, safetyCopies, revision } = await forget("secret/db");
  expect(backups).toEqual([{ kind: "single", location: "/backups", machine: "cp-1", files }]);
  expect(safetyCopies).toEqual([{ machine: "cp-1", path: "/copies/old.enc", atMs: -3_600_000 }]);
  expect(await askHistory(test, `erasures?revision=${revision}`, { method: "POST" })).toMatchObject({
    pending: [{ place: "/copies/old.enc on cp-1" }],
  });
});

it("waits for a control plane that has published no inventory since the erasure, and reports a copy that it lists late", async () => {
  const annotations = { "keelson.dev/machine-report": "{}" };
  for (const name of ["cp-1", "worker"]) await write("POST", "/api/v1/nodes", { metadata: { name, annotations } });
  Object.assign(test.store, { members: () => Promise.resolve([{ name: "cp-1" }, { name: "store-only" }]) });
  await write("POST", secrets, { metadata: { name: "db" } });
  const { revision } = await forget("secret/db");
  const ask = () => askHistory(test, `erasures?revision=${revision}`, { method: "POST" });
  expect(await ask()).toMatchObject({ pending: [{ place: "the copies of the store on cp-1", isStuck: false }] });

  const key = `${backupInventoriesPrefix}cp-1`;
  const publish = async (inventory: BackupInventory): Promise<void> => {
    const { entry } = await test.store.get(key);
    const value = utf8(JSON.stringify(inventory));
    await (entry === undefined ? test.store.create(key, value) : test.store.update(key, value, entry.modRevision));
  };
  await publish({ lastErasure: revision - 1, safetyCopies: [], backups: [] });
  expect(await ask()).toMatchObject({ pending: [{ place: "the copies of the store on cp-1", isStuck: false }] });

  await publish({ lastErasure: revision, safetyCopies: [{ machine: "cp-1", path: "/late.db", atMs: 1 }], backups: [] });
  expect(await ask()).toMatchObject({ pending: [{ place: "/late.db on cp-1", isStuck: true }] });
});

it("no query takes an erased version for an object", async () => {
  await write("POST", deployments, deploymentWith(leaked));
  const { revision } = await askHistory<{ revision: number }>(test, "revisions/now");
  await write("PUT", `${deployments}/web`, deploymentWith("from a Secret now"));
  await forget("deploy/web");
  const about = "object=deploy/web&namespace=default";
  const [diff] = (await askHistory<{ items: ObjectDiff[] }>(test, `diffs?${about}&since=${revision}`)).items;
  expect(diff?.fields).toEqual([]);
  const lines = diff === undefined ? [] : patchLines(diff);
  expect(lines[0]?.text).toContain("were erased");
  expect(lines.filter(({ mark }) => mark !== " ")).toEqual([]);
  await expect(askHistory(test, `blames?${about}&until=${revision}`)).rejects.toThrow(/^410: .*were erased/);
  expect(await askHistory(test, `undoplans?${about}&to=${revision}`)).toMatchObject({
    steps: [],
    conflicts: [{ message: expect.stringContaining("were erased") }],
  });
  await expect(askHistory(test, `diagnoses?${about}&until=${revision}`)).rejects.toThrow(/^410: .*were erased/);
});
