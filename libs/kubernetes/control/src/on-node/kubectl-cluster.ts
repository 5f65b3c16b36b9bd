// Finds the cluster that kubectl would use, for the commands and for `keelson/feed`. The choice depends only on files and
// variables, never on whether a cluster answers.
import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter, join } from "node:path";
import { readTextFile } from "@keelson/adapters/node";
import { AppError, withoutLogin } from "@keelson/base";
import { type ClientConfig, currentContextOf } from "../client/kubeconfig.ts";

type Env = Readonly<Record<string, string | undefined>>;

/** The files of $KUBECONFIG, or else ~/.kube/config. They need not exist. */
export function kubectlFiles(env: Env): readonly string[] {
  const listed = listedFiles(env);
  return listed.length > 0 ? listed : [join(env["HOME"] ?? homedir(), ".kube/config")];
}

/** False if $KUBECONFIG is unset and ~/.kube/config selects no context. Only then does kubectl use a pod's ServiceAccount. */
export function isKubectlConfigured(env: Env): boolean {
  if (listedFiles(env).length > 0) return true;
  const present = kubectlFiles(env).filter((path) => existsSync(path));
  return currentContextOf(present, readTextFile) !== undefined;
}

function listedFiles(env: Env): readonly string[] {
  return (env["KUBECONFIG"] ?? "").split(delimiter).filter((path) => path !== "");
}

/**
 * Keeps a program with the cluster of its first load. Staying with a context is not enough, because a kubeconfig can be
 * replaced by one that has the same names for another cluster. The loader then throws AppError `kubeconfig.invalid`.
 */
export function withSameCluster(load: () => ClientConfig): () => ClientConfig {
  let known: readonly string[] | undefined;
  return () => {
    const config = load();
    if (known !== undefined && !known.some((server) => config.servers.includes(server)))
      throw movedError(known[0] ?? "", config.servers[0] ?? "");
    known = config.servers;
    return config;
  };
}

/** The error of a program whose kubeconfig no longer names the server `from`. */
export function movedError(from: string, to: string): AppError {
  return new AppError(
    "kubeconfig.invalid",
    `the kubeconfig named ${withoutLogin(from)}, and now names ${withoutLogin(to)}; start again to use that cluster`,
  );
}
