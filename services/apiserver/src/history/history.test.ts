// Tests the history API: what it lists, how it pages and watches, how it marks causes, and what it keeps from whom.
import type { Blame, Change, Shown } from "@keelson/history";
import { createVirtualClock } from "@keelson/sim";
import type { Explanation } from "@keelson/why";
import { beforeEach, describe, expect, it } from "vitest";
import { define, definitionOf } from "../testing/definitions.ts";
import { askHistory, historyRoot, undo } from "../testing/history-client.ts";
import { createTestServer, type TestRequest, type TestServer } from "../testing/test-server.ts";

type Page = { items: Change[]; metadata: { continue: string } };
type Who = Pick<TestRequest, "user" | "headers">;

const named = (commonName: string, headers = {}): Who => ({
  user: { commonName, organizations: ["system:masters"] },
  headers,
});
const bob: Who = { user: { commonName: "bob", organizations: [] } };
const maps = (namespace: string): string => `/api/v1/namespaces/${namespace}/configmaps`;

let test: TestServer;
let clock: ReturnType<typeof createVirtualClock>;
beforeEach(async () => {
  clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  test = await createTestServer(clock);
});

/** Returns the revision of the write. */
async function write(method: string, path: string, body?: object, who: Who = named("ada")): Promise<number> {
  const type = method === "PATCH" ? { "content-type": "application/merge-patch+json" } : {};
  const answer = await test.send({ method, path, body, ...who, headers: { ...type, ...who.headers } });
  expect(answer.code, answer.text()).toBeLessThan(300);
  return test.store.revision();
}
const create = (path: string, name: string, rest: object = {}, who?: Who) =>
  write("POST", path, { metadata: { name }, ...rest }, who);
const log = async (query: string, who?: Who): Promise<Change[]> =>
  (await askHistory<Page>(test, `changes?${query}`, who)).items;

it("lists what people changed, newest first, in pages", async () => {
  for (let i = 0; i < 7; i++) await create(maps("default"), `m-${i}`, {}, named(i % 2 === 0 ? "ada" : "grace"));
  await create(maps("default"), "derived", {}, named("system:kube-controller-manager"));
  const names: string[] = [];
  for (let token = "", pages = 0; pages < 3; pages++) {
    const page = await askHistory<Page>(test, `changes?limit=3&continue=${token}`);
    names.push(...page.items.map(({ ref }) => ref.name));
    token = page.metadata.continue;
    expect(token === "").toBe(pages === 2);
  }
  expect(names).toEqual(["m-6", "m-5", "m-4", "m-3", "m-2", "m-1", "m-0"]);
  expect((await log("by=grace&reverse=true")).map(({ ref }) => ref.name)).toEqual(["m-1", "m-3", "m-5"]);
  expect((await log("object=cm&limit=1"))[0]?.ref.name).toBe("derived");
});

it("with until, blame and why answer as they would have then", async () => {
  await create(maps("default"), "m", { data: { color: "red" } });
  const then = await write("PATCH", `${maps("default")}/m`, { data: { color: "green" } }, named("grace"));
  await write("PATCH", `${maps("default")}/m`, { data: { color: "blue" } });
  await write("DELETE", `${maps("default")}/m`);
  const query = `object=cm/m&namespace=default&until=${then}`;
  const { lines } = await askHistory<Blame>(test, `blames?${query}`);
  expect(lines.find(({ path }) => path === "data.color")).toMatchObject({
    text: "  color: green",
    revision: then,
    before: "red",
  });
  const { steps } = await askHistory<Explanation>(test, `explanations?${query}`);
  expect(steps.map(({ user }) => user)).toEqual(["ada", "grace"]);
});

it("a watch delivers later changes, and names the revision to resume at", async () => {
  await create(maps("default"), "earlier");
  const watch = await test.send({ path: `${historyRoot}/changes?watch=true` });
  const revision = await create(maps("default"), "later");
  await clock.advance(2_000);
  expect(watch.events().filter(({ type }) => type === "ADDED")).toMatchObject([
    { object: { object: "configmap/later" } },
  ]);
  expect(watch.events().at(-1)).toEqual({ type: "BOOKMARK", object: { revision, lineage: "0" } });
  watch.disconnect();
});

it("blame names the last change of each line, also among many changes and after a value returned", async () => {
  const created = await create(maps("default"), "m", { data: { kept: "1", early: "1", back: "1" } });
  const patch = (data: object, who?: Who) => write("PATCH", `${maps("default")}/m`, { data }, who);
  const early = await patch({ early: "2" }, named("grace"));
  for (let i = 0; i < 300; i++) await patch({ busy: String(i) });
  await patch({ back: "2" });
  const back = await patch({ back: "1" });
  const { lines } = await askHistory<Blame>(test, "blames?object=cm/m&namespace=default");
  const line = (path: string) => lines.find((one) => one.path === path);
  expect(line("data.kept")).toMatchObject({ revision: created, isApproximate: true });
  expect(line("data.early")).toMatchObject({ revision: early, before: "1" });
  expect(line("data.back")).toMatchObject({ revision: back, before: "2", isApproximate: false });
  await test.store.compact(early);
  const later = await askHistory<Blame>(test, "blames?object=cm/m&namespace=default");
  expect(later.lines.find(({ path }) => path === "data.early")?.revision).toBeUndefined();
  await expect(askHistory(test, `diffs?since=${created}`)).rejects.toThrow(
    `410: history does not go back to revision ${created}: the oldest kept revision is ${early + 1}`,
  );
});

it("marks a cause as recorded, claimed or inferred", async () => {
  await define(test, definitionOf("widgets", [{}]));
  const widgets = "/apis/example.com/v1/namespaces/default/widgets";
  const root = await create(widgets, "w", { apiVersion: "example.com/v1", kind: "Widget" });
  const parent = { "keelson-parent-revision": String(root) };
  await create(maps("default"), "recorded", {}, named("system:kube-controller-manager", parent));
  await create(maps("default"), "claimed", {}, named("mallory", parent));
  const ownerReferences = [{ apiVersion: "example.com/v1", kind: "Widget", name: "w", uid: "u", controller: true }];
  const operator = named("system:serviceaccount:default:operator");
  await write("POST", maps("default"), { metadata: { name: "inferred", ownerReferences } }, operator);
  await create(maps("default"), "unrelated", {}, operator);
  const { effects } = await askHistory<Shown>(test, `changes/${root}`);
  expect(effects.map(({ ref, cause }) => [ref.name, cause])).toEqual(
    ["recorded", "claimed", "inferred"].map((link) => [link, { revision: root, link }]),
  );
  const { steps } = await askHistory<Explanation>(test, "explanations?object=cm/inferred&namespace=default");
  expect(steps.map(({ object }) => object)).toEqual(["widgets.example.com/w", "configmap/inferred"]);
});

it("undo keeps later changes to other fields, and reports those to the same one", async () => {
  await create(maps("default"), "m", { data: { a: "1", b: "1" } });
  const patch = (data: object, who?: Who) => write("PATCH", `${maps("default")}/m`, { data }, who);
  const [ofA, ofB] = [await patch({ a: "2" }), await patch({ b: "2" })];
  await patch({ b: "3" }, named("grace"));
  expect((await undo(test, `revision=${ofB}`, "1")).conflicts).toMatchObject([
    { message: expect.stringMatching(/data\.b changed again.*grace/) },
  ]);
  await undo(test, `revision=${ofA}`, "2");
  expect((await test.send({ path: `${maps("default")}/m` })).json()["data"]).toEqual({ a: "1", b: "3" });
});

it("undo says that the data of a deleted volume is gone", async () => {
  const claims = "/api/v1/namespaces/default/persistentvolumeclaims";
  await create(claims, "db", {
    spec: { accessModes: ["ReadWriteOnce"], volumeName: "gone", resources: { requests: { storage: "1Gi" } } },
  });
  const deletion = await write("DELETE", `${claims}/db`);
  expect((await undo(test, `revision=${deletion}`, "1")).conflicts).toMatchObject([{ message: /still being deleted/ }]);
  const removal = await write("PATCH", `${claims}/db`, { metadata: { finalizers: null } });
  expect((await undo(test, `revision=${removal}`, "2")).notes[0]?.message).toContain("the data of its volume is gone");
  expect((await test.send({ path: `${claims}/db` })).json()["spec"]).not.toHaveProperty("volumeName");
});

it("why names the drain that evicted a pod, and the finalizer that holds a namespace", async () => {
  await create("/api/v1/namespaces/default/serviceaccounts", "default");
  await create("/api/v1/namespaces/default/pods", "p", { spec: { containers: [{ name: "c", image: "i" }] } });
  const eviction = { apiVersion: "policy/v1", kind: "Eviction" };
  await create(
    "/api/v1/namespaces/default/pods/p/eviction",
    "p",
    eviction,
    named("grace", { "kubectl-command": "kubectl drain" }),
  );
  const { steps } = await askHistory<Explanation>(test, "explanations?object=pod/p&namespace=default");
  expect(steps).toContainEqual(expect.objectContaining({ user: "grace", did: "evicted it", because: "kubectl drain" }));

  await create("/api/v1/namespaces", "stuck");
  await create(maps("stuck"), "m");
  await write("PATCH", `${maps("stuck")}/m`, { metadata: { finalizers: ["example.com/backup"] } }, named("grace"));
  await write("DELETE", "/api/v1/namespaces/stuck");
  await write("DELETE", `${maps("stuck")}/m`, undefined, named("system:kube-controller-manager"));
  const finalizer = { message: expect.stringContaining("example.com/backup"), change: { user: "grace" } };
  expect((await askHistory<Explanation>(test, "explanations?object=ns/stuck")).waits).toMatchObject([
    { change: { user: "ada" }, waits: [{ object: "configmap/m", waits: [finalizer] }] },
  ]);
});

it("why traces a pod that cannot start to the deletion of its ConfigMap", async () => {
  await create("/api/v1/namespaces/default/serviceaccounts", "default");
  await create(maps("default"), "settings");
  const containers = [{ name: "c", image: "i", envFrom: [{ configMapRef: { name: "settings" } }] }];
  await create("/api/v1/namespaces/default/pods", "p", {
    spec: { nodeName: "n", containers, automountServiceAccountToken: false },
  });
  await write("DELETE", `${maps("default")}/settings`, undefined, named("grace"));
  expect((await askHistory<Explanation>(test, "explanations?object=pod/p&namespace=default")).waits).toMatchObject([
    { waits: [{ object: "configmap/settings", message: "was deleted", change: { user: "grace" } }] },
  ]);
});

it("blame finds an annotation that a controller set through the status", async () => {
  await create("/api/v1/nodes", "n");
  const patch = { metadata: { annotations: { a: "1" } } };
  const revision = await write("PATCH", "/api/v1/nodes/n/status", patch, named("system:kube-controller-manager"));
  const { lines } = await askHistory<Blame>(test, "blames?object=node/n");
  expect(lines.find(({ path }) => path === "metadata.annotations.a")?.revision).toBe(revision);
});

it("no client can make its change look erased, or like a status update", async () => {
  await create(maps("default"), "m", { data: { color: "red" } });
  const annotations = { "history.keelson.io/forgotten": "true" };
  await write("PATCH", `${maps("default")}/m`, { metadata: { annotations } });
  const revision = await write("PATCH", `${maps("default")}/m`, { data: { color: "blue" } });
  expect((await log("object=cm/m&namespace=default"))[0]?.did).toBe("changed data.color from red to blue");
  expect((await undo(test, `revision=${revision}`, "1")).conflicts).toEqual([]);

  await create("/api/v1/namespaces/default/serviceaccounts", "default");
  await create("/api/v1/namespaces/default/pods", "p", { spec: { containers: [{ name: "c", image: "i" }] } });
  await write("PATCH", "/api/v1/namespaces/default/pods/p/status", { metadata: { labels: { app: "web" } } });
  await write("PATCH", "/api/v1/namespaces/default/pods/p/status", { status: { message: "routine" } });
  expect((await log("object=pods")).map(({ fields }) => fields.join())).toEqual([
    expect.stringContaining("labels"),
    "",
  ]);
});

describe("a user who may read only one namespace", () => {
  let [hidden, seen] = [0, 0];
  const grant = (verbs: string[]) =>
    write("PUT", "/apis/rbac.authorization.k8s.io/v1/namespaces/default/roles/r", {
      metadata: { name: "r" },
      rules: [{ apiGroups: ["", "history.keelson.io"], resources: ["*"], verbs }],
    });
  beforeEach(async () => {
    await create("/api/v1/namespaces", "vault");
    await grant(["get", "list"]);
    const roleRef = { apiGroup: "rbac.authorization.k8s.io", kind: "Role", name: "r" };
    await create("/apis/rbac.authorization.k8s.io/v1/namespaces/default/rolebindings", "r", {
      roleRef,
      subjects: [{ kind: "User", name: "bob" }],
    });
    const controller = (parent: number) =>
      named("system:kube-controller-manager", {
        "keelson-parent-revision": String(parent),
        "keelson-why": "copies vault",
      });
    hidden = await create(maps("vault"), "vault-plan", {}, named("vault-keeper", { "kubectl-session": "s" }));
    seen = await create(maps("default"), "copy", {}, controller(hidden));
    await create(maps("vault"), "vault-effect", {}, controller(seen));
    await create("/api/v1/namespaces/vault/events", "vault-plan.1", {
      involvedObject: { namespace: "vault", name: "vault-plan" },
    });
    await create("/api/v1/namespaces/default/secrets", "s", { data: { password: btoa("hunter2") } });
    await write("PATCH", "/api/v1/namespaces/default/secrets/s", { data: { password: btoa("hunter3") } });
  });

  it("learns nothing of another through any query, cause or effect", async () => {
    const about = "object=cm/copy&namespace=default";
    for (const target of [
      "changes?all=true&patch=true",
      "changes?object=cm",
      `changes/${seen}`,
      "diffs?since=1&all=true&limit=1000",
      `explanations?${about}`,
      `blames?${about}`,
      "events",
      "states?limit=1",
      "states?limit=1000",
      "records?limit=1000",
      `undoplans?revision=${seen}`,
    ]) {
      const asAdmin = JSON.stringify(await askHistory(test, target));
      if (!target.endsWith("=1")) expect(asAdmin, target).toContain("vault");
      expect(JSON.stringify(await askHistory(test, target, bob)), target).not.toContain("vault");
    }
  });

  it("gets no continue token for changes that are hidden", async () => {
    const page = await askHistory<Page>(test, "changes?object=cm&reverse=true&limit=1", bob);
    expect(page).toMatchObject({ items: [{ revision: seen }], metadata: { continue: "" } });
  });

  it("cannot tell a hidden object or revision from one that does not exist", async () => {
    const errorOf = (target: string, varying: string) =>
      askHistory(test, target, bob).then(String, (error: Error) => error.message.replace(varying, "X"));
    for (const resource of ["changes", "blames", "explanations"]) {
      const [there, absent] = ["vault-plan", "nothing"].map((name) =>
        errorOf(`${resource}?object=cm/${name}&namespace=vault`, name),
      );
      expect(await there).toMatch(/^403/);
      expect(await there).toBe(await absent);
    }
    for (const target of [`changes/${hidden}`, `undoplans?revision=${hidden}`])
      expect(await errorOf(target, String(hidden))).toBe("404: revision X changed no object that you may read");
  });

  it("sees a Secret's earlier values only if they ask and may reveal them", async () => {
    const last = await test.store.revision();
    await grant(["get", "list", "reveal"]);
    const about = "object=secret/s&namespace=default";
    const targets = [
      `changes?${about}&patch=true`,
      `changes/${last}?`,
      `blames?${about}`,
      `diffs?since=${last - 1}`,
      "states?",
      "records?",
      `undoplans?revision=${last}`,
    ];
    const shows = (suffix: string) =>
      Promise.all(
        targets.map(async (target) =>
          JSON.stringify(await askHistory(test, target + suffix, bob)).includes(btoa("hunter")),
        ),
      );
    expect(await shows("")).not.toContain(true);
    expect(await shows("&showSecrets=true")).not.toContain(false);
    await grant(["get", "list"]);
    for (const target of [`changes?${about}&patch=true`, `blames?${about}`, `undoplans?revision=${last}`])
      expect(JSON.stringify(await askHistory(test, `${target}&showSecrets=true`, bob))).not.toContain(btoa("hunter2"));
    const beforeCreation = `changes/${last}?until=${last - 2}&showSecrets=true`;
    expect(JSON.stringify(await askHistory(test, beforeCreation, bob))).not.toContain(btoa("hunter2"));
    for (const target of [`records?${about}`, `states?until=${last - 1}`])
      await expect(askHistory(test, `${target}&showSecrets=true`, bob)).rejects.toThrow(/^403.*oldsecrets/);
    expect(JSON.stringify(await askHistory(test, "states?showSecrets=true", bob))).toContain(btoa("hunter3"));
    expect((await log(about, bob))[0]?.did).toBe("changed data.password");
  });

  it("learns from an erasure where a Secret's earlier value is only if they may reveal it", async () => {
    await create("/api/v1/namespaces/default/secrets", "rotated", { stringData: { password: "the first password" } });
    await write("PATCH", "/api/v1/namespaces/default/secrets/rotated", { stringData: { password: "the second" } });
    await create("/api/v1/namespaces/default/configmaps", "guess", { data: { guess: "the first password" } });
    await create("/apis/rbac.authorization.k8s.io/v1/clusterroles", "eraser", {
      rules: [{ apiGroups: ["history.keelson.io"], resources: ["erasures"], verbs: ["create"] }],
    });
    await create("/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", "eraser", {
      roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "eraser" },
      subjects: [{ kind: "User", name: "bob" }],
    });
    const plan = () =>
      askHistory(test, "erasures?object=secret/rotated&namespace=default&dryRun=true", { ...bob, method: "POST" });
    expect(await plan()).toMatchObject({ copies: [], isComplete: false });
    await grant(["get", "list", "reveal"]);
    await write("PATCH", "/api/v1/namespaces/default/secrets/rotated", {
      stringData: { password: "the first password" },
    });
    await write("PATCH", "/api/v1/namespaces/default/secrets/rotated", { stringData: { password: "the third" } });
    expect(await plan()).toMatchObject({ copies: [{ object: "configmap/guess" }] });
  });

  it("may neither tag nor erase", async () => {
    for (const target of ["tags?name=mine", "erasures?object=secret/s&namespace=default"])
      await expect(askHistory(test, target, { ...bob, method: "POST" })).rejects.toThrow(/^403/);
    await expect(askHistory(test, "changes", { user: null })).rejects.toThrow(/^40[13]/);
  });
});

it.each([
  ["changes?since=yesterday", 'there is no tag "yesterday"'],
  ["changes?limit=-1", "limit must be a whole number"],
  ["changes?sinse=1", 'unknown parameter "sinse"'],
  ["changes?object=nokind/x", 'resource type "nokind"'],
  ["changes?labelSelector=a%20b", "400"],
  ["blames?object=pods", "specify one object"],
  ["blames?object=pod/../x", "is not KIND/NAME"],
])("%s is rejected", async (target, message) => {
  await expect(askHistory(test, target)).rejects.toThrow(message);
});
