// Keeps SHA256SUMS beside the Debian packages, where `keelson upgrade --all` looks for it.
import { createHash } from "node:crypto";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";

/** Adds or replaces the line of `file`. Other lines stay, such as that of the other architecture's package. */
export function listChecksum(file: string): void {
  const list = join(dirname(file), "SHA256SUMS");
  const lines = existsSync(list) ? readFileSync(list, "utf8").split(/\r?\n/) : [];
  const others = lines.filter((line) => line !== "" && line.replace(/^\S+ [ *]/, "") !== basename(file));
  const own = `${createHash("sha256").update(readFileSync(file)).digest("hex")}  ${basename(file)}`;
  writeFileSync(list, `${[...others, own].join("\n")}\n`);
}
