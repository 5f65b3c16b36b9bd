// After `keelson upgrade --all`, the installed `keelson` is older than the release that the machine runs. It then passes its
// commands on to that release.
import { productVersion } from "@keelson/base";
import { isEarlierVersion } from "@keelson/lifecycle";
import { machineFiles } from "../files.ts";
import { handOver, releaseOfCommands } from "./selection.ts";

/** `argv`: `words` without the flags before the command. Returns only if this process is to run the command. */
export function handOverCommand(words: readonly string[], argv: readonly string[]): void {
  // The agent follows the selection itself, and a plain `keelson upgrade` is the way back to the installed release.
  const isForAll = argv.some((word) => /^--?all(=true)?$/.test(word));
  if (argv[0] === "machine" || (argv[0] === "upgrade" && !isForAll)) return;
  const files = machineFiles();
  const release = releaseOfCommands(files);
  if (release !== undefined && isEarlierVersion(productVersion, release.version)) handOver(files, release, words);
}
