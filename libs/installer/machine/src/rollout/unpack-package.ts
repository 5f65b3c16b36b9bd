// Receives a Debian package and unpacks it beside the release that runs. Nothing of the host's own installation changes.
import { createHash } from "node:crypto";
import { createWriteStream, existsSync, mkdirSync, readdirSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { renameDurably } from "@keelson/adapters/whole-file";
import { AppError } from "@keelson/base";
import type { Release } from "@keelson/lifecycle";
import type { MachineFiles } from "../files.ts";
import { entriesOf } from "../host/empty-folders.ts";
import { changeTimeoutMs, hostPrograms } from "../host/host-programs.ts";
import {
  commandOfRelease,
  currentRelease,
  keptPackage,
  ownRelease,
  packagesFolder,
  releaseFolder,
  releasesFolder,
} from "../releases/selection.ts";
import { packageBytesMax } from "./limits.ts";

const everything = { recursive: true, force: true } as const;

/** A release's folder appears whole or not at all. Throws AppError `rollout.bad-package`. */
export async function unpackPackage(
  files: MachineFiles,
  digest: string,
  pieces: AsyncIterable<Uint8Array>,
): Promise<void> {
  await removeUnusedReleases(files);
  mkdirSync(packagesFolder(files), { recursive: true, mode: 0o700 });
  const draft = `${keptPackage(files, digest)}.new`;
  try {
    await pipeline(verified(pieces, digest), createWriteStream(draft, { mode: 0o600 }));
    renameDurably(draft, keptPackage(files, digest));
    await extractKeptPackage(files, digest);
  } catch (error) {
    for (const path of [draft, keptPackage(files, digest)]) await rm(path, everything);
    throw error;
  }
}

/** Throws AppError `rollout.bad-package`. */
export async function extractKeptPackage(files: MachineFiles, digest: string): Promise<void> {
  mkdirSync(releasesFolder(files), { recursive: true });
  const folder = releaseFolder(files, digest);
  const draft = `${folder}.new`;
  try {
    await run("cannot unpack the package", ["dpkg-deb", "--extract", keptPackage(files, digest), draft]);
    await run("cannot write the package's files", ["sync", "--file-system", draft]);
    renameDurably(draft, folder);
  } finally {
    await rm(draft, everything);
  }
}

/** Before anything restarts: the release must run on this host, and be able to take the next request. */
export async function checkRelease(files: MachineFiles, release: Release): Promise<void> {
  const command = commandOfRelease(files, release);
  const said = (await run(`${release.version} does not run here`, [...command, "--version"])).trim();
  if (said !== `keelson ${release.version}`)
    throw new AppError("rollout.bad-package", `the package of ${release.version} holds ${said}`);
  const tooEarly = `${release.version} cannot be installed with --all; install it on each machine instead`;
  await run(tooEarly, [...command, "machine", "apply", "--help"]);
}

/** All but the selected release and that of this process, and what an interrupted transfer has left. */
export async function removeUnusedReleases(files: MachineFiles): Promise<void> {
  const folder = releasesFolder(files);
  const used = [currentRelease(files).digest, ownRelease(files).digest];
  const names = existsSync(folder) ? readdirSync(folder) : [];
  for (const name of names.filter((one) => /^[0-9a-f]{64}/.test(one) && !used.includes(one))) {
    // Half a release must never be taken for a whole one.
    const doomed = join(folder, name.includes(".") ? name : `${name}.old`);
    if (!name.includes(".")) {
      await rm(doomed, everything);
      renameDurably(join(folder, name), doomed);
    }
    await rm(doomed, everything);
  }
  const kept = used.map((digest) => keptPackage(files, digest ?? ""));
  for (const path of entriesOf(packagesFolder(files)))
    if (/\.deb(\.new)?$/.test(path) && !kept.includes(path)) await rm(path, everything);
}

async function* verified(pieces: AsyncIterable<Uint8Array>, digest: string): AsyncIterable<Uint8Array> {
  const hash = createHash("sha256");
  let bytes = 0;
  for await (const piece of pieces) {
    bytes += piece.length;
    if (bytes > packageBytesMax)
      throw new AppError("rollout.bad-package", `the package has over ${packageBytesMax} bytes`);
    hash.update(piece);
    yield piece;
  }
  if (hash.digest("hex") !== digest)
    throw new AppError("rollout.bad-package", "the package does not have its checksum");
}

async function run(failure: string, [program = "", ...words]: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await hostPrograms.run(program, words, { timeoutMs: changeTimeoutMs });
  if (code === 0) return stdout;
  throw new AppError("rollout.bad-package", `${failure}: ${stderr.trim() || `exit code ${code}`}`);
}
