// Has each component check its new `--extra-args` before they are stored, so that a mistyped flag changes nothing.
import { AppError } from "@keelson/base";
import { flagObjection } from "@keelson/components";
import type { ExtraArgs } from "@keelson/lifecycle";
import { ensureBundles, type Layout, type ProcessSpec } from "@keelson/supervisor";
import type { ClusterIdentity } from "./cluster-file.ts";
import { componentNameOf } from "./extra-args.ts";
import { realNodesOf } from "./machines/real-nodes.ts";
import { processTable } from "./process-table.ts";

/** `added` are among the flags of `identity`. Throws AppError `cli.usage`. */
export async function checkExtraArgs(identity: ClusterIdentity, layout: Layout, added: ExtraArgs = {}): Promise<void> {
  const names = Object.keys(added);
  if (names.length === 0) return;
  await ensureBundles();
  const specOf = (name: string, extraArgs: ExtraArgs | undefined): ProcessSpec | undefined =>
    processTable({
      identity: { ...identity, options: { ...identity.options, extraArgs } },
      layout,
      natsServer: undefined,
      otlpEndpoint: undefined,
      realNodes: realNodesOf(identity, layout, []),
    }).find((spec) => componentNameOf(spec) === name);
  for (const name of names) {
    const objection = await flagObjection(specOf(name, identity.options.extraArgs));
    // In a new data directory it may also miss files that are yet to be written.
    if (objection === undefined || objection === (await flagObjection(specOf(name, undefined)))) continue;
    throw new AppError("cli.usage", `--extra-args for ${name}: ${objection}. Nothing was changed`);
  }
}
