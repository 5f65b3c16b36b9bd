// Proves that each fault gives the operator only answers that Kubernetes can give.
import { PassThrough } from "node:stream";
import { setImmediate as turn } from "node:timers/promises";
import { must, text, utf8 } from "@keelson/base";
import type { HttpClientResponse, HttpResponse } from "@keelson/ports";
import { parseQuery, parseRequestInfo } from "@keelson/rest";
import { expect, test } from "vitest";
import { parseFault, type ReadFault } from "../faults/fault.ts";
import { Injector } from "./injector.ts";

const pods = "/api/v1/namespaces/default/pods";

function responseOf(status: number, body = new PassThrough()): HttpClientResponse {
  return { status, headers: { "content-type": "application/json" }, body, cancel: () => undefined };
}

/** An injector in step 1, and all that happens at the API server and to the operator's process. */
function world(faultText: string) {
  const fault = must(parseFault(faultText), "a fault");
  const happened: string[] = [];
  const injector = new Injector([fault], {
    kill: async () => void happened.push("kill"),
    touch: async () => happened.push("touch") > 0,
    onDisturbance: () => undefined,
  });
  injector.beginStep(1);
  const infoOf = (method: string, path: string, query: string) =>
    must(parseRequestInfo(method, path, parseQuery(query)), "a request");
  /** Resolves with the status that the operator gets. */
  const send = async (method: string, target: string, status = 200): Promise<number> => {
    const [path = "", query = ""] = target.split("?");
    const forward = async (changed?: URLSearchParams): Promise<HttpClientResponse> => {
      happened.push(`${method} ${changed?.toString() ?? query}`.trim());
      return responseOf(status);
    };
    const answer = await injector.answer({
      info: infoOf(method, path, query),
      query: new URLSearchParams(query),
      body: utf8("{}"),
      forward,
    });
    return "code" in answer ? answer.code : answer.status;
  };
  const watch = (path: string) => {
    const [upstream, got] = [new PassThrough(), [] as string[]];
    const response = {
      write: (bytes: Uint8Array) => got.push(text(bytes).trim()) > 0,
      end: () => got.push("end"),
      onClose: () => undefined,
    };
    void injector.relayWatch(
      infoOf("GET", path, "watch=true"),
      responseOf(200, upstream),
      response as unknown as HttpResponse,
    );
    return { got, emit: (events: string) => turn(upstream.write(events)), close: () => turn(upstream.end()) };
  };
  return { injector, fault: fault as ReadFault, happened, send, watch };
}

test("a kill follows the nth write that succeeded, in its step only, and once", async () => {
  const { injector, happened, send } = world("kill:2:create:pods:2");
  await send("POST", pods);
  injector.beginStep(2);
  await send("POST", pods, 409);
  await send("POST", `${pods}?dryRun=All`);
  for (let count = 0; count < 3; count++) await send("POST", pods);
  expect(happened).toEqual(["POST", "POST", "POST dryRun=All", "POST", "POST", "kill", "POST"]);
});

test.each([
  ["lost-response", [504, 200, 200], ["PUT", "GET", "GET"]],
  ["conflict", [200, 200, 200], ["touch", "PUT", "GET", "GET"]],
  ["store-leader-before", [500, 200, 200], ["GET", "GET"]],
  ["store-leader-during", [500, 500, 200], ["PUT", "GET"]],
  ["store-leader-after", [200, 500, 200], ["PUT", "GET"]],
])("%s, followed by two reads", async (kind, statuses, atServer) => {
  const { injector, happened, send } = world(`${kind}:1:update:pods:1`);
  expect([await send("PUT", `${pods}/a`), await send("GET", pods), await send("GET", pods)]).toEqual(statuses);
  expect(happened).toEqual(atServer);
  expect(injector.injected.size).toBe(1);
});

test("without a store leader, the watch cache still answers, and Leases are spared", async () => {
  const { send } = world("store-leader-after:1:create:pods:1");
  await send("POST", pods);
  expect(await send("GET", `${pods}?resourceVersion=0`)).toBe(200);
  expect(await send("GET", `${pods}?watch=true&resourceVersion=5`)).toBe(200);
  expect(await send("PUT", "/apis/coordination.k8s.io/v1/namespaces/default/leases/a")).toBe(200);
  expect(await send("DELETE", `${pods}/a`)).toBe(500);
});

test("only a list that accepts any state is stale", async () => {
  const { injector, fault, happened, send } = world("stale:1-1:pods");
  injector.beginStale(fault, 7);
  const fresh = [
    "",
    "resourceVersion=9",
    "resourceVersion=9&resourceVersionMatch=NotOlderThan",
    "watch=true&sendInitialEvents=true",
  ];
  for (const query of [...fresh, "resourceVersion=0&limit=500&labelSelector=a"]) await send("GET", `${pods}?${query}`);
  await send("GET", "/api/v1/secrets?resourceVersion=0");
  injector.end(fault, 20);
  await send("GET", `${pods}?resourceVersion=0`);
  expect(happened.map((line) => line.slice("GET ".length))).toEqual([
    ...fresh,
    "resourceVersion=7&labelSelector=a&resourceVersionMatch=Exact",
    "resourceVersion=0",
    "resourceVersion=0",
  ]);
});

test("a lagging watch gets every event in order, and only then its end; other resources do not lag", async () => {
  const { injector, fault, watch } = world("lag:1-1:pods");
  const [held, other] = [watch(pods), watch("/api/v1/secrets")];
  await held.emit("1\n2");
  injector.watches.hold(fault);
  await Promise.all([held.emit("\n3\n"), held.close(), other.emit("4\n")]);
  expect([held.got, other.got]).toEqual([["1"], ["4"]]);
  injector.end(fault, 20);
  expect(held.got).toEqual(["1", "2", "3", "end"]);
});

test("a watch skips only by ending, after which the missed revisions are gone", async () => {
  const { injector, fault, send, watch } = world("skip:1-1:all");
  const [behind, current] = [watch(pods), watch("/api/v1/secrets")];
  injector.watches.hold(fault);
  await behind.emit("1\n");
  injector.end(fault, 20);
  await behind.emit("2\n");
  expect([behind.got, current.got, injector.watches.isAwaitingRelist]).toEqual([["end"], [], true]);
  const statusOf = (query: string): Promise<number> => send("GET", `${pods}?${query}`);
  expect(await statusOf("watch=true&resourceVersion=19")).toBe(410);
  expect(await statusOf("resourceVersion=19&limit=500")).toBe(410);
  expect(await statusOf("resourceVersion=19")).toBe(200);
  expect(await statusOf("watch=true&resourceVersion=19&sendInitialEvents=true")).toBe(200);
  expect(await statusOf("watch=true&resourceVersion=20")).toBe(200);
  watch(pods);
  expect(injector.watches.isAwaitingRelist).toBe(false);
});
