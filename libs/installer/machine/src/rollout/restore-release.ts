// Unpacks the selected release again after the data directory was erased. The machine would otherwise fall back to the installed
// release, which may be too old for its cluster.
import { existsSync, readFileSync } from "node:fs";
import { writeWhole } from "@keelson/adapters/whole-file";
import { messageOf } from "@keelson/base";
import type { Release } from "@keelson/lifecycle";
import type { MachineFiles } from "../files.ts";
import { readState, releaseFolder, selectionCopy, selectionFile } from "../releases/selection.ts";
import { extractKeptPackage } from "./unpack-package.ts";

/** Does nothing unless a selected release is missing. A failure is only said, so that the installed release can run. */
export async function restoreRelease(files: MachineFiles, say: (text: string) => void): Promise<void> {
  const source = existsSync(selectionFile(files)) ? selectionFile(files) : selectionCopy(files);
  try {
    const { digest, version } = readState<{ readonly current: Release }>(source)?.current ?? {};
    if (digest === undefined) return;
    if (!existsSync(releaseFolder(files, digest))) {
      say(`unpacking release ${version} again`);
      await extractKeptPackage(files, digest);
    }
    if (!existsSync(selectionFile(files))) writeWhole(selectionFile(files), readFileSync(source, "utf8"));
  } catch (error) {
    say(`${messageOf(error)}. Run keelson upgrade --all again`);
  }
}
