// A probe needs to ask the port, protocol and path that its container serves, and to leave it enough time.
import { fieldAt, type JsonObject, numberAt, objectsAt, textAt } from "@keelson/api";
import { announcementsOf, loopbackOf, type NetworkProbe, networkProbesOf } from "../cluster/listening.ts";
import type { Found } from "../cluster/object-ref.ts";
import { containerIn, containerPath, declaredPortsOf, targetPortOf } from "../cluster/pods.ts";
import { selects } from "../cluster/services.ts";
import { mentionsPort } from "../cluster/settings.ts";
import { templateField } from "../cluster/workloads.ts";
import type { Reason } from "../reasons.ts";
import type { Context, Problem } from "../rule.ts";
import { listed } from "../text.ts";
import type { Failure } from "./start.ts";

const wrongProtocol =
  /malformed HTTP|HTTP response to HTTPS|HTTP request to an HTTPS|first record does not look like a TLS|server preface|frame too large|does not implement the grpc health/i;
const noAnswer = /connection refused|failed to connect|timeout|timed out|deadline exceeded/i;

/** The probe that a kubelet's message is about, and a way to state a problem with one of its fields. */
function failingProbe({ cluster }: Context, pod: Found, { container, error }: Failure) {
  const kind = /^(Liveness|Readiness|Startup) /.exec(error)?.[1]?.toLowerCase() ?? "";
  const name = `${kind}Probe`;
  const spec = containerIn(pod.object, container);
  const workload = cluster.workloadOf(pod);
  const problem = (reason: Reason, path: readonly string[], rest: string): Problem => ({
    ref: workload.ref,
    reason,
    part: container,
    summary: `has a ${kind} probe that ${rest}`,
    detail: error,
    field: templateField(
      workload,
      [containerPath(pod.object, container), name, ...(fieldAt(spec, name, ...path) === undefined ? [] : path)].join(
        ".",
      ),
      textAt(spec, name, ...path),
    ),
    facts: { container },
  });
  return { name, spec, problem };
}

/** The field of a failing probe that does not fit its container, if there is one. */
export function probeMismatches(context: Context, pod: Found, failure: Failure): readonly Problem[] {
  const { error } = failure;
  const { name, spec, problem } = failingProbe(context, pod, failure);
  if (fieldAt(spec, name, "exec") !== undefined && /executable file not found|\bexec: .*no such file/.test(error))
    return [problem("CommandNotRunnable", ["exec", "command"], "runs a command which the image does not have")];
  const probes = networkProbesOf(spec);
  const probe = probes.find((one) => one.name === name);
  if (probe === undefined) return [];
  const { handler, port, given } = probe;
  if (port === undefined)
    return [problem("ProbePortMismatch", [handler, "port"], `asks the port ${given}, which is not declared`)];
  const isGrpcPort = probes.some((one) => one.port === port && one.handler === "grpc");
  if (wrongProtocol.test(error) || (handler === "httpGet" && isGrpcPort && !noAnswer.test(error))) {
    const spoken = handler === "grpc" ? "gRPC" : textAt(spec, name, handler, "scheme") || "HTTP";
    return [problem("ProbeProtocolMismatch", [handler], `speaks ${spoken} to the port ${port}, which does not`)];
  }
  const [, status] = /statuscode: (40[1345])/.exec(error) ?? [];
  if (status !== undefined) {
    const path = textAt(spec, name, handler, "path");
    return [problem("ProbePathMismatch", [handler, "path"], `asks for ${path}, to which the answer is ${status}`)];
  }
  if (!noAnswer.test(error)) return [];
  const local = textAt(spec, name, handler, "host") === "" ? loopbackOf(context.cluster, pod, port) : undefined;
  const rest = local ? `the container listens only on ${local.host}` : otherPortsText(context, pod, { probe, spec });
  if (rest === "") return [];
  return [
    {
      ...problem("ProbePortMismatch", [handler, "port"], `asks the port ${port}, but ${rest}`),
      evidence: local ? [local.evidence] : [],
      isInferred: true,
    },
  ];
}

/** Where the container listens instead of the probe's port, or "" if anything speaks for that port. */
function otherPortsText(
  { cluster }: Context,
  pod: Found,
  { probe, spec }: { readonly probe: NetworkProbe; readonly spec: JsonObject | undefined },
): string {
  const { port = 0 } = probe;
  const announced = announcementsOf(cluster, pod).map((one) => one.port);
  if (announced.includes(port) || mentionsPort(cluster, pod, port)) return "";
  const declared = declaredPortsOf(pod.object).flatMap((one) => numberAt(one, "containerPort") ?? []);
  if (announced.length > 0 && !(declared.includes(port) && announced.some((one) => declared.includes(one))))
    return `the container says that it listens on ${listed(announced.map(String))}`;
  const served = cluster
    .list("services", pod.ref.namespace)
    .filter((service) => selects(service.object, pod.object))
    .flatMap((service) => objectsAt(service.object, "spec", "ports").map(targetPortOf))
    .filter((one) => typeof one === "number");
  if (declared.includes(port) || served.includes(port)) return "";
  const probed = networkProbesOf(spec).flatMap((one) => (one.port === port ? [] : (one.port ?? [])));
  const others = [...declared, ...served, ...probed];
  return others.length === 0 ? "" : `the container serves ${listed(others.map(String))}`;
}

/** The timing of a probe that fits its container, and that kills it or keeps it unready without an answer. */
export function probeTimingProblems(context: Context, pod: Found, failure: Failure): readonly Problem[] {
  const { name, spec, problem } = failingProbe(context, pod, failure);
  const seconds = (field: string, otherwise: number): number => numberAt(spec, name, field) ?? otherwise;
  if (
    /Client\.Timeout|deadline exceeded|timed out/.test(failure.error) &&
    !/refused|failed to connect/.test(failure.error)
  ) {
    const rest = `gets no answer within ${seconds("timeoutSeconds", 1)} s`;
    return [{ ...problem("ProbeTooStrict", ["timeoutSeconds"], rest), isInferred: true }];
  }
  if (name === "readinessProbe" || !noAnswer.test(failure.error)) return [];
  const allowed = seconds("initialDelaySeconds", 0) + seconds("periodSeconds", 10) * seconds("failureThreshold", 3);
  const rest = `kills the container if it does not listen within ${allowed} s of its start`;
  return [{ ...problem("ProbeTooStrict", ["initialDelaySeconds"], rest), isInferred: true }];
}
