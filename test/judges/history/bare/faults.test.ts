// Proves that `keelson why` fails safe: whichever request fails, and whichever limit is reached, it gives no all-clear.
import { get, type IncomingMessage } from "node:http";
import { text } from "node:stream/consumers";
import { createNodeClock } from "@keelson/adapters/node";
import { AppError, utf8 } from "@keelson/base";
import type { StoredObject } from "@keelson/history";
import { examine, type Question, type Report } from "@keelson/why/examine";
import { afterAll, expect, test } from "vitest";
import * as limits from "../../../../libs/history/why/src/examine/limits.ts";
import type { Access } from "../../../../libs/history/why/src/examine/requests.ts";
import { type Reply, startBareCluster } from "./bare-cluster.ts";
import { application, lackingKey, minutesAgo, stored, surroundings } from "./objects.ts";

const namespaceOf = (namespace: string): readonly StoredObject[] => [
  stored("v1 Namespace", namespace),
  stored("v1 ServiceAccount", "default", { metadata: { namespace } }),
];
const readyPod = (name: string): StoredObject =>
  stored("v1 Pod", name, {
    metadata: { namespace: "crowd" },
    spec: { nodeName: "node-1", containers: [{ name: "app", image: "app:1" }] },
    status: { phase: "Running", conditions: [{ type: "Ready", status: "True" }] },
  });
const ingress = stored("networking.k8s.io/v1 Ingress", "site", { metadata: { namespace: "edge" } });

// Each namespace has one problem, which shows in another source: objects, a log, and an Event.
const cluster = await startBareCluster([
  ...surroundings(),
  ...["edge", "crowd"].flatMap(namespaceOf),
  stored("v1 Secret", "db", { type: "Opaque" }),
  ...lackingKey("web"),
  ...application("ledger", { namespace: "bank" }),
  { ...ingress, ref: { ...ingress.ref, resource: "ingresses" } },
  stored("v1 Event", "site.1", {
    metadata: { namespace: "edge" },
    involvedObject: { name: "site", uid: "Ingress-site" },
    ...{ type: "Warning", reason: "FailedBuild", message: "no subnet", count: 9, lastTimestamp: minutesAgo(0) },
  }),
  ...Array.from({ length: limits.clusterLogsMax + 6 }, (_, index) => readyPod(`idle-${index}`)),
  readyPod("ledger"),
]);
afterAll(() => cluster[Symbol.asyncDispose]());
cluster.intercept = (target) =>
  /ledger.*\/log\?/.test(target)
    ? { status: 200, body: "FATAL: sorry, too many clients already\n".repeat(3) }
    : undefined;

/** The server's replies. They are kept, because the tests ask the same some hundred times. */
const replies = new Map<string, Reply>();

async function replyTo(target: string, accept: string): Promise<Reply> {
  const known = replies.get(accept + target);
  if (known !== undefined) return known;
  // Kept replies never yield to the event loop, so a pooled connection could have timed out unnoticed.
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    get(cluster.url + target, { headers: { accept }, agent: false }, resolve).on("error", reject);
  });
  const reply = { status: response.statusCode ?? 0, body: await text(response) };
  replies.set(accept + target, reply);
  return reply;
}

type Fault = (reply: Reply, target: string) => Reply;

function reportWith(question: Question, fault: Fault, clock = createNodeClock()): Promise<Report> {
  const request: Access["api"]["request"] = async ({ target, headers }) => {
    const { status, body } = fault(await replyTo(target, headers?.["accept"] ?? "*/*"), target);
    const own = { "content-type": "application/json" };
    return { status, headers: own, body: ReadableStream.from([utf8(body)]), cancel: () => undefined };
  };
  return examine({ api: { request }, clock }, question, { readsLogs: true });
}

const faults: Readonly<Record<string, Fault>> = {
  403: () => ({ status: 403, body: "{}" }),
  "a lost connection": () => {
    throw new AppError("api.unreachable", "connection reset");
  },
  // With the status 200, any text would be a log.
  "a proxy's answer": (_, target) => ({ status: target.includes("/log?") ? 400 : 200, body: "{}" }),
  // For a get, 404 would be the true answer about a missing object.
  "404 or 502": (_, target) => ({ status: target.includes("?") ? 404 : 502, body: "{}" }),
};

test.for<Question>([{ namespace: "bank" }, { namespace: "edge" }, { namespace: "shop", object: "service/web" }])(
  "%j is never healthy, whichever request fails",
  { timeout: 120_000 },
  async (question) => {
    const targets = new Set<string>();
    const whole = await reportWith(question, (reply, target) => {
      targets.add(target);
      return reply;
    });
    expect(whole.problems).toHaveLength(1);
    expect(targets.size).toBeGreaterThan(5);
    for (const failing of targets)
      for (const [name, fault] of Object.entries(faults)) {
        const outcome = await reportWith(question, (reply, target) =>
          target === failing ? fault(reply, target) : reply,
        ).then(
          ({ health, findings }) => (findings.some(({ reason }) => reason === "NotFound") ? "a false absence" : health),
          (error: unknown) => (error instanceof AppError ? "an error" : String(error)),
        );
        expect(["problems", "unknown", "an error"], `${name} for ${failing}`).toContain(outcome);
      }
  },
);

test("a log among many is read for its namespace, and those beyond the limit are named", async () => {
  const { problems } = await reportWith({ namespace: "crowd" }, (reply) => reply);
  expect(problems).toMatchObject([{ object: "pod/ledger", reason: "ConnectionsExhausted" }]);
  const { checkedText, skippedLogs } = await reportWith({ namespace: "" }, (reply) => reply);
  expect(checkedText).toMatch(/Skipped the logs of ready pod\/idle-\d+ in crowd and \d+ more/);
  expect(skippedLogs).toContainEqual(expect.objectContaining({ namespace: "crowd", name: "ledger" }));
});

const endless = JSON.stringify({ kind: "PodList", metadata: { continue: "more" }, items: [] });

test.for<readonly [string, RegExp, string]>([
  ["lie beyond", /\/log\?/, "a long line ".repeat(30_000)],
  ["there are more than", /\/pods\?/, endless],
])("a limit of size is not known: %s", async ([words, pattern, body]) => {
  const report = await reportWith({ namespace: "bank" }, (reply, target) =>
    pattern.test(target) ? { status: 200, body } : reply,
  );
  expect(report.health).toBe("unknown");
  expect(report.unknownTexts.join()).toContain(words);
});

test.for<readonly [string, RegExp]>([
  ["took more than", /\/pods\?/],
  ["took too long", /\/log\?/],
])("a limit of time is not known: %s", async ([words, slow]) => {
  const real = createNodeClock();
  let nowMs = 0;
  const delay: Fault = (reply, target) => {
    if (slow.test(target)) nowMs += limits.readingMsMax;
    return reply;
  };
  const report = await reportWith({ namespace: "crowd" }, delay, { ...real, monoMs: () => nowMs });
  expect(report.health).not.toBe("healthy");
  expect(report.unknownTexts.join()).toContain(words);
});
