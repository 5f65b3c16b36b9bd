// Proves that a lost node is confirmed at once, whatever questions about an earlier one are under way.
import type { Node } from "@keelson/api";
import { AppError, utf8 } from "@keelson/base";
import type { HttpClient } from "@keelson/ports";
import { createScope } from "@keelson/process";
import { createVirtualClock } from "@keelson/sim";
import { expect, onTestFinished, test } from "vitest";
import { witnessPauseMs, witnessTimeoutMs } from "./limits.ts";
import { Witnesses } from "./witnesses.ts";

const nodes: Node[] = ["a", "b", "c", "d"].map((name) => ({
  metadata: { name },
  status: { addresses: [{ type: "InternalIP", address: name }], conditions: [{ type: "Ready", status: "True" }] },
}));

/** The witnesses of node "a". Every other node misses those in `lost`, which do not answer. */
function start() {
  const clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  const scope = createScope("test", { clock, onFailure: (_where, error) => expect.fail(String(error)) });
  onTestFinished(async () => void (await Promise.all([scope.stop(), clock.advance(witnessTimeoutMs)])));
  const seen = { lost: new Set<string>(), asked: [] as string[], confirmed: [] as string[] };
  const ask = async (name: string, timeoutMs: number) => {
    seen.asked.push(name);
    if (!seen.lost.has(name)) return { body: [utf8([...seen.lost].join("\n"))], cancel: () => undefined };
    await new Promise<void>((resolve) => clock.after(timeoutMs, resolve));
    throw new AppError("http.timeout", "no answer");
  };
  const origin = (url: string) => ({
    request: ({ timeoutMs }: { timeoutMs: number }) => ask(new URL(url).hostname, timeoutMs),
    close: () => undefined,
  });
  const witnesses = new Witnesses({
    clock,
    http: { origin } as unknown as HttpClient,
    nodes: { list: () => nodes, get: (name) => nodes.find(({ metadata }) => metadata.name === name) },
    nodeName: "a",
    healthPort: 10_256,
    onConfirmed: (names) => (seen.confirmed = [...names]),
  });
  const round = (unreachable: string[], ms = 1) => {
    witnesses.update({ unreachable, suspects: [] }, scope);
    return clock.advance(ms);
  };
  return { seen, round };
}

test("a node that only this one misses is not confirmed, and the witnesses are asked again after a pause", async () => {
  const { seen, round } = start();
  await round(["b"]);
  await round(["b"], witnessPauseMs);
  expect(seen.asked.toSorted()).toEqual(["c", "d"]);
  expect(seen.confirmed).toEqual([]);

  seen.lost.add("b");
  await round(["b"]);
  expect(seen.confirmed).toEqual(["b"]);
});

test("a second lost node does not wait for the pause", async () => {
  const { seen, round } = start();
  seen.lost.add("b");
  await round(["b"]);

  seen.lost.add("c");
  await round(["b", "c"]);
  expect(seen.confirmed).toEqual(["b", "c"]);
});

test("an open question to a lost witness neither delays its confirmation nor undoes it", async () => {
  const { seen, round } = start();
  seen.lost.add("b").add("c");
  await round(["b"]);
  expect(seen.confirmed).toEqual([]);

  await round(["b", "c"]);
  expect(seen.confirmed).toEqual(["b", "c"]);
  await round(["b", "c"], witnessTimeoutMs);
  expect(seen.confirmed).toEqual(["b", "c"]);
});
