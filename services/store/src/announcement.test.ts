// Proves when a member begins to serve clients: once the membership names its client URLs, at the latest after five
// seconds, and without delay when it is stopped.
import type { RaftGroup, RaftStatus } from "@keelson/replication";
import { createScope } from "@keelson/process";
import { createVirtualClock } from "@keelson/sim";
import { expect, test } from "vitest";
import { announced } from "./announcement.ts";

const url = "http://127.0.0.1:2379";
const settled = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

function start() {
  const clock = createVirtualClock(settled);
  const scope = createScope("store", { clock, onFailure: () => undefined });
  let clientUrls: readonly string[] = [];
  const callbacks = new Set<(status: RaftStatus) => void>();
  const status = (): RaftStatus =>
    ({ memberId: 1n, members: [{ id: 1n, name: "m1", peerUrls: [], clientUrls, isLearner: false }] }) as never;
  const group: Pick<RaftGroup, "status" | "onStatus"> = {
    status,
    onStatus: (callback) => {
      callbacks.add(callback);
      return () => callbacks.delete(callback);
    },
  };
  const state = { serves: false };
  void announced(group, [url], scope).then(() => (state.serves = true));
  const tell = (urls: readonly string[]): void => {
    clientUrls = urls;
    for (const callback of callbacks) callback(status());
  };
  return { clock, scope, callbacks, state, tell };
}

test("a member serves as soon as the membership names its client URLs", async () => {
  const { callbacks, state, tell } = start();
  tell(["http://127.0.0.1:1"]);
  await settled();
  expect(state.serves).toBe(false);
  tell([url]);
  await settled();
  expect(state.serves).toBe(true);
  expect(callbacks.size).toBe(0);
});

test("without a quorum it serves what it has after five seconds", async () => {
  const { clock, state } = start();
  await clock.advance(4_999);
  expect(state.serves).toBe(false);
  await clock.advance(1);
  expect(state.serves).toBe(true);
});

test("it does not keep a process that is stopped", async () => {
  const { scope, state } = start();
  await scope.stop();
  await settled();
  expect(state.serves).toBe(true);
});
