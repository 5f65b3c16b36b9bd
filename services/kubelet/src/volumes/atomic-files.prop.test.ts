// Tests that a volume's reader sees either the old or the new set of files wherever the kubelet is killed, and that the
// next attempt cleans up.
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { AppError, text, utf8 } from "@keelson/base";
import type { VolumeFiles } from "@keelson/pods";
import { createMemoryMachine, createVirtualClock, type MemoryMachine } from "@keelson/sim";
import { replaceFiles } from "./atomic-files.ts";

const names = fc.constantFrom("a", "b", "c/d", "c/e", "f/g/h");
const sets = fc.uniqueArray(fc.tuple(names, fc.constantFrom("1", "2", "")), {
  selector: ([name]) => name,
  maxLength: 5,
});

test("killed at any step, a volume shows one set whole", async () => {
  let killed = 0;
  await fc.assert(
    fc.property(fc.array(sets, { minLength: 2, maxLength: 4 }), fc.nat(25), async (all, steps) => {
      const machine = createMemoryMachine();
      const clock = createVirtualClock(() => Promise.resolve());
      await machine.files.makeDirectory("/v", 0o755);
      let before: Record<string, string> = {};
      for (const entries of all) {
        const wanted: VolumeFiles = new Map(entries.map(([path, body]) => [path, { bytes: utf8(body), mode: 0o644 }]));
        const after = Object.fromEntries(entries);
        let left = steps;
        machine.onChange = () => {
          if (left-- === 0) throw new AppError("killed", "here");
        };
        try {
          await replaceFiles({ files: machine.files, clock }, "/v", wanted, undefined);
        } catch (error) {
          if (!(error instanceof AppError && error.code === "killed")) throw error;
          killed++;
          expect([before, after]).toContainEqual(await read(machine, "/v/..data"));
        }
        machine.onChange = undefined;
        await replaceFiles({ files: machine.files, clock }, "/v", wanted, undefined);
        expect(await read(machine, "/v/..data")).toEqual(after);
        expect(await read(machine, "/v")).toEqual(after);
        const hidden = (await machine.files.list("/v")).filter((name) => name.startsWith(".."));
        expect(hidden).toHaveLength(2);
        expect(await replaceFiles({ files: machine.files, clock }, "/v", wanted, undefined)).toBe(false);
        before = after;
      }
    }),
    { numRuns: 60 },
  );
  expect(killed).toBeGreaterThan(20);
}, 60_000);

/** As a program sees it: every file that can be reached, links followed. */
async function read({ files }: MemoryMachine, directory: string): Promise<Record<string, string>> {
  const found: Record<string, string> = {};
  const visit = async (path: string, name: string): Promise<void> => {
    const facts = await files.look(path, { follow: true });
    if (facts?.kind === "directory")
      for (const inside of await files.list(path)) {
        if (!inside.startsWith("..")) await visit(`${path}/${inside}`, name === "" ? inside : `${name}/${inside}`);
      }
    else if (facts !== undefined) found[name] = text(await files.read(await target(files, path)));
  };
  await visit(directory, "");
  return found;
}

async function target(files: MemoryMachine["files"], path: string): Promise<string> {
  const pinned = await files.pin("/", path);
  return pinned.path;
}
