// Opens the feed that the flags name: that of a cluster, a recording or a standalone store. A relay runs for months, so
// each source loads only its own modules.
import { AppError } from "@keelson/base";
import type { ClientConfig } from "@keelson/control";
import { createEtcdClient } from "@keelson/feeds";
import { type FeedSource, storeSource } from "@keelson/history/internal";
import { contextOf, type KubeconfigChoice, loadKubeconfig } from "../history/kubeconfig.ts";
import { clusterSource } from "./cluster-source.ts";
import { apiSourceFlags, type Parsed, rejectFlags, selectionOf, type sourceFlags, storeSourceFlags } from "./flags.ts";
import { loadPodConfig } from "./pod-config.ts";
import type { FeedWorld } from "./world.ts";

type SourceChoice = Parsed<typeof sourceFlags>;

/** Throws AppError `cli.usage` if flags of different sources are mixed. */
export async function openSource(
  world: FeedWorld,
  choice: SourceChoice,
  onWarning: (message: string) => void,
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
    return clusterSource(clusterLoader(cluster, world.context.env), { ...options, as: values.as });
  }
  const { isShared } = await import("../recording/open.ts");
  const unused = isShared(location) ? ["as"] : ["as", "data-dir", "kubeconfig", "context"];
  rejectFlags(given, unused, "cannot be combined with this recording");
  if (values.kinds.length === 0 || values.kinds.includes("*"))
    throw new AppError("cli.usage", "a recording may lack some kinds, so name those to follow with --kinds");
  const { reachRecording } = await import("../recording/connect.ts");
  const recording = await reachRecording({ ...cluster, location, caFile: values["recording-ca-file"] }, world.context);
  return clusterSource(world.cleanup.use(recording).load, options);
}

/** The loader stays with its context when the kubeconfig's current one changes. */
function clusterLoader(choice: KubeconfigChoice, env: FeedWorld["context"]["env"]): () => ClientConfig {
  const inPod = Object.values(choice).every((value) => value === undefined) ? loadPodConfig(env) : undefined;
  if (inPod !== undefined) return () => loadPodConfig(env) ?? inPod;
  const pinned = { ...choice, context: contextOf(choice, env) };
  return () => loadKubeconfig(pinned, env);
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
