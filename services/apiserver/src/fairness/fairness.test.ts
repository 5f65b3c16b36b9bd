// Tests API Priority and Fairness on a running server: a flood from one client does not delay heartbeats or leader
// election, queues for seats and is rejected when the queues are full; and the status of schemas and levels.
import { resourceAttributes } from "@keelson/rest";
import { createVirtualClock } from "@keelson/sim";
import { beforeEach, expect, it } from "vitest";
import { createTestServer, type TestAnswer, type TestServer } from "../testing/test-server.ts";
import { reconcileOnce } from "./conditions.ts";
import type { Seat } from "./fairness.ts";

const flows = "/apis/flowcontrol.apiserver.k8s.io/v1";
const maps = "/api/v1/namespaces/default/configmaps";
const eve = { commonName: "eve", organizations: [] };
const node = { commonName: "system:node:n1", organizations: ["system:nodes"] };
const leases = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases";

let clock: ReturnType<typeof createVirtualClock>;
let test: TestServer;
beforeEach(async () => {
  clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  test = await createTestServer(clock, ["--max-requests-inflight=10", "--max-mutating-requests-inflight=10"]);
  await reconcileOnce(test.server);
});

it("a flood of one client delays neither heartbeats nor elections, and is refused once its queues are full", async () => {
  const lease = { metadata: { name: "n1" }, spec: { holderIdentity: "n1" } };
  const created = await test.send({ method: "POST", path: leases, body: lease, user: node });
  const roleRef = { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "view" };
  const binding = { metadata: { name: "eve" }, roleRef, subjects: [{ kind: "User", name: "eve" }] };
  await test.send({ method: "POST", path: "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", body: binding });
  // Reads block on the cache, which does not receive this write.
  test.lag();
  await test.send({ method: "POST", path: maps, body: { metadata: { name: "m" } } });
  const answers: TestAnswer[] = [];
  const flood = Array.from({ length: 400 }, async () => answers.push(await test.send({ path: maps, user: eve })));
  await clock.advance(10);
  const refused = answers.filter(({ code }) => code === 429);
  expect(refused.length).toBeGreaterThan(50);
  expect(refused[0]?.headers["retry-after"]).toBe("1");
  const beat = await test.send({ method: "PUT", path: `${leases}/n1`, body: created.json(), user: node });
  expect(beat.code).toBe(200);
  const elect = { metadata: { name: "kube-scheduler" }, spec: { holderIdentity: "s" } };
  const path = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases";
  const scheduler = { commonName: "system:kube-scheduler", organizations: [] };
  expect((await test.send({ method: "POST", path, body: elect, user: scheduler })).code).toBe(201);
  test.catchUp();
  await clock.advance(5_000);
  await Promise.all(flood);
  expect([...new Set(answers.map(({ code }) => code))].sort((a, b) => a - b)).toEqual([200, 429]);
});

it("who finds no seat waits for one, and not for ever", async () => {
  const user = { name: "eve", uid: "", groups: ["system:authenticated"], extra: {} };
  const asked = resourceAttributes({ user, verb: "get", resource: "pods", namespace: "a" });
  const seats: (Seat | undefined)[] = [];
  let asking = 0;
  const enter = async (): Promise<void> => {
    asking++;
    seats.push(await test.server.fairness.enter({ asked, list: undefined }));
  };
  while (seats.length === asking && asking < 30) {
    void enter();
    await clock.advance(1);
  }
  const [seated] = seats;
  expect(seats.length).toBe(asking - 1);
  seated?.leave();
  await clock.advance(1);
  expect(seats.length).toBe(asking);
  expect(seats.at(-1)).toBeDefined();
  void enter();
  await clock.advance(14_000);
  expect(seats.length).toBe(asking - 1);
  await clock.advance(2_000);
  expect(seats.length).toBe(asking);
  expect(seats.at(-1)).toBeUndefined();
  // A disconnected client is removed from the queue.
  const leaving: (() => void)[] = [];
  const gone = test.server.fairness.enter({
    asked,
    list: undefined,
    onGone: (callback) => void leaving.push(callback),
  });
  await clock.advance(1);
  for (const leave of leaving) leave();
  expect(await gone).toBeUndefined();
});

it("answers name their flow, and schemas whether their level exists", async () => {
  type Stored = { readonly metadata: { readonly uid: string }; readonly status: object };
  const object = async (path: string): Promise<Stored> =>
    (await test.send({ path: `${flows}/${path}` })).json() as Stored;
  const answer = await test.send({ path: "/version", user: eve });
  expect(answer.headers["x-kubernetes-pf-flowschema-uid"]).toBe(
    (await object("flowschemas/global-default")).metadata.uid,
  );
  expect(answer.headers["x-kubernetes-pf-prioritylevel-uid"]).toBe(
    (await object("prioritylevelconfigurations/global-default")).metadata.uid,
  );
  const rules = [
    {
      subjects: [{ kind: "User", user: { name: "eve" } }],
      nonResourceRules: [{ verbs: ["*"], nonResourceURLs: ["*"] }],
    },
  ];
  const spec = { priorityLevelConfiguration: { name: "own" }, matchingPrecedence: 10, rules };
  const made = await test.send({
    method: "POST",
    path: `${flows}/flowschemas`,
    body: { metadata: { name: "x" }, spec },
  });
  expect(made.code, made.text()).toBe(201);
  await reconcileOnce(test.server);
  expect((await object("flowschemas/x")).status).toMatchObject({
    conditions: [{ type: "Dangling", status: "True", reason: "NotFound" }],
  });
  // The schema is ignored until its priority level exists.
  const before = await test.send({ path: "/version", user: eve });
  expect(before.headers).toEqual({ ...answer.headers, "audit-id": before.headers["audit-id"] });
  const limited = { nominalConcurrencyShares: 1, limitResponse: { type: "Reject" } };
  const level = { metadata: { name: "own" }, spec: { type: "Limited", limited } };
  await test.send({ method: "POST", path: `${flows}/prioritylevelconfigurations`, body: level });
  await reconcileOnce(test.server);
  const schema = await object("flowschemas/x");
  expect(schema.status).toMatchObject({ conditions: [{ type: "Dangling", status: "False", reason: "Found" }] });
  const after = await test.send({ path: "/version", user: eve });
  expect(after.headers["x-kubernetes-pf-flowschema-uid"]).toBe(schema.metadata.uid);
});

it("a request keeps its seat after its client's timeout, for as long as its work goes on", async () => {
  const roleRef = { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "view" };
  const binding = { metadata: { name: "eve" }, roleRef, subjects: [{ kind: "User", name: "eve" }] };
  await test.send({ method: "POST", path: "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", body: binding });
  test.lag();
  await test.send({ method: "POST", path: maps, body: { metadata: { name: "m" } } });
  const sendImpatient = async (path: string): Promise<number> => {
    const answer = test.send({ path: `${path}?timeout=10ms`, user: eve });
    await clock.advance(20);
    return (await answer).code;
  };
  expect(await sendImpatient("/version")).toBe(200);
  for (let seats = 0; seats < 20; seats++) expect(await sendImpatient(maps)).toBe(504);
  expect(await sendImpatient("/version")).toBe(504);
  test.catchUp();
  await clock.advance(5_000);
  expect(await sendImpatient("/version")).toBe(200);
});
