// The environment of the operator and of the scenario's commands. Every usual way of finding a cluster leads to the
// test cluster or nowhere: KUBECONFIG, ~/.kube/config, and the variables of a pod.
import { existsSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { AppError } from "@keelson/base";

export type Environment = Readonly<Record<string, string | undefined>>;

const namesOtherCluster = /^(?:KUBERNETES_(?:SERVICE_\w+|PORT\w*|MASTER)|KUBE_?CONFIG\w*|HELM_KUBE\w+|K8S_AUTH_\w+)$/;

/** Creates `home`, with links to everything in the user's home directory, such as compiler caches, except `.kube`. */
export function environmentFor(
  kubeconfigText: string,
  { home, env }: { readonly home: string; readonly env: Environment },
): Environment {
  const kubeconfig = join(home, ".kube/config");
  mkdirSync(join(home, ".kube"), { recursive: true });
  writeFileSync(kubeconfig, kubeconfigText, { mode: 0o600 });
  const own = env["HOME"] ?? "";
  for (const name of existsSync(own) ? readdirSync(own) : [])
    if (name !== ".kube") symlinkSync(join(own, name), join(home, name));
  const inherited = Object.entries(env).filter(([name]) => !namesOtherCluster.test(name));
  const direct = [env["NO_PROXY"] ?? env["no_proxy"] ?? [], "127.0.0.1"].flat().join(",");
  return { ...Object.fromEntries(inherited), HOME: home, KUBECONFIG: kubeconfig, NO_PROXY: direct, no_proxy: direct };
}

/** Replaces `$(NAME)` as in a pod's command, but only for the variables that this command sets. */
export function expandCommand(command: readonly string[], env: Environment): readonly string[] {
  return command.map((word) =>
    word.replaceAll(/\$\((KUBECONFIG|KEELSON_\w+)\)/g, (whole, name: string) => env[name] ?? whole),
  );
}

/** Throws AppError `chaos.operator` if the command line names a cluster of its own. */
export function rejectOtherCluster(command: readonly string[]): void {
  const line = command.join(" ");
  const [, flag] =
    /(?:^|\s)(--?(?:kube-?config|master|kube-?api-?server|apiserver)(?:[= ])|KUBECONFIG=)(?!["']?\$[({]?KUBECONFIG\b)/.exec(
      line,
    ) ?? [];
  if (flag === undefined) return;
  const advice = "the operator must use KUBECONFIG. If it needs a flag, write --kubeconfig='$(KUBECONFIG)'";
  throw new AppError("chaos.operator", `${flag.slice(0, -1)} could name a real cluster: ${advice}`);
}
