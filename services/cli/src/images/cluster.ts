// The cluster of a `keelson image` command, and the wait until its nodes have applied a change.
import { existsSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { type Node, resources } from "@keelson/api";
import { AppError } from "@keelson/base";
import {
  archivesDirectory,
  type NodeImageReport,
  otherArchitecture,
  refused,
  reportOf,
} from "@keelson/components/images";
import type { ApiClient } from "@keelson/control";
import { apiOf, installerKubeconfig } from "@keelson/machine";
import type { FlagValues } from "@keelson/process";
import { layoutOf } from "@keelson/supervisor";
import type { CommandContext } from "../command.ts";
import { certsTargetOf, type targetFlags } from "../commands/certs-target.ts";
import { printable } from "../history/output.ts";

export type ImageCluster = {
  readonly client: ApiClient;
  /** The directory of this host's archives. */
  readonly archives: string;
};

const pollMs = 500;
const noticeAfterMs = 10_000;

export async function withCluster<T>(
  flags: FlagValues<typeof targetFlags>,
  use: (cluster: ImageCluster) => Promise<T>,
): Promise<T> {
  const target = certsTargetOf(flags);
  const layout = "files" in target ? target.files.layout : layoutOf(target.dataDir);
  if (!existsSync("files" in target ? target.files.settings : layout.adminKubeconfig))
    throw new AppError(
      "cli.usage",
      "there is no cluster here: use --data-dir for a local one, or run this as root on a control plane",
    );
  const client = apiOf("files" in target ? installerKubeconfig(target.files) : layout.adminKubeconfig);
  try {
    return await use({ client, archives: archivesDirectory(layout) });
  } finally {
    client.close();
  }
}

/** Those that run containers. */
export async function realNodes(client: ApiClient): Promise<readonly Node[]> {
  const listed = await client.list(resources.nodes);
  if (!listed.ok) throw refused(listed.status);
  return listed.object.items.filter(({ status }) =>
    /^(?!hollow:).+:\/\//.test(status?.nodeInfo?.containerRuntimeVersion ?? ""),
  );
}

export async function requireRealNodes(client: ApiClient): Promise<readonly Node[]> {
  const nodes = await realNodes(client);
  if (nodes.length > 0) return nodes;
  throw new AppError(
    "cli.image",
    "no node of this cluster runs real containers. Simulated nodes accept any image name and pull nothing",
  );
}

/**
 * Waits for the ready nodes, and describes how many have the change. `resultOf` is undefined while a node is at work, empty
 * once it has succeeded, and otherwise its error. Throws AppError `cli.image` if a node fails or is late.
 */
export async function awaitNodes(
  client: ApiClient,
  { timeoutMs, context }: { readonly timeoutMs: number; readonly context: CommandContext },
  resultOf: (report: NodeImageReport) => string | undefined,
): Promise<string> {
  const startedMs = performance.now();
  for (let hasNoticed = false; ; await sleep(pollMs)) {
    const nodes = await realNodes(client).catch((error: unknown) => {
      // The change is stored, so an API server that is busy or restarting is no reason to fail.
      if (error instanceof AppError && error.code === "api.unreachable" && performance.now() - startedMs < timeoutMs)
        return undefined;
      throw error;
    });
    if (nodes === undefined) continue;
    const all = nodes.map((node) => ({
      node,
      name: node.metadata?.name ?? "",
      result: resultOf(reportOf(node)),
    }));
    const ready = all.filter(({ node }) =>
      node.status?.conditions?.some(({ type, status }) => type === "Ready" && status === "True"),
    );
    const pending = ready.filter(({ result }) => result === undefined).map(({ name }) => name);
    const failures = ready
      .filter(({ result }) => result && result !== otherArchitecture)
      .map(({ name, result }) => `\n  ${printable(`${name}: ${result}`)}`);
    const waitedMs = performance.now() - startedMs;
    if (timeoutMs === 0 || pending.length + failures.length === 0) {
      const done = all.filter(({ result }) => result === "").length;
      const others = all.filter(({ result }) => result === otherArchitecture).length;
      if (others > 0) return `${done} of ${all.length} nodes; ${others} of another architecture`;
      return done === all.length
        ? `${done} ${done === 1 ? "node" : "nodes"}`
        : `${done} of ${all.length} nodes; the others will follow`;
    }
    if (pending.length === 0 || waitedMs > timeoutMs) {
      const late = pending.map((name) => `\n  ${name}: no report yet; see keelson status on that machine`);
      throw new AppError(
        "cli.image",
        `the change is stored, but these nodes have not applied it and keep trying:${[...failures, ...late].join("")}`,
      );
    }
    if (!hasNoticed && waitedMs > noticeAfterMs) context.err(`waiting for ${pending.join(", ")}\n`);
    hasNoticed ||= waitedMs > noticeAfterMs;
  }
}
