// --admission-control-config-file. Only PodSecurity can be configured; a configuration of another plugin is an error,
// since its restrictions would not apply.
import { type SecurityPolicies, securityPoliciesOf } from "@keelson/admission";
import { type ConfigFields, type ConfigResult, readConfigFile } from "@keelson/api";
import { AppError } from "@keelson/base";

export type PodSecurityConfig = {
  /** For namespaces without the labels. */
  readonly defaults: SecurityPolicies;
  readonly exemptions: Readonly<Record<"usernames" | "runtimeClasses" | "namespaces", readonly string[]>>;
};

const outer = { group: "apiserver.config.k8s.io", kind: "AdmissionConfiguration", versions: ["v1"] };
const inner = {
  group: "pod-security.admission.config.k8s.io",
  kind: "PodSecurityConfiguration",
  versions: ["v1", "v1beta1", "v1alpha1"],
};

/** Throws AppError `file.invalid`, or what `readFile` throws. */
export function readAdmissionFile(path: string, readFile: (path: string) => string): PodSecurityConfig | undefined {
  const read = (plugin: ConfigFields): PodSecurityConfig | undefined => {
    const [name, file, embedded] = [plugin.required("name"), plugin.text("path"), plugin.child("configuration")];
    if (name !== "PodSecurity") {
      plugin.refuse("name", `${name} cannot be configured; only PodSecurity can`);
      return undefined;
    }
    if (embedded !== undefined) {
      embedded.oneOf("apiVersion", [`${inner.group}/v1`, `${inner.group}/v1beta1`, `${inner.group}/v1alpha1`]);
      embedded.oneOf("kind", [inner.kind]);
      return podSecurityOf(embedded);
    }
    if (file === "") return undefined;
    const resolved = file.startsWith("/") ? file : path.replace(/[^/]*$/, () => file);
    return valueOf(resolved, readConfigFile(readFile(resolved), inner, podSecurityOf));
  };
  return valueOf(
    path,
    readConfigFile(readFile(path), outer, (fields) => fields.children("plugins").map(read)[0]),
  );
}

function podSecurityOf(fields: ConfigFields): PodSecurityConfig {
  const [defaults, exemptions] = [fields.child("defaults"), fields.child("exemptions")];
  const labels = ["enforce", "audit", "warn"].flatMap((mode) => [
    [`pod-security.kubernetes.io/${mode}`, defaults?.text(mode) || "privileged"] as const,
    [`pod-security.kubernetes.io/${mode}-version`, defaults?.text(`${mode}-version`) || "latest"] as const,
  ]);
  const { policies, problems } = securityPoliciesOf(Object.fromEntries(labels));
  for (const { message } of problems) fields.refuse("defaults", message);
  const texts = (name: string): readonly string[] => exemptions?.texts(name) ?? [];
  return {
    defaults: policies,
    exemptions: {
      usernames: texts("usernames"),
      runtimeClasses: texts("runtimeClasses"),
      namespaces: texts("namespaces"),
    },
  };
}

function valueOf<T>(path: string, result: ConfigResult<T>): T {
  if (!result.ok) throw new AppError("file.invalid", `${path}: ${result.problems.join("; ")}`);
  return result.value;
}
