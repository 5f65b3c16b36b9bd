// `keelson relay up` and `relay down`: a relay and a NATS server for the user's services, in a local cluster.
import { resolve } from "node:path";
import { createNodeClock } from "@keelson/adapters/node";
import { AppError } from "@keelson/base";
import { firstEvent } from "@keelson/change-feed";
import { clusterSource } from "@keelson/change-feed/cluster-source";
import { configLoader } from "@keelson/change-feed/config-loader";
import type { FeedSelection } from "@keelson/change-feed/events";
import { localRelayStream, requireRelayHost, startLocalRelay, stopLocalRelay } from "@keelson/local";
import { createScope, type FlagSpec, flagsHelp } from "@keelson/process";
import { layoutOf } from "@keelson/supervisor";
import type { Command, CommandContext } from "../command.ts";
import { parseOnlyFlags, selectionFlags, selectionOf } from "../feed/flags.ts";
import { dataDirFlag } from "./running.ts";

const upFlags = {
  ...dataDirFlag,
  ...selectionFlags,
  json: { kind: "bool", default: false, help: "print one JSON object" },
} as const satisfies FlagSpec;

export const relayUpCommand: Command = {
  name: "relay up",
  summary: "add a relay and its own NATS to a local cluster, and print the URL",
  help: `keelson relay up [FLAGS]

Starts a NATS server with JetStream and a relay, which run with the local cluster until keelson relay down. It prints a URL whose
credentials can only read the stream. Run it again to get the same URL, or with other flags to change what the stream holds.

${flagsHelp(upFlags)}`,
  flags: upFlags,
  run: async (argv, context) => {
    const { values } = parseOnlyFlags(upFlags, { argv });
    const layout = layoutOf(resolve(values["data-dir"]));
    await requireRelayHost(layout);
    const selection = { ...selectionOf(values), namespaces: values.namespaces, showSecrets: values["show-secrets"] };
    const url = await startLocalRelay(layout, {
      ...selection,
      kinds: await resolveKinds(layout.adminKubeconfig, selection, context),
    });
    const { stream, subjects } = localRelayStream;
    context.err(`The JetStream stream ${stream} has the change feed, on the subjects ${subjects}\n`);
    context.out(`${values.json ? JSON.stringify({ url, stream, subjects }) : url}\n`);
    return 0;
  },
};

export const relayDownCommand: Command = {
  name: "relay down",
  summary: "stop a local cluster's relay and its NATS, and keep the stream",
  help: `keelson relay down: stop what keelson relay up started. The stream and the credentials are kept.\n\n${flagsHelp(dataDirFlag)}`,
  flags: dataDirFlag,
  run: async (argv) => {
    await stopLocalRelay(layoutOf(resolve(parseOnlyFlags(dataDirFlag, { argv }).values["data-dir"])));
    return 0;
  },
};

/** Returns the kinds' full names, from the feed's first event. A wrong selection fails here, before anything has changed. */
async function resolveKinds(
  kubeconfig: string,
  selection: FeedSelection,
  context: CommandContext,
): Promise<readonly string[]> {
  const onWarning = (message: string): void => context.err(`Warning: ${message}\n`);
  const source = clusterSource(configLoader({ kubeconfig }), { selection, onWarning });
  const first = await firstEvent(
    source,
    createScope("relay-up", { clock: createNodeClock(), onFailure: () => undefined }),
  );
  if (first?.kinds !== undefined) return first.kinds;
  throw new AppError("api.malformed", "the change feed did not begin with a reset");
}
