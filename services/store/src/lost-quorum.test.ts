// Proves that a member without a leader logs the duration, the unreachable members and what to do, after a delay and
// then periodically.
import type { RaftStatus } from "@keelson/replication";
import { createScope } from "@keelson/process";
import { createVirtualClock } from "@keelson/sim";
import { expect, test } from "vitest";
import { leaderlessFirstMs, leaderlessNextMs } from "./limits.ts";
import { logLostQuorum } from "./lost-quorum.ts";

const member = (id: bigint) => ({
  id,
  name: `m${id}`,
  peerUrls: [`http://m${id}:1`],
  clientUrls: [],
  isLearner: false,
});

test("a lost quorum is explained", async () => {
  const clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  const scope = createScope("store", { clock, onFailure: () => undefined });
  const lines: { readonly message: string; readonly [field: string]: unknown }[] = [];
  const logger = {
    log: (_level: string, message: string, fields: object = {}) => void lines.push({ message, ...fields }),
    with: () => logger,
  };
  let leader: bigint | undefined = 1n;
  let changed = (): void => undefined;
  const group = {
    status: () => ({ leader, memberId: 1n, members: [member(1n), member(2n), member(3n)] }) as unknown as RaftStatus,
    onStatus: (callback: (status: RaftStatus) => void) => {
      changed = () => callback(group.status());
      return () => undefined;
    },
  };
  const here = new Set<bigint>();
  logLostQuorum({ group, reaches: (id) => here.has(id), clock, scope, logger });
  const becomes = (next: bigint | undefined): void => {
    leader = next;
    changed();
  };

  becomes(undefined);
  await clock.advance(leaderlessFirstMs - 1);
  becomes(2n);
  expect(lines).toEqual([]); // an election is no news

  becomes(undefined);
  await clock.advance(leaderlessFirstMs);
  expect(lines).toHaveLength(1);
  expect(lines[0]).toMatchObject({ forMs: leaderlessFirstMs, members: 3, away: ["m2 http://m2:1", "m3 http://m3:1"] });
  expect(lines[0]?.["do"]).toContain("--force-new-cluster");
  here.add(2n);
  await clock.advance(leaderlessNextMs);
  expect(lines[1]?.["do"]).toContain("one-way");
  becomes(2n);
  expect(lines.at(-1)).toMatchObject({
    message: "there is a leader again",
    forMs: leaderlessFirstMs + leaderlessNextMs,
  });
  await clock.advance(2 * leaderlessNextMs);
  expect(lines).toHaveLength(3);
  await scope.stop();
});
