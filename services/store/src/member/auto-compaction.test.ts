// Proves that history is kept as long as the flags say and no longer than a minute more, also over restarts; only the
// leader compacts; failures are tried again soon. One revision is written per minute.
import { revision, utf8 } from "@keelson/base";
import type { Logger, OwnedScope } from "@keelson/ports";
import { createVirtualClock, MemoryStorage } from "@keelson/sim";
import { mvccpb } from "@keelson/wire";
import { describe, expect, it } from "vitest";
import { createScope } from "@keelson/process";
import { runAutoCompaction, type AutoCompactionPolicy } from "./auto-compaction.ts";

const minuteMs = 60_000;
const logger: Logger = { log: () => undefined, with: () => logger };

/** One member that can be restarted. */
class Member {
  readonly clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  readonly storage = new MemoryStorage();
  readonly flags = { leads: true, fails: false };
  readonly failed: number[] = [];
  compacted = 0;
  holds: number[] = [];
  #revision = 1;
  #scope: OwnedScope | undefined;
  /** The wall clock against the monotonic one. */
  #aheadMs = 0;

  constructor() {
    const write = (): void => {
      this.#revision++;
      this.clock.after(minuteMs, write);
    };
    this.clock.after(minuteMs, write);
  }

  start(policy: AutoCompactionPolicy): void {
    const { clock, flags } = this;
    const wallMs = (): number => clock.wallMs() + this.#aheadMs;
    const scope = createScope("test", {
      clock,
      onFailure: (_path, error) => {
        throw error;
      },
    });
    this.#scope = scope;
    const revisionNow = (): number => this.#revision;
    const compactedNow = (): number => this.compacted;
    runAutoCompaction({
      scope,
      logger,
      clock: { ...clock, wallMs },
      storage: this.storage,
      state: {
        get revision() {
          return revision(revisionNow());
        },
        get compactedRevision() {
          return revision(compactedNow());
        },
        sweepPending: false,
        sizes: () => ({ totalBytes: 0, usedBytes: 0, liveBytes: 0, keys: 0 }),
        range: () => {
          const kvs = this.holds.map((held) =>
            mvccpb.KeyValue.encode({ value: utf8(JSON.stringify({ revision: held })) }),
          );
          return { ok: true, value: { kvs, more: false, count: kvs.length, lastKey: undefined } };
        },
      },
      policy,
      leads: () => flags.leads,
      proposer: {
        propose: async ({ compaction }) => {
          await Promise.resolve();
          if (flags.fails) {
            this.failed.push(clock.monoMs() / minuteMs);
            throw new Error("no leader");
          }
          this.compacted = (compaction as { revision: number }).revision;
          return {} as never;
        },
      },
    });
  }

  async stop(): Promise<void> {
    await this.#scope?.stop();
  }

  /** The machine is off: only the wall clock goes on. */
  away(minutes: number): void {
    this.#aheadMs += minutes * minuteMs;
  }

  async pass(minutes: number): Promise<void> {
    await this.clock.advance(minutes * minuteMs);
  }

  /** Minutes since the oldest state that can be read was the newest. */
  get historyMinutes(): number {
    return this.#revision - this.compacted;
  }
}

describe("periodic", () => {
  it("keeps what was written within the retention, and at most a minute more", async () => {
    const member = new Member();
    member.start({ mode: "periodic", retentionMs: 30 * minuteMs });
    await member.pass(30);
    expect(member.compacted).toBe(0);
    for (let minute = 31; minute < 60; minute++) {
      await member.pass(1);
      expect(member.historyMinutes).toBeGreaterThanOrEqual(30);
      expect(member.historyMinutes).toBeLessThanOrEqual(31);
    }
    await member.stop();
  });

  it("keeps a held revision beyond the retention, until the hold is removed", async () => {
    const member = new Member();
    member.start({ mode: "periodic", retentionMs: 30 * minuteMs });
    await member.pass(45);
    member.holds = [2, 20, 40]; // the first has been compacted already, and holds nothing
    await member.pass(60);
    expect(member.compacted).toBe(20);
    member.holds = [];
    await member.pass(2);
    expect(member.historyMinutes).toBeLessThanOrEqual(31);
    await member.stop();
  });

  it("counts on over restarts, and the time between two lives", async () => {
    const member = new Member();
    const policy = { mode: "periodic", retentionMs: 180 * minuteMs } as const;
    for (let day = 0; day < 3; day++) {
      member.start(policy);
      await member.pass(60);
      await member.stop();
      member.away(120);
    }
    // Of three days of three hours, with one hour of work each, the last is left.
    member.start(policy);
    await member.pass(1);
    expect(member.historyMinutes).toBeGreaterThanOrEqual(60);
    expect(member.historyMinutes).toBeLessThanOrEqual(62);
    await member.stop();
  });

  it("takes a wall clock that went back for no time", async () => {
    const member = new Member();
    const policy = { mode: "periodic", retentionMs: 60 * minuteMs } as const;
    member.start(policy);
    await member.pass(50);
    await member.stop();
    member.away(-100_000);
    member.start(policy);
    await member.pass(30);
    expect(member.compacted).toBe(0);
    await member.pass(40);
    expect(member.historyMinutes).toBeLessThanOrEqual(71);
    await member.stop();
  });

  it("tries again at the next look after a failure, and leaves it to the leader", async () => {
    const member = new Member();
    member.start({ mode: "periodic", retentionMs: 30 * minuteMs });
    await member.pass(60);
    member.flags.fails = true;
    const before = member.compacted;
    await member.pass(3);
    expect(member.compacted).toBe(before);
    expect(member.failed.length).toBeGreaterThanOrEqual(3);
    member.flags.fails = false;
    await member.pass(1);
    expect(member.historyMinutes).toBeLessThanOrEqual(31);
    member.flags.leads = false;
    const stood = member.compacted;
    await member.pass(120);
    expect(member.compacted).toBe(stood);
    await member.stop();
  });
});

describe("by revisions", () => {
  it("keeps the number given, every five minutes", async () => {
    const member = new Member();
    member.start({ mode: "revision", revisions: 7 });
    await member.pass(16);
    expect(member.compacted).toBe(8);
    await member.stop();
  });
});
