// Tests what an undo plan destroys, refuses and restores. No controller runs here: test/judges/history/twins has them all.
import { textAt } from "@keelson/api";
import { must } from "@keelson/base";
import { withField } from "@keelson/history";
import { createVirtualClock } from "@keelson/sim";
import { applyUndo, executeUndo, type UndoClient, type UndoPlan } from "@keelson/undo";
import { beforeEach, describe, expect, it, vi } from "vitest";
import { define, definitionOf } from "../testing/definitions.ts";
import { askHistory, undo, undoClientOf } from "../testing/history-client.ts";
import {
  apps,
  bind,
  claims,
  claimSpec,
  controller,
  core,
  create,
  job,
  named,
  ownedBy,
  planOf,
  podSpec,
  read,
  startServer,
  test,
  userWith,
  volumes,
  type Who,
  workload,
  write,
} from "../testing/undo-fixture.ts";

const jobs = "/apis/batch/v1/namespaces/default/jobs";
const widgets = "/apis/example.com/v1/namespaces/default/widgets";
const widget = { apiVersion: "example.com/v1", kind: "Widget" };

beforeEach(() => startServer(createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)))));

const destroyed = async (revision: number, who?: Who): Promise<string[]> =>
  (await planOf(revision, who)).destroys.map(({ type, object }) => `${type} ${object}`);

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

it("has the values of a Secret only in what it writes, and not in what is shown", async () => {
  const path = `${core("secrets")}/s`;
  const copy = { annotations: { "example.com/applied": '{"stringData":{"a":"third"}}' } };
  const revisions = [
    await create(core("secrets"), "s", { data: { a: btoa("first") } }),
    await write("PATCH", path, { data: { a: btoa("second") } }),
    await write("PATCH", path, { data: { b: btoa("third") } }),
    await write("PATCH", path, { metadata: copy }),
  ];
  for (const revision of revisions) {
    const { steps, ...rest } = await planOf(revision);
    const shown = JSON.stringify([rest, steps.map(({ preview, why }) => [preview, why])]);
    for (const value of ["first", "second", "third"].flatMap((one) => [one, btoa(one)]))
      expect(shown).not.toContain(value);
  }
  expect((await planOf(revisions[1] ?? 0)).changes).toMatchObject([{ did: "changed data.a" }]);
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
    const user = await userWith(["statefulsets"]);
    expect(await destroyed(await scaleUp(), user)).toEqual(["unknown statefulset/db"]);
  });

  it("through the last pod of a Terminating claim, also if the caller may not list pods", async () => {
    await bind("db");
    const spec = { ...podSpec, volumes: [{ name: "data", persistentVolumeClaim: { claimName: "db" } }] };
    const revision = await create(apps("statefulsets"), "db", workload({}, spec));
    const metadata = await ownedBy(`${apps("statefulsets")}/db`);
    await create(core("pods"), "db-0", { spec: { ...spec, nodeName: "n" }, metadata }, controller);
    const user = await userWith(["statefulsets", "persistentvolumeclaims"]);
    expect(await destroyed(revision, user)).toEqual([]);
    await write("DELETE", `${claims}/db`);
    expect(await destroyed(revision)).toEqual(["data persistentvolumeclaim/db"]);
    expect(await destroyed(revision, user)).toEqual(["unknown statefulset/db"]);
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

it.each(["after", "in"])(
  "a rescued volume gets its policy back only once it is Bound, if the plan sets it %s the step",
  async (place) => {
    await bind("db");
    const plan = await planOf(await write("DELETE", `${claims}/db`));
    expect(plan).toMatchObject({ conflicts: [], destroys: [], notes: [] });
    const steps = plan.steps.map((step) => {
      if (place === "after" || step.action !== "update" || step.reclaimPolicy === undefined) return step;
      const { reclaimPolicy, edits, ...rest } = step;
      const policyPath = ["spec", "persistentVolumeReclaimPolicy"];
      return {
        ...rest,
        edits: edits.map((edit) => ({ ...edit, before: withField(edit.before, policyPath, reclaimPolicy) })),
      };
    });
    const setPhase = (path: string, phase: string) =>
      write("PATCH", `${path}/db/status`, { status: { phase } }, controller);
    const client = undoClientOf(test, "1", plan.reason);
    const versions: string[] = [];
    const send: UndoClient["send"] = async (method, path, body) => {
      const answer = await client.send(method, path, body);
      if (method !== "PUT") return answer;
      if (path.startsWith(claims)) await setPhase(volumes, "Released");
      else
        versions.push(
          `${textAt(answer.body, "status", "phase")} ${textAt(answer.body, "spec", "persistentVolumeReclaimPolicy")}`,
        );
      return answer;
    };
    const sleep = async (): Promise<void> => {
      for (const path of [claims, volumes]) await setPhase(path, "Bound");
    };
    await setPhase(volumes, "Bound");
    expect(await executeUndo({ send, sleep }, steps, { isDryRun: false, isForced: false })).toEqual([]);
    expect(versions).toEqual(["Bound Retain", "Released Retain", "Bound Delete"]);
    const { metadata, spec } = await read(`${claims}/db`);
    expect(metadata).not.toHaveProperty("deletionTimestamp");
    expect(spec["volumeName"]).toBe("db");
    const volume = await read(`${volumes}/db`);
    expect(volume.spec).toMatchObject({ claimRef: { uid: metadata.uid } });
    expect(volume.metadata).not.toHaveProperty("annotations");
  },
);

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

describe("a field that has the command's value again", () => {
  const path = `${core("configmaps")}/m`;
  const set = (a: string, who?: Who): Promise<number> => write("PATCH", path, { data: { a } }, who);
  const setFor = (reason: string, a: string): Promise<number> =>
    set(a, { ...named("ada"), headers: { "keelson-why": reason } });
  let command: number;
  beforeEach(async () => {
    await create(core("configmaps"), "m", { data: { a: "1" } });
    command = await set("2");
  });

  it("is a conflict if a later write set the same value, even after another undo", async () => {
    await write("PATCH", path, { data: { b: "other" } });
    expect((await planOf(command)).conflicts).toEqual([]);
    await set("3");
    const again = await set("2", named("bob"));
    const message = `data.a was changed, and set to this value again in revision ${again}, by bob`;
    expect((await planOf(command)).conflicts).toMatchObject([{ message, isForceable: true }]);
    await setFor(`undo of ${await set("4")}`, "2");
    expect((await planOf(command)).conflicts).toMatchObject([{ message }]);
  });

  it("is none if an undo or a rollback brought it back", async () => {
    await setFor(`undo of ${await set("3")}: a mistake`, "2");
    await set("4");
    await setFor(`undo of configmap/m to revision ${command}`, "2");
    await setFor(`undo of ${command}`, "1");
    await setFor(`rollback of a failed undo of ${command}`, "2");
    expect(await planOf(command)).toMatchObject({ conflicts: [], steps: [{ action: "update" }] });
  });
});

it("restores an object that has gone with its other owner since", async () => {
  const referenceTo = async (name: string): Promise<object> => {
    const { uid } = (await read(`${core("configmaps")}/${name}`)).metadata;
    return { apiVersion: "v1", kind: "ConfigMap", name, uid };
  };
  for (const name of ["a", "b"]) await create(core("configmaps"), name);
  const [a, b] = [await referenceTo("a"), await referenceTo("b")];
  for (const name of ["collected", "deleted"])
    await create(core("secrets"), name, { metadata: { ownerReferences: [a, b] } });
  const deletion = await write("DELETE", `${core("configmaps")}/a`);
  for (const name of ["collected", "deleted"])
    await write("PATCH", `${core("secrets")}/${name}`, { metadata: { ownerReferences: [b] } }, controller);
  await write("DELETE", `${core("secrets")}/deleted`);
  await write("DELETE", `${core("configmaps")}/b`);
  await write("DELETE", `${core("secrets")}/collected`, undefined, controller);
  expect((await undo(test, `revision=${deletion}`, "1")).notes).toMatchObject([
    { type: "incomplete", object: "secret/deleted" },
    { type: "no-owner", object: "secret/collected" },
  ]);
  const { metadata } = await read(`${core("secrets")}/collected`);
  expect(metadata).toMatchObject({ ownerReferences: [await referenceTo("a")] });
});

it("names what a workload has adopted before it deletes the workload", async () => {
  const start = await test.store.revision();
  for (const name of ["db-0", "db-1"]) await create(core("pods"), name, { spec: podSpec });
  for (const name of ["data-db-0", "data-db-1"]) await bind(name, "Retain");
  const creation = await create(apps("statefulsets"), "db", workload({}));
  const metadata = await ownedBy(`${apps("statefulsets")}/db`);
  for (const path of [`${core("pods")}/db-0`, `${core("pods")}/db-1`, `${claims}/data-db-0`])
    await write("PATCH", path, { metadata }, controller);
  await create(core("pods"), "db-2", { spec: podSpec, metadata }, controller);
  await write("PATCH", `${claims}/data-db-1`, { metadata: await ownedBy(`${core("pods")}/db-1`) }, controller);
  for (const path of [`${core("pods")}/db-1`, `${claims}/data-db-1`])
    await write("DELETE", path, undefined, controller);
  expect(await destroyed(creation)).toEqual(["object pod/db-0", "object persistentvolumeclaim/data-db-0"]);
  const { notes, steps } = await planOf(creation);
  expect(notes).toContainEqual(expect.objectContaining({ type: "adopted", object: "pod/db-1" }));
  const restored = { action: "create", object: "persistentvolumeclaim/data-db-1" };
  expect(steps).toContainEqual(expect.objectContaining(restored));
  const earlier = await askHistory<UndoPlan>(test, `undoplans?object=ns/default&to=${start}&deleteData=true`);
  expect(new Set(earlier.steps.map(({ action }) => action))).toEqual(new Set(["delete"]));
});

describe.each(["a command", "a return to an earlier time"])("the plan for %s says", (kind) => {
  const notesOf = async (revision: number): Promise<string[]> => {
    const query = kind === "a command" ? `revision=${revision}` : `object=ns/default&to=${revision - 1}`;
    const { notes } = await askHistory<UndoPlan>(test, `undoplans?${query}`);
    return notes.map(({ type, object }) => `${type} ${object}`);
  };

  it("that the ephemeral volumes of a deleted pod are gone", async () => {
    const spec = { ...podSpec, volumes: [{ name: "tmp", ephemeral: { volumeClaimTemplate: { spec: claimSpec } } }] };
    await create(apps("statefulsets"), "db", workload({}, spec));
    const pod = { spec, metadata: await ownedBy(`${apps("statefulsets")}/db`) };
    await create(core("pods"), "db-0", pod, controller);
    const deletion = await write("DELETE", `${core("pods")}/db-0`);
    await create(core("pods"), "db-0", pod, controller);
    expect(await notesOf(deletion)).toContain("ephemeral-data statefulset/db");
  });

  it("that a Job cannot adopt its orphans", async () => {
    await create(jobs, "j", job("i"));
    const deletion = await write("DELETE", `${jobs}/j?propagationPolicy=Orphan`);
    await write("PATCH", `${jobs}/j`, { metadata: { finalizers: null } }, controller);
    expect(await notesOf(deletion)).toContain("orphans job/j");
  });
});

it("a return to an earlier time leaves another run of a Job as it is, and restores the rest", async () => {
  const metadata = { annotations: { "helm.sh/hook": "pre-upgrade" } };
  await create(jobs, "migrate", { ...job("v1"), metadata });
  const then = await create(core("configmaps"), "m", { data: { v: "1" } });
  await write("DELETE", `${jobs}/migrate?propagationPolicy=Background`);
  await create(jobs, "migrate", { ...job("v2"), metadata });
  await write("PATCH", `${core("configmaps")}/m`, { data: { v: "2" } });
  const { notes } = await undo(test, `object=ns/default&to=${then}`, "1");
  expect(notes.map(({ type }) => type)).toEqual(["hook", "exists-again"]);
  expect((await read(`${core("configmaps")}/m`)).data).toEqual({ v: "1" });
});

it("a return to an earlier time reads the creations of new objects together", async () => {
  const start = await create(core("configmaps"), "old", {});
  const revisions = vi.spyOn(must(test.store.history, "the memory store has a history"), "revisions");
  const readsWith = async (names: readonly string[]): Promise<number> => {
    for (const name of names) await create(core("configmaps"), name, {});
    revisions.mockClear();
    const { steps } = await askHistory<UndoPlan>(test, `undoplans?object=namespace/default&to=${start}`);
    expect(steps.map(({ ref }) => ref.name)).toEqual(expect.arrayContaining([...names]));
    return revisions.mock.calls.length;
  };
  const forOne = await readsWith(["first"]);
  expect(await readsWith(Array.from({ length: 20 }, (_, i) => `new-${i}`))).toBeLessThanOrEqual(forOne);
});
