// Proves that the past is no more readable than it was, that nothing partial passes for whole, and that a client whose
// permission has lasted keeps working. test/judges/history/rights does the same for generated histories.
import { AppError, text, utf8 } from "@keelson/base";
import type { Blame, Change } from "@keelson/history";
import type { HttpClient } from "@keelson/ports";
import { encodeContinue } from "@keelson/rest";
import { createVirtualClock } from "@keelson/sim";
import type { UndoPlan } from "@keelson/undo";
import { beforeEach, describe, expect, it } from "vitest";
import type { AuthorizationMode } from "../auth/authorization-config.ts";
import { askHistory, historyRoot } from "../testing/history-client.ts";
import { createTestServer, type TestRequest, type TestServer } from "../testing/test-server.ts";
import type { ApiserverWorld } from "../world.ts";

type Who = Pick<TestRequest, "user" | "headers">;

const rbac = "/apis/rbac.authorization.k8s.io/v1";
const maps = "/api/v1/namespaces/default/configmaps";
const secrets = "/api/v1/namespaces/default/secrets";
const bob: Who = { user: { commonName: "bob", organizations: [] } };
const clock = { ...createVirtualClock(() => Promise.resolve()), soon: queueMicrotask };

let test: TestServer;

async function write(method: string, path: string, body?: object, who: Who = {}): Promise<number> {
  const type = method === "PATCH" && { "content-type": "application/merge-patch+json" };
  const answer = await test.send({ method, path, body, ...who, headers: { ...who.headers, ...type } });
  if (answer.code >= 300) throw new Error(answer.text());
  return test.store.revision();
}

const create = (path: string, name: string, rest: object = {}, who?: Who): Promise<number> =>
  write("POST", path, { metadata: { name }, ...rest }, who);

function bind(role: string, subject: object = { kind: "User", name: "bob" }, name = role): Promise<number> {
  const binding = { roleRef: { kind: "ClusterRole", name: role }, subjects: [subject] };
  return create(`${rbac}/namespaces/default/rolebindings`, name, binding);
}

const unbind = (name: string): Promise<number> => write("DELETE", `${rbac}/namespaces/default/rolebindings/${name}`);

/** The response, or what a watch or feed has sent when it has nothing more to say. */
async function read(path: string, who = bob): Promise<string> {
  const answer = await test.send({ path, ...who });
  await new Promise((resolve) => setImmediate(resolve));
  answer.disconnect();
  return answer.text();
}

const exactly = (path: string, revision: number): string =>
  `${path}?resourceVersion=${revision}&resourceVersionMatch=Exact`;

/** The ways in which a client continues from a revision. */
const resumptions = (path: string, revision: number): string[] => [
  `${path}?resourceVersion=${revision}&limit=500`,
  `${path}?continue=${encodeContinue({ revision, start: "a" })}`,
  `${path}?resourceVersion=${revision}&watch=true`,
];

const gone = '"code":410';
/** A client that continues must list again. To an exact list, 410 would say that the history is gone. */
const refusalOf = (path: string): string => (path.includes("Exact") ? '"code":403' : gone);

describe("with RBAC", () => {
  beforeEach(async () => {
    test = await createTestServer(clock);
  });

  it("a user who gets edit after a Secret was deleted cannot read it in any way", async () => {
    const created = await create(secrets, "db", { data: { password: btoa("hunter2") } });
    const deleted = await write("DELETE", `${secrets}/db`);
    await bind("edit");
    const token = encodeContinue({ revision: created, start: "a", isExact: true });
    const everywhere = `${exactly("/api/v1/secrets", created)}&fieldSelector=metadata.name=db`;
    await create(`${rbac}/clusterrolebindings`, "edit", {
      roleRef: { kind: "ClusterRole", name: "edit" },
      subjects: [{ kind: "User", name: "bob" }],
    });
    for (const path of [
      exactly(secrets, created),
      everywhere,
      `${secrets}?continue=${token}`,
      ...resumptions(secrets, created),
    ]) {
      expect(await read(path, {}), path).toContain(btoa("hunter2"));
      expect(await read(path), path).toMatch(/"code":(?:403|410).*withheld|withheld.*"code":(?:403|410)/);
    }
    const about = "object=secret/db&namespace=default";
    for (const query of [
      `changes?${about}&patch=true`,
      `changes/${deleted}?`,
      `blames?${about}`,
      `diffs?since=${created}`,
      `states?object=secrets&until=${created}`,
      "records?namespace=default",
      `undoplans?revision=${deleted}`,
      `undoplans?${about}&to=${created}`,
    ]) {
      const path = `${historyRoot}/${query}&showSecrets=true`;
      expect(await read(path, {}), path).toContain(btoa("hunter2"));
      expect(await read(path), path).not.toContain(btoa("hunter2"));
    }
    await bind("system:past-reader");
    expect(await read(exactly(secrets, created))).toContain(btoa("hunter2"));
  });

  it("an admin of long standing needs a permission for old values of Secrets, except to continue a list or watch", async () => {
    await bind("admin");
    const created = await create(secrets, "db", { data: { password: btoa("hunter2") } });
    const deleted = await write("DELETE", `${secrets}/db`);
    for (const path of resumptions(secrets, created)) expect(await read(path), path).toContain(btoa("hunter2"));
    const feed = `${historyRoot}/feed?watch=true&kinds=secrets&namespaces=default&showSecrets=true`;
    const undo = `${historyRoot}/undoplans?revision=${deleted}&showSecrets=true`;
    for (const path of [exactly(secrets, created), feed, undo]) expect(await read(path), path).toContain("oldsecrets");
    await bind("system:old-secrets-reader");
    for (const path of [exactly(secrets, created), undo]) expect(await read(path), path).toContain(btoa("hunter2"));
    expect(await read(feed)).toContain('"synced"');
  });

  it("a role that reads everything has neither permission", async () => {
    const created = await create(maps, "m", { data: { password: "hunter2" } });
    await write("DELETE", `${maps}/m`);
    const rules = [{ apiGroups: ["*"], resources: ["*"], verbs: ["get", "list", "watch"] }];
    await create(`${rbac}/clusterroles`, "all", { rules });
    await bind("all");
    expect(await read(exactly(maps, created))).toContain('"code":403');
  });

  it("a client continues while one binding replaces another, and not across a pause in its permission", async () => {
    await bind("view");
    const start = await create(maps, "m", { data: { key: "first" } });
    await bind("edit");
    await write("PATCH", `${maps}/m`, { data: { key: "second" } });
    await unbind("view");
    await bind("view");
    await unbind("edit");
    for (const path of resumptions(maps, start)) expect(await read(path), path).not.toContain(gone);
    await unbind("view");
    const unseen = await write("PATCH", `${maps}/m`, { data: { key: "unseen" } });
    await write("PATCH", `${maps}/m`, { data: { key: "last" } });
    await bind("view");
    for (const path of [...resumptions(maps, start), exactly(maps, unseen)])
      expect(await read(path)).toContain(refusalOf(path));
    expect(await read(exactly(maps, start))).toContain("first");
  });

  it("a new client may watch from an object's own resource version", async () => {
    const created = await create(maps, "m");
    await create(maps, "other");
    await bind("view");
    await write("PATCH", `${maps}/m`, { data: { key: "news" } });
    expect(await read(`${maps}?watch=true&fieldSelector=metadata.name=m&resourceVersion=${created}`)).toContain("news");
  });

  it("a ServiceAccount does not inherit the past of an earlier one of its name", async () => {
    const accounts = "/api/v1/namespaces/default/serviceaccounts";
    const robot = { headers: { "impersonate-user": "system:serviceaccount:default:robot" } };
    await create(accounts, "robot");
    await bind("view", { kind: "ServiceAccount", namespace: "default", name: "robot" });
    const created = await create(maps, "m", { data: { key: "earlier" } });
    await write("DELETE", `${maps}/m`);
    expect(await read(exactly(maps, created), robot)).toContain("earlier");
    await write("DELETE", `${accounts}/robot`);
    await create(accounts, "robot");
    expect(await read(exactly(maps, created), robot)).toContain('"code":403');
  });

  it("without a history of the store, a client continues while its binding and role are unchanged", async () => {
    const before = await create(maps, "m", { data: { key: "earlier" } });
    await write("PATCH", `${maps}/m`, { data: { key: "first" } });
    const start = await bind("view");
    await write("PATCH", `${maps}/m`, { data: { key: "second" } });
    test.server.history.source.scan = () => Promise.reject(new AppError("store.no-history", "this is etcd"));
    for (const path of [...resumptions(maps, start), exactly(maps, start)])
      expect(await read(path)).not.toContain('"code"');
    for (const path of [...resumptions(maps, before), exactly(maps, before)])
      expect(await read(path)).toContain(refusalOf(path));
  });

  it("nobody continues from a version that was erased, and an exact list says that it is gone", async () => {
    const created = await create(maps, "m", { data: { password: "hunter2" } });
    await write("PATCH", `${maps}/m`, { data: { password: null } });
    await write("POST", `${historyRoot}/erasures?object=cm/m&namespace=default`);
    for (const path of resumptions(maps, created)) expect(await read(path, {}), path).toContain(gone);
    expect((await test.send({ path: `${exactly(maps, created)}&labelSelector=app` })).code).toBe(409);
    const { headers, text } = await test.send({ path: `${exactly(maps, created)}&skipErased=true` });
    expect(text()).not.toContain('"name":"m"');
    expect(String(headers["warning"])).toContain("erased");
  });

  describe("a new editor", () => {
    const about = "object=cm/m&namespace=default";
    const command = { headers: { "kubectl-session": "one" } };
    let created: number;
    let removed: number;
    let granted: number;
    let edited: number;
    beforeEach(async () => {
      created = await create(maps, "m", { data: { password: "hunter2", old: "1" } });
      removed = await write("PATCH", `${maps}/m`, { data: { password: null } }, command);
      granted = await bind("edit");
      edited = await write("PATCH", `${maps}/m`, { data: { fresh: "1" } }, bob);
    });

    it("gets the changes and the blame since then, with a warning", async () => {
      const page = await askHistory<{ items: Change[]; warning: string }>(test, `changes?${about}&patch=true`, bob);
      expect(page).toMatchObject({ items: [{ revision: edited }], warning: expect.stringContaining("withheld") });
      const blame = await askHistory<Blame>(test, `blames?${about}`, bob);
      const revisionOf = (path: string) => blame.lines.find((line) => line.path === path)?.revision;
      expect([revisionOf("data.fresh"), revisionOf("data.old")]).toEqual([edited, undefined]);
      expect(JSON.stringify([page, blame])).not.toContain("hunter2");
      expect(await askHistory(test, `changes?${about}&since=${granted}`, bob)).not.toHaveProperty("warning");
    });

    it("gets a diff or a state whole, or not at all", async () => {
      for (const query of [`diffs?${about}&since=${created}`, `states?object=cm&until=${created}`, `records?${about}`])
        await expect(askHistory(test, query, bob), query).rejects.toThrow(/^403.*withheld/);
      const diff = (since: number) => askHistory(test, `diffs?${about}&since=${since}`, bob);
      expect(await diff(removed)).toMatchObject({ items: [{ fields: ["data.fresh"] }] });
      expect(await diff(created - 1)).toMatchObject({ items: [{ after: { data: { fresh: "1", old: "1" } } }] });
    });

    it("can undo their own change, but not a part of a command", async () => {
      const plan = await askHistory<UndoPlan>(test, `undoplans?revision=${edited}`, bob);
      expect(plan).toMatchObject({ steps: [{ action: "update" }], conflicts: [] });
      const rest = await create(maps, "rest", {}, command);
      for (const query of [`revision=${rest}`, `${about}&to=${created}`])
        await expect(askHistory(test, `undoplans?${query}`, bob), query).rejects.toThrow(/^403.*withheld/);
    });

    it("gets a gap in the feed for a cursor from before", async () => {
      const feed = `${historyRoot}/feed?watch=true&kinds=cm&namespaces=default`;
      const [, cursor = ""] = /"cursor":"([^"]+)"/.exec(await read(feed)) ?? [];
      for (const phase of ["s", "c"]) {
        const path = `${feed}&cursor=${cursor.replace(/\d+\.s$/, `${created}.${phase}`)}`;
        expect(await read(path, {})).toContain("hunter2");
        expect(await read(path)).toMatch(/^[^\n]*"reason":"gap"/);
        expect(await read(path)).not.toContain("hunter2");
      }
    });
  });
});

describe("with a webhook", () => {
  let verdict: (verb: string) => object;

  async function start(authorizationModes: readonly AuthorizationMode[]): Promise<void> {
    const config = {
      clusters: [{ name: "hook", cluster: { server: "http://hook.invalid" } }],
      contexts: [{ name: "hook", context: { cluster: "hook" } }],
      "current-context": "hook",
    };
    const hook: HttpClient = {
      origin: () => ({
        request: async ({ body = new Uint8Array(0) }) => {
          const review = JSON.parse(text(body as Uint8Array)) as { spec: { resourceAttributes: { verb: string } } };
          const answer = utf8(JSON.stringify({ ...review, status: verdict(review.spec.resourceAttributes.verb) }));
          async function* pieces(): AsyncIterable<Uint8Array> {
            yield answer;
          }
          return { status: 200, headers: {}, body: pieces(), cancel: () => undefined };
        },
        upgrade: () => expect.unreachable(),
        close: () => undefined,
      }),
    };
    const flags = [
      "--authorization-mode=Webhook",
      "--authorization-webhook-config-file=hook",
      "--authorization-webhook-cache-authorized-ttl=0s",
      "--authorization-webhook-cache-unauthorized-ttl=0s",
    ];
    const files = { readFile: () => JSON.stringify(config) } as unknown as ApiserverWorld["files"];
    test = await createTestServer(clock, flags, hook, { authorizationModes }, { files } as Partial<ApiserverWorld>);
  }

  it("a client continues from its own list, and reads nothing older unless the webhook reveals it", async () => {
    await start(["RBAC", "Webhook"]);
    verdict = (verb) => ({ allowed: verb !== "reveal" });
    const before = await create(maps, "m", { data: { key: "earlier" } });
    const listed = await write("PATCH", `${maps}/m`, { data: { key: "first" } });
    expect(await read(maps)).toContain("first");
    await write("PATCH", `${maps}/m`, { data: { key: "second" } });
    for (const path of resumptions(maps, listed)) expect(await read(path), path).not.toContain(gone);
    for (const path of [...resumptions(maps, before), exactly(maps, before)])
      expect(await read(path)).toContain(refusalOf(path));
    expect(await read(`${historyRoot}/changes?object=cm&patch=true`)).not.toContain('"earlier"');
    verdict = () => ({ allowed: true });
    expect(await read(exactly(maps, before))).toContain("earlier");
  });

  it("that comes before RBAC, a binding does not prove that the user could read", async () => {
    await start(["Webhook", "RBAC"]);
    await bind("view");
    verdict = () => ({ allowed: false, denied: true });
    const denied = await create(maps, "m", { data: { key: "earlier" } });
    const listed = await write("PATCH", `${maps}/m`, { data: { key: "first" } });
    verdict = () => ({ allowed: false });
    expect(await read(maps)).toContain("first");
    await write("PATCH", `${maps}/m`, { data: { key: "second" } });
    expect(await read(exactly(maps, denied))).toContain('"code":403');
    expect(await read(exactly(maps, listed))).toContain("first");
  });
});

it("a kubelet follows a Secret from when a pod of its node needs it, and its pods from the creation of its Node", async () => {
  test = await createTestServer(clock, ["--disable-admission-plugins=ServiceAccount"]);
  const kubelet = { user: { commonName: "system:node:a", organizations: ["system:nodes"] } };
  const pods = "/api/v1/namespaces/default/pods";
  const spec = (image: string): object => ({
    spec: { nodeName: "a", containers: [{ name: "c", image, envFrom: [{ secretRef: { name: "db" } }] }] },
  });
  const before = await create(secrets, "db", { data: { key: btoa("earlier") } });
  await create(pods, "of-another-machine", spec("earlier"));
  await write("DELETE", `${pods}/of-another-machine?gracePeriodSeconds=0`);
  await write("PATCH", `${secrets}/db`, { data: { key: btoa("first") } });
  const registered = await create("/api/v1/nodes", "a");
  const listed = await create(pods, "p", spec("own"));
  const secret = `${secrets}?fieldSelector=metadata.name=db`;
  expect(await read(secret, kubelet)).toContain(btoa("first"));
  await write("PATCH", `${secrets}/db`, { data: { key: btoa("second") } });
  expect(await read(`${secret}&watch=true&resourceVersion=${listed}`, kubelet)).toContain(btoa("second"));
  expect(await read(`${secret}&watch=true&resourceVersion=${before}`, kubelet)).toContain(gone);
  const ownPods = "/api/v1/pods?fieldSelector=spec.nodeName=a&watch=true";
  expect(await read(`${ownPods}&resourceVersion=${registered}`, kubelet)).toContain('"own"');
  expect(await read(`${ownPods}&resourceVersion=${before}`, kubelet)).toContain(gone);
  expect(await read(`${historyRoot}/changes?object=pods&patch=true`, kubelet)).not.toContain("another-machine");
});
