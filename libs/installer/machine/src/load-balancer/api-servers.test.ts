// Proves when an API server is marked down: immediately when it is unreachable, later when it is only slow, and never
// when the others are slow or unreachable too.
import { EventEmitter } from "node:events";
import type { Relayed } from "@keelson/supervisor";
import { expect, onTestFinished, test, vi } from "vitest";
import { ApiServers } from "./api-servers.ts";
import type { AskHealth, Health } from "./ask-api-server.ts";

/** The first server answers with `answers`, then with the last of them again; the others always with `others`. */
function serversThat(answers: readonly Health[], others: Health, othersMs = 0) {
  let asked = 0;
  const ask: AskHealth = async ({ host }) => {
    if (host === "10.0.0.1") return answers[Math.min(asked++, answers.length - 1)] ?? "gone";
    await new Promise((resolve) => setTimeout(resolve, othersMs));
    return others;
  };
  const say = vi.fn<(text: string) => void>();
  const servers = new ApiServers({ ask, own: "10.0.0.1", say }, ["10.0.0.1:6443", "10.0.0.2:6443", "10.0.0.3:6443"]);
  const cut = vi.fn<() => void>();
  const sockets = { client: new EventEmitter(), upstream: new EventEmitter() };
  const [first] = servers.backends();
  first?.onConnection?.({ ...sockets, cut } as unknown as Relayed);
  first?.onRefusal?.();
  return { cut, say, first, asked: () => asked };
}

test("who is gone is left at once", async () => {
  const { cut, say, first, asked } = serversThat(["gone"], "ready");
  await vi.waitFor(() => expect(cut).toHaveBeenCalled());
  expect([asked(), first?.healthy()]).toEqual([1, false]);
  expect(say).toHaveBeenCalledExactlyOnceWith(expect.stringContaining("10.0.0.1:6443 cannot be reached"));
});

test("failover does not wait for a third server that hangs", async () => {
  const hangs = new Promise<Health>(() => {});
  const answers: Record<string, Health | Promise<Health>> = {
    "10.0.0.1": "gone",
    "10.0.0.2": hangs,
    "10.0.0.3": "ready",
  };
  const addresses = Object.keys(answers).map((host) => `${host}:6443`);
  const ask: AskHealth = async ({ host }) => answers[host] ?? "gone";
  const [first] = new ApiServers({ ask, own: "10.0.0.9", say: () => undefined }, addresses).backends();
  first?.onRefusal?.();
  await vi.waitFor(() => expect(first?.healthy()).toBe(false));
});

test("who lags keeps its connections until it was asked three times", async () => {
  const late = serversThat(["unwell", "unwell", "ready"], "ready");
  const lost = serversThat(["unwell"], "ready");
  await vi.waitFor(() => expect(lost.cut).toHaveBeenCalled(), 5_000);
  expect([lost.asked(), late.asked()]).toEqual([3, 3]);
  expect(late.cut).not.toHaveBeenCalled();
  expect(lost.say).toHaveBeenCalledExactlyOnceWith(expect.stringContaining("has failed 3 health checks in a row"));
  expect([lost.first?.healthy(), late.first?.healthy()]).toEqual([false, true]);
});

test("a server that passes its checks late keeps its connections, until it stops passing them", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  let isWorking = true;
  const ask: AskHealth = async ({ host }, onLateReady) => {
    if (host !== "10.0.0.1") return "ready";
    if (isWorking) setTimeout(() => onLateReady?.(), 2_000);
    await new Promise((resolve) => setTimeout(resolve, 1_000));
    return "unwell";
  };
  const [first] = new ApiServers({ ask, own: "10.0.0.1", say: () => undefined }, [
    "10.0.0.1:6443",
    "10.0.0.2:6443",
  ]).backends();
  const cut = vi.fn<() => void>();
  first?.onConnection?.({ client: new EventEmitter(), upstream: new EventEmitter(), cut } as unknown as Relayed);
  first?.onRefusal?.();
  await vi.advanceTimersByTimeAsync(30_000);
  expect([first?.healthy(), cut.mock.calls.length]).toEqual([false, 0]);
  isWorking = false;
  await vi.advanceTimersByTimeAsync(10_000);
  expect(cut).toHaveBeenCalled();
});

test("who lags is not left for others that lag", async () => {
  const { cut, asked } = serversThat(["unwell"], "ready", 300);
  await new Promise((resolve) => setTimeout(resolve, 400));
  expect([asked(), cut.mock.calls.length]).toEqual([1, 0]);
});

test.each(["gone", "unwell"] as const)("no server is marked down while no other responds: %s", async (health) => {
  const { cut, first } = serversThat([health], "unwell");
  await new Promise((resolve) => setTimeout(resolve, 50));
  expect(cut).not.toHaveBeenCalled();
  expect(first?.healthy()).toBe(true);
});

/** Only 10.0.0.1 and 10.0.0.2 exist. */
function serversOnFakeTime() {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const ask = vi.fn<AskHealth>(async ({ host }) => (["10.0.0.1", "10.0.0.2"].includes(host) ? "ready" : "gone"));
  return { ask, servers: new ApiServers({ ask, own: "10.0.0.9", say: () => undefined }, ["10.0.0.1:6443"]) };
}

test("a remembered server is healthy only once it has passed a health check", async () => {
  const { servers } = serversOnFakeTime();
  const health = () => servers.backends().map(({ healthy }) => healthy());
  servers.addUnconfirmed("10.0.0.2:6443");
  servers.addUnconfirmed("10.0.0.3:6443");
  expect(health()).toEqual([true, false, false]);
  await vi.advanceTimersByTimeAsync(10);
  expect(health()).toEqual([true, true, false]);
});

test("a server that is down is probed once a second, and no longer when it has left the list", async () => {
  const { ask, servers } = serversOnFakeTime();
  servers.addUnconfirmed("10.0.0.3:6443");
  for (let refusals = 0; refusals < 5; refusals++) {
    await vi.advanceTimersByTimeAsync(10);
    servers.backends()[1]?.onRefusal?.();
  }
  ask.mockClear();
  await vi.advanceTimersByTimeAsync(10_500);
  expect(ask).toHaveBeenCalledTimes(10);
  servers.set(["10.0.0.1:6443"]);
  await vi.advanceTimersByTimeAsync(10_000);
  expect(ask).toHaveBeenCalledTimes(10);
});

test("checks back off while a healthy server has nothing to say, and a new request is checked as early as ever", async () => {
  const { ask, servers } = serversOnFakeTime();
  const sockets = { client: new EventEmitter(), upstream: new EventEmitter() };
  servers.backends()[0]?.onConnection?.({ ...sockets, cut: () => {} } as unknown as Relayed);
  sockets.client.emit("data");
  await vi.advanceTimersByTimeAsync(30_000);
  expect(ask).toHaveBeenCalledTimes(10);
  sockets.client.emit("data");
  await vi.advanceTimersByTimeAsync(350);
  expect(ask).toHaveBeenCalledTimes(11);
});

test("the loss of the last server is known although its connections stay open, and so is its return", async () => {
  const { ask, servers } = serversOnFakeTime();
  const sockets = { client: new EventEmitter(), upstream: new EventEmitter() };
  const cut = vi.fn<() => void>();
  servers.backends()[0]?.onConnection?.({ ...sockets, cut } as unknown as Relayed);
  ask.mockResolvedValue("gone");
  sockets.client.emit("data");
  await vi.advanceTimersByTimeAsync(1_000);
  expect([servers.isCutOff, cut.mock.calls.length]).toEqual([true, 0]);
  ask.mockResolvedValue("ready");
  await vi.advanceTimersByTimeAsync(1_000);
  expect(servers.isCutOff).toBe(false);
});
