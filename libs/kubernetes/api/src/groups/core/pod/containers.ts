// Validation of a pod's regular, init and ephemeral containers.
import type { Container, EphemeralContainer, PodSpec, Volume } from "../../../gen/core-v1.ts";
import { dnsLabelProblems } from "../../../validation/names.ts";
import type { Problems } from "../../../validation/problems.ts";
import { validateEnv, validateEnvFrom } from "./env.ts";
import { validateDevices, validateMounts } from "./mounts.ts";
import { validateHostPortsDistinct, validatePorts } from "./networking.ts";
import { handlerFields, validateHandlers } from "./probes.ts";
import { validateResizePolicy, validateResourceRequirements } from "./resources.ts";
import { validateSecurityContext } from "./security-context.ts";
import { isSidecar } from "./well-known.ts";

/** What the containers of a pod may refer to. */
export type ContainerScope = {
  readonly spec: PodSpec;
  /** The valid volumes. */
  readonly volumes: ReadonlyMap<string, Volume>;
  readonly claims: ReadonlySet<string>;
};

const pullPolicies: readonly string[] = ["Always", "IfNotPresent", "Never"];

const restartRulesMax = 20;
const restartCodesMax = 255;

/** Nothing may depend on an ephemeral container, and it gets no resources of its own. */
const notForEphemeral = [
  "ports",
  "resources",
  "resizePolicy",
  "restartPolicy",
  "restartPolicyRules",
  "livenessProbe",
  "readinessProbe",
  "startupProbe",
  "lifecycle",
] as const;

export function validateContainers(scope: ContainerScope, problems: Problems): void {
  const { spec } = scope;
  const names = new Set<string>();
  const validateCommon = (container: Container, at: Problems): void => {
    validateContainer(container, scope, at);
    if (names.has(container.name)) at.at("name").duplicate(container.name);
    names.add(container.name);
  };

  if ((spec.containers ?? []).length === 0) problems.at("containers").required();
  problems.at("containers").each(spec.containers, (container, at) => {
    validateCommon(container, at);
    validateHandlers(container, spec, at);
    validateRestartRules(container, at);
  });
  validateHostPortsDistinct(spec.containers, problems.at("containers"));

  problems.at("initContainers").each(spec.initContainers, (container, at) => {
    validateCommon(container, at);
    validateRestartRules(container, at);
    validateHostPortsDistinct([container], problems.at("initContainers"));
    if (isSidecar(container)) validateHandlers(container, spec, at);
    else validateRunsToCompletion(container, at);
  });

  if (spec.ephemeralContainers === undefined) return;
  const targets = new Set(names);
  problems.at("ephemeralContainers").each(spec.ephemeralContainers, (container, at) => {
    validateCommon(container, at);
    validateEphemeral(container, targets, at);
  });
}

function validateContainer(container: Container, { claims, spec, volumes }: ContainerScope, at: Problems): void {
  at.at("name").requiredText(container.name, dnsLabelProblems);
  at.at("image").requiredText(container.image);
  at.at("terminationMessagePolicy").oneInOrder(container.terminationMessagePolicy, ["File", "FallbackToLogsOnError"]);
  validatePorts(container.ports, at.at("ports"));
  at.at("env").each(container.env, validateEnv);
  validateEnvFrom(container.envFrom, at.at("envFrom"));
  validateMounts(container, volumes, at.at("volumeMounts"));
  validateDevices(container, volumes, at.at("volumeDevices"));
  at.at("imagePullPolicy").oneInOrder(container.imagePullPolicy, pullPolicies);
  validateResourceRequirements(container.resources ?? {}, { claims }, at.at("resources"));
  validateResizePolicy(container, spec, at.at("resizePolicy"));
  validateSecurityContext(container.securityContext, spec, at.at("securityContext"));
}

function validateRestartRules({ restartPolicy, restartPolicyRules: rules }: Container, problems: Problems): void {
  problems.at("restartPolicy").optionalOneOf(restartPolicy, ["Always", "Never", "OnFailure"]);
  if (rules === undefined) return;
  if (restartPolicy === undefined)
    problems.at("restartPolicy").required("must specify restartPolicy when restart rules are used");
  if (rules.length > restartRulesMax) problems.at("restartPolicyRules").tooMany(rules.length, restartRulesMax);
  problems.at("restartPolicyRules").each(rules, ({ action = "", exitCodes }, at) => {
    at.at("action").optionalOneOf(action, ["Restart", "RestartAllContainers"]);
    if (exitCodes === undefined) return at.at("exitCodes").required("must be specified");
    const { operator = "", values = [] } = exitCodes;
    at.at("exitCodes.operator").optionalOneOf(operator, ["In", "NotIn"]);
    if (values.length > restartCodesMax) at.at("exitCodes.values").tooMany(values.length, restartCodesMax);
  });
}

function validateRunsToCompletion(container: Container, problems: Problems): void {
  for (const field of handlerFields)
    if (container[field] !== undefined)
      problems.at(field).forbidden("may not be set for init containers without restartPolicy=Always");
  problems.at("resizePolicy").each(container.resizePolicy, ({ restartPolicy }, at) => {
    if (restartPolicy === "RestartContainer")
      at.at("restartPolicy").invalid(
        restartPolicy,
        "must not be set to 'RestartContainer' for non-sidecar initContainers",
      );
  });
}

function validateEphemeral(container: EphemeralContainer, targets: ReadonlySet<string>, problems: Problems): void {
  const detail = "cannot be set for an Ephemeral Container";
  const target = container.targetContainerName;
  if (target !== undefined && !targets.has(target)) problems.at("targetContainerName").notFound(target);
  for (const field of notForEphemeral) {
    const isSet =
      field === "resources" ? Object.keys(container.resources ?? {}).length > 0 : container[field] !== undefined;
    if (isSet) problems.at(field).forbidden(detail);
  }
  problems.at("volumeMounts").each(container.volumeMounts, (mount, at) => {
    for (const field of ["subPath", "subPathExpr"] as const)
      if (mount[field] !== undefined) at.at(field).forbidden(detail);
  });
}
