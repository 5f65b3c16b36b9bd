// Tar files in each of tar's formats are listed, and no change of their bytes makes the reader throw or point outside them.
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as fc from "fast-check";
import { expect, onTestFinished, test } from "vitest";
import { tarMembers } from "./tar-members.ts";

const membersOf = (bytes: Buffer) =>
  tarMembers({ size: bytes.length, read: async (offset, length) => bytes.subarray(offset, offset + length) });

test.each(["ustar", "pax", "gnu"])("%s", async (format) => {
  const folder = mkdtempSync(join(tmpdir(), "keelson-tar-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [directory, name] = ["d".repeat(90), "f".repeat(90)];
  mkdirSync(join(folder, directory));
  writeFileSync(join(folder, directory, name), "contents");
  symlinkSync(name, join(folder, directory, "link"));
  const tar = execFileSync("tar", [`--format=${format}`, "-b1", "-cf", "-", "."], { cwd: folder });
  const members = await membersOf(tar);
  const offset = tar.indexOf("contents");
  expect(members?.get(`${directory}/${name}`)).toEqual({ kind: "file", offset, size: 8 });
  expect(members?.get(`${directory}/link`)).toEqual({ kind: "symlink", target: `${directory}/${name}` });

  const changes = fc.array(fc.tuple(fc.nat(tar.length - 1), fc.nat(255)), { maxLength: 3 });
  const property = fc.property(changes, fc.nat(tar.length), async (edits, cut) => {
    const bytes = Buffer.from(tar);
    for (const [at, byte] of edits) bytes[at] = byte;
    for (const member of (await membersOf(bytes.subarray(0, cut)))?.values() ?? [])
      if (member.kind === "file") expect(member.offset + member.size).toBeLessThanOrEqual(cut);
  });
  await fc.assert(property, { seed: 1, numRuns: 200 });
});
