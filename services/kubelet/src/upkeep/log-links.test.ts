// Tests that the links in /var/log/containers follow the node's containers.
import type { RuntimeContainer } from "@keelson/pods";
import { createScope } from "@keelson/process";
import { createMemoryMachine, createVirtualClock, silentTelemetry } from "@keelson/sim";
import { expect, test } from "vitest";
import { keepLogLinks } from "./log-links.ts";

const run = (attempt: number) => ({ id: `id${attempt}`, name: "web", attempt, phase: "running" }) as RuntimeContainer;

test("a container has a link for as long as it exists, and other links stay", async () => {
  const clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  const scope = createScope("test", { clock, onFailure: () => undefined });
  const { files } = createMemoryMachine();
  let containers = [run(0)];
  const pods = () => [{ uid: "u", namespace: "shop", name: "p", sandboxes: [], containers }];
  const options = { files, logger: silentTelemetry.logger, logRoot: "/var/log/pods", pods };
  scope.run("links", (own) => keepLogLinks(options, own));
  await clock.advance(100);
  expect(await files.readLink("/var/log/containers/p_shop_web-id0.log")).toBe("/var/log/pods/shop_p_u/web/0.log");
  await files.link("/var/log/containers/other.log", "/elsewhere");
  containers = [run(1)];
  await clock.advance(1_000);
  expect(await files.list("/var/log/containers")).toEqual(["other.log", "p_shop_web-id1.log"]);
  await scope.stop();
});

test("a link that cannot be removed does not keep others from being made", async () => {
  const clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  const scope = createScope("test", { clock, onFailure: () => undefined });
  const files = { ...createMemoryMachine().files, remove: () => Promise.reject(new Error("immutable")) };
  let containers = [run(0)];
  const pods = () => [{ uid: "u", namespace: "shop", name: "p", sandboxes: [], containers }];
  scope.run("links", (own) =>
    keepLogLinks({ files, logger: silentTelemetry.logger, logRoot: "/var/log/pods", pods }, own),
  );
  await clock.advance(100);
  containers = [run(1)];
  await clock.advance(1_000);
  expect(await files.list("/var/log/containers")).toEqual(["p_shop_web-id0.log", "p_shop_web-id1.log"]);
  await scope.stop();
});
