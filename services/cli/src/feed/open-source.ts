// Opens the feed that the flags name: that of a cluster, a recording or a standalone store. A relay runs for months, so
// each source loads only its own modules.
import { AppError } from "@keelson/base";
import { type FeedSource, storeSource } from "@keelson/change-feed";
import { clusterSource } from "@keelson/change-feed/cluster-source";
import { createEtcdClient } from "@keelson/etcd-client";
import { clusterLine, recordedClusterName } from "../history/cluster-name.ts";
import { clusterLoader, clusterNameOf } from "../history/kubeconfig.ts";
import { apiSourceFlags, type Parsed, rejectFlags, selectionOf, type sourceFlags, storeSourceFlags } from "./flags.ts";
import type { FeedWorld } from "./world.ts";

type SourceChoice = Parsed<typeof sourceFlags>;

/** Neither text is escaped. */
export type SourceListener = {
  readonly onWarning: (message: string) => void;
  /** Gets the line that names the cluster. A standalone store has none, since the command line names it. */
  readonly onOpened: (line: string) => void;
};

/** Throws AppError `cli.usage` if flags of different sources are mixed. */
export async function openSource(
  world: FeedWorld,
  choice: SourceChoice,
  { onWarning, onOpened }: SourceListener,
): Promise<FeedSource> {
  const { values, given } = choice;
  if (values.endpoints.length > 0) {
    rejectFlags(
      given,
      ["kinds", "namespaces", "selector", ...Object.keys(apiSourceFlags)],
      "cannot be combined with --endpoints",
    );
    return openStore(world, choice);
  }
  rejectFlags(given, Object.keys(storeSourceFlags), "needs --endpoints");
  const options = { selection: selectionOf(values), onWarning };
  const cluster = { dataDir: values["data-dir"], kubeconfig: values.kubeconfig, context: values.context };
  const location = values.recording;
  if (location === undefined) {
    rejectFlags(given, ["recording-ca-file"], "needs --recording");
    onOpened(clusterLine(clusterNameOf(cluster, world.context.env)));
    return clusterSource(clusterLoader(cluster, world.context.env), { ...options, as: values.as });
  }
  const { isShared } = await import("../recording/open.ts");
  const unused = isShared(location) ? ["as"] : ["as", "data-dir", "kubeconfig", "context"];
  rejectFlags(given, unused, "cannot be combined with this recording");
  if (values.kinds.length === 0 || values.kinds.includes("*"))
    throw new AppError("cli.usage", "a recording may lack some kinds, so name those to follow with --kinds");
  const { reachRecording } = await import("../recording/connect.ts");
  const recording = await reachRecording({ ...cluster, location, caFile: values["recording-ca-file"] }, world.context);
  onOpened(clusterLine(recordedClusterName(recording.status, location)));
  return clusterSource(world.cleanup.use(recording).load, options);
}

async function openStore({ clock, telemetry, cleanup }: FeedWorld, { values }: SourceChoice): Promise<FeedSource> {
  const { connectToStore, parseCredentials } = await import("../store-access.ts");
  const credentials = values.user === undefined ? undefined : parseCredentials(values.user);
  const members = connectToStore({ ...values, credentials });
  const rpcClient = { connect: () => members };
  const store = createEtcdClient({ rpcClient, endpoints: ["all members"], tls: undefined, clock, telemetry });
  cleanup.defer(() => store.close());
  return storeSource({ store, clock, prefixes: values.prefixes, showSecrets: values["show-secrets"] });
}
