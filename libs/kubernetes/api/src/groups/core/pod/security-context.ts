// Validation of the security contexts of a pod and its containers.
import type { PodSpec, SecurityContext } from "../../../gen/core-v1.ts";
import type { Problems } from "../../../validation/problems.ts";
import { validateWindowsOptions } from "./os.ts";
import { validateAppArmorProfile, validateSeccompProfile } from "./security-profiles.ts";
import { eachContainer } from "./well-known.ts";

const idMax = 2_147_483_647;
const sysctlPattern = String.raw`^([a-z0-9]([-_a-z0-9]*[a-z0-9])?[\./])*[a-z0-9]([-_a-z0-9]*[a-z0-9])?$`;
const sysctlName = new RegExp(sysctlPattern);
const sysctlNameMax = 253;

/** The sysctls of each kernel namespace, by the field that shares that namespace with the host. */
const namespacedSysctls = [
  ["hostNetwork", /^net[./]/],
  ["hostIPC", /^(kernel[./](sem|shm(all|max|mni|_rmid_forced)?|msg(max|mnb|mni)?)$|fs[./]mqueue[./])/],
] as const;

export function validateId(id: number | undefined, problems: Problems): void {
  problems.between(id, 0, idMax);
}

export function validatePodSecurityContext(spec: PodSpec, at: Problems): void {
  const context = spec.securityContext ?? {};
  for (const field of ["fsGroup", "runAsUser", "runAsGroup"] as const) validateId(context[field], at.at(field));
  at.at("supplementalGroups").each(context.supplementalGroups, validateId);
  if (spec.shareProcessNamespace === true && spec.hostPID === true)
    at.at("shareProcessNamespace").invalid(true, "ShareProcessNamespace and HostPID cannot both be enabled");
  if (context.sysctls !== undefined) validateSysctls(spec, at.at("sysctls"));
  at.at("fsGroupChangePolicy").optionalOneOf(context.fsGroupChangePolicy, ["Always", "OnRootMismatch"]);
  validateSeccompProfile(context.seccompProfile, at.at("seccompProfile"));
  validateWindowsOptions(context.windowsOptions, at.at("windowsOptions"));
  validateAppArmorProfile(context.appArmorProfile, at.at("appArmorProfile"));
  at.at("supplementalGroupsPolicy").optionalOneOf(context.supplementalGroupsPolicy, ["Merge", "Strict"]);
  at.at("seLinuxChangePolicy").optionalOneOf(context.seLinuxChangePolicy, ["MountOption", "Recursive"]);
}

function validateSysctls(spec: PodSpec, problems: Problems): void {
  const seen = new Set<string>();
  problems.each(spec.securityContext?.sysctls, ({ name }, sysctlAt) => {
    const at = sysctlAt.at("name");
    if (name === "") at.required();
    else if (name.length > sysctlNameMax || !sysctlName.test(name))
      at.invalid(name, `must have at most ${sysctlNameMax} characters and match regex ${sysctlPattern}`);
    else if (seen.has(name)) at.duplicate(name);
    seen.add(name);
    for (const [field, names] of namespacedSysctls)
      if (spec[field] === true && names.test(name)) at.invalid(name, `may not be specified when '${field}' is true`);
  });
}

export function validateSecurityContext(context: SecurityContext | undefined, spec: PodSpec, at: Problems): void {
  if (context === undefined) return;
  validateId(context.runAsUser, at.at("runAsUser"));
  validateId(context.runAsGroup, at.at("runAsGroup"));
  at.at("procMount").optionalOneOf(context.procMount, ["Default", "Unmasked"]);
  if (context.procMount === "Unmasked" && spec.hostUsers !== false)
    at.at("procMount").invalid("Unmasked", "`hostUsers` must be false to use `Unmasked`");
  validateSeccompProfile(context.seccompProfile, at.at("seccompProfile"));
  if (context.allowPrivilegeEscalation === false) {
    if (context.privileged === true)
      at.invalid(context, "cannot set `allowPrivilegeEscalation` to false and `privileged` to true");
    if (context.capabilities?.add?.includes("CAP_SYS_ADMIN") === true)
      at.invalid(context, "cannot set `allowPrivilegeEscalation` to false and `capabilities.Add` CAP_SYS_ADMIN");
  }
  validateWindowsOptions(context.windowsOptions, at.at("windowsOptions"));
  validateAppArmorProfile(context.appArmorProfile, at.at("appArmorProfile"));
}

/** A pod in a user namespace shares no other namespace with the host, and has no block devices. */
export function validateHostUsers(spec: PodSpec, problems: Problems): void {
  if (spec.hostUsers !== false) return;
  const detail = "when `hostUsers` is false";
  if (spec.hostNetwork === true) problems.at("hostNetwork").forbidden(detail);
  if (spec.hostPID === true) problems.at("HostPID").forbidden(detail);
  if (spec.hostIPC === true) problems.at("HostIPC").forbidden(detail);
  eachContainer(spec, problems, ({ volumeDevices }, at) => {
    if (volumeDevices !== undefined) at.at("volumeDevices").forbidden(detail);
  });
}
