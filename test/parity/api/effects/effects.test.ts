// Proves that requests have the effects on our API server that they had on kube-apiserver, for the scenarios with rules of
// their own, and that everything either server offers is compared. `main.ts` replays all scenarios.
import { must } from "@keelson/base";
import { afterAll, expect, test } from "vitest";
import { startWebhook } from "../sequences/webhook.ts";
import { differencesOf, summarize, unlisted } from "./compare.ts";
import { uncompared } from "./coverage.ts";
import { notCompared } from "./differences.ts";
import { startKeelson } from "./keelson.ts";
import { readRecordings } from "./recording.ts";
import { prepareServer, runScenario, scenariosOf } from "./suite.ts";
import { readSurface, recordedSurface } from "./surface.ts";

const inCi = [
  "Pod",
  "Secret",
  "ServiceAccount",
  "Binding",
  "service-creates",
  "service-concurrent",
  "resumed-watch-quotas",
  "resumed-watch-addresses",
  "limit-range-container-max",
  "quota-usage",
  "quota-full",
  "quota-full-scopes",
];

const webhook = await startWebhook();
const server = await startKeelson();
await prepareServer(server, webhook);
afterAll(webhook.stop);
const upstream = recordedSurface();
const scenarios = scenariosOf(upstream);
const recordings = readRecordings(inCi);

test.each(inCi)("%s", { timeout: 300_000 }, async (name) => {
  const ours = await runScenario(name, must(scenarios.get(name), "the scenario exists"), { server, webhook });
  expect(ours.size).toBeGreaterThan(0);
  expect(summarize(unlisted(differencesOf(name, recordings.get(name) ?? new Map(), ours)), 2)).toEqual([]);
});

test("every resource, subresource, parameter and option is compared", { timeout: 300_000 }, async () => {
  const lines = uncompared(upstream, await readSurface(server));
  expect(lines.filter((line) => !notCompared.some(({ pattern }) => pattern.test(line)))).toEqual([]);
  expect(notCompared.filter(({ pattern }) => !lines.some((line) => pattern.test(line)))).toEqual([]);
});

test("a new parameter or subresource is noticed", () => {
  const operation = { method: "GET", path: "/{resource}/{name}", action: "get", parameters: [], fields: [] };
  const withNode = (changes: object) => new Map([["v1 nodes", [{ ...operation, ...changes }]]]);
  expect(uncompared(upstream, withNode({ parameters: ["new"] }))).toContain(
    "only ours: v1 nodes GET /{resource}/{name} ?new",
  );
  expect(() => uncompared(withNode({ parameters: ["new"] }), new Map())).toThrow("the parameter new");
  expect(() => uncompared(withNode({ path: "/{resource}/{name}/new" }), new Map())).toThrow("the subresource new");
});
