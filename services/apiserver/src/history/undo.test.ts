// Tests what an undo plan destroys, refuses and restores. No controller runs here: test/history/twins has them all.
import type { JsonObject } from "@keelson/api";
import { applyUndo, type UndoPlan } from "@keelson/history";
import { createVirtualClock } from "@keelson/sim";
import { beforeEach, describe, expect, it } from "vitest";
import { define, definitionOf } from "../testing/definitions.ts";
import { askHistory, undo } from "../testing/history-client.ts";
import { createTestServer, type TestRequest, type TestServer } from "../testing/test-server.ts";

type Who = Pick<TestRequest, "user" | "headers">;
type Stored = { metadata: { uid: string; managedFields: { manager: string }[] }; spec: JsonObject; data: JsonObject };

const named = (commonName: string, agent = "kubectl/v1"): Who => ({
  user: { commonName, organizations: ["system:masters"] },
  headers: { "user-agent": agent },
});
const controller = named("system:kube-controller-manager");
const core = (resource: string): string => `/api/v1/namespaces/default/${resource}`;
const apps = (resource: string): string => `/apis/apps/v1/namespaces/default/${resource}`;
const [claims, volumes] = [core("persistentvolumeclaims"), "/api/v1/persistentvolumes"];
const widgets = "/apis/example.com/v1/namespaces/default/widgets";
const widget = { apiVersion: "example.com/v1", kind: "Widget" };
const claimSpec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
const podSpec = { containers: [{ name: "c", image: "i" }] };

let test: TestServer;
beforeEach(async () => {
  test = await createTestServer(createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve))));
  await create(core("serviceaccounts"), "default");
});

/** Returns the revision of the write. */
async function write(method: string, path: string, body?: object, who = named("ada")): Promise<number> {
  const patch = path.includes("fieldManager") ? "apply-patch+yaml" : "merge-patch+json";
  const headers = { ...who.headers, ...(method === "PATCH" && { "content-type": `application/${patch}` }) };
  const answer = await test.send({ method, path, body, ...who, headers });
  expect(answer.code, answer.text()).toBeLessThan(300);
  return test.store.revision();
}
const create = (path: string, name: string, rest: { metadata?: object } & Record<string, unknown> = {}, who?: Who) =>
  write("POST", path, { ...rest, metadata: { name, ...rest.metadata } }, who);
const read = async (path: string): Promise<Stored> => (await test.send({ path })).json() as Stored;
const planOf = (revision: number, who?: Who): Promise<UndoPlan> =>
  askHistory(test, `undoplans?revision=${revision}&showSecrets=true&deleteData=true`, who);
const destroyed = async (revision: number, who?: Who): Promise<string[]> =>
  (await planOf(revision, who)).destroys.map(({ type, object }) => `${type} ${object}`);

async function ownedBy(path: string): Promise<object> {
  const { apiVersion, kind, metadata } = (await test.send({ path })).json() as Record<string, Record<string, string>>;
  return {
    ownerReferences: [{ apiVersion, kind, name: metadata?.["name"], uid: metadata?.["uid"], controller: true }],
  };
}

/** A claim, and a volume of the same name. */
async function bind(name: string, policy = "Delete", metadata: object = {}): Promise<number> {
  const revision = await create(claims, name, { metadata, spec: { ...claimSpec, volumeName: name } });
  const claimRef = { namespace: "default", name, uid: (await read(`${claims}/${name}`)).metadata.uid };
  const spec = { capacity: { storage: "1Gi" }, accessModes: ["ReadWriteOnce"], hostPath: { path: "/data" }, claimRef };
  await create(volumes, name, { spec: { ...spec, persistentVolumeReclaimPolicy: policy } }, controller);
  return revision;
}

function workload(more: object, spec: object = podSpec): { spec: object } {
  const labels = { app: "a" };
  return { spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec }, ...more } };
}

async function scaleUp(): Promise<number> {
  const volumeClaimTemplates = [{ metadata: { name: "data" }, spec: claimSpec }];
  const policy = { persistentVolumeClaimRetentionPolicy: { whenScaled: "Delete" } };
  await create(apps("statefulsets"), "db", workload({ volumeClaimTemplates, ...policy }));
  const revision = await write("PATCH", `${apps("statefulsets")}/db/scale`, { spec: { replicas: 2 } });
  for (const name of ["data-db-0", "data-db-1"]) await bind(name);
  return revision;
}

it("never takes an object for an earlier one of its name", async () => {
  const creation = await create(core("secrets"), "s");
  const update = await write("PATCH", `${core("secrets")}/s`, { data: { key: btoa("1") } });
  await write("DELETE", `${core("secrets")}/s`);
  await create(core("secrets"), "s", { data: { key: btoa("1") } }, named("operator", "operator/1"));
  const message = expect.stringMatching(/another object of its name.*by operator/);
  expect(await planOf(creation)).toMatchObject({ steps: [], conflicts: [{ message, isForceable: false }] });
  expect((await planOf(update)).conflicts).toMatchObject([{ message, isForceable: true }]);
});

describe("a plan names what it destroys", () => {
  it("through a claim retention policy, and is applied only with consent", async () => {
    const revision = await scaleUp();
    expect(await destroyed(revision)).toEqual(["data persistentvolumeclaim/data-db-1"]);
    expect(await askHistory(test, `undoplans?revision=${revision}`)).toMatchObject({
      steps: [],
      conflicts: [{ message: expect.stringContaining("--delete-data"), isForceable: false }],
    });
    const unused = (): never => expect.unreachable();
    const session = { command: "", clientFor: unused, latestRevision: unused, changes: unused, planOf: unused };
    expect(await applyUndo(session, await planOf(revision), true)).toMatchObject({ ok: false });
  });

  it("and assumes the worst where the caller may not look", async () => {
    const revision = await scaleUp();
    const rbac = "/apis/rbac.authorization.k8s.io/v1/namespaces/default";
    await create(`${rbac}/roles`, "r", { rules: [{ apiGroups: ["apps"], resources: ["*"], verbs: ["*"] }] });
    const roleRef = { apiGroup: "rbac.authorization.k8s.io", kind: "Role", name: "r" };
    await create(`${rbac}/rolebindings`, "r", { roleRef, subjects: [{ kind: "User", name: "bob" }] });
    const bob = { user: { commonName: "bob", organizations: [] } };
    expect(await destroyed(revision, bob)).toEqual(["unknown statefulset/db"]);
  });

  it("through an autoscaler", async () => {
    await scaleUp();
    const autoscalers = "/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers";
    const scaleTargetRef = { apiVersion: "apps/v1", kind: "StatefulSet", name: "db" };
    await create(autoscalers, "db", { spec: { scaleTargetRef, minReplicas: 1, maxReplicas: 3 } });
    const revision = await write("PATCH", `${autoscalers}/db`, { spec: { minReplicas: 2 } });
    expect(await destroyed(revision)).toEqual(["data persistentvolumeclaim/data-db-1"]);
  });

  it("through a reclaim policy", async () => {
    expect(await destroyed(await bind("retained", "Retain"))).toEqual([]);
    expect(await destroyed(await bind("db"))).toEqual(["data persistentvolumeclaim/db"]);
    const retain = await write("PATCH", `${volumes}/db`, { spec: { persistentVolumeReclaimPolicy: "Retain" } });
    expect(await destroyed(retain)).toEqual([]);
    await write("DELETE", `${claims}/db`);
    expect(await destroyed(retain)).toEqual(["data persistentvolume/db"]);
  });

  it("with a definition, its objects and their dependents, and with a namespace", async () => {
    const start = await test.store.revision();
    await define(test, definitionOf("widgets", [{}]));
    const creation = await create(widgets, "w", widget);
    await create(core("secrets"), "password", { metadata: await ownedBy(`${widgets}/w`) });
    await create(apps("deployments"), "derived", { ...workload({}), metadata: await ownedBy(`${widgets}/w`) });
    await bind("db", "Delete", await ownedBy(`${apps("deployments")}/derived`));
    const dependents = ["data persistentvolumeclaim/db", "object secret/password"];
    expect((await destroyed(creation)).sort()).toEqual(dependents);
    const { destroys } = await askHistory<UndoPlan>(test, `undoplans?object=crd/widgets.example.com&to=${start}`);
    expect(destroys.map(({ ref }) => ref.name).sort()).toEqual(["db", "password", "w"]);
    const namespace = await create("/api/v1/namespaces", "shop");
    await create("/api/v1/namespaces/shop/configmaps", "m", {}, named("operator", "operator/1"));
    expect(await destroyed(namespace)).toEqual(["object configmap/m"]);
  });

  it("with a cluster-scoped owner", async () => {
    const creation = await create("/apis/rbac.authorization.k8s.io/v1/clusterroles", "owner");
    await bind("db", "Delete", await ownedBy("/apis/rbac.authorization.k8s.io/v1/clusterroles/owner"));
    expect(await destroyed(creation)).toEqual(["data persistentvolumeclaim/db"]);
  });

  it("with the ephemeral volumes of the pods that it replaces", async () => {
    const spec = { ...podSpec, volumes: [{ name: "tmp", ephemeral: { volumeClaimTemplate: { spec: claimSpec } } }] };
    await create(apps("daemonsets"), "d", workload({}, spec));
    const label = await write("PATCH", `${apps("daemonsets")}/d`, { metadata: { labels: { a: "1" } } });
    const roll = await write("PATCH", `${apps("daemonsets")}/d`, { spec: { template: { spec: { hostname: "h" } } } });
    await create(core("pods"), "p", { spec, metadata: await ownedBy(`${apps("daemonsets")}/d`) }, controller);
    await bind("p-tmp", "Delete", await ownedBy(`${core("pods")}/p`));
    expect(await destroyed(label)).toEqual([]);
    expect(await destroyed(roll)).toEqual(["data persistentvolumeclaim/p-tmp"]);
  });
});

it("saves the data of a deleted claim that is still in use", async () => {
  await bind("db");
  const deletion = await write("DELETE", `${claims}/db`);
  expect(await undo(test, `revision=${deletion}`, "1")).toMatchObject({ conflicts: [], destroys: [], notes: [] });
  const { metadata, spec } = await read(`${claims}/db`);
  expect(metadata).not.toHaveProperty("deletionTimestamp");
  expect(spec["volumeName"]).toBe("db");
  const bound = { claimRef: { uid: metadata.uid }, persistentVolumeReclaimPolicy: "Delete" };
  expect((await read(`${volumes}/db`)).spec).toMatchObject(bound);
});

it("retains the volume of a claim that another finalizer holds, and asks to be run again", async () => {
  await bind("db", "Delete", { finalizers: ["example.com/backup"] });
  const { notes } = await undo(test, `revision=${await write("DELETE", `${claims}/db`)}`, "1");
  expect(notes).toMatchObject([{ type: "run-again" }]);
  expect((await read(`${volumes}/db`)).spec["persistentVolumeReclaimPolicy"]).toBe("Retain");
});

it("retains the volumes of a namespace that is still being deleted, and restores nothing into it", async () => {
  await create("/api/v1/namespaces", "shop");
  await bind("db");
  await create("/api/v1/namespaces/shop/configmaps", "m");
  await create("/api/v1/namespaces/shop/persistentvolumeclaims", "db", { spec: { ...claimSpec, volumeName: "db" } });
  const deletion = await write("DELETE", "/api/v1/namespaces/shop");
  await write("DELETE", "/api/v1/namespaces/shop/configmaps/m", undefined, controller);
  expect(await undo(test, `revision=${deletion}`, "1")).toMatchObject({
    steps: [
      { object: "persistentvolume/db", preview: { after: { spec: { persistentVolumeReclaimPolicy: "Retain" } } } },
    ],
    notes: [{ type: "run-again" }],
    conflicts: [],
  });
});

it("gives fields back to their owners, so that the next apply has no conflict", async () => {
  const apply = (manager: string, data: object) =>
    write("PATCH", `${core("configmaps")}/m?fieldManager=${manager}`, {
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata: { name: "m" },
      data,
    });
  const managers = async () => (await read(`${core("configmaps")}/m`)).metadata.managedFields;
  await apply("helm", { a: "1", b: "1" });
  const before = await managers();
  await undo(test, `revision=${await write("PATCH", `${core("configmaps")}/m`, { data: { a: "2", b: null } })}`, "1");
  expect(await managers()).toEqual(before);
  await undo(test, `revision=${await write("DELETE", `${core("configmaps")}/m`)}`, "2");
  expect(await managers()).toEqual(before);
  await apply("helm", { a: "3" });
  expect((await read(`${core("configmaps")}/m`)).data).toEqual({ a: "3" });
});

it("takes back one run of Helm, among runs for another release by the same user", async () => {
  const helm = named("ci", "Helm/4.0.0");
  const record = (release: string, version: number): string => `sh.helm.release.v1.${release}.v${version}`;
  const status = (value: string) => ({ metadata: { labels: { status: value } } });
  const upgrade = async (version: number): Promise<number> => {
    let revision = 0;
    for (const name of ["a", "b"])
      await create(core("secrets"), record(name, version), status("pending-upgrade"), helm);
    for (const name of ["b", "a"]) {
      const annotations = { "meta.helm.sh/release-name": name, "meta.helm.sh/release-namespace": "default" };
      const body = { apiVersion: "v1", kind: "ConfigMap", metadata: { name, annotations }, data: { v: `${version}` } };
      revision = await write("PATCH", `${core("configmaps")}/${name}?fieldManager=helm`, body, helm);
      if (version > 1)
        await write("PATCH", `${core("secrets")}/${record(name, version - 1)}`, status("superseded"), helm);
      await write("PATCH", `${core("secrets")}/${record(name, version)}`, status("deployed"), helm);
    }
    return revision;
  };
  await upgrade(1);
  const [second, third] = [await upgrade(2), await upgrade(3)];
  expect((await planOf(second)).conflicts).toContainEqual(
    expect.objectContaining({ message: expect.stringContaining("undo the later runs first") }),
  );
  const { steps } = await undo(test, `revision=${third}`, "1");
  expect(steps.map(({ action, ref }) => `${action} ${ref.name}`)).toEqual([
    "update a",
    `update ${record("a", 2)}`,
    `delete ${record("a", 3)}`,
  ]);
  expect((await planOf(second)).conflicts).toEqual([]);
});

it("a return to an earlier time gives an object back the owner that it lost", async () => {
  await create(core("configmaps"), "owner");
  const then = await create(core("secrets"), "s", { metadata: await ownedBy(`${core("configmaps")}/owner`) });
  await write("DELETE", `${core("configmaps")}/owner`);
  await write("PATCH", `${core("secrets")}/s`, { metadata: { ownerReferences: null } }, controller);
  await undo(test, `object=ns/default&to=${then}`, "1");
  expect((await read(`${core("secrets")}/s`)).metadata).toMatchObject(await ownedBy(`${core("configmaps")}/owner`));
});

it("a return to an earlier time says why it deletes, and rejects a name that never existed", async () => {
  const creation = await create("/api/v1/namespaces", "shop");
  const { steps } = await askHistory<UndoPlan>(test, "undoplans?object=ns/shop&to=10");
  expect(steps).toMatchObject([{ why: `it did not exist at revision 10: ada created it in revision ${creation}` }]);
  await expect(askHistory(test, "undoplans?object=ns/shpo&to=10")).rejects.toThrow("404: there is no namespace/shpo");
});
