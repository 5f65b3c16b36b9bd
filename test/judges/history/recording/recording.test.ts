// Proves the recorder and its API server against a test server, in virtual time: what they claim to know, and what not.
import { type JsonObject, textAt } from "@keelson/api";
import { text, utf8 } from "@keelson/base";
import type { Change } from "@keelson/history";
import { RecordingRouter } from "@keelson/history/router";
import { readResponse } from "@keelson/control";
import { createVirtualClock } from "@keelson/sim";
import { applyUndo, type UndoPlan } from "@keelson/undo";
import type { Explanation } from "@keelson/why";
import { expect, test } from "vitest";
import { reconcileDefinitions } from "../../../../services/apiserver/src/extensions/definitions.ts";
import { define, definitionOf } from "../../../../services/apiserver/src/testing/definitions.ts";
import { createTestServer } from "../../../../services/apiserver/src/testing/test-server.ts";
import { DirectHttp } from "./direct-http.ts";
import { admin, handlerOf, MemoryRecording, transportTo } from "./in-memory.ts";

const maps = "/api/v1/namespaces/default/configmaps";
const secrets = "/api/v1/namespaces/default/secrets";
const bindings = "/apis/rbac.authorization.k8s.io/v1/namespaces/default/rolebindings";
/** A short discovery keeps the tests quick. */
const served = /^\/(?:api\/v1|apis(?:\/apps\/v1|$))/;

async function createWorld(user = admin) {
  const clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  const cluster = await createTestServer(clock);
  const recording = new MemoryRecording(cluster, user);
  const narrow: DirectHttp["intercept"] = ({ target }) => (served.test(target) ? undefined : { code: 404 });
  recording.http.intercept = narrow;
  const finish = async <T>(work: Promise<T>): Promise<T> => {
    let isDone = false;
    void work.catch(() => undefined).finally(() => (isDone = true));
    await clock.until(() => isDone, 600_000);
    return work;
  };
  const send = async (method: string, path: string, body?: object, agent = "kubectl-edit"): Promise<JsonObject> => {
    const type = method === "PATCH" ? "application/merge-patch+json" : "application/json";
    const answer = await cluster.send({ method, path, body, headers: { "user-agent": agent, "content-type": type } });
    expect(answer.code, answer.text()).toBeLessThan(300);
    return answer.json() as JsonObject;
  };
  const changes = async (token?: string): Promise<readonly Change[]> => {
    await clock.advance(3_000);
    return finish(Array.fromAsync(recording.history(token).items<Change>("changes", { all: true, reverse: true })));
  };
  const log = async (token?: string) =>
    (await changes(token)).map(({ who, object, did }) => `${who}: ${object} ${did}`);
  const grant = (name: string, role: string) =>
    send("POST", bindings, {
      metadata: { name },
      roleRef: { kind: "ClusterRole", name: role },
      subjects: [{ kind: "User", name }],
    });
  const start = (options?: Parameters<MemoryRecording["start"]>[0]) => finish(recording.start(options));
  const gaps = () => recording.recorder.status.gaps;
  return { clock, cluster, recording, narrow, finish, send, changes, log, grant, start, gaps };
}

/** Every version that the recording's store has. */
async function everythingIn({ store }: MemoryRecording): Promise<string> {
  const all = Array.from({ length: await store.revision() }, (_, index) => index + 1);
  return ((await store.history?.revisions(all)) ?? [])
    .flatMap(({ events }) => events.map(({ kv }) => text(kv?.value ?? new Uint8Array())))
    .join();
}

test("the first list is no change, authors are marked as inferred, and a removal has none", async () => {
  const { send, log, start } = await createWorld();
  await send("POST", maps, { metadata: { name: "a" }, data: { x: "1", y: "1" } }, "helm");
  await start();
  for (const x of ["2", "3"]) await send("PATCH", `${maps}/a`, { data: { x } });
  await send("PATCH", `${maps}/a`, { data: { y: null } });
  await send("DELETE", `${maps}/a`);
  expect(await log()).toEqual([
    "kubectl-edit (inferred): configmap/a changed data.x from 1 to 2",
    "kubectl-edit (inferred): configmap/a changed data.x from 2 to 3",
    "(unknown): configmap/a removed data.y",
    "(unknown): configmap/a deleted",
  ]);
});

test("what controllers clean up is theirs, and what Helm removes is Helm's, with its chart", async () => {
  const { clock, send, changes, start } = await createWorld();
  await start();
  const sets = "/apis/apps/v1/namespaces/default/replicasets";
  const labels = { app: "web" };
  const template = { metadata: { labels }, spec: { containers: [{ name: "web", image: "web" }] } };
  const ownerReferences = [{ apiVersion: "apps/v1", kind: "Deployment", name: "web", uid: "1", controller: true }];
  for (const [name, replicas] of Object.entries({ spent: 0, current: 2 }))
    await send("POST", sets, {
      metadata: { name, ownerReferences },
      spec: { replicas, selector: { matchLabels: labels }, template },
    });
  const annotations = { "meta.helm.sh/release-name": "shop", "meta.helm.sh/release-namespace": "default" };
  for (const name of ["dropped", "kept"])
    await send("POST", maps, { metadata: { name, annotations, labels: { "helm.sh/chart": "shop-1.2.0" } } }, "helm");
  const record = {
    name: "sh.helm.release.v1.shop.v2",
    labels: { owner: "helm", name: "shop", status: "pending-upgrade" },
  };
  const steps = [
    () => send("POST", secrets, { metadata: record }, "Helm"),
    () => send("DELETE", `${maps}/dropped`),
    () => send("PATCH", `${secrets}/${record.name}`, { metadata: { labels: { status: "deployed" } } }, "Helm"),
    ...[`${maps}/kept`, `${sets}/spent`, `${sets}/current`].map((path) => () => send("DELETE", path)),
  ];
  for (const step of steps) {
    await step();
    await clock.advance(5_000);
  }
  const deletions = (await changes()).filter(({ type }) => type === "delete");
  expect(deletions.map(({ object, who, chart }) => [object, who, chart])).toEqual([
    ["configmap/dropped", "Helm (inferred)", "shop-1.2.0"],
    ["configmap/kept", "(unknown)", undefined],
    ["replicaset/spent", "system:kube-controller-manager (inferred)", undefined],
    ["replicaset/current", "(unknown)", undefined],
  ]);
});

test("the audit log names a user only if no other fits", async () => {
  const { clock, recording, send, log, start } = await createWorld();
  await start({ hasAuditLog: true });
  const audit = (username: string, verb: string, more: JsonObject = {}): void =>
    recording.recorder.addAuditEvent({
      ...{
        stage: "ResponseComplete",
        verb,
        user: { username },
        userAgent: "kubectl/v1",
        responseStatus: { code: 200 },
      },
      objectRef: { resource: "configmaps", namespace: "default", name: "a" },
      stageTimestamp: new Date(clock.wallMs()).toISOString(),
      ...more,
    });
  await send("POST", maps, { metadata: { name: "a" }, data: { x: "0" } });
  audit("ada", "create");
  await send("PATCH", `${maps}/a`, { data: { x: "1" } });
  for (const user of ["bob", "carol"]) audit(user, "patch");
  audit("dave", "delete", { requestURI: `${maps}/a?dryRun=All` });
  audit("erin", "delete", { responseStatus: { code: 403 } });
  await send("DELETE", `${maps}/a`);
  audit("frank", "delete");
  expect((await log()).map((line) => line.split(":")[0])).toEqual([
    "ada (kubectl)",
    "kubectl-edit (inferred)",
    "frank (kubectl)",
  ]);
});

test.each([
  { lagMs: 900, order: ["configmap/first", "secret/second"], lates: 0 },
  { lagMs: 2_500, order: ["secret/second", "configmap/first"], lates: 1 },
])("a watch that lags by $lagMs ms is put in order, or marked", async ({ lagMs, order, lates }) => {
  const { clock, recording, send, changes, start } = await createWorld();
  await start();
  recording.http.delayOf = ({ target }) => (target.includes("configmaps") ? lagMs : 0);
  await send("POST", maps, { metadata: { name: "first" } });
  await send("POST", secrets, { metadata: { name: "second" } });
  await clock.advance(lagMs);
  expect((await changes()).map(({ object }) => object)).toEqual(order);
  expect(recording.store.causes.filter((cause) => (cause as { isLate?: boolean }).isLate)).toHaveLength(lates);
});

test.each([
  {
    isLossy: false,
    expected: [
      "kubectl-edit (inferred): configmap/a changed data.x from 1 to 2",
      "kubectl-edit (inferred): configmap/a changed data.x from 2 to 3",
    ],
  },
  { isLossy: true, expected: ["(during a gap): configmap/a changed data.x from 1 to 3"] },
])("an outage is a gap that blocks an undo (changes lost: $isLossy)", async ({ isLossy, expected }) => {
  const { clock, recording, narrow, finish, send, log, start, gaps } = await createWorld();
  await send("POST", maps, { metadata: { name: "a" }, data: { x: "1" } });
  await start();
  recording.http.isDown = true;
  recording.http.cut();
  for (const x of ["2", "3"]) await send("PATCH", `${maps}/a`, { data: { x } });
  await clock.advance(2_000);
  expect(gaps()).toMatchObject([{ resources: [], reason: "the connection to the cluster was lost" }]);
  const plan = recording.history().get("undoplans", { object: "configmap/a", namespace: "default", to: "now" });
  await expect(finish(plan)).rejects.toThrow("needs a recording that is up to date");
  let expiries = isLossy ? 1 : 0;
  recording.http.intercept = (request) =>
    /configmaps\?watch/.test(request.target) && expiries-- > 0 ? { code: 410 } : narrow(request);
  recording.http.isDown = false;
  await clock.advance(25_000);
  expect(await log()).toEqual(expected);
  expect(gaps()).toMatchObject([{ isLossy, untilMs: expect.any(Number) }]);
});

test("a restart is a gap, finds only true differences, and never stores or restores a Secret's values", async () => {
  const { recording, finish, send, changes, log, start, gaps } = await createWorld();
  const annotations = {
    "kubectl.kubernetes.io/last-applied-configuration": '{"stringData":{"a":"swordfish"}}',
    copy: "swordfish",
    earlier: "marlin",
    packed: `${"H4sI".repeat(70)}tarpon`,
  };
  await send("POST", secrets, { metadata: { name: "s", annotations }, stringData: { a: "swordfish", b: "marlin" } });
  await send("POST", maps, { metadata: { name: "replaced" } });
  await start();
  await send("PATCH", `${secrets}/s`, { stringData: { b: "tarpon" } });
  const [edit] = await changes();
  await finish(recording.stop());
  await send("DELETE", `${maps}/replaced`);
  await send("POST", maps, { metadata: { name: "replaced" } });
  await start();
  expect(await log()).toEqual([
    "kubectl-edit (inferred): secret/s changed data.b",
    "(during a gap): configmap/replaced deleted",
    "(during a gap): configmap/replaced created",
  ]);
  expect(gaps()).toMatchObject([{ reason: "the recorder was not running", isLossy: true, resources: [] }]);
  const found = recording.history().get<UndoPlan>("undoplans", { revision: (await changes()).at(-1)?.revision });
  expect((await finish(found)).conflicts).toMatchObject([{ message: expect.stringContaining("may be older") }]);
  const stored = await everythingIn(recording);
  expect(stored).toContain('"kind":"Secret"');
  for (const value of ["swordfish", "marlin", "tarpon"])
    expect([stored.includes(value), stored.includes(btoa(value))]).toEqual([false, false]);
  const plan = await finish(
    recording.history().get<UndoPlan>("undoplans", { revision: edit?.revision, showSecrets: true }),
  );
  expect([plan.steps, plan.conflicts]).toMatchObject([
    [],
    [{ message: "its values were not recorded", isForceable: false }],
  ]);
});

test("short values, labels, earlier values and the private keys of other kinds are not recorded", async () => {
  const { recording, finish, send, changes, start } = await createWorld();
  const pem = (body: string) => `-----BEGIN RSA PRIVATE KEY-----\n${body}\n-----END RSA PRIVATE KEY-----\n`;
  const metadata = { name: "s", labels: { copy: "swordfish", app: "shop" }, annotations: { url: "db://u:q7z@h" } };
  await send("POST", secrets, { metadata, stringData: { a: "swordfish", b: "q7z", c: "marlin" } });
  await send("POST", maps, {
    metadata: { name: "tls" },
    data: { plain: `cert\n${pem("tarpon")}`, packed: btoa(pem("wahoo")) },
  });
  await start();
  await send("PATCH", `${secrets}/s`, { metadata: { annotations: { was: "marlin" } }, stringData: { c: "new" } });
  await send("PATCH", `${maps}/tls`, { data: { plain: `cert\n${pem("bonito")}` } });
  const [, edit] = await changes();
  expect(edit).toMatchObject({ object: "configmap/tls", did: expect.stringContaining("data.plain") });
  const stored = await everythingIn(recording);
  expect(stored).toContain('"app":"shop"');
  for (const value of ["swordfish", "q7z", "marlin", "tarpon", "bonito", btoa(pem("wahoo"))])
    expect(stored).not.toContain(value);
  const plan = await finish(recording.history().get<UndoPlan>("undoplans", { revision: edit?.revision }));
  expect([plan.steps, plan.conflicts]).toMatchObject([[], [{ message: "its values were not recorded" }]]);
});

test("an excluded resource is not read, also in a later run without the flag, and a mistyped name is an error", async () => {
  const { recording, finish, send, start } = await createWorld();
  await send("POST", maps, { metadata: { name: "a" }, data: { key: "swordfish" } });
  await expect(start({ excluded: ["configmapz"] })).rejects.toThrow("the cluster has no resource configmapz");
  const unmatched: string[] = [];
  await start({
    excluded: ["ConfigMap", "*.apps", "routes.route.openshift.io"],
    onUnmatched: (names) => unmatched.push(...names),
  });
  expect(unmatched).toEqual(["routes.route.openshift.io"]);
  await finish(recording.stop());
  await start();
  expect(await everythingIn(recording)).not.toContain("swordfish");
  expect(recording.recorder.status.unrecorded).toEqual(
    expect.arrayContaining(["configmaps", "deployments.apps"].map((name) => ({ name, reason: "it is excluded" }))),
  );
  await finish(recording.stop());
  await start({ excluded: [] });
  expect(await everythingIn(recording)).toContain("swordfish");
});

test("resource versions above 2^53 are sent back exactly, so a resumed watch misses nothing", async () => {
  const { clock, recording, send, log, start } = await createWorld();
  // As a number, each of these versions would be rounded up to the next multiple of 256, which is in the future.
  const offset = 2n ** 60n - 127n;
  const inner = recording.http.handler;
  const shifted = (bytes: Uint8Array) =>
    utf8(text(bytes).replaceAll(/(?<="resourceVersion":")\d+/g, (version) => `${BigInt(version) + offset}`));
  recording.http.handler = (request, response) =>
    inner(
      {
        ...request,
        query: request.query.replace(/(?<=resourceVersion=)\d+/, (version) => `${BigInt(version) - offset}`),
      },
      Object.assign(Object.create(response) as typeof response, {
        write: (bytes: Uint8Array) => response.write(shifted(bytes)),
        end: (bytes?: Uint8Array) => response.end(bytes && shifted(bytes)),
      }),
    );
  await start();
  await send("POST", maps, { metadata: { name: "a" }, data: { x: "0" } });
  await clock.advance(3_000);
  recording.http.isDown = true;
  recording.http.cut();
  for (const x of ["1", "2"]) await send("PATCH", `${maps}/a`, { data: { x } });
  recording.http.isDown = false;
  await clock.advance(30_000);
  expect(await log()).toEqual([
    "kubectl-edit (inferred): configmap/a created",
    "kubectl-edit (inferred): configmap/a changed data.x from 0 to 1",
    "kubectl-edit (inferred): configmap/a changed data.x from 1 to 2",
  ]);
});

test("it stops when another cluster answers at the address", async () => {
  const { clock, cluster, recording, send, start } = await createWorld();
  await start();
  const other = await createTestServer(clock, [], undefined, {}, { entropy: cluster.server.world.entropy });
  await other.send({ method: "POST", path: maps, body: { metadata: { name: "foreign" } } });
  await send("POST", maps, { metadata: { name: "own" } });
  await clock.advance(2_000);
  const before = await recording.store.revision();
  recording.http.handler = handlerOf(other);
  recording.http.cut();
  await clock.advance(10_000);
  expect(recording.failures[0]).toMatchObject({ code: "record.other-cluster" });
  await expect(start()).rejects.toMatchObject({ code: "record.other-cluster" });
  expect(await recording.store.revision()).toBe(before);
});

test("with rights in one namespace, what it cannot read is not called missing; 429 is waited for", async () => {
  const { clock, recording, narrow, finish, send, grant, start } = await createWorld({
    commonName: "ada",
    organizations: [],
  });
  await grant("ada", "view");
  await send("POST", "/api/v1/namespaces/default/serviceaccounts", { metadata: { name: "default" } });
  const envFrom = [{ secretRef: { name: "unseen" } }, { configMapRef: { name: "absent" } }];
  const pods = "/api/v1/namespaces/default/pods";
  await send("POST", pods, {
    metadata: { name: "p" },
    spec: { nodeName: "n", containers: [{ name: "c", image: "i", envFrom }] },
  });
  const times: number[] = [];
  recording.http.intercept = (request) =>
    request.target.startsWith(`${pods}?watch`) && times.push(clock.monoMs()) === 1
      ? { code: 429, retryAfter: 40 }
      : narrow(request);
  await start({ fallbackNamespace: "default" });
  await clock.advance(45_000);
  expect((times[1] ?? 0) - (times[0] ?? 0)).toBeGreaterThanOrEqual(40_000);
  expect(recording.recorder.status.unrecorded.map(({ name }) => name)).toContain("secrets");
  const { waits } = await finish(
    recording.history().get<Explanation>("explanations", { object: "pod/p", namespace: "default" }),
  );
  expect(JSON.stringify(waits)).toContain("configmap/absent");
  expect(JSON.stringify(waits)).not.toContain("secret/unseen");
});

/** A line to the cluster on which the token `ada` or `bob` is that user. */
function withTokens(cluster: Parameters<typeof handlerOf>[0]): DirectHttp {
  return new DirectHttp(({ headers: { authorization = "", ...headers }, ...request }, response) => {
    const commonName = authorization.replace("Bearer ", "");
    const clientCertificate = ["ada", "bob"].includes(commonName) ? { commonName, organizations: [] } : undefined;
    return handlerOf(cluster)({ ...request, headers, clientCertificate }, response);
  }, cluster.server.world.clock);
}

test("a viewer reads no version from before their permission, also if a gap hides which came first", async () => {
  const { clock, cluster, recording, narrow, finish, send, changes, grant, start } = await createWorld();
  recording.http.intercept = (request) => (request.target.includes("/rbac.") ? undefined : narrow(request));
  const sharedWith = transportTo(withTokens(cluster), clock);
  const set = (name: string, x: string) => send("PATCH", `${maps}/${name}`, { data: { x } });
  const valuesFor = async (token: string): Promise<string> => {
    await clock.advance(15_000);
    const query = { object: "configmaps", patch: true, reverse: true };
    const all = await finish(Array.fromAsync(recording.history(token).items<Change>("changes", query)));
    return all.map(({ before, after }) => [before, after].map((one) => textAt(one, "data", "x")).join(">")).join(" ");
  };
  await send("POST", maps, { metadata: { name: "a" }, data: { x: "1" } });
  await start({ sharedWith });
  await set("a", "2");
  await grant("ada", "view");
  await set("a", "3");
  expect(await valuesFor("ada")).toBe("2>3");
  await recording.stop();
  await set("a", "4");
  await grant("bob", "view");
  await start({ sharedWith });
  await changes();
  await clock.advance(10_000);
  await set("a", "5");
  expect(await valuesFor("ada")).toBe("2>3 3>4 4>5");
  expect(await valuesFor("bob")).toBe("4>5");
  await send("POST", bindings, {
    metadata: { name: "past" },
    roleRef: { kind: "ClusterRole", name: "cluster-admin" },
    subjects: [{ kind: "User", name: "bob" }],
  });
  expect(await valuesFor("bob")).toBe("1>2 2>3 3>4 4>5");
});

test("a viewer reads what the cluster allows them now, and nothing while it cannot be asked", async () => {
  const { clock, cluster, send, log, grant, start } = await createWorld();
  const byToken = withTokens(cluster);
  await grant("ada", "view");
  await start({ sharedWith: transportTo(byToken, clock) });
  await send("POST", maps, { metadata: { name: "ours" }, data: { x: "1" } });
  await send("POST", secrets, { metadata: { name: "secret" } });
  await send("POST", "/api/v1/namespaces/kube-system/configmaps", { metadata: { name: "theirs" } });
  expect(await log("ada")).toEqual(["kubectl-edit (inferred): configmap/ours created"]);
  await expect(log("stranger")).rejects.toMatchObject({ status: 401 });
  byToken.isDown = true;
  await clock.advance(10_000);
  await expect(log("ada")).rejects.toThrow("your permissions cannot be checked");
  byToken.isDown = false;
  await send("DELETE", `${bindings}/ada`);
  expect(await log("ada")).toEqual([]);
});

test("an undo writes to the cluster, is recorded as its user's command, and is rolled back if a step fails", async () => {
  const { clock, cluster, recording, finish, send, changes, start } = await createWorld();
  await start();
  for (const name of ["a", "b"]) await send("POST", maps, { metadata: { name }, data: { x: "1" } });
  const to = (await changes()).at(-1)?.revision;
  for (const name of ["a", "b"]) await send("PATCH", `${maps}/${name}`, { data: { x: "2" } });
  await changes();
  const line = new DirectHttp(handlerOf(cluster), clock, admin);
  const [history, toCluster] = [recording.history(), transportTo(line, clock)];
  const router = new RecordingRouter(history.api, (request) => toCluster.request(request));
  const undo = async (session: string) => {
    const headersOf = (why: string) => ({
      "keelson-command": "keelson undo",
      "keelson-session": session,
      "keelson-why": why,
    });
    const planOf = (query: Record<string, string | number | undefined>) => history.get<UndoPlan>("undoplans", query);
    return applyUndo(
      {
        command: "keelson undo",
        clientFor: (why) => ({
          sleep: async () => undefined,
          send: (method, target, body) =>
            router
              .request({
                method,
                target,
                headers: { ...headersOf(why), "content-type": "application/json" },
                ...(body && { body: new TextEncoder().encode(JSON.stringify(body)) }),
              })
              .then(readResponse),
        }),
        latestRevision: async () => (await history.get<{ revision: number }>("revisions/now")).revision,
        changes: (since, until) => history.items<Change>("changes", { since, until, reverse: true, all: true }),
        planOf: (revision) => planOf({ revision }),
        unrecordedWrites: () => router.unrecordedWrites,
      },
      await planOf({ object: "namespace/default", to }),
      false,
    );
  };
  const values = () =>
    Promise.all(["a", "b"].map(async (name) => textAt(await send("GET", `${maps}/${name}`), "data", "x")));
  line.intercept = ({ method, target }) =>
    method === "PUT" && /\/b\?(?!.*dryRun)/.test(target) ? { code: 500 } : undefined;
  expect(await finish(undo("first"))).toMatchObject({ ok: false, message: expect.stringContaining("were taken back") });
  expect(await values()).toEqual(["2", "2"]);
  line.intercept = () => undefined;
  expect(await finish(undo("second"))).toMatchObject({ ok: true, revision: expect.any(Number) });
  expect(await values()).toEqual(["1", "1"]);
  expect((await changes()).at(-1)).toMatchObject({
    who: "admin (keelson)",
    because: expect.stringContaining("undo of"),
  });
});

test("a custom resource is followed from its definition's creation to its deletion", async () => {
  const { clock, cluster, recording, narrow, send, log, start, gaps } = await createWorld();
  recording.http.intercept = (request) =>
    /example\.com|apiextensions/.test(request.target) ? undefined : narrow(request);
  await start();
  await define(cluster, definitionOf("widgets", [{}]));
  await clock.advance(5_000);
  const widget = { apiVersion: "example.com/v1", kind: "Widget", metadata: { name: "blue" }, spec: { size: 1 } };
  await send("POST", "/apis/example.com/v1/namespaces/default/widgets", widget);
  await send("DELETE", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/widgets.example.com");
  for (let pass = 0; pass < 2; pass++) await reconcileDefinitions(cluster.server);
  await clock.advance(15_000);
  expect((await log()).filter((line) => line.includes("/blue"))).toEqual([
    "kubectl-edit (inferred): widgets.example.com/blue created",
    "system:kube-controller-manager (inferred): widgets.example.com/blue deleted",
  ]);
  expect(gaps()).toEqual([]);
});
