// Reads what `-f` names, as kubectl does: files, folders, and `-` for standard input.
import { readdir, readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { AppError, messageOf } from "@keelson/base";
import { type ManifestObject, parseManifest } from "@keelson/control/manifests";

/** In the order of the paths, and within a folder by name. Throws AppError `plan.invalid`. */
export async function readManifests(
  paths: readonly string[],
  isRecursive: boolean,
): Promise<readonly ManifestObject[]> {
  const objects: (readonly ManifestObject[])[] = [];
  for (const path of paths) {
    if (/^https?:\/\//i.test(path)) throw invalid(`${path}: URLs are not fetched; pipe the file into -f -`);
    for (const file of path === "-" ? [path] : await orUnreadable(filesAt(path, isRecursive))) {
      const bytes = await orUnreadable(file === "-" ? buffer(process.stdin) : readFile(file));
      const parsed = await parseManifest(bytes, () => Promise.resolve());
      if ("problem" in parsed) throw invalid(`${file === "-" ? "standard input" : file}: ${parsed.problem}`);
      objects.push(parsed.objects);
    }
  }
  if (objects.flat().length === 0)
    throw invalid(
      `no objects in ${paths.join(", ")}; in a folder, files end in .yaml, .yml or .json, and subfolders need -R`,
    );
  return objects.flat();
}

async function filesAt(path: string, isRecursive: boolean): Promise<readonly string[]> {
  if (!(await stat(path)).isDirectory()) return [path];
  const entries = (await readdir(path, { withFileTypes: true })).sort((a, b) => (a.name < b.name ? -1 : 1));
  const files: (readonly string[])[] = [];
  for (const entry of entries) {
    const inner = join(path, entry.name);
    if (entry.isDirectory()) files.push(isRecursive ? await filesAt(inner, true) : []);
    else if (/\.(?:ya?ml|json)$/.test(entry.name)) files.push([inner]);
  }
  return files.flat();
}

function orUnreadable<Result>(reading: Promise<Result>): Promise<Result> {
  return reading.catch((error: unknown) => Promise.reject(invalid(messageOf(error))));
}

function invalid(message: string): AppError {
  return new AppError("plan.invalid", message);
}
