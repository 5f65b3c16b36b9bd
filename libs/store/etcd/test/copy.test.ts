// Proves that a copy of rows and files gives the sender's state, continues after a crash, rejects damage, and carries no
// erased value.
import { concatBytes, crc32c, createPrng, must, utf8 } from "@keelson/base";
import { storepb } from "@keelson/wire";
import { expect, test } from "vitest";
import { createStoreState, isCopy, type StoreState } from "../src/mod.ts";
import { Harness, key } from "./harness.ts";

/** A state with ten files, leased keys and deleted ones. */
async function filled(): Promise<Harness> {
  const sender = new Harness();
  sender.apply({ leaseGrant: { ID: 7n, TTL: 100 } });
  for (let i = 0; i < 30; i++) {
    sender.put(`k${i % 20}`, `value ${i};`.repeat(500), i % 4 === 0 ? 7n : 0n);
    if (i % 3 === 2) await sender.state.flush();
  }
  sender.apply({ deleteRange: { key: key("k5") } });
  return sender;
}

const copyOf = (from: Harness, to: Harness) => must(from.state.copies.read(to.state.copies.request()), "a copy").chunks;
const joined = (chunks: Iterable<Uint8Array>): Buffer => Buffer.from(concatBytes([...chunks]));
const contents = (state: StoreState): string => joined(state.dump().chunks).toString("latin1");

function install({ state }: Harness, chunks: Iterable<Uint8Array>): void {
  const loader = state.copies.beginLoad();
  try {
    for (const chunk of chunks) loader.push(new Uint8Array(chunk));
    Array.from(loader.prepare?.() ?? []);
    loader.finish();
  } finally {
    loader.abort();
  }
}

test("a copy has the state of its moment, although the sender removes all its files meanwhile", async () => {
  const sender = await filled();
  const receiver = new Harness();
  const expected = contents(sender.state);
  const chunks = copyOf(sender, receiver);
  sender.apply({ deleteRange: { key: key("k"), rangeEnd: key("l") } });
  sender.put("last");
  sender.apply({ compaction: { revision: sender.state.revision } });
  while (sender.state.sweep(1_000) || sender.state.logMaintenance.reclaim());
  install(receiver, chunks);
  expect(contents(receiver.state)).toBe(expected);
  expect(receiver.state.copies.hasReceivedFiles).toBe(false);
});

test("it loads from any chunks, and any flipped bit or missing end leaves the receiver as it was", async () => {
  const sender = await filled();
  const stream = joined(copyOf(sender, new Harness()));
  expect([isCopy(stream), isCopy(joined(sender.state.dump().chunks))]).toEqual([true, false]);
  for (let seed = 0; seed < 20; seed++) {
    const prng = createPrng(`copy-${seed}`);
    const receiver = new Harness();
    const at = prng.below(prng.pick([30, 2_000, stream.length]));
    const damaged = stream.with(at, (stream[at] ?? 0) ^ (1 << prng.below(8)));
    expect(() => install(receiver, [damaged])).toThrow("cannot be loaded");
    expect(() => install(receiver, [stream.subarray(0, at)])).toThrow("incomplete");
    expect(receiver.state.revision).toBe(1);
    const chunks: Uint8Array[] = [];
    for (let from = 0; from < stream.length;) chunks.push(stream.subarray(from, (from += prng.pick([0, 1, 7, 3_000]))));
    install(receiver, chunks);
    expect(contents(receiver.state)).toBe(contents(sender.state));
  }
});

test("files that arrived before a crash, and those of the current state, are not sent again", async () => {
  const sender = await filled();
  const crashed = new Harness();
  const stream = joined(copyOf(sender, crashed));
  const loader = crashed.state.copies.beginLoad();
  loader.push(stream.subarray(0, 0.6 * stream.length));
  await crashed.state.flush();
  loader.push(stream.subarray(0.6 * stream.length, -20));
  expect(crashed.storage.crash(createPrng("torn"))).toBeGreaterThan(0);
  const receiver = new Harness(crashed.storage);
  for (const shareMax of [0.55, 0.05]) {
    sender.put("more");
    const rest = joined(copyOf(sender, receiver));
    expect(rest.length).toBeLessThan(shareMax * stream.length);
    install(receiver, [rest]);
    expect(contents(receiver.state)).toBe(contents(sender.state));
    expect(receiver.storage.files.list()).toHaveLength(sender.storage.files.list().length);
  }
});

/** The CRC-32C of such a value depends only on its length. */
function endingInItsCrc(text: string): Uint8Array {
  const value = Buffer.alloc(1_004, text);
  value.writeUInt32LE(crc32c(value.subarray(0, 1_000)), 1_000);
  return value;
}

/** A state whose first file has only this value. */
async function withFirstValue(value: Uint8Array): Promise<Harness> {
  const member = new Harness();
  const puts = [value, new Uint8Array(4 * 1024 * 1024)].map((one, i) => ({
    requestPut: { key: key(`k${i}`), value: one },
  }));
  member.apply({ txn: { success: puts } });
  await member.state.flush();
  return member;
}

test("a file with the same name and checksums, but other bytes, is not reused", async () => {
  const sender = await withFirstValue(endingInItsCrc("sender"));
  const receiver = await withFirstValue(endingInItsCrc("receiver"));
  expect(receiver.storage.files.list()[0]).toBe(sender.storage.files.list()[0]);
  expect(() => install(receiver, copyOf(sender, receiver))).toThrow("1 files of an earlier transfer cannot be reused");
  install(receiver, copyOf(sender, receiver));
  expect(receiver.range({ key: key("k0") }).values[0]).toMatch(/^sender/);
});

test("no file is reused by its name alone", async () => {
  const sender = await filled();
  const receiver = new Harness();
  const whole = joined(copyOf(sender, receiver));
  install(receiver, [whole]);
  const { version, files, offeredFiles } = storepb.CopyRequest.decode(receiver.state.copies.request());
  expect([files.length, offeredFiles.length]).toEqual([0, sender.storage.files.list().length]);
  const earlier = sender.state.copies.read(storepb.CopyRequest.encode({ version, files: offeredFiles }));
  expect(joined(must(earlier, "a copy").chunks).equals(whole)).toBe(true);
});

test("a damaged file is neither reused nor sent", async () => {
  const sender = await filled();
  const receiver = new Harness();
  const damage = ({ storage: { files } }: Harness) =>
    files
      .open(files.list()[0] ?? "")
      ?.read(10, 1)
      .fill(0);
  install(receiver, copyOf(sender, receiver));
  damage(receiver);
  expect(() => install(receiver, copyOf(sender, receiver))).toThrow("cannot be reused");
  install(receiver, copyOf(sender, receiver));
  expect(contents(receiver.state)).toBe(contents(sender.state));
  damage(sender);
  expect(() => joined(copyOf(sender, new Harness()))).toThrow("is damaged");
});

test("an erased value does not travel, although its file has not been rewritten yet", async () => {
  const sender = new Harness();
  const receiver = new Harness();
  sender.put("before", "b".repeat(400_000));
  sender.put("secret", "hunter2".repeat(100_000));
  sender.put("secret", "rotated");
  await sender.state.flush();
  expect(joined(copyOf(sender, receiver)).includes("hunter2")).toBe(true);
  Array.from(sender.state.erase({ key: key("secret"), revision: sender.state.revision, replacement: utf8("") }));
  const stream = joined(copyOf(sender, receiver));
  expect(stream.includes("hunter2")).toBe(false);
  install(receiver, [stream]);
  expect(contents(receiver.state) === contents(sender.state)).toBe(true);
});

test("a copy from within a large entry has the state before it", async () => {
  const sender = await filled();
  const receiver = new Harness();
  sender.state = createStoreState({ storage: sender.storage, stepSize: { rows: 2, bytes: 200 } });
  const entry = sender.entry({ deleteRange: { key: key("k"), rangeEnd: key("l") } });
  for (let step = 0; step < 4; step++) sender.state.applyStep([entry]);
  expect(sender.state.isApplying).toBe(true);
  install(receiver, copyOf(sender, receiver));
  expect(receiver.range({ key: key("k"), rangeEnd: key("l") }).keys).toHaveLength(19);
  for (const { state } of [sender, receiver]) state.applyBatch([entry]);
  expect(receiver.state.stateHash).toBe(sender.state.stateHash);
});

test("a member that asks for nothing, as one of data format 3 does, gets no copy", () => {
  expect(new Harness().state.copies.read(new Uint8Array(0))).toBeUndefined();
});
