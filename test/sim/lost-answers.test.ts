// Tests that a controller creates nothing twice when the response to a create is lost: neither when the create took
// effect and the cache is stale, nor when it takes effect during the retry.
import { resources, type ReplicationController } from "@keelson/api";
import { AppError } from "@keelson/base";
import { replicationController } from "@keelson/controllers";
import { expect, it } from "vitest";
import { createWorld } from "./workload-world.ts";

const two: ReplicationController = {
  apiVersion: "v1",
  kind: "ReplicationController",
  metadata: { name: "two", namespace: "default" },
  spec: {
    replicas: 2,
    selector: { app: "two" },
    template: { metadata: { labels: { app: "two" } }, spec: { containers: [{ name: "c", image: "a" }] } },
  },
};

/**
 * What the controller did when its first create got no response, took effect `lateMs` later, and its cache was frozen
 * for `blindMs`.
 */
async function eventsAfter({ lateMs, blindMs }: { lateMs: number; blindMs: number }): Promise<readonly string[]> {
  const { api, clock, events, failures, pods } = await createWorld([replicationController]);
  api.lost = (verb, type) => {
    if (verb !== "create" || type.resource !== "pods") return undefined;
    api.lost = undefined;
    const isCut = (asked: string): boolean => asked === "watch" || asked === "list";
    api.fault = (asked, { resource }) =>
      resource === "pods" && isCut(asked) ? new AppError("net.unreachable", "cut") : undefined;
    api.cutWatches();
    clock.after(blindMs, () => (api.fault = undefined));
    return lateMs;
  };
  await api.create(resources.replicationcontrollers, two);
  await clock.advance(30_000);
  expect(failures).toEqual([]);
  expect(await pods()).toHaveLength(2);
  return events.map((event) => event.replace(/:.*/, ""));
}

it("a creation that took effect unseen is found under its name, and waited for", async () => {
  // It got no response for the first pod, and creates the second once its cache shows the first.
  expect(await eventsAfter({ lateMs: 0, blindMs: 1_000 })).toEqual(["SuccessfulCreate"]);
});

it("a creation that takes effect late meets its next attempt under the same name", async () => {
  expect(await eventsAfter({ lateMs: 2_000, blindMs: 0 })).toEqual(["SuccessfulCreate", "SuccessfulCreate"]);
});
