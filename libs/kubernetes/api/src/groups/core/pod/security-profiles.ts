// Seccomp and AppArmor profiles: their fields, the deprecated annotations, and the agreement between the two.
import type { AppArmorProfile, Container, Pod, PodSpec, SeccompProfile } from "../../../gen/core-v1.ts";
import { type Draft, jsonEqual } from "../../../object/json.ts";
import { descendingPathProblems } from "../../../validation/paths.ts";
import { Problems } from "../../../validation/problems.ts";
import { allContainers, eachContainer, podAnnotations } from "./well-known.ts";

type Profile = AppArmorProfile | SeccompProfile;

const profileTypes = ["Localhost", "RuntimeDefault", "Unconfined"];
const localhostPrefix = "localhost/";
const appArmorNameMax = 4095;

export function validateSeccompProfile(profile: SeccompProfile | undefined, problems: Problems): void {
  if (profile === undefined) return;
  const { type, localhostProfile } = profile;
  if (type === "") problems.at("type").required("type is required when seccompProfile is set");
  else problems.at("type").optionalOneOf(type, profileTypes);
  const at = problems.at("localhostProfile");
  if (type !== "Localhost") {
    if (localhostProfile !== undefined) at.invalid(profile, "can only be set when seccomp type is Localhost");
  } else if (localhostProfile === undefined) at.required("must be set when seccomp type is Localhost");
  else at.optionalText(localhostProfile, descendingPathProblems);
}

export function validateAppArmorProfile(profile: AppArmorProfile | undefined, problems: Problems): void {
  if (profile === undefined) return;
  const { type, localhostProfile: name } = profile;
  const at = problems.at("localhostProfile");
  if (type === "") problems.at("type").required("type is required when appArmorProfile is set");
  else if (!profileTypes.includes(type)) problems.at("type").notSupported(type, profileTypes);
  else if (type !== "Localhost") {
    if (name !== undefined) at.invalid(name, "can only be set when AppArmor type is Localhost");
  } else if (name === undefined || name === "") at.required("must be set when AppArmor type is Localhost");
  else {
    if (name !== name.trim()) at.invalid(name, "must not be padded with whitespace");
    if (name.length > appArmorNameMax) at.tooLong(appArmorNameMax);
  }
}

/** The profile that an annotation names; undefined if it names none. */
function profileOf(annotation: string): Profile | undefined {
  if (annotation === "unconfined") return { type: "Unconfined" };
  if (annotation === "runtime/default") return { type: "RuntimeDefault" };
  if (!annotation.startsWith(localhostPrefix)) return undefined;
  return { type: "Localhost", localhostProfile: annotation.slice(localhostPrefix.length) };
}

function seccompProfileOf(annotation: string): Profile | undefined {
  return profileOf(annotation === "docker/default" ? "runtime/default" : annotation);
}

export function validateSeccompAnnotation(annotation: string, problems: Problems): void {
  const profile = seccompProfileOf(annotation);
  if (profile === undefined) problems.invalid(annotation, "must be a valid seccomp profile");
  else problems.optionalText(profile.localhostProfile, descendingPathProblems);
}

export function validateAppArmorAnnotation(annotation: string, problems: Problems): void {
  if (annotation !== "" && profileOf(annotation) === undefined)
    problems.invalid(annotation, `invalid AppArmor profile name: ${JSON.stringify(annotation)}`);
}

/** Where both a field and an annotation name a profile, they must agree. `problems` is at the spec. */
export function validateProfileAnnotations(
  annotations: Readonly<Record<string, string>> | undefined,
  spec: PodSpec,
  problems: Problems,
): void {
  if (annotations === undefined) return;
  const compare = (module: "seccomp" | "apparmor", field: Profile | undefined, key: string, owner: Problems): void => {
    const annotation = annotations[key];
    if (annotation === undefined || field === undefined || !profileTypes.includes(field.type)) return;
    const named = module === "seccomp" ? seccompProfileOf(annotation) : profileOf(annotation);
    const at = owner.at("securityContext").at(module === "seccomp" ? "seccompProfile" : "appArmorProfile");
    if (named?.type !== field.type) at.at("type").forbidden(`${module} type in annotation and field must match`);
    else if (field.type === "Localhost" && named.localhostProfile !== field.localhostProfile)
      at.at("localhostProfile").forbidden(`${module} profile in annotation and field must match`);
  };
  compare("seccomp", spec.securityContext?.seccompProfile, podAnnotations.podSeccomp, problems);
  eachContainer(spec, problems, ({ name, securityContext }, at) => {
    compare("seccomp", securityContext?.seccompProfile, podAnnotations.seccompPrefix + name, at);
    const appArmor = securityContext?.appArmorProfile ?? spec.securityContext?.appArmorProfile;
    if (spec.os?.name !== "windows") compare("apparmor", appArmor, podAnnotations.appArmorPrefix + name, at);
  });
}

/** Gives the containers of a new pod the AppArmor profile of their annotation, since the kubelet reads only the field. */
export function copyAppArmorAnnotations({ metadata: { annotations }, spec }: Draft<Pod>): void {
  if (annotations === undefined || spec === undefined || spec.os?.name === "windows") return;
  for (const container of allContainers<Draft<Container>>(spec)) {
    const profile = profileOf(annotations[podAnnotations.appArmorPrefix + container.name] ?? "");
    if (profile === undefined || jsonEqual(profile, spec.securityContext?.appArmorProfile)) continue;
    const problems = new Problems();
    validateAppArmorProfile(profile, problems);
    if (problems.found.length === 0) (container.securityContext ??= {}).appArmorProfile ??= { ...profile };
  }
}
