// Validation of a container's probes and lifecycle hooks.
import type { Container, HTTPGetAction, LifecycleHandler, PodSpec, Probe } from "../../../gen/core-v1.ts";
import { portProblems } from "../../../validation/names.ts";
import type { Problems } from "../../../validation/problems.ts";

type Handler = LifecycleHandler & Pick<Probe, "grpc">;

const probeFields = ["livenessProbe", "readinessProbe", "startupProbe"] as const;
export const handlerFields = ["lifecycle", ...probeFields] as const;

const actions = ["exec", "httpGet", "tcpSocket", "grpc", "sleep"] as const;
const probeCounts = [
  "initialDelaySeconds",
  "timeoutSeconds",
  "periodSeconds",
  "successThreshold",
  "failureThreshold",
] as const;

export function validateHandlers(container: Container, spec: PodSpec, problems: Problems): void {
  const { lifecycle } = container;
  if (lifecycle !== undefined) {
    const at = problems.at("lifecycle");
    for (const hook of ["postStart", "preStop"] as const)
      if (lifecycle[hook] !== undefined) validateHandler(lifecycle[hook], spec, at.at(hook));
  }
  for (const field of probeFields) {
    const probe = container[field];
    if (probe === undefined) continue;
    validateHandler(probe, spec, problems.at(field));
    validateProbe(probe, field === "readinessProbe", problems.at(field));
  }
}

function validateProbe(probe: Probe, isReadiness: boolean, at: Problems): void {
  const { successThreshold, terminationGracePeriodSeconds: grace } = probe;
  for (const field of probeCounts) at.at(field).nonNegative(probe[field]);
  if (grace !== undefined && grace <= 0)
    at.at("terminationGracePeriodSeconds").invalid(grace, "must be greater than 0");
  if (grace !== undefined && isReadiness)
    at.at("terminationGracePeriodSeconds").invalid(grace, "must not be set for readinessProbes");
  if (!isReadiness && successThreshold !== 1) at.at("successThreshold").invalid(successThreshold, "must be 1");
}

function validateHandler(handler: Handler, spec: PodSpec, problems: Problems): void {
  const [action, ...others] = actions.filter((field) => handler[field] !== undefined);
  if (action === undefined) return problems.required("must specify a handler type");
  validateAction(handler, spec, problems.at(action));
  for (const other of others) problems.at(other).forbidden("may not specify more than 1 handler type");
}

/** Validates the first of the handler's actions. */
function validateAction({ exec, grpc, httpGet, sleep, tcpSocket }: Handler, spec: PodSpec, at: Problems): void {
  const port = (tcpSocket ?? grpc)?.port;
  const grace = spec.terminationGracePeriodSeconds ?? Infinity;
  if (exec !== undefined) {
    if (exec.command === undefined) at.at("command").required();
  } else if (httpGet !== undefined) validateHttpGet(httpGet, at);
  else if (port !== undefined) at.at("port").invalidAll(port, portProblems(port));
  else if (sleep !== undefined && (sleep.seconds < 0 || sleep.seconds > grace))
    at.invalid(sleep.seconds, `must be non-negative and less than terminationGracePeriodSeconds (${grace})`);
}

function validateHttpGet({ httpHeaders = [], port, scheme }: HTTPGetAction, at: Problems): void {
  at.at("port").invalidAll(port, portProblems(port));
  at.at("scheme").optionalOneOf(scheme, ["HTTP", "HTTPS"]);
  for (const { name } of httpHeaders)
    if (!/^[-A-Za-z0-9]+$/.test(name))
      at.at("httpHeaders").invalid(
        name,
        "a valid HTTP header must consist of alphanumeric characters or '-' (e.g. 'X-Header-Name', regex used for validation is '[-A-Za-z0-9]+')",
      );
}
