// A container's seccomp and AppArmor profiles. A stored or static pod may hold a value that validation would reject
// today. Such a container does not start, because the only alternative is to run it unconfined.
import type { AppArmorProfile, Container, Pod, SeccompProfile } from "@keelson/api";

const profileTypes: readonly string[] = ["RuntimeDefault", "Localhost", "Unconfined"];
const appArmorAnnotation = "container.apparmor.security.beta.kubernetes.io";

export function seccompProfile({ spec }: Pod, { securityContext }: Container): SeccompProfile | undefined {
  return securityContext?.seccompProfile ?? spec?.securityContext?.seccompProfile;
}

/** The container's field, then the deprecated annotation, then the pod's field. */
export function appArmorProfile(pod: Pod, { name, securityContext }: Container): AppArmorProfile | undefined {
  const annotation = pod.metadata?.annotations?.[`${appArmorAnnotation}/${name}`] ?? "";
  return securityContext?.appArmorProfile ?? annotated(annotation) ?? pod.spec?.securityContext?.appArmorProfile;
}

/** The message of a CreateContainerConfigError; undefined if every security setting is understood. */
export function securityProblem(pod: Pod, container: Container): string | undefined {
  const profiles = { seccompProfile: seccompProfile(pod, container), appArmorProfile: appArmorProfile(pod, container) };
  for (const [field, profile] of Object.entries(profiles)) {
    if (profile === undefined) continue;
    const { type, localhostProfile = "" } = profile;
    if (!profileTypes.includes(type)) return `unknown ${field}.type ${JSON.stringify(type)}`;
    if (type === "Localhost" && (localhostProfile.trim() === "" || localhostProfile.split("/").includes("..")))
      return `invalid ${field}.localhostProfile ${JSON.stringify(localhostProfile)}`;
  }
  const policy = pod.spec?.securityContext?.supplementalGroupsPolicy ?? "Merge";
  if (policy !== "Merge" && policy !== "Strict") return `unknown supplementalGroupsPolicy ${JSON.stringify(policy)}`;
  return undefined;
}

function annotated(value: string): AppArmorProfile | undefined {
  if (value === "") return undefined;
  if (value.startsWith("localhost/")) return { type: "Localhost", localhostProfile: value.slice("localhost/".length) };
  return { type: value === "runtime/default" ? "RuntimeDefault" : value === "unconfined" ? "Unconfined" : value };
}
