// The two forms of `tar` that `kubectl cp` runs: an archive from standard input, and one to standard output.
import { concatBytes, fitsTarHeader, joinPaths, scanTar, tar, type TarEntry } from "@keelson/base";
import { fileBytesPerContainerMax, filesPerContainerMax, tarBytesMax, tarNameBytesMax } from "../limits.ts";
import { absolutePath, isDirectory, keysBelow, makeDirectory, readFile, writeFile } from "./files.ts";
import { type Effects, output, type Program, type ProgramWorld, unknownProgram } from "./program.ts";

/** Says why a write failed. */
export const noRoom = `a simulated container holds at most ${filesPerContainerMax} files and ${fileBytesPerContainerMax / 2 ** 20} MiB`;

/** Says why a read failed. */
export const noFile =
  "No such file or directory (a simulated container has only the files that were written to it, not its image or volumes)";

export function* tarCommand(args: readonly string[], world: ProgramWorld): Program {
  const [mode = "", archive, ...rest] = args.filter((argument) => !argument.startsWith("--no-same-"));
  const isStreamed = archive === "-" && world.unsimulated === "fail";
  if (isStreamed && /^-?cf$/.test(mode) && !rest.includes("-C")) return yield* create(rest, world);
  if (isStreamed && /^-?xm?f$/.test(mode) && (rest.length === 0 || (rest.length === 2 && rest[0] === "-C")))
    return yield* extract(rest[1] ?? "/", world);
  return yield* unknownProgram("`tar`", world);
}

function* create(paths: readonly string[], { files }: ProgramWorld): Program {
  const entries: TarEntry[] = [];
  for (const path of paths) {
    const isFile = readFile(files, path) !== undefined;
    const keys = isFile ? [absolutePath(path)] : keysBelow(files, path);
    if (keys.length === 0 && !isDirectory(files, absolutePath(path))) return yield* fail(`${path}: ${noFile}`);
    // As in tar, names begin with the path as it was given, without a leading slash.
    const given = path.replace(/^\/+/, "");
    if (!isFile) entries.push({ path: joinPaths(given), mode: 0o755, body: { kind: "directory" } });
    for (const key of keys) {
      const name = joinPaths(given, key.slice(absolutePath(path).length).replace(/^\//, ""));
      const contents = readFile(files, key);
      if (contents === undefined) entries.push({ path: name, mode: 0o755, body: { kind: "directory" } });
      else entries.push({ path: name, mode: 0o644, body: { kind: "file", pieces: [contents] } });
    }
  }
  const tooLong = entries.find(({ path }) => !fitsTarHeader(path));
  if (tooLong !== undefined) return yield* fail(`${tooLong.path}: the name is too long for a simulated container`);
  yield { kind: "output", stream: "stdout", bytes: concatBytes(tar(entries)) };
  return 0;
}

function* extract(directory: string, { files }: ProgramWorld): Program {
  const archive = yield* readInput();
  if (archive === undefined) return yield* fail(noRoom);
  const scan = scanTar(archive.length, { membersMax: 3 * filesPerContainerMax, nameBytesMax: tarNameBytesMax });
  let step = scan.next();
  while (step.done !== true)
    step = scan.next(archive.subarray(step.value.offset, step.value.offset + step.value.length));
  if (step.value === undefined) return yield* fail(`the archive is invalid or too large; ${noRoom}`);
  // The files change only if all members fit.
  const changed = new Map(files);
  for (const [name, member] of step.value) {
    const path = joinPaths(directory, name);
    if (member.kind === "symlink") return yield* fail(`${name}: a simulated container has no symbolic links`);
    const isStored =
      member.kind === "directory"
        ? makeDirectory(changed, path)
        : writeFile(changed, path, archive.slice(member.offset, member.offset + member.size));
    if (!isStored) return yield* fail(noRoom);
  }
  for (const [key, contents] of changed) files.set(key, contents);
  return 0;
}

/** Reads standard input to its end. Undefined if it is too long. */
function* readInput(): Effects<Uint8Array | undefined> {
  const chunks: Uint8Array[] = [];
  let length = 0;
  for (let chunk = yield { kind: "input" }; chunk !== undefined; chunk = yield { kind: "input" }) {
    length += chunk.length;
    if (length > tarBytesMax) return undefined;
    chunks.push(chunk);
  }
  return concatBytes(chunks);
}

function* fail(problem: string): Program {
  yield output(`tar: ${problem}\n`, "stderr");
  return 2;
}
