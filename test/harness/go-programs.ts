// Builds Go programs for tests and benchmarks into .cache/go-programs. Go's own cache makes a second build quick.
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { thisCheckout } from "./store-members.ts";

/** Resolves with the path of the program. */
export async function buildGoProgram(source: string, name: string): Promise<string> {
  const program = join(thisCheckout, ".cache", "go-programs", name);
  await promisify(execFile)("go", ["build", "-C", source, "-o", program, "."]);
  return program;
}

/** The release of etcd that etcd/go.mod names. */
export function buildEtcd(): Promise<string> {
  return buildGoProgram(join(import.meta.dirname, "etcd"), "etcd");
}
