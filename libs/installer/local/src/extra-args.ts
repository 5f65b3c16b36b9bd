// `keelson up --extra-args`: the user's own flags for all replicas of a component, named as on a machine.
import { AppError } from "@keelson/base";
import { readExtraArgs, render } from "@keelson/components";
import type { ExtraArgs } from "@keelson/lifecycle";
import type { ProcessKind, ProcessSpec } from "@keelson/supervisor";

const namesByKind: Partial<Record<ProcessKind, string>> = {
  node: "kubelet",
  proxy: "kube-proxy",
  network: "pod-network",
};

/** Undefined without any. */
export function extraArgsOf(items: readonly string[], problems: string[]): ExtraArgs | undefined {
  try {
    const { cluster, machine } = readExtraArgs(items);
    if ("containerd" in cluster) problems.push("--extra-args: in a local cluster, containerd is named runtime");
    return items.length === 0 ? undefined : { ...cluster, ...machine };
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    problems.push(error.message);
    return undefined;
  }
}

/** They come last, so they override. */
export function withExtraArgs(specs: readonly ProcessSpec[], extra: ExtraArgs = {}): readonly ProcessSpec[] {
  return specs.map((spec) => ({
    ...spec,
    args: [...spec.args, ...render(extra[componentNameOf(spec)] ?? {})],
  }));
}

/** As `--extra-args` names it. */
export function componentNameOf({ kind }: ProcessSpec): string {
  return namesByKind[kind] ?? kind;
}
