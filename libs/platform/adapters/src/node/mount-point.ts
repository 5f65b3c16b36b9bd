// Finds the mount that holds a path.
import { existsSync, readFileSync, realpathSync } from "node:fs";
import { dirname, resolve } from "node:path";

const mountTable = "/proc/self/mountinfo";

/** For a missing path, that of its nearest parent. Without Linux's table of mounts it is always the root. */
export function mountPointOf(path: string): string {
  if (!existsSync(mountTable)) return "/";
  const points = new Set(
    readFileSync(mountTable, "utf8")
      .split("\n")
      .map((line) =>
        line
          .split(" ")[4]
          ?.replaceAll(/\\([0-7]{3})/g, (_, octal: string) => String.fromCodePoint(Number.parseInt(octal, 8))),
      ),
  );
  let at = resolve(path);
  while (!existsSync(at)) at = dirname(at);
  at = realpathSync.native(at);
  while (!points.has(at) && dirname(at) !== at) at = dirname(at);
  return at;
}
