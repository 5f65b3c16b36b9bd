// Tests that a level always gets its own seats, that a flooding flow waits behind the others, and that lent seats are
// returned.
import { fnv32Text } from "@keelson/base";
import { type Attributes, resourceAttributes, type UserInfo } from "@keelson/rest";
import { expect, it } from "vitest";
import { defaultFlowSchemas, defaultPriorityLevels } from "./defaults.ts";
import { Dispatcher, type Ticket } from "./dispatcher.ts";
import { type Level, levelOf, seatsOfLevels } from "./level.ts";
import { dealHand } from "./queues.ts";
import { flowOf, schemaMatches, schemaOf } from "./schema.ts";
import { seatsFor } from "./seats.ts";

const levels = defaultPriorityLevels.map(levelOf);
const schemas = defaultFlowSchemas.map(schemaOf).sort((a, b) => a.precedence - b.precedence);

function chosen(name: string, groups: readonly string[], asked: Partial<Attributes>): string {
  const user: UserInfo = { name, uid: "", groups: [...groups, "system:authenticated"], extra: {} };
  const attributes = resourceAttributes({ user, verb: "list", resource: "pods", ...asked });
  const schema = schemas.find((candidate) => schemaMatches(candidate, attributes));
  return schema === undefined ? "" : `${schema.name} ${schema.level} ${flowOf(schema, attributes).split("\n")[1]}`;
}

it("the default schemas put heartbeats and elections apart from everything else", () => {
  const lease = { verb: "update", group: "coordination.k8s.io", resource: "leases", namespace: "kube-node-lease" };
  expect(chosen("system:node:n1", ["system:nodes"], lease)).toBe("system-node-high node-high system:node:n1");
  expect(chosen("system:node:n1", ["system:nodes"], {})).toBe("system-nodes system system:node:n1");
  expect(chosen("system:kube-scheduler", [], lease)).toBe(
    "system-leader-election leader-election system:kube-scheduler",
  );
  expect(chosen("system:kube-scheduler", [], { namespace: "a" })).toBe("kube-scheduler workload-high a");
  const account = "system:serviceaccount:kube-system:x";
  expect(chosen(account, ["system:serviceaccounts"], {})).toBe("kube-system-service-accounts workload-high ");
  expect(chosen("system:serviceaccount:a:x", ["system:serviceaccounts"], {})).toBe(
    "service-accounts workload-low system:serviceaccount:a:x",
  );
  expect(chosen("eve", [], {})).toBe("global-default global-default eve");
  expect(chosen("eve", [], { isResource: false, verb: "get", path: "/livez" })).toBe("probes exempt ");
  expect(chosen("admin", ["system:masters"], {})).toBe("exempt exempt ");
});

it("seats are shared as upstream shares them", () => {
  const seats = seatsOfLevels(levels, 600);
  expect(seats.get("workload-low")).toEqual({ nominal: 245, own: 24, max: 600 });
  expect(seats.get("leader-election")).toEqual({ nominal: 25, own: 25, max: 600 });
  expect(seats.get("exempt")?.nominal).toBe(0);
  expect(
    [undefined, 0, 99, 250, 100_000].map((stored) => seatsFor(stored === undefined ? undefined : { stored, limit: 0 })),
  ).toEqual([1, 1, 1, 3, 10]);
  expect(seatsFor({ stored: 100_000, limit: 500 })).toBe(5);
});

const level = (name: string, more: Partial<Level> = {}): Level => ({
  name,
  uid: "",
  isExempt: false,
  shares: 10,
  lendablePercent: 0,
  borrowingLimitPercent: undefined,
  queuing: { queues: 8, handSize: 2, queueLengthLimit: 5 },
  ...more,
});
const ticket = (of: string, flow: string, seats = 1): Ticket => ({ level: of, flow, seats });

it("a flood fills its own queues, and others of its level are served between its requests", () => {
  const dispatcher = new Dispatcher(1, [level("all")]);
  const first = ticket("all", "flood");
  expect(dispatcher.ask(first)).toBe("running");
  const outcomes = Array.from({ length: 20 }, () => dispatcher.ask(ticket("all", "flood")));
  expect(outcomes.filter((outcome) => outcome === "waiting")).toHaveLength(10);
  expect(outcomes.at(-1)).toBe("queue-full");
  expect(dispatcher.ask(ticket("all", "quiet"))).toBe("waiting");
  let running: Ticket | undefined = first;
  const order: string[] = [];
  while (running !== undefined) {
    [running] = dispatcher.finish(running);
    if (running !== undefined) order.push(running.flow);
  }
  expect(order).toHaveLength(11);
  expect(order.indexOf("quiet")).toBeLessThan(3);
});

it("idle seats are lent, the owner's own are not, and what was lent comes back first", () => {
  const lender = level("lender", { lendablePercent: 50 });
  const dispatcher = new Dispatcher(20, [lender, level("busy")]);
  const running = Array.from({ length: 15 }, () => ticket("busy", "b"));
  expect(running.map((one) => dispatcher.ask(one))).not.toContain("waiting");
  expect(dispatcher.ask(ticket("busy", "b"))).toBe("waiting");
  const own = Array.from({ length: 6 }, () => dispatcher.ask(ticket("lender", "l")));
  expect(own).toEqual(["running", "running", "running", "running", "running", "waiting"]);
  const [freed] = running;
  if (freed === undefined) throw new Error("busy has requests");
  expect(dispatcher.finish(freed).map(({ flow }) => flow)).toEqual(["l"]);
});

it("exempt requests never wait, and a level without queues refuses", () => {
  const dispatcher = new Dispatcher(1, [level("exempt", { isExempt: true }), level("reject", { queuing: undefined })]);
  const outcomes = (of: string): string[] => Array.from({ length: 3 }, () => dispatcher.ask(ticket(of, "f", 5)));
  expect(outcomes("exempt")).toEqual(["running", "running", "running"]);
  expect(outcomes("reject")).toEqual(["running", "concurrency-limit", "concurrency-limit"]);
});

it("levels may change while requests run and wait", () => {
  const dispatcher = new Dispatcher(1, [level("a"), level("b")]);
  const [running, waiting] = [ticket("a", "f"), ticket("a", "f")];
  expect([dispatcher.ask(running), dispatcher.ask(waiting)]).toEqual(["running", "waiting"]);
  expect(dispatcher.configure([level("a", { shares: 20 }), level("b")])).toEqual([waiting]);
  expect(dispatcher.ask(waiting)).toBe("waiting");
  expect(dispatcher.finish(running)).toEqual([waiting]);
  expect(dispatcher.configure([level("b")])).toEqual([]);
  expect(dispatcher.finish(waiting)).toEqual([]);
  expect(dispatcher.counts()).toEqual([{ level: "b", executing: 0, waiting: 0, inUse: 0, nominal: 1 }]);
});

it("a hand has different queues, the same for the same flow", () => {
  for (const flow of ["a", "b", "alice", "bob", ""]) {
    const hand = dealHand(fnv32Text(flow), 128, 6);
    expect(new Set(hand).size).toBe(6);
    expect(hand.every((queue) => queue >= 0 && queue < 128)).toBe(true);
    expect(dealHand(fnv32Text(flow), 128, 6)).toEqual(hand);
  }
  expect(dealHand(fnv32Text("alice"), 128, 6)).not.toEqual(dealHand(fnv32Text("bob"), 128, 6));
  expect(dealHand(1, 3, 8)).toEqual([0, 1, 2]);
});
