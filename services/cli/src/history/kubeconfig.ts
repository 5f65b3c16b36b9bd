// Finds the user's kubeconfig files: those that the flags name, or else kubectl's. Without any, a command in a pod
// uses its ServiceAccount, as kubectl does. Only where kubectl has no cluster at all is the default data directory's used.
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { createNodeClock, readTextFile } from "@keelson/adapters/node";
import { AppError, withoutLogin } from "@keelson/base";
import {
  type ClientConfig,
  currentContextOf,
  loadUserKubeconfig,
  reloadUserKubeconfig,
  RenewingConfig,
  serverOfContext,
} from "@keelson/control";
import {
  hasServiceAccount,
  isKubectlConfigured,
  kubeconfigOptions,
  kubectlFiles,
  loadPodConfig,
  withSameCluster,
} from "@keelson/control/user-kubeconfig";
import { layoutOf, machineSettings, usualDataDir } from "@keelson/supervisor";
import { checkUsualKubeconfig, usualKubeconfig } from "../found-kubeconfig.ts";
import type { ClusterName } from "./cluster-name.ts";

type Env = Readonly<Record<string, string | undefined>>;

/** On a control plane, it takes the place of a local cluster's. */
const machineAdminKubeconfig = "/etc/kubernetes/admin.conf";

export type KubeconfigChoice = {
  readonly dataDir: string | undefined;
  readonly kubeconfig: string | undefined;
  readonly context: string | undefined;
};

export function loadKubeconfig(choice: KubeconfigChoice, env: Env): ClientConfig {
  return podConfigOf(choice, env) ?? loadUserKubeconfig(pathsOf(choice, env), kubeconfigOptions(choice.context, env));
}

/** The loads that are under way, so that concurrent calls of `keelson mcp` ask for one login. */
const loading = new Map<string, Promise<ClientConfig>>();

/** Like `loadKubeconfig`, but the process goes on while a credential plug-in runs. */
async function reloadKubeconfig(choice: KubeconfigChoice, env: Env): Promise<ClientConfig> {
  const inPod = podConfigOf(choice, env);
  if (inPod !== undefined) return inPod;
  const paths = pathsOf(choice, env);
  const key = JSON.stringify([paths, choice.context]);
  const load =
    loading.get(key) ??
    reloadUserKubeconfig(paths, kubeconfigOptions(choice.context, env)).finally(() => loading.delete(key));
  loading.set(key, load);
  return load;
}

/**
 * Returns a configuration that renews its credentials, and stays with its context when the current one changes. It never
 * blocks the process.
 */
export async function followUserKubeconfig(
  choice: KubeconfigChoice,
  env: Env,
  onFailure?: (message: string) => void,
): Promise<ClientConfig> {
  const pinned = { ...choice, context: contextOf(choice, env) };
  const reload = (): Promise<ClientConfig> => reloadKubeconfig(pinned, env);
  // A plug-in does not keep the process running, and nothing else may do so yet.
  const keepAlive = setInterval(() => undefined, 60_000);
  const first = await reload().finally(() => clearInterval(keepAlive));
  return new RenewingConfig(() => first, { clock: createNodeClock(), reload, onFailure });
}

export function contextOf(choice: KubeconfigChoice, env: Env): string | undefined {
  if (podConfigOf(choice, env) !== undefined) return undefined;
  return choice.context ?? currentContextOf(pathsOf(choice, env), readTextFile);
}

/** Names the cluster that the choice leads to. It runs no credential plug-in, and asks no server. */
export function clusterNameOf(choice: KubeconfigChoice, env: Env): ClusterName {
  const inPod = podConfigOf(choice, env);
  if (inPod !== undefined) return { server: inPod.servers[0] ?? "" };
  return { ...nameInKubeconfigs(pathsOf(choice, env), choice.context), dataDir: dataDirOf(choice, env) };
}

/** Names the cluster of a context in these files, by default of the current one. */
export function nameInKubeconfigs(paths: readonly string[], chosen: string | undefined): ClusterName {
  const context = chosen ?? currentContextOf(paths, readTextFile);
  return { context, server: withoutLogin(serverOfContext(paths, { readFile: readTextFile, context })) };
}

/** Returns a function that reads the credentials again at each call, and stays with the cluster that is current now. */
export function clusterLoader(choice: KubeconfigChoice, env: Env): () => ClientConfig {
  const pinned = { ...choice, context: contextOf(choice, env) };
  return withSameCluster(() => loadKubeconfig(pinned, env));
}

function podConfigOf({ dataDir, kubeconfig, context }: KubeconfigChoice, env: Env): ClientConfig | undefined {
  const isChosen = (dataDir ?? kubeconfig ?? context) !== undefined;
  return isChosen || !hasServiceAccount(env) || isKubectlConfigured(env) ? undefined : loadPodConfig(env);
}

/** The data directory whose kubeconfig is used: the one that is named, or the default one if kubectl has no file at all. */
function dataDirOf({ dataDir, kubeconfig }: KubeconfigChoice, env: Env): string | undefined {
  if (dataDir !== undefined) return resolve(dataDir);
  const hasOwn = kubeconfig !== undefined || isKubectlConfigured(env) || kubectlFiles(env).some(existsSync);
  return hasOwn || !existsSync(usualKubeconfig()) ? undefined : resolve(usualDataDir);
}

/** The files that the choice leads to, in kubectl's order. Throws AppError `cli.usage`. */
function pathsOf(choice: KubeconfigChoice, env: Env): readonly string[] {
  if (choice.dataDir !== undefined && choice.kubeconfig !== undefined)
    throw new AppError("cli.usage", "--kubeconfig and --data-dir each name a cluster; give one of them");
  if (choice.kubeconfig !== undefined) return [choice.kubeconfig];
  const dataDir = dataDirOf(choice, env);
  if (dataDir !== undefined) {
    if (choice.dataDir === undefined) checkUsualKubeconfig();
    return [layoutOf(dataDir).adminKubeconfig];
  }
  const candidates = kubectlFiles(env);
  const found = candidates.filter((path) => existsSync(path));
  if (found.length > 0) return found;
  if (!isKubectlConfigured(env) && [machineSettings, machineAdminKubeconfig].every(existsSync))
    return [machineAdminKubeconfig];
  throw new AppError("cli.usage", `no kubeconfig at ${candidates.join(" or ")}: use --kubeconfig or --data-dir`);
}
