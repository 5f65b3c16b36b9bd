// The questions of `keelson up`: whether to install missing packages, and whether to simulate containers.
import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { AppError } from "@keelson/base";
import { missingPackages, packageRoot, whySimulated } from "@keelson/local";
import type { UpRequest } from "@keelson/local/up";
import { findProgram } from "@keelson/supervisor";
import type { CommandContext } from "./command.ts";
import { requireConfirmation } from "./history/confirm.ts";

/** The Debian package and the images do not have it: they come with the programs that they need. */
const toolchainFile = join(packageRoot, "deploy/bootstrap/toolchain.cjs");

type Toolchain = { readonly install: (debianPackages: readonly string[]) => boolean };

/** Throws AppError `cli.not-confirmed` if the containers would be simulated, and the user does not agree. */
export async function prepareHost(request: UpRequest, dataDir: string, context: CommandContext): Promise<void> {
  const canInstall = process.getuid?.() === 0 && findProgram("apt-get") !== undefined && existsSync(toolchainFile);
  const missing = canInstall ? missingPackages(request, dataDir) : [];
  if (missing.length > 0 && (request.installsPackages === true || (await agreesToInstall(missing, context))))
    install(missing, context);
  const reason = whySimulated(request, dataDir);
  if (reason === undefined) return;
  const question = `Simulate the containers, so that pods become Running and Jobs Complete, but no program runs (${reason})?`;
  await requireConfirmation(context, { question, flag: "--runtime hollow" });
}

async function agreesToInstall(packages: readonly string[], context: CommandContext): Promise<boolean> {
  const flag = "--install-packages";
  try {
    await requireConfirmation(context, { question: `Install ${packages.join(", ")} with apt-get?`, flag });
    return true;
  } catch (error) {
    if (!(error instanceof AppError && error.code === "cli.not-confirmed")) throw error;
    context.err(`not installing ${packages.join(", ")}; ${flag} does that\n`);
    return false;
  }
}

function install(packages: readonly string[], context: CommandContext): void {
  const toolchain = createRequire(import.meta.url)(toolchainFile) as Toolchain;
  if (toolchain.install(packages)) return;
  // One package that this distribution lacks makes apt-get install none.
  const failed = packages.length === 1 ? packages : packages.filter((name) => !toolchain.install([name]));
  if (failed.length > 0) context.err(`could not install ${failed.join(", ")}\n`);
}
