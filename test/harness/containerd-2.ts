// Unpacks containerd 2 from Debian unstable into .cache, since Debian 12 has 1.6. apt gets lists of its own for that, so
// nothing on this host is upgraded.
import { execFileSync } from "node:child_process";
import { existsSync, globSync, mkdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const folder = join(import.meta.dirname, "../../.cache/containerd-2");
const source = "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] http://deb.debian.org/debian sid main\n";

/** Returns the folder with `containerd`, its shim and `ctr`, for the front of PATH. */
export function ensureContainerd2(): string {
  if (!existsSync(folder)) download();
  return join(folder, "usr/bin");
}

function download(): void {
  const work = `${folder}.download`;
  mkdirSync(join(work, "lists/partial"), { recursive: true });
  writeFileSync(join(work, "sources.list"), source);
  const options = [
    `Dir::Etc::SourceList=${work}/sources.list`,
    "Dir::Etc::SourceParts=-",
    `Dir::State::Lists=${work}/lists`,
    `Dir::Cache=${work}`,
    "Acquire::Languages=none",
  ].flatMap((option) => ["-o", option]);
  const run = (command: string, ...words: string[]) => execFileSync(command, words, { cwd: work, stdio: "pipe" });
  run("apt-get", ...options, "update");
  run("apt-get", ...options, "download", "containerd");
  run("dpkg-deb", "--extract", ...globSync(join(work, "containerd_*.deb")), "unpacked");
  renameSync(join(work, "unpacked"), folder);
  rmSync(work, { recursive: true });
}
