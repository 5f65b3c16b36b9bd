// Tests that changes by Flux and Argo CD name their application and commit, and that no other change does. The
// controllers are played by the writes that they make, in the order in which they make them.
import type { Blame, Change } from "@keelson/history";
import { createVirtualClock } from "@keelson/sim";
import type { UndoPlan } from "@keelson/undo";
import type { Explanation } from "@keelson/why";
import { beforeEach, describe, expect, it } from "vitest";
import { define, definitionOf } from "../testing/definitions.ts";
import { askHistory } from "../testing/history-client.ts";
import { createTestServer, type TestRequest, type TestServer } from "../testing/test-server.ts";

type Who = Pick<TestRequest, "user" | "headers">;

const user = (commonName: string, headers: Record<string, string> = {}): Who => ({
  user: { commonName, organizations: ["system:masters"] },
  headers,
});
const ada = user("ada", { "user-agent": "kubectl/v1.34.0" });
const [first, second] = ["1a".repeat(20), "2b".repeat(20)];
const maps = "/api/v1/namespaces/default/configmaps";

let test: TestServer;
beforeEach(async () => {
  test = await createTestServer(createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve))));
});

/** Returns the revision of the write. */
async function write(who: Who, method: string, path: string, body?: object): Promise<number> {
  const type = method === "PATCH" ? { "content-type": "application/merge-patch+json" } : {};
  const answer = await test.send({ method, path, body, ...who, headers: { ...type, ...who.headers } });
  expect(answer.code, answer.text()).toBeLessThan(300);
  return test.store.revision();
}

async function changeAt(revision: number, who?: Who): Promise<Change> {
  return (await askHistory<{ change: Change }>(test, `changes/${revision}`, who)).change;
}

async function originAt(revision: number | Promise<number>): Promise<Change["gitOps"]> {
  return (await changeAt(await revision)).gitOps;
}

/** Defines the kind, and returns the path of its objects in the namespace. */
async function defineKind(kind: string, plural: string, group: string, namespace: string): Promise<string> {
  const version = group === "argoproj.io" ? {} : { subresources: { status: {} } };
  const definition = definitionOf(plural, [version], { group, names: { plural, kind } });
  const metadata = { name: `${plural}.${group}` };
  expect((await define(test, { ...definition, metadata })).code).toBe(201);
  await test.send({ method: "POST", path: "/api/v1/namespaces", body: { metadata: { name: namespace } } });
  return `/apis/${group}/v1/namespaces/${namespace}/${plural}`;
}

function create(who: Who, collection: string, kind: string, object: object): Promise<number> {
  const apiVersion = collection.split("/").slice(2, 4).join("/");
  return write(who, "POST", collection, { apiVersion, kind, ...object });
}

describe("Flux", () => {
  const controller = user("system:serviceaccount:flux-system:kustomize-controller");
  const labels = { "kustomize.toolkit.fluxcd.io/name": "apps", "kustomize.toolkit.fluxcd.io/namespace": "flux-system" };
  const running = (message: string) => [{ type: "Reconciling", status: "True", reason: "Progressing", message }];
  let kustomizations: string;
  const report = (status: object, who = controller) => write(who, "PATCH", `${kustomizations}/apps/status`, { status });
  const begin = (commit: string, who = controller) =>
    report({ lastAttemptedRevision: `main@sha1:${commit}`, conditions: running("Detecting drift") }, who);
  const finish = (commit: string) => report({ lastAppliedRevision: `main@sha1:${commit}`, conditions: [] });
  let serial = 0;
  const edit = (who: Who) => write(who, "PATCH", `${maps}/web`, { data: { n: String(serial++) } });

  beforeEach(async () => {
    const repositories = await defineKind(
      "GitRepository",
      "gitrepositories",
      "source.toolkit.fluxcd.io",
      "flux-system",
    );
    kustomizations = await defineKind("Kustomization", "kustomizations", "kustomize.toolkit.fluxcd.io", "flux-system");
    const url = "https://ada:token@git.example.com/shop";
    await create(ada, repositories, "GitRepository", { metadata: { name: "shop" }, spec: { url } });
    const spec = { path: "./apps", sourceRef: { kind: "GitRepository", name: "shop" } };
    await create(ada, kustomizations, "Kustomization", { metadata: { name: "apps" }, spec });
    await begin(first);
    await write(controller, "POST", maps, { metadata: { name: "web", labels }, data: { color: "red" } });
    await finish(first);
  });

  it("log, blame and why name the commit that was being applied, and not the last one applied", async () => {
    await begin(second);
    const revision = await edit(controller);
    const expected = {
      tool: "flux",
      application: { resource: "kustomizations", namespace: "flux-system", name: "apps" },
      commit: second,
      repository: "https://git.example.com/shop",
      path: "./apps",
      isReapplied: false,
    };
    expect(await originAt(revision)).toMatchObject(expected);
    await finish(second);
    const query = "object=cm/web&namespace=default";
    const { items } = await askHistory<{ items: Change[] }>(test, `changes?${query}`);
    expect(items.map(({ who }) => who.replace(/^\S+ /, ""))).toEqual([
      "(Flux Kustomization flux-system/apps at main@2b2b2b2)",
      "(Flux Kustomization flux-system/apps at main@1a1a1a1)",
    ]);
    const { changes } = await askHistory<Blame>(test, `blames?${query}`);
    expect(new Set(changes.map(({ gitOps }) => gitOps?.commit))).toEqual(new Set([first, second]));
    const { steps } = await askHistory<Explanation>(test, `explanations?${query}`);
    expect(steps.map(({ gitOps }) => gitOps?.commit)).toEqual([first, second]);
  });

  it("undo warns that it will be reverted, and names the commit to revert", async () => {
    const notesOf = async (revision: number) =>
      (await askHistory<UndoPlan>(test, `undoplans?revision=${revision}`)).notes;
    await begin(second);
    const revision = await edit(controller);
    await finish(second);
    const message = `Flux Kustomization flux-system/apps will revert this undo. Revert the commit ${second} in https://git.example.com/shop (./apps)`;
    expect(await notesOf(revision)).toMatchObject([{ type: "gitops", message }]);
    expect(await notesOf(await edit(ada))).toEqual([]);
    expect(
      await notesOf(await edit(user("deployer", { "user-agent": "argocd-application-controller/v3" }))),
    ).toMatchObject([{ type: "gitops", message: expect.stringContaining("will probably revert") }]);
  });

  it("why on the Kustomization lists what it last did to its inventory, and not what others did", async () => {
    await begin(second);
    const applied = await edit(controller);
    await report({ inventory: { entries: [{ id: "default_web__ConfigMap", v: "v1" }] } });
    await edit(ada);
    const { steps } = await askHistory<Explanation>(
      test,
      "explanations?object=kustomization/apps&namespace=flux-system",
    );
    expect(steps.filter(({ object }) => object === "configmap/web").map(({ revision }) => revision)).toEqual([applied]);
  });

  it("a correction of drift and a pruned object have their commit; deleting the Kustomization has none", async () => {
    await begin(first);
    expect(await originAt(edit(controller))).toMatchObject({ commit: first, isReapplied: true });
    await write(controller, "POST", maps, { metadata: { name: "old", labels } });
    await begin(second);
    expect(await originAt(write(controller, "DELETE", `${maps}/old`))).toMatchObject({ commit: second });
    await write(controller, "PATCH", `${kustomizations}/apps`, { metadata: { finalizers: ["finalizers.fluxcd.io"] } });
    await write(ada, "DELETE", `${kustomizations}/apps`);
    const origin = await originAt(write(controller, "DELETE", `${maps}/web`));
    expect([origin?.application.name, origin?.commit]).toEqual(["apps", undefined]);
  });

  it("neither the labels nor the controller's user agent make a change Flux's", async () => {
    await begin(second);
    const bot = user("system:serviceaccount:default:bot", { "user-agent": "kustomize-controller/v0.0.0" });
    await write(bot, "PATCH", `${kustomizations}/apps`, { metadata: { annotations: { requestedAt: "now" } } });
    const posing = user("ada", {
      "impersonate-user": "system:serviceaccount:flux-system:kustomize-controller",
      "impersonate-group": "system:masters",
    });
    for (const who of [ada, bot, posing]) expect(await originAt(edit(who))).toBeUndefined();
    expect(await changeAt(await edit(posing))).toMatchObject({ impersonator: "ada" });
    expect(await originAt(edit(controller))).toMatchObject({ commit: second });
  });

  it("the controller may impersonate a tenant, whose own writes are still not Flux's", async () => {
    await begin(second);
    const tenant = "system:serviceaccount:flux-system:tenant";
    const asTenant = { ...controller, headers: { "impersonate-user": tenant, "impersonate-group": "system:masters" } };
    expect(await originAt(edit(asTenant))).toMatchObject({ commit: second });
    expect(await originAt(edit(user(tenant)))).toBeUndefined();
  });

  it("a controller that runs with a person's credentials is told from that person", async () => {
    const local = user("ada", { "user-agent": "kustomize-controller/v0.0.0" });
    await begin(second, local);
    expect(await originAt(edit(local))).toMatchObject({ commit: second });
    expect(await originAt(edit(ada))).toBeUndefined();
  });

  it("the controller's own finalizer on a nested Kustomization comes from no commit", async () => {
    await begin(second);
    const created = await create(controller, kustomizations, "Kustomization", { metadata: { name: "child", labels } });
    expect(await originAt(created)).toMatchObject({ commit: second });
    const patch = { metadata: { finalizers: ["finalizers.fluxcd.io"] } };
    expect(await originAt(write(controller, "PATCH", `${kustomizations}/child`, patch))).toBeUndefined();
  });

  it("an image's digest is no commit", async () => {
    await write(ada, "PATCH", `${kustomizations}/apps`, { spec: { sourceRef: { kind: "OCIRepository" } } });
    const revision = `latest@sha256:${"3c".repeat(32)}`;
    await report({ lastAttemptedRevision: revision, conditions: running("Detecting drift") });
    const origin = await originAt(edit(controller));
    expect([origin?.revision, origin?.commit]).toEqual([revision, undefined]);
  });

  it("who may not read the Kustomization learns nothing of it", async () => {
    const rbac = "/apis/rbac.authorization.k8s.io/v1/namespaces/default";
    const rules = [{ apiGroups: [""], resources: ["configmaps"], verbs: ["get", "list"] }];
    await write(ada, "POST", `${rbac}/roles`, { metadata: { name: "maps" }, rules });
    const binding = { roleRef: { kind: "Role", name: "maps" }, subjects: [{ kind: "User", name: "bob" }] };
    await write(ada, "POST", `${rbac}/rolebindings`, { metadata: { name: "bob" }, ...binding });
    await begin(second);
    const change = await changeAt(await edit(controller), { user: { commonName: "bob", organizations: [] } });
    expect(change.gitOps).toBeUndefined();
    expect(JSON.stringify(change)).not.toContain("2b2b");
  });

  it("a HelmRelease names its chart's version, and the commit of its values only while it rolls them out", async () => {
    const helm = user("system:serviceaccount:flux-system:helm-controller");
    const releases = await defineKind("HelmRelease", "helmreleases", "helm.toolkit.fluxcd.io", "flux-system");
    await begin(second);
    await create(controller, releases, "HelmRelease", { metadata: { name: "db", labels }, spec: { values: {} } });
    await finish(second);
    const own = { "helm.toolkit.fluxcd.io/name": "db", "helm.toolkit.fluxcd.io/namespace": "flux-system" };
    await write(ada, "POST", maps, { metadata: { name: "db", labels: own } });
    const run = async (action: string, status: object): Promise<string> => {
      const conditions = running(`Running '${action}' action with timeout of 5m0s`);
      await write(helm, "PATCH", `${releases}/db/status`, { status: { ...status, conditions } });
      const { who } = await changeAt(await write(helm, "PATCH", `${maps}/db`, { data: { action } }));
      return who.replace(/^\S+ /, "");
    };
    expect(
      await run("install", { observedGeneration: -1, lastAttemptedGeneration: 1, lastAttemptedRevision: "6.5.0" }),
    ).toBe("(Flux HelmRelease flux-system/db at 6.5.0, set by Flux Kustomization flux-system/apps at main@2b2b2b2)");
    expect(await run("upgrade", { observedGeneration: 1, lastAttemptedRevision: "6.5.1" })).toBe(
      "(Flux HelmRelease flux-system/db at 6.5.1)",
    );
    expect(await run("rollback", {})).toBe("(Flux HelmRelease flux-system/db)");
  });
});

describe("Argo CD", () => {
  const controller = user("system:serviceaccount:cd:argocd-application-controller");
  const source = { repoURL: "https://git.example.com/shop", path: "web" };
  const tracked = (name: string, application = "shop") => ({
    name,
    annotations: { "argocd.argoproj.io/tracking-id": `${application}:/ConfigMap:default/${name}` },
  });
  let applications: string;
  let operations = 0;
  const report = (operationState: object | null, who = controller) =>
    write(who, "PATCH", `${applications}/shop`, { status: { operationState } });
  const begin = async (sync: object): Promise<void> => {
    await report(null, user("system:serviceaccount:cd:argocd-server"));
    const operation = { sync, initiatedBy: { username: "grace" } };
    await report({ phase: "Running", startedAt: `2026-01-01T00:00:0${operations++ % 10}Z`, operation });
  };
  const add = (metadata: object, who = controller) => write(who, "POST", maps, { metadata });

  beforeEach(async () => {
    applications = await defineKind("Application", "applications", "argoproj.io", "cd");
    // The newest commit, which is not the one being synced.
    const status = { sync: { revision: "ff".repeat(20) }, history: [{ revision: first, source }] };
    await create(ada, applications, "Application", { metadata: { name: "shop" }, spec: { source }, status });
  });

  it("a sync of a commit names it at once, and a sync of a branch as soon as the result says which it was", async () => {
    await begin({ revision: first });
    expect(await originAt(add(tracked("a")))).toMatchObject({
      tool: "argocd",
      application: { namespace: "cd", name: "shop" },
      commit: first,
      repository: source.repoURL,
      path: "web",
      startedBy: "grace",
      isReapplied: true,
    });
    await begin({ revision: "main" });
    const revision = await add(tracked("b"));
    expect((await changeAt(revision)).who).toMatch(/\(Argo CD Application cd\/shop\)$/);
    await report({ phase: "Succeeded", syncResult: { revision: second, source } });
    await begin({ revision: first });
    await report({ syncResult: { revision: first, source } });
    expect((await changeAt(revision)).who).toMatch(/\(Argo CD Application cd\/shop at 2b2b2b2\)$/);
  });

  it("a sync that ends without a result does not get the next one's commit", async () => {
    await begin({});
    const revision = await add(tracked("a"));
    await begin({});
    await report({ syncResult: { revision: second, source } });
    expect((await originAt(revision))?.commit).toBeUndefined();
  });

  it("the instance label counts only for an object that the application lists", async () => {
    await begin({ revision: second });
    const labels = { "app.kubernetes.io/instance": "shop" };
    const [listed, other] = [await add({ name: "a", labels }), await add({ name: "b", labels })];
    const resources = [{ kind: "ConfigMap", namespace: "default", name: "a" }];
    await report({ phase: "Succeeded", syncResult: { revision: second, source, resources } });
    expect([(await originAt(listed))?.commit, await originAt(other)]).toEqual([second, undefined]);
  });

  it("an application in any namespace is found, and a copied annotation or another writer is not believed", async () => {
    await begin({ revision: second });
    expect(await originAt(add(tracked("a", "cd_shop")))).toMatchObject({ commit: second });
    expect(await originAt(add({ ...tracked("a"), name: "copy" }))).toBeUndefined();
    const bot = user("system:serviceaccount:cd:bot");
    await write(bot, "PATCH", `${applications}/shop`, {
      metadata: { annotations: { "argocd.argoproj.io/refresh": "hard" } },
    });
    expect(await originAt(add(tracked("b"), bot))).toBeUndefined();
  });

  it("local manifests and several repositories have no single commit; a chart with values from one has", async () => {
    await begin({ revision: second, manifests: ["{}"] });
    expect((await originAt(add(tracked("a"))))?.commit).toBeUndefined();
    const sources = [{ repoURL: "https://charts.example.com", chart: "db" }, source];
    await begin({ sources, revisions: [first, second] });
    expect((await originAt(add(tracked("b"))))?.commit).toBeUndefined();
    await begin({ sources, revisions: ["6.5.0", second] });
    expect(await originAt(add(tracked("c")))).toMatchObject({ commit: second, repository: source.repoURL });
  });
});
