// Proves that an export reads back as it was written, and that a damaged one is either read or rejected by name.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import * as fc from "fast-check";
import { afterAll, expect, test } from "vitest";
import { readExport, writeExport } from "./export-file.ts";

const folder = mkdtempSync(join(tmpdir(), "keelson-export-"));
const file = join(folder, "history.gz");
afterAll(() => rmSync(folder, { recursive: true }));

const ref = { group: "", resource: "configmaps", namespace: "default", name: "a" };

async function write(value: string) {
  const object = { metadata: { name: "a" }, data: { value } };
  const records = [
    { revision: 8, ref, cause: { why: value }, object },
    { revision: 9, ref, cause: {} },
  ];
  async function* entries() {
    yield* [{ ref, object }, ...records];
  }
  await writeExport(file, 7, entries());
  return { revision: 7, objects: [{ ref, object }], records };
}

test("any text survives", async () => {
  const text = fc.oneof(fc.string({ unit: "binary" }), fc.constantFrom("a\u2028b\u2029c", "a\rb", "\ufeff"));
  const property = fc.property(text, async (value) => {
    const written = await write(value);
    expect(await readExport(file)).toEqual(written);
  });
  await fc.assert(property, { seed: 30, numRuns: 50 });
});

test("damage never ends the process", async () => {
  await write("value");
  const compressed = readFileSync(file);
  const property = fc.property(
    fc.constantFrom(compressed, gunzipSync(compressed)),
    fc.nat(),
    fc.nat(255),
    fc.boolean(),
    async (...[whole, at, byte, isCut]) => {
      const damaged = Buffer.from(whole).fill(byte, at % whole.length, (at % whole.length) + 1);
      writeFileSync(file, isCut ? damaged.subarray(0, at % whole.length) : damaged);
      const outcome = await readExport(file).then(
        () => "read",
        (error: { code: string }) => error.code,
      );
      expect(["read", "cli.export"]).toContain(outcome);
    },
  );
  await fc.assert(property, { seed: 30, numRuns: 200 });
});
