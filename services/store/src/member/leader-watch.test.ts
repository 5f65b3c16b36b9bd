// Proves that `hasleader` calls do not notice a leader change, but fail after three election timeouts without a leader.
import { messageOf } from "@keelson/base";
import { createVirtualClock } from "@keelson/sim";
import { beforeEach, expect, test } from "vitest";
import type { RaftStatus } from "@keelson/replication";
import { createScope } from "@keelson/process";
import { LeaderWatch } from "./leader-watch.ts";

const settled = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const electionMs = 1_000;
const noLeader = "etcdserver: no leader";

let leader: bigint | undefined;
let told: () => void;
let clock: ReturnType<typeof createVirtualClock>;
let scope: ReturnType<typeof createScope>;
let watch: LeaderWatch;

beforeEach(() => {
  leader = 1n;
  clock = createVirtualClock(settled);
  scope = createScope("store", { clock, onFailure: () => undefined });
  const onStatus = (callback: (status: RaftStatus) => void): (() => void) => {
    told = () => callback({ leader } as never);
    return () => undefined;
  };
  const group = {
    onStatus,
    get leader() {
      return leader;
    },
  };
  watch = new LeaderWatch({ group, clock, scope, electionMs });
});

function becomes(next: bigint | undefined): void {
  leader = next;
  told();
}

/** What becomes of a call that requires a leader now. */
async function outcome(): Promise<string> {
  try {
    await watch.awaited();
    return "served";
  } catch (error) {
    return messageOf(error);
  }
}

test("a call that comes while a leader is elected waits for it", async () => {
  expect(watch.awaited()).toBeUndefined();
  becomes(undefined);
  const waiting = outcome();
  await clock.advance(50);
  becomes(2n);
  expect(await waiting).toBe("served");
  expect(watch.awaited()).toBeUndefined();
});

test("without a leader for three election timeouts everything that requires one ends", async () => {
  const ended: unknown[] = [];
  watch.depend((error) => ended.push(error));
  becomes(undefined);
  const waiting = outcome();
  await clock.advance(3 * electionMs - 1);
  expect(ended).toEqual([]);
  await clock.advance(1);
  expect(ended).toHaveLength(1);
  expect(await waiting).toBe(noLeader);
  expect(await outcome()).toBe(noLeader);
  becomes(3n);
  becomes(undefined);
  const next = outcome();
  becomes(3n);
  expect(await next).toBe("served");
});

test("a member that stops keeps nobody waiting", async () => {
  becomes(undefined);
  const waiting = outcome();
  await scope.stop();
  expect(await waiting).toBe(noLeader);
});
