// Disk faults of store members: full, slow, stalled, failing, and power loss.
import { readFileSync } from "node:fs";
import { type FileHandle, open, rm } from "node:fs/promises";
import { join } from "node:path";
import type { StoreScenario, StoreStage } from "../contract.ts";

const gapOfWrites = "longest time without an acknowledged write";
const mebibyte = 1024 * 1024;
const returnLimitMs = 45_000;
const endLimitMs = 3_000;

export const diskScenarios: readonly StoreScenario[] = [
  {
    name: "disk-full",
    needs: "root",
    starts: "store",
    store: { disks: { bytes: 512 * mebibyte, of: "first" } }, // many times what is written in a run
    fault: "the file system of one member (a small ext4 on a loop device) is full; later there is space again",
    invariant: "the others go on; the member comes back with all it had acknowledged",
    objectiveMs: 2_000,
    objective: gapOfWrites,
    seconds: 5,
    traffic: { padding: 20_000, mix: "writes", pauseMs: 25 },
    run: async (stage) => {
      const filler = join(stage.store.dataDir("store-1"), "filler");
      await stage.fault("store-1's disk is full", () => fill(filler));
      await stage.sleep(stage.seconds * 1_000);
      stage.note(
        stage.store.running("store-1")
          ? "store-1 still runs"
          : `store-1 ended: ${lastLine(stage.store.logFile("store-1"))}`,
      );
      await stage.heal("space again", () => rm(filler));
      await stage.store.ended("store-1", 1_000); // a write that began without space may still end it
      stage.store.start("store-1");
      await stage.store.ready(returnLimitMs, ["store-1"]);
      await stage.sleep(700);
    },
  },
  {
    name: "fsync-error",
    needs: "root",
    starts: "store",
    fault: "every sync of the leader's files fails with EIO",
    invariant: "it exits at once with an error, without retrying; after its restart it has all it acknowledged",
    objectiveMs: 1_500,
    objective: gapOfWrites,
    seconds: 8,
    run: async (stage) => {
      do await failSyncs(stage);
      while (stage.timeFor(3_500));
    },
  },
  {
    name: "disk-slow",
    needs: "root",
    starts: "store",
    fault: "every sync of the leader takes 300 ms",
    invariant: "no endless elections; writes continue under this leader or another",
    objectiveMs: 3_000,
    objective: gapOfWrites,
    seconds: 5,
    run: async (stage) => {
      const leader = await stage.store.leader();
      await stage.fault(`syncs of ${leader} take 300 ms`, () => slowSyncs(stage, leader, 300));
      await stage.sleep(stage.seconds * 1_000);
      await stage.heal("fast again", () => stage.store.syncs.stop());
      await stage.sleep(1_000);
    },
  },
  {
    name: "disk-stall",
    needs: "root",
    starts: "store",
    fault: "no sync of the leader returns for 5 s",
    invariant: "a leader that cannot write steps down and acknowledges nothing meanwhile",
    objectiveMs: 2_000,
    objective: gapOfWrites,
    seconds: 6,
    run: async (stage) => {
      const leader = await stage.store.leader();
      await stage.fault(`syncs of ${leader} hang`, () => slowSyncs(stage, leader, 30_000));
      await stage.sleep(3_000);
      if ((await stage.store.leaderNow()) === leader) stage.violation("disk stall", `${leader} still leads after 3 s`);
      await stage.sleep(2_000);
      await stage.heal("they return", () => stage.store.syncs.stop());
      await stage.sleep(1_000);
    },
  },
  {
    name: "power-loss",
    needs: "root",
    starts: "store",
    store: { disks: { bytes: 256 * mebibyte, of: "all" } },
    fault: "all members lose their power at once under full write load: what was not synced is gone",
    invariant: "every acknowledged write is there afterwards; torn tails are repaired",
    objectiveMs: 5_000,
    objective: "from the start of the members to the first acknowledged write",
    seconds: 10,
    traffic: { mix: "writes", pauseMs: 0, padding: 200 },
    run: async (stage) => {
      do await losePower(stage);
      while (stage.timeFor(3_500));
    },
  },
];

async function failSyncs(stage: StoreStage): Promise<void> {
  const { store } = stage;
  const leader = await store.leader();
  await stage.fault(`syncs of ${leader} fail`, () => store.syncs.begin(store.pid(leader), { kind: "error" }));
  const ended = await store.ended(leader, endLimitMs);
  if (ended === undefined) stage.violation("fsync error", `${leader} still runs ${endLimitMs} ms after a failed sync`);
  else if (ended.code === 0) stage.violation("fsync error", `${leader} ended with code 0 after a failed sync`);
  else stage.note(`${leader} ended: ${lastLine(store.logFile(leader))}`);
  await stage.sleep(500);
  await stage.heal(`syncs work, ${leader} starts`, async () => {
    await store.syncs.stop();
    store.start(leader);
  });
  await store.ready(returnLimitMs, [leader]);
  await stage.sleep(500);
}

function slowSyncs(stage: StoreStage, name: string, ms: number): Promise<void> {
  return stage.store.syncs.begin(stage.store.pid(name), { kind: "slow", ms });
}

async function losePower(stage: StoreStage): Promise<void> {
  const { store } = stage;
  await stage.fault(
    "power off",
    async () => {
      for (const disk of store.disks.values()) disk.powerOff();
      await Promise.all(store.names.map((name) => store.kill(name)));
    },
    "not",
  );
  await stage.heal(
    "power on",
    () => {
      for (const disk of store.disks.values()) disk.powerOn();
      for (const name of store.names) store.start(name);
    },
    "first",
  );
  await store.ready(returnLimitMs);
  await stage.traffic.acknowledged(returnLimitMs);
  await stage.sleep(700);
}

/** Writes until nothing more fits. That can take seconds, so it must not block the clients, which run in this process. */
async function fill(filler: string): Promise<void> {
  const file = await open(filler, "w");
  try {
    for (const size of [mebibyte, 4_096]) await writeUntilFull(file, new Uint8Array(size));
  } finally {
    await file.close();
  }
}

async function writeUntilFull(file: FileHandle, chunk: Uint8Array): Promise<void> {
  try {
    while ((await file.write(chunk)).bytesWritten === chunk.length);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOSPC") throw error;
  }
}

function lastLine(file: string): string {
  return readFileSync(file, "utf8").trim().split("\n").at(-1) ?? "";
}
