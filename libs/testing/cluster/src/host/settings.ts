// Checks the options of a test cluster, and fills in their defaults.
import { AppError } from "@keelson/base";
import type { ClusterOptions } from "../contract.ts";
import { nodesMax } from "./limits.ts";

export type Settings = { readonly [Name in keyof ClusterOptions]-?: NonNullable<ClusterOptions[Name]> };

/** The test cluster's addresses, certificate and store depend on these. */
const ownFlag =
  /^--?(etcd-[\w-]+|event-log-[\w-]+|event-ttl|endpoint-reconciler-type|secure-port|bind-address|cert-dir|tls-(?:cert|private-key)-file)(?:=|$)/;

/** Throws AppError `cli.usage`. */
export function settingsOf(options: ClusterOptions): Settings {
  const { controllers = true, apiserverArgs = [] } = options;
  const { nodes = controllers ? 1 : 0 } = options;
  const problems: string[] = [];
  if (nodes < 0 || nodes > nodesMax) problems.push(`the number of nodes must be from 0 to ${nodesMax}`);
  else if (nodes > 0 && !controllers) problems.push("simulated nodes need the controllers");
  for (const argument of apiserverArgs) {
    const [, name] = ownFlag.exec(argument) ?? [];
    if (name !== undefined) problems.push(`the API server's --${name} cannot be changed in a test cluster`);
  }
  if (problems.length > 0) throw new AppError("cli.usage", problems.join("; "));
  return { controllers, nodes, apiserverArgs };
}
