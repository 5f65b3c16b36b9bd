// To start, a container needs its volumes mounted, a sandbox on its node, and a command that can be run.
import { type JsonObject, objectsAt, stringsAt, textAt } from "@keelson/api";
import { builtinRef, type Found } from "../cluster/object-ref.ts";
import { containerIn, containerPath, lastExitOf } from "../cluster/pods.ts";
import { templateField } from "../cluster/workloads.ts";
import type { Context, Problem } from "../rule.ts";
import { sharedClaimProblems } from "./files.ts";
import { memoryProblems } from "./memory.ts";
import { nodeFaultIn } from "./node.ts";

/** A container, and what the kubelet or the runtime said about it. */
export type Failure = { readonly container: string; readonly error: string };

/** The cause that the kubelet's message shows, for a pod that has every object that it names. */
export function startProblems(context: Context, pod: Found, { container, error }: Failure): readonly Problem[] {
  const workload = context.cluster.workloadOf(pod);
  const own = { ref: workload.ref, part: container, detail: error, facts: { container } };
  const field = (path: string, value: string) =>
    templateField(workload, `${containerPath(pod.object, container)}.${path}`, value);
  if (/OOM-killed|memory limit too low/.test(error)) return memoryProblems(context, pod, container);
  if (/\bexec: .*(?:not found|no such file|permission denied|is a directory)/.test(error)) {
    const command = stringsAt(containerIn(pod.object, container), "command")[0] ?? "";
    const summary = `has a command that the image of container ${container} cannot run`;
    return [{ ...own, reason: "CommandNotRunnable", summary, field: field("command", command) }];
  }
  if (error.includes("runAsNonRoot")) {
    const summary = `forbids container ${container} to run as root, and gives it no other numeric user`;
    return [{ ...own, reason: "SettingInvalid", summary, field: field("securityContext.runAsNonRoot", "true") }];
  }
  if (/MountVolume|AttachVolume|Multi-Attach|attach or mount|error mounting|subPath/.test(error))
    return [
      {
        ...mountProblem(workload, pod, error),
        causes: error.includes("Multi-Attach") ? sharedClaimProblems(context, pod) : [],
      },
    ];
  return nodeFaultIn(context, builtinRef("nodes", "", textAt(pod.object, "spec", "nodeName")), error);
}

function mountProblem(workload: Found, pod: Found, error: string): Problem {
  const [, name = ""] =
    /(?:volume|volumeMount) "([^"]+)"/.exec(error) ?? /unmounted volumes=\[([^\] ]+)/.exec(error) ?? [];
  const isOwn = objectsAt(pod.object, "spec", "volumes").some((volume) => textAt(volume, "name") === name);
  const obstacle = error.includes("Multi-Attach") ? "is still attached to another node" : "cannot be mounted";
  return {
    ref: workload.ref,
    reason: "MountFailed",
    part: name,
    summary: `has ${name === "" ? "a volume that" : `the volume ${name}, which`} ${obstacle}`,
    detail: error,
    field: templateField(workload, isOwn ? `volumes[${name}]` : "volumes", ""),
  };
}

/** The command of a container, if its exit code shows that a shell could not run it, or that it is no server. */
export function commandProblems({ cluster }: Context, pod: Found, status: JsonObject): readonly Problem[] {
  const container = textAt(status, "name");
  const code = textAt(lastExitOf(status), "exitCode");
  if (!["0", "126", "127"].includes(code)) return [];
  const workload = cluster.workloadOf(pod);
  const field = templateField(workload, `${containerPath(pod.object, container)}.command`, "");
  const own = { ref: workload.ref, part: container, field, facts: { container }, isInferred: true };
  if (code !== "0")
    return [
      {
        ...own,
        reason: "CommandNotRunnable",
        summary: `has a command that the image of container ${container} cannot run`,
      },
    ];
  const summary = `runs a command in container ${container} that ends, where it must keep running`;
  return textAt(status, "state", "waiting", "reason") === "CrashLoopBackOff"
    ? [{ ...own, reason: "SettingInvalid", summary }]
    : [];
}
