// Fails each request of a plan in turn. The verdict follows from the scenario alone, so it cannot get better if a failure that
// passes leaves the scenario as it is, and one that lasts is an error.
import { setImmediate } from "node:timers/promises";
import { AppError } from "@keelson/base";
import { type ApiResponse, readResponse } from "@keelson/control";
import type { HttpClientRequest } from "@keelson/ports";
import { createVirtualClock } from "@keelson/sim";
import { expect, test } from "vitest";
import { responseOf } from "../../testing/responses.ts";
import type { Change } from "../change.ts";
import { scenarioOf } from "../plan.ts";
import type { Send } from "./requests.ts";
import * as make from "../../testing/mod.ts";

const release = [make.claim("data", "disk"), make.deployment("web", 1), make.manifest("example.com/v1 Widget", "blue")];
const cluster = await make.startMemoryCluster([
  make.node("a", "east"),
  make.definition("Widget"),
  make.manifest("v1 Secret", "login"),
  ...release,
]);
const idOf = ({ method, target }: HttpClientRequest): string => `${method} ${target}`;

/** Lets the pauses between attempts pass at once. */
async function read(change: Change, send: Send) {
  const clock = createVirtualClock(() => setImmediate());
  let isOver = false;
  const outcome = scenarioOf(change, { send, clock })
    .then(
      (scenario) => ({ ...scenario, snapshot: { ...scenario.snapshot, takenMs: 0 } }),
      (error: unknown) => (error instanceof AppError ? "an error" : Promise.reject(error)),
    )
    .finally(() => (isOver = true));
  await clock.until(() => isOver, 3_600_000);
  return outcome;
}

/** A request that an earlier change has failed is not failed again. Most are the same lists. */
const covered = new Set<string>();

test.for<readonly [string, Change]>([
  ["an uninstall", make.changeOf({ delete: release }, release)],
  ["an upgrade", make.changeOf({ apply: [make.deployment("web", 1, make.readingKey("login", "key"))] }, release)],
  ["a drain", { kind: "drain", node: "a" }],
])("no failed request changes the plan of %s", { timeout: 120_000 }, async ([, change]) => {
  const responses = new Map<string, ApiResponse>();
  const recorded: Send = async (request) => {
    const response = responses.get(idOf(request)) ?? (await readResponse(await cluster.send(request)));
    responses.set(idOf(request), response);
    return responseOf(response.code, response.body);
  };
  await scenarioOf(change, { send: recorded, clock: cluster.clock });
  const expected = await read(change, recorded);
  expect(expected).toHaveProperty("writes");

  const codes = [502, 429, 500, 503, 504];
  for (const code of codes) {
    const failed = new Set<string>();
    const failingOnce: Send = async (request) => {
      if (failed.has(idOf(request))) return recorded(request);
      failed.add(idOf(request));
      return responseOf(code, { message: "try again" });
    };
    expect(await read(change, failingOnce), `${code}`).toEqual(expected);
  }

  const lasting = [502, 500, 503, 401];
  // A plan goes on without an aggregated API that it does not write to.
  const ids = [...responses.keys()].filter((id) => !covered.has(id) && !id.includes("/metrics.k8s.io/"));
  expect(ids.length).toBeGreaterThan(0);
  for (const [at, id] of ids.entries()) {
    covered.add(id);
    const outcome = await read(change, async (request) =>
      idOf(request) === id ? responseOf(lasting[at % lasting.length] ?? 502, { message: "down" }) : recorded(request),
    );
    expect.soft(outcome === "an error", id).toBe(true);
  }
});

test("a cluster beyond the limit gets no plan", async () => {
  await expect(scenarioOf({ kind: "drain", node: "a" }, { ...cluster, objectsMax: 3 })).rejects.toMatchObject({
    code: "plan.too-large",
  });
});
