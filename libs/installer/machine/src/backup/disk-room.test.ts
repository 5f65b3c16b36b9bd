// Proves that a scheduled backup leaves room on the store's disk, and gives up older backups only where that helps.
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openStorage } from "@keelson/backup";
import { expect, onTestFinished, test } from "vitest";
import { makeRoom } from "./disk-room.ts";

/** Each backup has 100 bytes, and the disk's reserve is 150. Resolves with the outcome and the backups that are left. */
async function backUpWith(free: number, replacesThoseOf: string | undefined): Promise<string> {
  const path = mkdtempSync(join(tmpdir(), "keelson-room-"));
  onTestFinished(() => rmSync(path, { recursive: true }));
  for (const [index, origin] of ["a-manual", "b-scheduled", "a-scheduled", "a-scheduled", "a-scheduled"].entries())
    writeFileSync(
      join(path, `keelson-0123456789ab-g0-00000${index + 1}-20270101T000000Z-${origin}.enc`),
      Buffer.alloc(100),
    );
  const outcome = await makeRoom(openStorage({ kind: "local", path }), {
    bytes: 100,
    disk: { free, all: 1000 },
    replacesThoseOf,
  }).then(
    () => "fits",
    (error: { code: string }) => error.code,
  );
  const left = readdirSync(path).map((name) => /-00000(\d)-/.exec(name)?.[1]);
  return `${outcome} ${left.join("")}`;
}

test.each([
  [250, "a", "fits 12345"],
  [249, "a", "fits 1245"],
  [50, "a", "fits 125"],
  [49, "a", "backup.no-room 12345"],
  [249, undefined, "backup.no-room 12345"],
])("with %i bytes free, replacing those of %s: %s", async (free, machine, expected) => {
  expect(await backUpWith(free, machine)).toBe(expected);
});
