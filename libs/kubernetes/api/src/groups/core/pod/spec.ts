// Validation of pods and pod templates. Problems are reported in upstream's order, and at upstream's paths even where
// those are not the path of the field.
import { isMirrorPod } from "../../../object/node-pods.ts";
import type { Pod, PodResourceClaim, PodSpec, PodTemplateSpec } from "../../../gen/core-v1.ts";
import { dnsLabelProblems, dnsSubdomainProblems, labelKeyProblems } from "../../../validation/names.ts";
import { validateAnnotations, validateLabels } from "../../../validation/object-meta-validation.ts";
import type { Problems } from "../../../validation/problems.ts";
import { validateToleration } from "../../../validation/tolerations.ts";
import { validatePodAnnotations } from "./annotations.ts";
import { validateContainers } from "./containers.ts";
import { validateEnvFileVolumes } from "./env.ts";
import { validateDnsConfig, validateHostAliases, validateHostnameOverride, validateHostPorts } from "./networking.ts";
import { validateOs, validateWindowsHostProcess } from "./os.ts";
import { validatePodResources, validateResourceRequirements } from "./resources.ts";
import { validateAffinity, validateSchedulingGates, validateTopologySpread } from "./scheduling.ts";
import { validateHostUsers, validatePodSecurityContext } from "./security-context.ts";
import { validateProfileAnnotations } from "./security-profiles.ts";
import { validateVolumes } from "./volumes.ts";
import { eachContainer } from "./well-known.ts";

export const emptyPodSpec: PodSpec = { containers: [] };
export const int32Max = 2_147_483_647;

export function validatePod(pod: Pod, problems: Problems): void {
  const spec = pod.spec ?? emptyPodSpec;
  const at = problems.at("spec");
  validatePodAnnotations(pod.metadata.annotations, spec, problems.at("metadata.annotations"));
  validatePodSpec(spec, pod, at);
  // A template may leave these to admission.
  if (spec.serviceAccountName === undefined)
    at.at("volumes").each(spec.volumes, ({ projected }, volumeAt) => {
      volumeAt.at("projected.sources").each(projected?.sources, ({ serviceAccountToken }, sourceAt) => {
        if (serviceAccountToken !== undefined)
          sourceAt.at("serviceAccountToken").forbidden("must not be specified when serviceAccountName is not set");
      });
    });
  eachContainer(spec, at, ({ image = "" }, containerAt) => {
    if (image !== image.trim()) containerAt.at("image").invalid(image, "must not have leading or trailing whitespace");
  });
}

export function validatePodCreate({ metadata, spec = emptyPodSpec }: Pod, problems: Problems): void {
  const at = problems.at("spec");
  if (spec.ephemeralContainers !== undefined) at.at("ephemeralContainers").forbidden("cannot be set on create");
  if (spec.nodeName !== undefined && spec.schedulingGates !== undefined)
    at.at("nodeName").forbidden("cannot be set until all schedulingGates have been cleared");
  validateProfileAnnotations(metadata.annotations, spec, at);
}

export function validateTemplate(template: PodTemplateSpec | undefined, problems: Problems): void {
  const { metadata, spec = emptyPodSpec } = template ?? {};
  validateLabels(metadata?.labels, problems.at("labels"));
  validateAnnotations(metadata?.annotations, problems.at("annotations"));
  validatePodAnnotations(metadata?.annotations, spec, problems.at("annotations"));
  validatePodSpec(spec, undefined, problems.at("spec"));
  validateProfileAnnotations(metadata?.annotations, spec, problems.at("spec"));
  if (spec.ephemeralContainers !== undefined)
    problems.at("spec.ephemeralContainers").forbidden("ephemeral containers not allowed in pod template");
}

/** `pod` is undefined for a template. */
function validatePodSpec(spec: PodSpec, pod: Pod | undefined, at: Problems): void {
  const volumes = validateVolumes(spec.volumes, pod, at.at("volumes"));
  validateResourceClaims(spec.resourceClaims, pod, at.at("resourceClaims"));
  const claims = new Set(spec.resourceClaims?.map(({ name }) => name).filter((name) => name !== ""));
  validateContainers({ spec, volumes, claims }, at);
  validatePodResources(spec, claims, at.at("resources"));
  validateHostPorts(spec, at);
  at.at("restartPolicy").oneInOrder(spec.restartPolicy, ["Always", "OnFailure", "Never"]);
  at.at("dnsPolicy").oneInOrder(spec.dnsPolicy, ["ClusterFirstWithHostNet", "ClusterFirst", "Default", "None"]);
  validateLabels(spec.nodeSelector, at.at("nodeSelector"));
  validatePodSecurityContext(spec, at.at("securityContext"));
  validateAffinity(spec.affinity, at.at("affinity"));
  validateDnsConfig(spec, at.at("dnsConfig"));
  at.at("readinessGates").each(spec.readinessGates, ({ conditionType }, gateAt) => {
    gateAt.at("conditionType").optionalText(conditionType, labelKeyProblems);
  });
  validateSchedulingGates(spec, at.at("schedulingGates"));
  validateTopologySpread(spec, at.at("topologySpreadConstraints"));
  validateWindowsHostProcess(spec, at);
  validateHostUsers(spec, at);
  validateHostnameOverride(spec, at.at("hostnameOverride"));
  at.at("serviceAccountName").optionalText(spec.serviceAccountName, dnsSubdomainProblems);
  at.at("nodeName").optionalText(spec.nodeName, dnsSubdomainProblems);
  at.at("activeDeadlineSeconds").between(spec.activeDeadlineSeconds, 1, int32Max);
  at.at("hostname").optionalText(spec.hostname, dnsLabelProblems);
  at.at("subdomain").optionalText(spec.subdomain, dnsLabelProblems);
  at.at("tolerations").each(spec.tolerations, validateToleration);
  validateHostAliases(spec, at.at("hostAliases"));
  at.at("priorityClassName").optionalText(spec.priorityClassName, dnsSubdomainProblems);
  at.at("runtimeClassName").optionalText(spec.runtimeClassName, dnsSubdomainProblems);
  if (spec.preemptionPolicy !== undefined)
    at.at("preemptionPolicy").oneInOrder(spec.preemptionPolicy, ["PreemptLowerPriority", "Never"]);
  if (spec.overhead !== undefined)
    validateResourceRequirements({ limits: spec.overhead }, { claims }, at.at("overhead"));
  validateOs(spec, at);
  validateEnvFileVolumes(spec, at);
}

function validateResourceClaims(
  claims: readonly PodResourceClaim[] | undefined,
  pod: Pod | undefined,
  problems: Problems,
): void {
  if (claims === undefined) return;
  if (pod !== undefined && isMirrorPod(pod))
    return problems.elsewhere("[]").forbidden("static pods do not support resource claims");
  const names = new Set<string>();
  problems.each(claims, (claim, at) => {
    const { name, resourceClaimName, resourceClaimTemplateName } = claim;
    if (name !== "" && names.has(name)) at.at("name").duplicate(name);
    else at.at("name").requiredText(name, dnsLabelProblems);
    names.add(name);
    if (resourceClaimName !== undefined && resourceClaimTemplateName !== undefined)
      at.invalid(claim, "at most one of `resourceClaimName` or `resourceClaimTemplateName` may be specified");
    if (resourceClaimName === undefined && resourceClaimTemplateName === undefined)
      at.invalid(claim, "must specify one of: `resourceClaimName`, `resourceClaimTemplateName`");
    at.at("resourceClaimName").optionalText(resourceClaimName, dnsSubdomainProblems);
    at.at("resourceClaimTemplateName").optionalText(resourceClaimTemplateName, dnsSubdomainProblems);
  });
}
