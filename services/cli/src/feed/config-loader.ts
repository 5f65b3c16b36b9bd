// Finds the cluster and the credentials of a program that uses `keelson/feed`.
import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter, join } from "node:path";
import { readTextFile } from "@keelson/adapters/node";
import { type ClientConfig, currentContextOf, loadUserKubeconfig } from "@keelson/control";
import { kubeconfigOptions } from "./kubeconfig-options.ts";
import type { ClusterOptions } from "./options.ts";
import { loadPodConfig } from "./pod-config.ts";

/** The loader stays with its context when the kubeconfig's current one changes. */
export function configLoader({ kubeconfig, context }: ClusterOptions): () => ClientConfig {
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
