// Proves, for many random databases, that every row is read back, that the predicted size is exact, and that a corrupt
// file is either reported or read to its end.
import { AppError, compareBytes, concatBytes, createPrng, type Prng, toHex } from "@keelson/base";
import { describe, expect, test } from "vitest";
import {
  type BoltReading,
  type BoltRow,
  boltFileBytes,
  type BucketToWrite,
  openBolt,
  readBucket,
  writeBolt,
} from "./mod.ts";

function randomBytes(prng: Prng, length: number): Uint8Array {
  return Uint8Array.from({ length }, () => prng.below(256));
}

function sorted(rows: readonly BoltRow[]): BoltRow[] {
  const byKey = new Map(rows.map((row) => [toHex(row.key), row]));
  return [...byKey.values()].sort((a, b) => compareBytes(a.key, b.key));
}

function randomBucket(prng: Prng, name: string): BucketToWrite {
  const count = prng.pick([0, 1, 2, 300, 3000]);
  const valueBytes = prng.pick([0, 10, 900, 9000]);
  const content = sorted(
    Array.from({ length: valueBytes > 1000 ? count / 10 : count }, () => ({
      key: randomBytes(prng, 1 + prng.below(20)),
      value: new Uint8Array(prng.below(valueBytes + 1)).fill(prng.below(256)),
    })),
  );
  const bytes = content.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
  return { name: new TextEncoder().encode(name), rows: content.length, bytes, keyBytesMax: 20, content };
}

function run<T>(file: Uint8Array, reading: BoltReading<T>): T {
  for (let step = reading.next(); ;) {
    if (step.done === true) return step.value;
    const { offset, length } = step.value;
    step = reading.next(file.subarray(offset, offset + length));
  }
}

function readAll(file: Uint8Array, describeBytes = toHex): Map<string, string[]> {
  const opened = run(file, openBolt(file.length));
  const all = new Map<string, string[]>();
  for (const bucket of opened.buckets) {
    const rows: string[] = [];
    run(
      file,
      readBucket(opened, bucket, (page) => {
        for (const { key, value } of page) rows.push(`${describeBytes(key)}=${describeBytes(value)}`);
      }),
    );
    all.set(new TextDecoder().decode(bucket.name), rows);
  }
  return all;
}

const texts = (buckets: readonly BucketToWrite[]): Map<string, string[]> =>
  new Map(
    buckets.map(({ name, content }) => [
      new TextDecoder().decode(name),
      [...content].flatMap((row) => (row === undefined ? [] : [`${toHex(row.key)}=${toHex(row.value as Uint8Array)}`])),
    ]),
  );

describe("a file", () => {
  test("is read as it was written, at the size that was told", () => {
    for (let seed = 0; seed < 25; seed++) {
      const prng = createPrng(`bolt-${seed}`);
      const buckets = ["a", "b", "key", "meta"].slice(0, prng.below(5)).map((name) => randomBucket(prng, name));
      const file = concatBytes([...writeBolt(buckets)]);
      expect(file.length, `seed ${seed}`).toBe(boltFileBytes(buckets));
      expect(readAll(file), `seed ${seed}`).toEqual(texts(buckets));
    }
  });

  test("that is damaged is refused, or read to an end", () => {
    const prng = createPrng("damaged");
    const buckets = ["a", "b"].map((name) => randomBucket(prng, name));
    const whole = concatBytes([...writeBolt(buckets)]);
    let refused = 0;
    for (let round = 0; round < 2000; round++) {
      const file = whole.slice(0, prng.chance(0.1) ? prng.below(whole.length) : whole.length);
      // Heads of pages and their elements: what leads a reader.
      for (let i = 1 + prng.below(3); i > 0 && file.length > 0; i--) {
        const page = 4096 * prng.below(Math.ceil(file.length / 4096));
        file[Math.min(page + prng.below(96), file.length - 1)] = prng.below(256);
      }
      try {
        readAll(file, ({ length }) => String(length));
      } catch (error) {
        if (!(error instanceof AppError) || error.code !== "bolt.damaged") throw error;
        refused++;
      }
    }
    // Truncation explains about 200. How many more are refused depends on the generated file.
    expect(refused).toBeGreaterThan(300);
  });

  test("is read by its other first page when one was half written", () => {
    const prng = createPrng("meta");
    const buckets = [randomBucket(prng, "a")];
    const whole = concatBytes([...writeBolt(buckets)]);
    for (const page of [0, 1]) {
      const file = whole.slice();
      file.fill(7, page * 4096 + 20, page * 4096 + 60);
      expect(readAll(file)).toEqual(texts(buckets));
    }
  });
});
