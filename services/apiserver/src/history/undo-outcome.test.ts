// Tests that an undo brings back the earlier object where another has taken its name, and that it is done only if it saw
// the intended state and nothing is left to do. No controller runs here: test/judges/history/twins has them all.
import { type JsonObject, textAt } from "@keelson/api";
import { type Change, withField } from "@keelson/history";
import { createVirtualClock } from "@keelson/sim";
import { type AppliedUndo, applyUndo, type UndoClient, type UndoPlan } from "@keelson/undo";
import { beforeEach, describe, expect, it } from "vitest";
import { define, definitionOf } from "../testing/definitions.ts";
import { askHistory, undoClientOf } from "../testing/history-client.ts";
import {
  apps,
  bind,
  claims,
  claimSpec,
  controller,
  core,
  create,
  named,
  planOf,
  podSpec,
  read,
  startServer,
  test,
  userWith,
  volumes,
  workload,
  write,
} from "../testing/undo-fixture.ts";

const secrets = core("secrets");
const deployments = apps("deployments");
const operator = named("operator", "operator/1");
const valued = (value: string): { data: object } => ({ data: { key: btoa(value) } });
const typesOf = ({ notes }: UndoPlan): string[] => notes.map(({ type, object }) => `${type} ${object}`);

beforeEach(() => startServer(createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)))));

/** Applies the plan with force. `react` plays the controllers during each pause. */
async function apply(plan: UndoPlan, react: UndoClient["sleep"] = async () => undefined): Promise<AppliedUndo> {
  const session = {
    command: "",
    clientFor: (reason: string) => ({ ...undoClientOf(test, reason, reason), sleep: react }),
    latestRevision: () => test.store.revision(),
    async *changes() {},
    planOf,
    timeoutMs: 500,
  };
  const applied = await applyUndo(session, plan, true);
  return applied.ok ? applied : expect.unreachable(applied.message);
}

async function replace(collection: string, name: string, body: Record<string, unknown>): Promise<number> {
  const who = { ...named("ada"), headers: { "user-agent": "kubectl/v1", "kubectl-session": "replace" } };
  await write("DELETE", `${collection}/${name}`, undefined, who);
  return create(collection, name, body, who);
}

describe("a creation that replaced a deleted object", () => {
  const recreate = async (deleter = named("ada")): Promise<{ deletion: number; creation: number }> => {
    await create(secrets, "s", valued("right"));
    const deletion = await write("DELETE", `${secrets}/s`, undefined, deleter);
    return { deletion, creation: await create(secrets, "s", valued("wrong"), named("bob")) };
  };

  it("is taken back to that object", async () => {
    expect(await apply(await planOf((await recreate()).creation))).toMatchObject({ isDone: true });
    expect((await read(`${secrets}/s`)).data).toEqual(valued("right").data);
  });

  it("is deleted if a controller deleted that object", async () => {
    expect((await planOf((await recreate(controller)).creation)).steps).toMatchObject([{ action: "delete" }]);
  });

  it("is deleted with the claim that it mounts, if the same command created both", async () => {
    const mounting = workload(
      {},
      { ...podSpec, volumes: [{ name: "db", persistentVolumeClaim: { claimName: "db" } }] },
    );
    const applyBoth = async (session: string): Promise<number> => {
      const who = { ...named("ada"), headers: { "user-agent": "kubectl/v1", "kubectl-session": session } };
      await create(claims, "db", { spec: claimSpec }, who);
      return create(deployments, "db", mounting, who);
    };
    await applyBoth("first");
    await write("DELETE", `${deployments}/db`);
    await write("DELETE", `${claims}/db`);
    await write("PATCH", `${claims}/db`, { metadata: { finalizers: null } }, controller);
    const { steps } = await planOf(await applyBoth("second"));
    expect(steps.map(({ action, ref }) => `${action} ${ref.resource}`)).toEqual([
      "delete deployments",
      "delete persistentvolumeclaims",
    ]);
  });

  it("is deleted if it is a claim, and the plan names the deletion to undo next", async () => {
    await bind("db", "Retain");
    const deletion = await write("DELETE", `${claims}/db`);
    await write("PATCH", `${claims}/db`, { metadata: { finalizers: null } }, controller);
    const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
    expect(await planOf(await create(claims, "db", { spec }))).toMatchObject({
      steps: [{ action: "delete" }],
      notes: [{ type: "earlier-object", message: expect.stringContaining(`keelson undo ${deletion}`) }],
    });
  });
});

describe("an object that was replaced with an immutable difference is replaced again", () => {
  const labels = { app: "b" };
  const service = (spec: object) => ({ spec: { ports: [{ port: 80 }], ...spec } });
  it.each([
    [
      "spec.selector",
      deployments,
      workload({}),
      workload({ selector: { matchLabels: labels }, template: { metadata: { labels }, spec: podSpec } }),
    ],
    ["spec.clusterIP", core("services"), service({ clusterIP: "None" }), service({})],
    ["type", secrets, valued("a"), { ...valued("a"), type: "example.com/other" }],
    ["data", core("configmaps"), { data: { a: "1" }, immutable: true }, { data: { a: "2" }, immutable: true }],
  ])("for %s", async (field, collection, earlier, later) => {
    await create(collection, "x", earlier);
    const contents = async () => ({ ...(await read(`${collection}/x`)), metadata: undefined });
    const before = await contents();
    const plan = await planOf(await replace(collection, "x", later));
    expect(plan).toMatchObject({ conflicts: [], destroys: [], steps: [{ why: expect.stringContaining(field) }] });
    await apply(plan);
    expect(await contents()).toEqual(before);
  });

  it("but not without consent if that deletes what it owns", async () => {
    await create(secrets, "owner", valued("a"));
    const revision = await replace(secrets, "owner", { type: "example.com/other" });
    const ownerReferences = [
      { apiVersion: "v1", kind: "Secret", name: "owner", uid: (await read(`${secrets}/owner`)).metadata.uid },
    ];
    await create(core("configmaps"), "owned", { metadata: { ownerReferences } }, operator);
    expect((await planOf(revision)).destroys).toMatchObject([{ object: "configmap/owned" }]);
  });
});

describe("a deleted Secret that an operator has made again", () => {
  const remake = async (value: string): Promise<number> => {
    await create(secrets, "s", valued("earlier"));
    const deletion = await write("DELETE", `${secrets}/s`);
    await create(secrets, "s", valued(value), operator);
    return deletion;
  };

  it("is a conflict, and gets its value back by force", async () => {
    const plan = await planOf(await remake("new"));
    expect(plan.conflicts).toMatchObject([
      { message: expect.stringMatching(/other contents.*by operator/), isForceable: true },
    ]);
    expect(await apply(plan)).toMatchObject({ isDone: true });
    expect((await read(`${secrets}/s`)).data).toEqual(valued("earlier").data);
  });

  it("is not done if the operator overwrites it again", async () => {
    const overwrite = async (): Promise<void> => void (await write("PATCH", `${secrets}/s`, valued("new"), operator));
    const applied = await apply(await planOf(await remake("new")), overwrite);
    expect(applied).toMatchObject({ isDone: false, unconfirmed: [{ message: expect.stringContaining("data.key") }] });
  });

  it("is called equal only to a caller who may read the earlier value", async () => {
    const deletion = await remake("earlier");
    expect(typesOf(await planOf(deletion))).toEqual(["already-back secret/s"]);
    expect((await askHistory<UndoPlan>(test, `undoplans?revision=${deletion}`)).notes).toEqual([]);
  });

  it("is left as it is if it went with its owner, and the plan says how to get the value", async () => {
    await create(core("configmaps"), "owner");
    const { uid } = (await read(`${core("configmaps")}/owner`)).metadata;
    const metadata = { ownerReferences: [{ apiVersion: "v1", kind: "ConfigMap", name: "owner", uid }] };
    const then = await create(secrets, "s", { ...valued("earlier"), metadata });
    const deletion = await write("DELETE", `${core("configmaps")}/owner`);
    await write("DELETE", `${secrets}/s`, undefined, controller);
    await create(secrets, "s", valued("new"), operator);
    const message = expect.stringContaining(`keelson undo secret/s -n default --to ${then}`);
    expect(await apply(await planOf(deletion))).toMatchObject({ isDone: false, unrestored: [{ message }] });
    await apply(await askHistory(test, `undoplans?object=secret/s&namespace=default&to=${then}&showSecrets=true`));
    expect((await read(`${secrets}/s`)).data).toEqual(valued("earlier").data);
  });
});

describe("the plan names the pods that must restart", () => {
  const run = (name: string, restartCount = 0): Promise<number> => {
    const containerStatuses = [
      { name: "c", image: "i", imageID: "i", ready: true, restartCount, state: { running: {} } },
    ];
    return write(
      "PATCH",
      `${core("pods")}/${name}/status`,
      { status: { phase: "Running", containerStatuses } },
      controller,
    );
  };
  const start = async (name: string, container: object, spec: object = {}): Promise<void> => {
    await create(core("pods"), name, { spec: { containers: [{ name: "c", image: "i", ...container }], ...spec } });
    await run(name);
  };
  const reading = (key: string): object => ({ env: [{ name: "A", valueFrom: { secretKeyRef: { name: "s", key } } }] });

  it("because they started with a value that is taken back", async () => {
    const user = await userWith(["secrets", "oldsecrets"]);
    await create(secrets, "s", { data: { key: btoa("right"), other: btoa("same") } });
    for (const name of ["older", "restarted"]) await start(name, reading("key"));
    const change = await write("PATCH", `${secrets}/s`, valued("wrong"));
    await run("restarted", 1);
    await start("other-key", reading("other"));
    await start("all-keys", { envFrom: [{ secretRef: { name: "s" } }] });
    await start("mounted", {}, { volumes: [{ name: "v", secret: { secretName: "s" } }] });
    const plan = await planOf(change);
    expect(typesOf(plan)).toEqual(["all-keys", "mounted", "restarted"].map((name) => `restart pod/${name}`));
    expect(typesOf(await planOf(change, user))).toEqual(["restart secret/s"]);
    expect(await apply(plan)).toMatchObject({ isDone: false });
  });

  it("because their token is that of a deleted account", async () => {
    await start("p", {});
    expect(typesOf(await planOf(await write("DELETE", `${core("serviceaccounts")}/default`)))).toEqual([
      "restart pod/p",
    ]);
  });
});

describe("what stands for something outside the API is not called restored", () => {
  it("such as a custom resource or a load balancer", async () => {
    await define(test, definitionOf("widgets", [{}]));
    const widgets = "/apis/example.com/v1/namespaces/default/widgets";
    await create(widgets, "x", { apiVersion: "example.com/v1", kind: "Widget" });
    await create(core("services"), "x", { spec: { type: "LoadBalancer", ports: [{ port: 80 }] } });
    for (const collection of [widgets, core("services")]) {
      await write("DELETE", `${collection}/x`);
      // The last revision after the deletion of a Service is the release of its node port.
      const { items } = await askHistory<{ items: Change[] }>(test, "changes?by=ada&limit=1");
      const applied = await apply(await planOf(items[0]?.revision ?? 0));
      expect(applied).toMatchObject({ isDone: false, unrestored: [{ type: "outside-state" }], unconfirmed: [] });
    }
  });

  it("such as a volume, which comes back retained if its claim is gone", async () => {
    await bind("db");
    for (const path of [`${claims}/db`, `${volumes}/db`])
      await write("PATCH", path, { metadata: { finalizers: null } }, controller);
    await write("DELETE", `${claims}/db`);
    const plan = await planOf(await write("DELETE", `${volumes}/db`));
    expect(plan.steps).toMatchObject([{ body: { spec: { persistentVolumeReclaimPolicy: "Retain" } } }]);
    expect(typesOf(plan)).toEqual(["outside-state persistentvolume/db"]);
  });

  it("such as a volume that its provisioner may have seen Released", async () => {
    await bind("db");
    await write(
      "PATCH",
      `${volumes}/db`,
      { metadata: { annotations: { "pv.kubernetes.io/provisioned-by": "csi" } } },
      controller,
    );
    const deletion = await write("DELETE", `${claims}/db`);
    await write("PATCH", `${claims}/db`, { metadata: { finalizers: null } }, controller);
    expect(typesOf(await planOf(deletion))).toEqual([]);
    await write("PATCH", `${volumes}/db/status`, { status: { phase: "Released" } }, controller);
    const plan = await planOf(deletion);
    expect(typesOf(plan)).toEqual(["outside-state persistentvolume/db"]);
    expect((await apply(plan)).notes.at(-1)?.message).toContain("keeps the reclaim policy Retain");
  });
});

describe("an undo is done only when it has seen", () => {
  const report = (status: JsonObject) => async (): Promise<void> => {
    const observedGeneration = Number(textAt(await read(`${deployments}/d`), "metadata", "generation"));
    await write(
      "PATCH",
      `${deployments}/d/status`,
      withField({ status }, ["status", "observedGeneration"], observedGeneration),
      controller,
    );
  };

  it("the rollout finish", async () => {
    await create(deployments, "d", workload({}));
    const change = (hostname: string) =>
      write("PATCH", `${deployments}/d`, { spec: { template: { spec: { hostname } } } });
    const stuck = await apply(await planOf(await change("a")), report({ replicas: 1, updatedReplicas: 1 }));
    expect(stuck).toMatchObject({ isDone: false, unconfirmed: [{ message: expect.stringContaining("0 available") }] });
    const available = report({ replicas: 1, updatedReplicas: 1, readyReplicas: 1, availableReplicas: 1 });
    expect(await apply(await planOf(await change("b")), available)).toMatchObject({ isDone: true });
    expect(await apply(await planOf(await change("c")))).toMatchObject({ isDone: false });
  });

  it("a deleted object go", async () => {
    const creation = await create(core("configmaps"), "m", { metadata: { finalizers: ["example.com/hold"] } });
    expect((await apply(await planOf(creation))).unconfirmed).toEqual([
      { object: "configmap/m", message: "is still being deleted" },
    ]);
  });
});
