// Proves that blocks come back as they were, and that a young collection frees them.
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { expect, it } from "vitest";
import { createZstd } from "./zstd.ts";

const mb = 1024 * 1024;
const zstd = createZstd();

it.each([
  ["no bytes", Buffer.alloc(0)],
  ["text", Buffer.from("apiVersion: v1\nkind: Pod\n".repeat(10_000))],
  ["ciphertext", randomBytes(300_000)],
])("restores %s, and only with the right length", (_name, bytes) => {
  const compressed = zstd.compress(bytes);
  expect(bytes.equals(zstd.decompress(compressed, bytes.length) ?? Uint8Array.of(1))).toBe(true);
  expect(zstd.decompress(compressed, bytes.length + 1)).toBeUndefined();
});

it("leaves no block for a full collection", () => {
  // The process is a new one, because a full collection for any other reason would hide blocks that are left.
  const script = `
    import { createZstd } from "./zstd.ts";
    import { collectYoung } from "../memory/v8.ts";
    const zstd = createZstd();
    const block = (await import("node:crypto")).randomBytes(${mb / 2});
    const before = process.memoryUsage().arrayBuffers;
    for (let i = 0; i < 16; i++) {
      zstd.decompress(zstd.compress(block), block.length);
      await new Promise(setImmediate);
      collectYoung();
    }
    process.stdout.write(String(process.memoryUsage().arrayBuffers - before));`;
  const options = { cwd: import.meta.dirname, env: {}, encoding: "utf8" } as const;
  const grownBytes = execFileSync(process.execPath, ["--input-type=module", "--eval", script], options);
  expect(Number.parseInt(grownBytes, 10)).toBeLessThan(4 * mb);
});
