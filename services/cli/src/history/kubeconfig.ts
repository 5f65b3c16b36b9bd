// Finds the user's kubeconfig files: those that the flags name, those of $KUBECONFIG, or the default one. Without
// any, a command in a pod uses its ServiceAccount, as kubectl does.
import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter, join, resolve } from "node:path";
import { createNodeClock, readTextFile } from "@keelson/adapters/node";
import { AppError } from "@keelson/base";
import {
  type ClientConfig,
  currentContextOf,
  definesContext,
  loadUserKubeconfig,
  reloadUserKubeconfig,
  RenewingConfig,
} from "@keelson/control";
import { layoutOf } from "@keelson/supervisor";
import { kubeconfigOptions } from "../feed/kubeconfig-options.ts";
import { hasServiceAccount, loadPodConfig } from "../feed/pod-config.ts";
import { checkUsualKubeconfig, localContext, usualKubeconfig } from "../found-kubeconfig.ts";

type Env = Readonly<Record<string, string | undefined>>;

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

function podConfigOf({ dataDir, kubeconfig, context }: KubeconfigChoice, env: Env): ClientConfig | undefined {
  const isChosen = (dataDir ?? kubeconfig ?? context) !== undefined;
  if (isChosen || existsSync(usualKubeconfig()) || existsSync(homeKubeconfig(env))) return undefined;
  return hasServiceAccount(env) ? loadPodConfig(env) : undefined;
}

function homeKubeconfig(env: Env): string {
  return join(env["HOME"] ?? homedir(), ".kube/config");
}

/** The files that the choice leads to, in kubectl's order. Throws AppError `cli.usage`. */
export function pathsOf({ dataDir, kubeconfig, context }: KubeconfigChoice, env: Env): readonly string[] {
  if (dataDir !== undefined) return [layoutOf(resolve(dataDir)).adminKubeconfig];
  if (kubeconfig !== undefined) return [kubeconfig];
  const listed = (env["KUBECONFIG"] ?? "").split(delimiter).filter((path) => path !== "");
  const home = homeKubeconfig(env);
  // `--context prod` means the user's own cluster, whatever lies in the current directory.
  const isOwn = listed.length === 0 && context !== undefined && context !== localContext;
  const prefersHome = isOwn && existsSync(home) && definesContext(home, context, readTextFile);
  const defaults = prefersHome ? [home, usualKubeconfig()] : [usualKubeconfig(), home];
  const candidates = listed.length > 0 ? listed : defaults;
  const found = candidates.filter((path) => existsSync(path)).slice(0, listed.length || 1);
  if (found.length === 0)
    throw new AppError("cli.usage", `no kubeconfig at ${candidates.join(" or ")}: use --kubeconfig or --data-dir`);
  if (listed.length === 0 && found[0] !== home) checkUsualKubeconfig();
  return found;
}
