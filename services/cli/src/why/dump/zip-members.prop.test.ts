// Proves that a damaged zip archive never gives other bytes.
import { randomUUID } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { open } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { AppError } from "@keelson/base";
import * as fc from "fast-check";
import { afterAll, expect, test } from "vitest";
import { zipMembers } from "./zip-members.ts";

/** Python's zipfile wrote this, with one stored and one deflated member. */
const archive = Buffer.from(
  "UEsDBBQAAAAAAC2in10L+UNWBgAAAAYAAAABAAAAYXN0b3JlZFBLAwQUAAAACAAtop9drzhhtQ4AAABRAAAAAQAAAGJLSU3LSSxJ" +
    "TVFIoRIDAFBLAQIUAxQAAAAAAC2in10L+UNWBgAAAAYAAAABAAAAAAAAAAAAAACAAQAAAABhUEsBAhQDFAAAAAgALaKfXa84YbUO" +
    "AAAAUQAAAAEAAAAAAAAAAAAAAIABJQAAAGJQSwUGAAAAAAIAAgBeAAAAUgAAAAAA",
  "base64",
);
const contents = ["stored", "deflated ".repeat(9)];

const folder = mkdtempSync(join(tmpdir(), "keelson-zip-"));
afterAll(() => rmSync(folder, { recursive: true }));

async function membersOf(bytes: Buffer): Promise<readonly (string | undefined)[]> {
  const path = join(folder, randomUUID());
  writeFileSync(path, bytes);
  await using file = await open(path);
  const files = await zipMembers(file);
  return await Promise.all(files.map(({ size, read }) => read(0, size).then(String, () => undefined)));
}

test("a member of a zip archive is read whole or not at all", async () => {
  expect(await membersOf(archive)).toEqual(contents);
  await fc.assert(
    fc.property(fc.nat(archive.length - 1), fc.nat(255), fc.boolean(), async (at, byte, isCut) => {
      const damaged = isCut ? archive.subarray(0, at) : Buffer.from(archive).fill(byte, at, at + 1);
      const members = await membersOf(damaged).catch((error: unknown) => {
        if (!(error instanceof AppError)) throw error;
        return contents;
      });
      expect(members.map((one, index) => one ?? contents[index])).toEqual(contents);
    }),
    { seed: 1, numRuns: 500 },
  );
});

test("a ZIP64 archive is read, and a member's name may begin with ..", async () => {
  const zip64 =
    "UEsDBC0AAAAAAAAAIQAL+UNW//////////8EABQALi4vYQEAEAAGAAAAAAAAAAYAAAAAAAAAc3RvcmVkUEsBAi0DLQAAAAAAAAAhAAv5" +
    "Q1b//////////wQAFAAAAAAAAAAAAIABAAAAAC4uL2EBABAABgAAAAAAAAAGAAAAAAAAAFBLBgYsAAAAAAAAAC0ALQAAAAAAAAAAAAEA" +
    "AAAAAAAAAQAAAAAAAABGAAAAAAAAADwAAAAAAAAAUEsGBwAAAACCAAAAAAAAAAEAAABQSwUGAAAAAAEAAQBGAAAAPAAAAAAA";
  expect(await membersOf(Buffer.from(zip64, "base64"))).toEqual(["stored"]);
});
