// Proves that a finished repair stays finished. The repairs themselves are judged in test/sim and test/e2e.
import { createPrng } from "@keelson/base";
import { createScope, writeAtomically } from "@keelson/process";
import { createMemoryDisk, createVirtualClock, silentTelemetry } from "@keelson/sim";
import { expect, test } from "vitest";
import { parseStoreConfig } from "../config.ts";
import { identityFile } from "../member/store-identity.ts";
import { noteFile, readNote } from "./damage-note.ts";
import { SelfRepair } from "./self-repair.ts";

test("a note that a killed process has removed does not return after a power cut", async () => {
  const parsed = parseStoreConfig(["--data-dir", "/m1"], {});
  if (!parsed.ok) throw new Error(parsed.problems.join());
  for (let seed = 0; seed < 20; seed++) {
    const disk = createMemoryDisk();
    await disk.makeDirectory("/m1");
    await writeAtomically(disk, { path: `/m1/${identityFile}`, text: "{}" });
    const note = noteFile("/m1", { kind: "member", code: "raft.data-lost", cause: "no WAL", isLasting: true });
    await writeAtomically(disk, note);
    await disk.remove(note.path);

    const clock = createVirtualClock(async () => undefined);
    const scope = createScope("store", { clock, onFailure: (_path, error) => expect.unreachable(String(error)) });
    const world = { disk, clock, scope, telemetry: silentTelemetry, repair: {} };
    const repair = new SelfRepair(world as never, parsed.config, undefined as never);
    expect(await repair.repairIfDue(() => expect.unreachable("no repair is due"))).toBe(true);

    disk.crash(createPrng(seed));
    expect(await readNote(disk, "/m1"), `seed ${seed}`).toBeUndefined();
  }
});
