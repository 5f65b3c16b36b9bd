// `keelson/feed`: follows a cluster's change feed from a program.
import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter, join } from "node:path";
import { createNodeClock, readTextFile } from "@keelson/adapters/node";
import { parseExactJson } from "@keelson/api";
import { type ClientConfig, currentContextOf, loadUserKubeconfig } from "@keelson/control";
import type { FeedEvent, FeedObject, FeedSelection } from "@keelson/history/feed-events";
import { followLines } from "@keelson/history/internal";
import { createScope } from "@keelson/process";
import { clusterSource } from "./cluster-source.ts";
import { kubeconfigOptions } from "./kubeconfig-options.ts";
import { loadPodConfig } from "./pod-config.ts";

export type * from "@keelson/history/feed-events";

export type FollowOptions = FeedSelection & {
  /** The cursor of the last event that was handled. Without one, the feed starts with a reset and a snapshot. */
  readonly cursor?: string | undefined;
  /** The path of a kubeconfig. The default is $KUBECONFIG, then the pod's ServiceAccount, then ~/.kube/config. */
  readonly kubeconfig?: string | undefined;
  readonly context?: string | undefined;
  /** Ends the feed, which then throws the signal's reason. */
  readonly signal?: AbortSignal | undefined;
  /** Gets each error after which the feed reconnects. It can throw to end the feed. */
  readonly onRetry?: ((error: Error) => void) | undefined;
};

/**
 * Yields each event once and in order, and reads no faster than the caller. It reconnects for as long as the cluster is
 * unavailable. It throws if the request is rejected, with the HTTP status in the error's `status`.
 *
 * `T` is the type of the objects, which is not checked. An integer that a number cannot hold is a bigint.
 */
export async function* follow<T = FeedObject>(options: FollowOptions = {}): AsyncGenerator<FeedEvent<T>, void> {
  const { cursor = "", signal, onRetry = () => undefined } = options;
  signal?.throwIfAborted();
  const source = clusterSource(configLoader(options), options);
  // No task runs in this scope, so none can fail.
  const scope = createScope("follow", { clock: createNodeClock(), onFailure: () => undefined });
  const stop = (): void => void scope.stop();
  signal?.addEventListener("abort", stop);
  try {
    for await (const line of followLines(source, { cursor, scope, onRetry }))
      yield parseExactJson(line) as FeedEvent<T>;
    signal?.throwIfAborted();
  } finally {
    signal?.removeEventListener("abort", stop);
  }
}

/** The loader stays with its context when the kubeconfig's current one changes. */
function configLoader({ kubeconfig, context }: FollowOptions): () => ClientConfig {
  const { env } = process;
  const inPod = kubeconfig === undefined && context === undefined ? loadPodConfig(env) : undefined;
  if (inPod !== undefined) return () => loadPodConfig(env) ?? inPod;
  const listed = (env["KUBECONFIG"] || join(homedir(), ".kube/config")).split(delimiter);
  const present = listed.filter((path) => existsSync(path));
  // As in kubectl, missing files are skipped. If all are missing, reading the first one names the cause.
  const paths = kubeconfig !== undefined ? [kubeconfig] : present.length > 0 ? present : listed;
  const pinned = context ?? currentContextOf(paths, readTextFile);
  return () => loadUserKubeconfig(paths, kubeconfigOptions(pinned, env));
}
