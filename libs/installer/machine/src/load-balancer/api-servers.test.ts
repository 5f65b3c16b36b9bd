// Proves when an API server is marked down: immediately when it is unreachable, later when it is only slow, and never
// when the others are slow or unreachable too.
import { EventEmitter } from "node:events";
import type { Relayed } from "@keelson/supervisor";
import { expect, test, vi } from "vitest";
import { ApiServers } from "./api-servers.ts";
import type { Health } from "./ask-api-server.ts";

/** The first server answers with `answers`, then with the last of them again; the others always with `others`. */
function serversThat(answers: readonly Health[], others: Health, othersMs = 0) {
  let asked = 0;
  const servers = new ApiServers(
    async ({ host }) => {
      if (host === "10.0.0.1") return answers[Math.min(asked++, answers.length - 1)] ?? "gone";
      await new Promise((resolve) => setTimeout(resolve, othersMs));
      return others;
    },
    "10.0.0.1",
    ["10.0.0.1:6443", "10.0.0.2:6443", "10.0.0.3:6443"],
  );
  const cut = vi.fn<() => void>();
  const sockets = { client: new EventEmitter(), upstream: new EventEmitter() };
  const [first] = servers.backends();
  first?.onConnection?.({ ...sockets, cut } as unknown as Relayed);
  first?.onRefusal?.();
  return { cut, first, asked: () => asked };
}

test("who is gone is left at once", async () => {
  const { cut, first, asked } = serversThat(["gone"], "ready");
  await vi.waitFor(() => expect(cut).toHaveBeenCalled());
  expect([asked(), first?.healthy()]).toEqual([1, false]);
});

test("who lags keeps its connections until it was asked three times", async () => {
  const late = serversThat(["unwell", "unwell", "ready"], "ready");
  const lost = serversThat(["unwell"], "ready");
  await vi.waitFor(() => expect(lost.cut).toHaveBeenCalled(), 5_000);
  expect([lost.asked(), late.asked()]).toEqual([3, 3]);
  expect(late.cut).not.toHaveBeenCalled();
  expect([lost.first?.healthy(), late.first?.healthy()]).toEqual([false, true]);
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
