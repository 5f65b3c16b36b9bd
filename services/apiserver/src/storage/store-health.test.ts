// Tests that the server notices within three seconds that the store stopped responding, and that it recovered.
import { AppError } from "@keelson/base";
import { createScope } from "@keelson/process";
import { createVirtualClock } from "@keelson/sim";
import { expect, test } from "vitest";
import { StoreHealth } from "./store-health.ts";

test("silence and failures count, and end", async () => {
  const clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  const scope = createScope("test", { clock, onFailure: (_path, error) => expect.fail(String(error)) });
  let revision: () => Promise<number> = async () => 7;
  const health = new StoreHealth();
  scope.run("follow", () => health.follow({ revision: () => revision() }, clock, scope));
  await clock.advance(5_000);
  expect(health.answers).toBe(true);
  revision = () => new Promise(() => undefined);
  await clock.advance(3_000);
  expect(health.answers).toBe(false);
  revision = async () => 7;
  await clock.advance(3_000);
  expect(health.answers).toBe(true);
  revision = () => Promise.reject(new AppError("store.unavailable", "no leader"));
  await clock.advance(1_000);
  expect(health.answers).toBe(false);
  await scope.stop();
});
