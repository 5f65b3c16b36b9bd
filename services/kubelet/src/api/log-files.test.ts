// Tests that a rotated log reads as one stream: from the start, from its tail, and while following across a rotation.
import { text, utf8 } from "@keelson/base";
import type { Disk } from "@keelson/ports";
import { createMemoryDisk } from "@keelson/sim";
import { beforeEach, expect, test } from "vitest";
import { LogFiles } from "./log-files.ts";

const path = "/logs/c/0.log";
let disk: Disk;

beforeEach(async () => {
  disk = createMemoryDisk();
  await disk.makeDirectory("/logs/c");
});

async function write(...lines: readonly string[]): Promise<void> {
  const file = await disk.open(path, { create: true });
  const bytes = utf8(lines.map((line) => `2026-01-01T00:00:00Z stdout F ${line}\n`).join(""));
  await file.write(bytes, await file.size());
  await file.close();
}

const putAside = (time: number): Promise<void> => disk.rename(path, `${path}.${time}`);

async function rest(files: LogFiles): Promise<string> {
  let whole = "";
  for (let piece = await files.read(); piece.length > 0; piece = await files.read()) whole += text(piece);
  return whole.replaceAll(/.* F (.*)\n/g, "$1 ").trim();
}

test("all files are one log", async () => {
  await write("a", "b");
  await putAside(1);
  await write("c");
  await putAside(2);
  await write("d", "e");
  expect(await rest(new LogFiles(disk, path))).toBe("a b c d e");
  const tails: string[] = [];
  for (const lines of [0, 1, 2, 3, 4, 9]) {
    const files = new LogFiles(disk, path);
    await files.seekTail(lines);
    tails.push(await rest(files));
  }
  expect(tails).toEqual(["", "e", "d e", "c d e", "b c d e", "a b c d e"]);
});

test("a following reader misses nothing across a rotation", async () => {
  const files = new LogFiles(disk, path);
  expect(await rest(files)).toBe("");
  await write("a");
  expect(await rest(files)).toBe("a");
  await write("b");
  await putAside(1);
  expect(await rest(files)).toBe("b");
  await write("c");
  await putAside(2);
  await write("d");
  expect(await rest(files)).toBe("c d");
  await write("e");
  expect(await rest(files)).toBe("e");
  await files.close();
});

test.each(["renames", "truncates"])("a following reader continues when Docker %s the file", async (how) => {
  const record = (line: string): string => `{"log":"${line}\\n","stream":"stdout","time":"2026-01-01T00:00:00Z"}\n`;
  const begin = async (content: string): Promise<void> => {
    const file = await disk.open(path, { create: true });
    await file.truncate(0);
    await file.write(utf8(content), 0);
    await file.close();
  };
  const files = new LogFiles(disk, path);
  await begin(record("a") + record("b"));
  expect(await rest(files)).toBe((record("a") + record("b")).trim());
  expect(await rest(files)).toBe("");
  if (how === "renames") await disk.rename(path, "/logs/c/elsewhere");
  await begin(record("c"));
  expect(await rest(files)).toBe(record("c").trim());
  expect(await rest(files)).toBe("");
  await files.close();
});
