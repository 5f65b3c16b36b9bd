// The directories in which a command creates a store member. As with etcdutl, one may exist if it is empty, because it is
// often a mount point.
import { accessSync, constants, existsSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { gitIgnoreFile, makeIgnoredDirectory } from "@keelson/adapters/ignored-directory";
import { AppError, messageOf } from "@keelson/base";

/** What a new file system has, the file that a command locks, and what keeps the directory out of git. */
const ignoredNames: ReadonlySet<string> = new Set(["lost+found", "lock", gitIgnoreFile]);

/**
 * Creates the directories that do not exist. Returns a function that removes all that was made since, and leaves a directory
 * that existed empty. Throws AppError `backup.directory-in-use` or `dir.unusable`, and has then changed nothing.
 */
export function claimNewDirectories({
  dataDir,
  walDir,
}: {
  readonly dataDir: string;
  readonly walDir?: string | undefined;
}): () => void {
  const directories = walDir === undefined ? [dataDir] : [dataDir, walDir];
  const existing = directories.filter((directory) => existsSync(directory));
  for (const directory of existing) requireEmpty(directory);
  const kept = new Set(
    existing
      .flatMap((directory) => ["lost+found", gitIgnoreFile].map((name) => join(directory, name)))
      .filter(existsSync),
  );
  const created: string[] = [];
  const discard = (): void => {
    const contents = existing.flatMap((directory) =>
      readdirSync(directory).flatMap((name) => (kept.has(join(directory, name)) ? [] : join(directory, name))),
    );
    for (const path of [...created, ...contents]) rmSync(path, { recursive: true, force: true });
  };
  for (const directory of directories) {
    try {
      const isNew = !existsSync(directory);
      makeIgnoredDirectory(directory, { ownNames: [...ignoredNames] });
      if (isNew) created.push(directory);
      accessSync(directory, constants.W_OK);
    } catch (cause) {
      discard();
      throw unusable(directory, cause);
    }
  }
  return discard;
}

function requireEmpty(directory: string): void {
  let names: readonly string[];
  try {
    names = readdirSync(directory);
  } catch (cause) {
    throw unusable(directory, cause);
  }
  const found = names.find((name) => !ignoredNames.has(name));
  if (found !== undefined)
    throw new AppError(
      "backup.directory-in-use",
      `the directory ${directory} exists, and is not empty: it has ${found}`,
    );
}

function unusable(directory: string, cause: unknown): AppError {
  return new AppError("dir.unusable", `cannot use the directory ${directory}: ${messageOf(cause)}`, { cause });
}
