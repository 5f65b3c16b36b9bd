// To start, a container needs its volumes mounted, a sandbox on its node, and a command that can be run.
import { childAt, fieldAt, type JsonObject, numberAt, objectsAt, stringsAt, textAt } from "@keelson/api";
import { builtinRef, type Found } from "../cluster/object-ref.ts";
import { containerIn, containerPath, lastExitOf } from "../cluster/pods.ts";
import { timeAt } from "../cluster/times.ts";
import { templateField } from "../cluster/workloads.ts";
import type { Field } from "../finding.ts";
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
  const spec = containerIn(pod.object, container);
  const path = containerPath(pod.object, container);
  if (/OOM-killed|memory limit too low/.test(error)) return memoryProblems(context, pod, container);
  if (/\bexec: .*(?:not found|no such file|permission denied|is a directory)/.test(error)) {
    const field =
      commandField(workload, pod, container) ?? templateField(workload, `${path}.image`, textAt(spec, "image"));
    const summary = `has a command that the image of container ${container} cannot run`;
    return [{ ...own, reason: "CommandNotRunnable", summary, field }];
  }
  if (error.includes("runAsNonRoot")) {
    const summary = `forbids container ${container} to run as root, and gives it no other numeric user`;
    const holder = fieldAt(spec, "securityContext", "runAsNonRoot") === true ? `${path}.` : "";
    const field = templateField(workload, `${holder}securityContext.runAsNonRoot`, "true");
    return [{ ...own, reason: "SettingInvalid", summary, field }];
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
    field: isOwn ? templateField(workload, `volumes[${name}]`, "") : undefined,
  };
}

/** The command of a container, if its exit code shows that a shell could not run it, or that it is no server. */
export function commandProblems({ cluster }: Context, pod: Found, status: JsonObject): readonly Problem[] {
  const container = textAt(status, "name");
  const code = textAt(lastExitOf(status), "exitCode");
  const workload = cluster.workloadOf(pod);
  const field = commandField(workload, pod, container);
  if (field === undefined) return [];
  const own = { ref: workload.ref, part: container, field, facts: { container }, isInferred: true };
  if (code === "126" || code === "127") {
    const summary = `has a command that the image of container ${container} cannot run`;
    return [{ ...own, reason: "CommandNotRunnable", summary }];
  }
  const isLooping = textAt(status, "state", "waiting", "reason") === "CrashLoopBackOff";
  if (code !== "0" || !isLooping || mayHaveBeenKilled(pod, status)) return [];
  const summary = `runs a command in container ${container} that ends, where it must keep running`;
  return [{ ...own, reason: "SettingInvalid", summary }];
}

/** The `command` of a container, or else its `args`. Without either, the image decides what runs. */
function commandField(workload: Found, pod: Found, container: string): Field | undefined {
  const spec = containerIn(pod.object, container);
  const name = ["command", "args"].find((one) => stringsAt(spec, one).length > 0);
  const path = `${containerPath(pod.object, container)}.${name}`;
  return name === undefined ? undefined : templateField(workload, path, stringsAt(spec, name)[0] ?? "");
}

/** A server that a probe stops exits with 0 too, and the Event of that may be gone. So this asks whether a probe had the time. */
function mayHaveBeenKilled(pod: Found, status: JsonObject): boolean {
  const exit = lastExitOf(status);
  const lastedMs = (timeAt(exit, "finishedAt") ?? Infinity) - (timeAt(exit, "startedAt") ?? 0);
  return ["livenessProbe", "startupProbe"].some((name) => {
    const probe = childAt(containerIn(pod.object, textAt(status, "name")), name);
    const failingSeconds = ((numberAt(probe, "failureThreshold") ?? 3) - 1) * (numberAt(probe, "periodSeconds") ?? 10);
    // Times have whole seconds.
    return (
      probe !== undefined && lastedMs >= 1_000 * ((numberAt(probe, "initialDelaySeconds") ?? 0) + failingSeconds - 1)
    );
  });
}
