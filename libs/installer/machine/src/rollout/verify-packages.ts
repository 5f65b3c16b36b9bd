// Checks the packages of `keelson upgrade --all` against the release's list of checksums, before anything else reads them.
import { createHash } from "node:crypto";
import { createReadStream, readFileSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { AppError, documentText, messageOf } from "@keelson/base";
import { changeTimeoutMs, hostPrograms } from "../host/host-programs.ts";
import { checksumsBytesMax, packageBytesMax } from "./limits.ts";

export type VerifiedPackage = {
  readonly path: string;
  readonly version: string;
  readonly architecture: string;
  readonly digest: string;
};

/**
 * One version, and one package for each architecture. `checksums`: a file in the format of sha256sum; by default SHA256SUMS
 * beside each package. Throws AppError `rollout.bad-package`.
 */
export async function verifyPackages(
  paths: readonly string[],
  checksums: string | undefined,
): Promise<readonly VerifiedPackage[]> {
  const packages: VerifiedPackage[] = [];
  for (const path of paths) {
    const verified = await verifyPackage(path, checksums ?? join(dirname(path), "SHA256SUMS"));
    for (const { path: other, version, architecture } of packages) {
      if (version !== verified.version) throw badPackage(`${other} and ${path} are of different versions`);
      if (architecture === verified.architecture) throw badPackage(`${other} and ${path} are both for ${architecture}`);
    }
    packages.push(verified);
  }
  return packages;
}

async function verifyPackage(path: string, checksums: string): Promise<VerifiedPackage> {
  requireFile(path, packageBytesMax, "");
  requireFile(checksums, checksumsBytesMax, "; name the release's SHA256SUMS with --checksums");
  const hash = createHash("sha256");
  for await (const piece of createReadStream(path)) hash.update(piece as Buffer);
  const digest = hash.digest("hex");
  const listed = (documentText(readFileSync(checksums)) ?? "").toLowerCase().match(/\b[0-9a-f]{64}\b/g);
  if (listed?.includes(digest) !== true)
    throw badPackage(`${checksums} does not list the SHA-256 of ${path} (${digest}): download it again`);
  const words = ["--show", "--showformat=${Package} ${Version} ${Architecture}", "--", path];
  const { code, stdout } = await hostPrograms.run("dpkg-deb", words, { timeoutMs: changeTimeoutMs });
  const [name, version = "", architecture = ""] = stdout.split(" ");
  if (code !== 0 || name !== "keelson") throw badPackage(`${path} is not a Debian package of Keelson`);
  return { path, version, architecture, digest };
}

function requireFile(path: string, bytesMax: number, advice: string): void {
  let problem: string | undefined;
  try {
    const found = statSync(path);
    if (!found.isFile()) problem = "it is not a file";
    else if (found.size > bytesMax) problem = `it has over ${bytesMax} bytes`;
  } catch (error) {
    problem = messageOf(error);
  }
  if (problem !== undefined) throw badPackage(`cannot read ${path}: ${problem}${advice}`);
}

function badPackage(text: string): AppError {
  return new AppError("rollout.bad-package", text);
}
