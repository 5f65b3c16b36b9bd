// Proves the retry test against a model of etcd's Go client: one with other endpoints is sent away, and one without is
// served and never sent away, whatever its link, its pauses and its cancelled calls.
import { createPrng, type Prng } from "@keelson/base";
import { describe, expect, test } from "vitest";
import { RetryTest, type Treatment } from "./retry-test.ts";

type Client = {
  readonly endpoints: number;
  readonly callEveryMs: number;
  /** The delay of each message. Messages stay in order. */
  readonly delayMs?: () => number;
  /** Whether the client's process stands still at this time. */
  readonly isPaused?: (nowMs: number) => boolean;
  /** Whether it cancels a refused call instead of retrying it. */
  readonly cancels?: () => boolean;
  /** How many different requests it makes. Default: each is unique. */
  readonly requests?: number;
};

type Message = { readonly dueMs: number; readonly call: number | "ping" };

const backoffMs = 27;

/** Runs a client against the test, in steps of 1 ms, until a call is served or it is sent away. */
function run(client: Client, prng: Prng): { readonly verdict: Treatment; readonly afterMs: number } {
  const toClient: Message[] = [];
  const toServer: Message[] = [];
  const retries: Message[] = [];
  let nowMs = 0;
  const send = (queue: Message[], call: Message["call"]): void =>
    void queue.push({ dueMs: nowMs + (client.delayMs?.() ?? 1), call });
  const due = function* (queue: Message[]): Generator<Message["call"]> {
    for (let next = queue[0]; next !== undefined && next.dueMs <= nowMs; next = queue[0]) {
      queue.shift();
      yield next.call;
    }
  };
  const balance = (call: Message["call"]): void => {
    if (prng.below(client.endpoints) === 0) send(toServer, call);
  };
  const retryTest = new RetryTest(() => send(toClient, "ping"));
  for (; nowMs < 60_000; nowMs++) {
    if (client.isPaused?.(nowMs) !== true) {
      // After a pause, pongs and new calls overtake the retries.
      for (const call of due(toClient)) {
        if (call === "ping") send(toServer, call);
        else if (client.cancels?.() !== true) retries.push({ dueMs: nowMs + backoffMs, call });
      }
      if (nowMs % client.callEveryMs === 0) balance((nowMs / client.callEveryMs) % (client.requests ?? Infinity));
      for (const call of due(retries)) balance(call);
    }
    for (const call of due(toServer)) {
      if (call === "ping") {
        retryTest.pong(nowMs);
        continue;
      }
      const verdict = retryTest.treat({ fingerprint: () => call, timeoutMs: undefined }, nowMs);
      if (verdict !== "refuse") return { verdict, afterMs: nowMs };
      send(toClient, call);
    }
  }
  return { verdict: "refuse", afterMs: nowMs };
}

const seeds = Array.from({ length: 100 }, (_, seed) => seed);

describe("a client with one endpoint", () => {
  test.each([1, 15, 5_000])("that calls every %i ms is served within four steps", (callEveryMs) => {
    const { verdict, afterMs } = run({ endpoints: 1, callEveryMs }, createPrng("sole"));
    expect(verdict).toBe("serve");
    expect(afterMs).toBeLessThan(400);
  });

  test("is served on a slow link that stalls, although it pauses and cancels calls", () => {
    for (const seed of seeds) {
      const prng = createPrng(`${seed}`);
      const [baseMs, periodMs] = [prng.below(300), 50 + prng.below(1_000)];
      const pauseMs = prng.below(periodMs - 20);
      const client: Client = {
        endpoints: 1,
        callEveryMs: 1 + prng.below(20),
        delayMs: () => baseMs + (prng.chance(0.1) ? 400 : 0),
        isPaused: (nowMs) => nowMs % periodMs >= periodMs - pauseMs,
        cancels: () => prng.chance(0.05),
      };
      expect(run(client, prng).verdict, `seed ${seed}`).toBe("serve");
    }
  });
});

describe("a client with three endpoints", () => {
  test("is sent away, also if its retries land here at random", () => {
    const verdicts = seeds.map((seed) => run({ endpoints: 3, callEveryMs: 5 }, createPrng(`${seed}`)).verdict);
    expect(verdicts.filter((verdict) => verdict === "send-away").length).toBeGreaterThanOrEqual(98);
  });

  test("is served if all its requests are the same", () => {
    expect(run({ endpoints: 3, callEveryMs: 5, requests: 1 }, createPrng("same")).verdict).toBe("serve");
  });
});

test("a call that is about to time out is served", () => {
  const retryTest = new RetryTest(() => {});
  expect(retryTest.treat({ fingerprint: () => 1, timeoutMs: 5_000 }, 0)).toBe("refuse");
  expect(retryTest.treat({ fingerprint: () => 1, timeoutMs: 200 }, 4_800)).toBe("serve");
});
