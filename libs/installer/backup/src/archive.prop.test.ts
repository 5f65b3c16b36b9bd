// Proves that an archive gives back what went in, and that every change to it is reported as damage, never as a wrong passphrase.
import { createHash } from "node:crypto";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { readBackup, writeArchive } from "./archive.ts";
import { headerBytes, tagBytes } from "./encryption.ts";
import { chunkBytes } from "./limits.ts";
import type { BackupManifest } from "./manifest.ts";

const runs = { seed: 1, numRuns: 60 };
const passphrase = "correct horse";
const manifest = {
  createdAt: "2026-01-01T00:00:00.000Z",
  version: "0.1.0",
  cluster: { storeToken: "t", unknown: [1] },
  controlPlanes: ["10.0.0.1"],
  pki: { "etcd/ca.key": "secret key" },
};
const damage = { code: "backup.damaged" };
const stride = chunkBytes + tagBytes;

function snapshotOf(length: number): Buffer {
  const body = Buffer.alloc(length, "snapshot");
  return Buffer.concat([body, createHash("sha256").update(body).digest()]);
}

function inPieces(bytes: Buffer, size: number): Readable {
  const count = Math.ceil(bytes.length / size);
  return Readable.from(Array.from({ length: count }, (_, i) => bytes.subarray(i * size, (i + 1) * size)));
}

function write(snapshot: Buffer, carried: BackupManifest | undefined, size = 5000): Promise<Buffer> {
  return buffer(writeArchive(inPieces(snapshot, size), { passphrase, manifest: carried, cost: 10 }));
}

/** The snapshot's own digest is not checked, so the encryption alone has to notice damage. */
function read(bytes: Buffer, given = passphrase): Promise<unknown> {
  return readBackup(inPieces(bytes, 7000), { name: "b", passphrase: given, skipHashCheck: true });
}

const sample = await write(snapshotOf(3 * chunkBytes), manifest);

test("any snapshot comes back, however the streams are cut", async () => {
  // With no manifest, 36 bytes less than a multiple of the chunk size fill the last chunk exactly.
  const lengths = fc.oneof(
    fc.nat(200_000),
    fc.integer({ min: -38, max: -34 }).map((near) => 2 * chunkBytes + near),
  );
  const sizes = fc.integer({ min: 500, max: 200_000 });
  const property = fc.property(lengths, sizes, fc.constantFrom(manifest, undefined), async (length, size, carried) => {
    const snapshot = snapshotOf(length);
    const pieces: Uint8Array[] = [];
    const onSnapshot = (bytes: Uint8Array): Promise<void> => Promise.resolve(void pieces.push(bytes));
    const stored = await write(snapshot, carried, size);
    expect(await readBackup(inPieces(stored, size), { name: "b", passphrase, onSnapshot })).toEqual(carried);
    expect(Buffer.concat(pieces).equals(snapshot)).toBe(true);
    expect(stored.includes("secret key") || stored.includes("snapshot")).toBe(false);
  });
  await fc.assert(property, runs);
});

test("a flipped bit is damage", async () => {
  const places = fc.oneof(fc.nat(headerBytes), fc.nat(sample.length - 1));
  const property = fc.property(places, fc.nat(7), async (place, bit) => {
    const changed = Buffer.from(sample);
    changed.writeUInt8(changed.readUInt8(place) ^ (1 << bit), place);
    await expect(readBackup(inPieces(changed, 7000), { name: "b", passphrase })).rejects.toMatchObject(damage);
  });
  await fc.assert(property, runs);
});

test("truncation is damage, also between chunks", async () => {
  const boundaries = fc.nat(3).map((count) => headerBytes + count * stride);
  const lengths = fc.oneof(boundaries, fc.integer({ min: 14, max: sample.length - 1 }));
  await fc.assert(
    fc.property(lengths, async (length) => {
      await expect(read(sample.subarray(0, length))).rejects.toMatchObject(damage);
    }),
    runs,
  );
});

test("chunks that are reordered, dropped or repeated are damage", async () => {
  const orders = fc.array(fc.nat(3), { maxLength: 6 }).filter((order) => order.join() !== "0,1,2,3");
  const property = fc.property(orders, async (order) => {
    const chunks = order.map((i) => sample.subarray(headerBytes + i * stride, headerBytes + (i + 1) * stride));
    await expect(read(Buffer.concat([sample.subarray(0, headerBytes), ...chunks]))).rejects.toMatchObject(damage);
  });
  await fc.assert(property, { ...runs, examples: [[[0, 2, 1, 3]], [[0, 1, 3]], [[0, 1, 2, 3, 3]]] });
});

test("a wrong passphrase, a later format and an excessive cost are each named", async () => {
  const withHeaderByte = (offset: number, value: number): Buffer => {
    const changed = Buffer.from(sample);
    changed.writeUInt8(value, offset);
    createHash("sha256").update(changed.subarray(0, 64)).digest().copy(changed, 64, 0, 16);
    return changed;
  };
  await expect(read(sample, "incorrect horse")).rejects.toMatchObject({ code: "backup.wrong-passphrase" });
  await expect(read(withHeaderByte(14, 2))).rejects.toMatchObject({ code: "backup.newer-format" });
  await expect(read(withHeaderByte(15, 30))).rejects.toThrow("cost 30 is out of range");
});

test.each([{ pki: { "../x": "" } }, { pki: { "/x": "" } }, { files: { "/a/../x": "" } }, { files: { x: "" } }])(
  "a manifest with %j is refused",
  async (unsafe) => {
    await expect(read(await write(snapshotOf(0), { ...manifest, ...unsafe }))).rejects.toThrow("unsafe file name");
  },
);
