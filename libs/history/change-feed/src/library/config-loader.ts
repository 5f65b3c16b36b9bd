// Finds the cluster and the credentials of a program that uses `keelson/feed`.
import { existsSync } from "node:fs";
import { readTextFile } from "@keelson/adapters/node";
import { type ClientConfig, currentContextOf, loadUserKubeconfig } from "@keelson/control";
import {
  isKubectlConfigured,
  kubeconfigOptions,
  kubectlFiles,
  loadPodConfig,
  withSameCluster,
} from "@keelson/control/user-kubeconfig";
import type { ClusterOptions } from "./options.ts";

/** The loader stays with its cluster when the kubeconfig's current context changes. */
export function configLoader({ kubeconfig, context }: ClusterOptions): () => ClientConfig {
  const { env } = process;
  const isChosen = kubeconfig !== undefined || context !== undefined || isKubectlConfigured(env);
  const inPod = isChosen ? undefined : loadPodConfig(env);
  if (inPod !== undefined) return () => loadPodConfig(env) ?? inPod;
  const listed = kubectlFiles(env);
  const present = listed.filter((path) => existsSync(path));
  // As in kubectl, missing files are skipped. If all are missing, reading the first one names the cause.
  const paths = kubeconfig !== undefined ? [kubeconfig] : present.length > 0 ? present : listed;
  const pinned = context ?? currentContextOf(paths, readTextFile);
  return withSameCluster(() => loadUserKubeconfig(paths, kubeconfigOptions(pinned, env)));
}
