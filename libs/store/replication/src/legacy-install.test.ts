// Proves in virtual time that a snapshot crosses a slow link, and that both ends give up on one that has stalled.
import type { RpcChannel } from "@keelson/ports";
import { createScope } from "@keelson/process";
import { createVirtualClock } from "@keelson/sim";
import { expect, test } from "vitest";
import { snapshotSendStallMs, snapshotStallMs, supersededSnapshotStallMs } from "./limits.ts";
import { sendInstall } from "./legacy-install.ts";
import { withStallTimeout } from "./snapshot-header.ts";

const clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
const scope = createScope("test", { clock, onFailure: (path) => expect.fail(path) });

/** Sends chunks of 1 MiB over a link of this speed. Resolves with the outcome, and when messages and other calls arrived. */
async function transfer(mebibytes: number, bytesPerMs: number) {
  const messages = [clock.monoMs()];
  const calls = [clock.monoMs()];
  const ended = Promise.withResolvers<boolean>();
  let queuedBytes = 0;
  const stream = {
    send: ({ chunk }: { chunk?: Uint8Array }) => (queuedBytes = chunk?.length ?? 0) === 0,
    drained: async () => {
      await Promise.race([scope.sleep(queuedBytes / bytesPerMs), ended.promise]);
      messages.push(clock.monoMs());
    },
    end: () => ended.resolve(true),
    cancel: () => ended.resolve(false),
    responses: (async function* () {
      if (await ended.promise) yield {};
    })(),
  };
  const channel = { stream: () => stream, unary: async () => calls.push(clock.monoMs()) } as unknown as RpcChannel;
  const chunks = (async function* () {
    for (let i = 0; i < mebibytes; i++) yield new Uint8Array(1 << 20);
  })();
  let outcome = "";
  sendInstall(channel, { head: {}, chunks, scope }).then(
    () => (outcome = "sent"),
    () => (outcome = "failed"),
  );
  await clock.until(() => outcome !== "", 3 * snapshotSendStallMs);
  return { outcome, messages, calls };
}

function longestGap(times: readonly number[]): number {
  return Math.max(...times.map((ms, i) => (times[i + 1] ?? clock.monoMs()) - ms));
}

test("a transfer of over twenty minutes at 256 kbit/s is never silent for long, in either direction", async () => {
  const { outcome, messages, calls } = await transfer(40, 32);
  expect(outcome).toBe("sent");
  expect(longestGap(messages)).toBeLessThan(supersededSnapshotStallMs);
  expect(longestGap(calls)).toBeLessThan(6_000); // the keepalive interval of a gRPC connection
});

test("the sender gives up on a receiver that takes nothing", async () => {
  expect((await transfer(1, 0.001)).outcome).toBe("failed");
});

test.each([
  { isSuperseded: false, waitMs: snapshotStallMs },
  { isSuperseded: true, waitMs: supersededSnapshotStallMs },
])(
  "the receiver waits $waitMs ms for a silent sender (superseded: $isSuperseded)",
  async ({ isSuperseded, waitMs }) => {
    const silent = { [Symbol.asyncIterator]: () => ({ next: () => new Promise<never>(() => undefined) }) };
    let hasFailed = false;
    withStallTimeout(silent, { clock, isSuperseded: () => isSuperseded })
      .next()
      .catch(() => (hasFailed = true));
    await clock.advance(waitMs - 1);
    expect(hasFailed).toBe(false);
    await clock.advance(2);
    expect(hasFailed).toBe(true);
  },
);
