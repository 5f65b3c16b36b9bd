// Preflight checks: what a host must have before it becomes a machine of a cluster. Facts are gathered first and change nothing;
// pure functions then turn them into findings, each with a remedy and a name by which it can be ignored.
import { AppError } from "@keelson/base";
import type { MachineFiles } from "../files.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";
import { checkHost } from "./preflight/check-host.ts";
import type { Finding } from "./preflight/finding.ts";
import { gatherFacts } from "./preflight/gather-facts.ts";

export type { Finding };

export async function preflight(files: MachineFiles, settings: MachineSettings): Promise<readonly Finding[]> {
  return checkHost(await gatherFacts(files, settings), settings);
}

/** The warnings to print. Throws AppError `machine.preflight` for an error that is not ignored; `all` ignores every one. */
export function judge(findings: readonly Finding[], ignored: readonly string[]): readonly string[] {
  const errors = findings.filter((finding) => finding.isFatal && !isIgnored(finding.name, ignored));
  const warnings = findings
    .filter((finding) => !errors.includes(finding))
    .map(({ name, text }) => `[WARNING ${name}]: ${text}`);
  if (errors.length === 0) return warnings;
  const lines = [...errors.map(({ name, text }) => `[ERROR ${name}]: ${text}`), ...warnings];
  const ignore = `--ignore-preflight-errors=${[...new Set(errors.map(({ name }) => name))].join(",")}`;
  throw new AppError(
    "machine.preflight",
    `this machine is not ready:\n  ${lines.join("\n  ")}\nTo continue anyway, add ${ignore}`,
  );
}

/** `ignored` are the items of `--ignore-preflight-errors`. */
export function isIgnored(check: string, ignored: readonly string[]): boolean {
  return ignored.some((name) => ["all", check.toLowerCase()].includes(name.toLowerCase()));
}
