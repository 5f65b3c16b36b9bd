// Proves against a map that the log returns what was appended and not freed, through rewrites that are interrupted by
// frees and by crashes that tear files; that space comes back; and that no damaged byte is ever returned.
import { deepEqual } from "node:assert/strict";
import { createPrng, must, type Prng, runToEnd } from "@keelson/base";
import { MemoryStorage } from "@keelson/sim";
import { expect, test } from "vitest";
import { EntryLog } from "./entry-log.ts";
import { FileCopy } from "./file-copy.ts";
import { generationFiles } from "./generation-files.ts";
import { slotBytes } from "./log-file.ts";
import { Reclaimer } from "./reclaimer.ts";
import { Scrubber } from "./scrubber.ts";

function open(storage: MemoryStorage) {
  const files = generationFiles(storage.files, "a");
  const log = new EntryLog(storage.table("meta"), files);
  storage.defer({ bytes: 0, settle: () => log.settle() });
  storage.write(() => log.strayFiles().forEach((name) => files.remove(name)));
  const reclaimer = new Reclaimer(log, { rows: 1, bytes: 1_000 });
  const reclaim = (stepsMax = 100_000): void => {
    for (let i = 0; i < stepsMax && reclaimer.plan({ isSweeping: false }); i++) storage.write(() => reclaimer.step());
  };
  return { log, reclaimer, reclaim };
}

function read(log: EntryLog, id: number, length: number): Uint8Array | undefined {
  const bytes = new Uint8Array(length);
  return log.copyTo(id, bytes, 0) ? bytes : undefined;
}

const bytesOf = (prng: Prng): Uint8Array => Uint8Array.from({ length: 1 + prng.below(40) }, () => prng.below(256));

test.each([1, 2, 3, 4, 5, 6])("the log equals a map (seed %d)", async (seed) => {
  const prng = createPrng(`entries ${seed}`);
  const storage = new MemoryStorage();
  let opened = open(storage);
  let model = new Map<number, Uint8Array | undefined>();
  let durable = new Map(model);
  let tornFiles = 0;
  for (let step = 0; step < 2_000; step++) {
    const { log, reclaimer, reclaim } = opened;
    const dice = prng.below(100);
    if (dice < 35 || model.size === 0) {
      const bytes = bytesOf(prng);
      const id = storage.write(() => log.append(bytes));
      deepEqual(model.has(id), false);
      model.set(id, bytes);
    } else if (dice < 75) {
      const id = model.size - prng.below(Math.min(model.size, prng.pick([5, 50, 500])));
      deepEqual(
        storage.write(() => log.free(id)),
        model.get(id) !== undefined,
      );
      model.set(id, undefined);
    } else if (dice < 90) reclaim(1);
    else if (dice < 91) storage.write(() => reclaimer.purge());
    else if (dice < 98) {
      await storage.flush();
      durable = new Map(model);
    } else {
      tornFiles += storage.crash(prng);
      model = new Map(durable);
      opened = open(storage);
    }
    if (step % 100 === 99) for (const [id, bytes] of model) deepEqual(read(opened.log, id, bytes?.length ?? 0), bytes);
  }
  storage.write(() => opened.reclaimer.purge());
  opened.reclaim();
  expect(storage.files.bytes).toBe(
    model.values().reduce((sum, bytes) => sum + (bytes ? bytes.length + slotBytes : 0), 0),
  );
  expect([opened.log.freedBytes, tornFiles > 0]).toEqual([0, true]);
});

test("a thousand small commits leave few files, and copy each entry a few times", () => {
  const storage = new MemoryStorage();
  const { log, reclaim } = open(storage);
  const sizes = new Map<string, number>();
  for (let commit = 0; commit < 1_000; commit++) {
    storage.write(() => [log.append(new Uint8Array(100)), log.seal()]);
    reclaim();
    for (const { name, facts } of log.files) sizes.set(name, facts.size);
    expect(log.files.length).toBeLessThan(25);
  }
  expect(sizes.values().reduce((sum, size) => sum + size)).toBeLessThan(6 * storage.files.bytes);
});

test("a rewrite waits for room on the disk, but a file without live entries needs none", () => {
  const storage = new MemoryStorage();
  const { log, reclaimer } = open(storage);
  storage.write(() => [log.append(new Uint8Array(900)), log.append(new Uint8Array(100)), log.seal(), log.free(1)]);
  storage.files.roomBytes = 1_000;
  expect(reclaimer.plan({ isSweeping: false })).toBe(false);
  storage.write(() => log.free(2));
  expect(storage.files.list()).toEqual([]);
});

test("a flipped bit anywhere in an open file is found, and never read as data", () => {
  const prng = createPrng("flips");
  const storage = new MemoryStorage();
  const { log } = open(storage);
  const scrubber = new Scrubber(log, { rows: 1, bytes: 1_000 }, function* () {
    yield;
    return new Map();
  });
  const entries = Array.from({ length: 4 }, () => bytesOf(prng));
  storage.write(() => [entries.map((bytes) => log.append(bytes)), log.seal()]);
  const file = must(storage.files.open(storage.files.list().join()), "there is one file");
  const stored = file.read(0, file.size);
  const readAll = (): void =>
    entries.forEach((bytes, i) => deepEqual(read(log, i + 1, bytes.length) ?? log.missing(i + 1), bytes));
  const copyAll = (): void => {
    const copy = new FileCopy(must(log.files[0], "there is one file").toRow(), generationFiles(storage.files, "a"));
    while (copy.bytesLeft > 0) copy.read(new Uint8Array(Math.min(copy.bytesLeft, 1 + prng.below(30))));
  };
  readAll();
  copyAll();
  for (const [at, byte] of stored.entries()) {
    stored[at] = byte ^ (1 << prng.below(8));
    expect(readAll).toThrow("is damaged");
    expect(() => runToEnd(scrubber.checkAll())).toThrow("is damaged");
    expect(copyAll).toThrow("is damaged");
    stored[at] = byte;
  }
});
