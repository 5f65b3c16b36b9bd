// Proves that documents come back as they were written, and that a damaged zip archive never gives other bytes.
import { randomUUID } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { open } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { objectAt } from "@keelson/api";
import { AppError } from "@keelson/base";
import fc from "fast-check";
import { afterAll, expect, test } from "vitest";
import { stringify } from "yaml";
import { documentsIn, splitLogs } from "./documents.ts";
import { zipMembers } from "./zip-members.ts";

const runs = { seed: 1, numRuns: 100 };
const text = fc
  .array(fc.constantFrom("a", "\n", "- ", "}", "{", "---", "items:", '"', "\\", ",", "]", "é…"))
  .map((parts) => parts.join(""));
const list = fc.record({ items: fc.array(fc.record({ data: text }), { maxLength: 3 }), kind: fc.constant("List") });

test("lists and the logs between them are told apart, whatever their texts", () => {
  fc.assert(
    fc.property(fc.array(list, { minLength: 1, maxLength: 3 }), text, fc.boolean(), (lists, log, isJson) => {
      const marked = ["START", "END"].map((word) => `==== ${word} logs for container c of pod n/p ====\n`).join(log);
      const written = lists.map((one) =>
        isJson ? `${JSON.stringify(one, null, 2)}\n` : `---\n${stringify(one, { indentSeq: false })}`,
      );
      const { logs, rest } = splitLogs(Buffer.from(written.join(marked)).toString("latin1"));
      const documents = rest.flatMap((one) => [...documentsIn(one)]).filter(({ value }) => value !== null);
      const whole = documents.map(({ value, items }) => ({ ...objectAt(value), ...(items && { items: [...items] }) }));
      expect(whole).toEqual(lists);
      expect(logs.map((one) => one.text)).toEqual(lists.slice(1).map(() => Buffer.from(`\n${log}`).toString("latin1")));
    }),
    runs,
  );
});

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
    fc.asyncProperty(fc.nat(archive.length - 1), fc.nat(255), fc.boolean(), async (at, byte, isCut) => {
      const damaged = isCut ? archive.subarray(0, at) : Buffer.from(archive).fill(byte, at, at + 1);
      const members = await membersOf(damaged).catch((error: unknown) => {
        if (!(error instanceof AppError)) throw error;
        return contents;
      });
      expect(members.map((one, index) => one ?? contents[index])).toEqual(contents);
    }),
    { ...runs, numRuns: 500 },
  );
});

test("a ZIP64 archive is read, and a member's name may begin with ..", async () => {
  const zip64 =
    "UEsDBC0AAAAAAAAAIQAL+UNW//////////8EABQALi4vYQEAEAAGAAAAAAAAAAYAAAAAAAAAc3RvcmVkUEsBAi0DLQAAAAAAAAAhAAv5" +
    "Q1b//////////wQAFAAAAAAAAAAAAIABAAAAAC4uL2EBABAABgAAAAAAAAAGAAAAAAAAAFBLBgYsAAAAAAAAAC0ALQAAAAAAAAAAAAEA" +
    "AAAAAAAAAQAAAAAAAABGAAAAAAAAADwAAAAAAAAAUEsGBwAAAACCAAAAAAAAAAEAAABQSwUGAAAAAAEAAQBGAAAAPAAAAAAA";
  expect(await membersOf(Buffer.from(zip64, "base64"))).toEqual(["stored"]);
});
