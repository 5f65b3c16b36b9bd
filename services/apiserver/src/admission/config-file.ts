// --admission-control-config-file. It configures PodSecurity, and the manifests of webhooks and policies. A configuration of
// another plugin is an error, since its restrictions would not apply.
import { type SecurityPolicies, securityPoliciesOf } from "@keelson/admission";
import { type ConfigFields, type ConfigKind, readConfigFile } from "@keelson/api";
import { validConfig } from "../valid-config.ts";
import { manifestKinds, type ManifestPlugin } from "./manifest-files.ts";

export type PodSecurityConfig = {
  /** For namespaces without the labels. */
  readonly defaults: SecurityPolicies;
  readonly exemptions: Readonly<Record<"usernames" | "runtimeClasses" | "namespaces", readonly string[]>>;
};

export type AdmissionFile = {
  readonly podSecurity: PodSecurityConfig | undefined;
  /** The `staticManifestsDir` of each plugin that has one. */
  readonly manifestDirectories: ReadonlyMap<ManifestPlugin, string>;
};

const group = "apiserver.config.k8s.io";
const outer = { group, kind: "AdmissionConfiguration", versions: ["v1"] };
const podSecurityKind = {
  group: "pod-security.admission.config.k8s.io",
  kind: "PodSecurityConfiguration",
  versions: ["v1", "v1beta1", "v1alpha1"],
};

/** Throws AppError `file.invalid`, or what `readFile` throws. */
export function readAdmissionFile(path: string, readFile: (path: string) => string): AdmissionFile {
  /** A plugin's configuration is embedded, or in a file of its own. */
  const configurationOf = <T>(
    plugin: ConfigFields,
    expected: ConfigKind,
    read: (fields: ConfigFields) => T,
  ): T | undefined => {
    const file = plugin.text("path");
    const embedded = plugin.child("configuration");
    if (embedded !== undefined) {
      const [newest = "", ...older] = expected.versions.map((version) => `${expected.group}/${version}`);
      embedded.oneOf("apiVersion", [newest, ...older]);
      embedded.oneOf("kind", [expected.kind]);
      return read(embedded);
    }
    if (file === "") return undefined;
    const resolved = file.startsWith("/") ? file : path.replace(/[^/]*$/, () => file);
    return validConfig(resolved, readConfigFile(readFile(resolved), expected, read));
  };
  const readPlugins = (fields: ConfigFields): AdmissionFile => {
    let podSecurity: PodSecurityConfig | undefined;
    const manifestDirectories = new Map<ManifestPlugin, string>();
    for (const plugin of fields.children("plugins")) {
      const name = plugin.required("name");
      if (name === "PodSecurity") {
        const configuration = configurationOf(plugin, podSecurityKind, podSecurityOf);
        podSecurity ??= configuration;
      } else if (isManifestPlugin(name)) {
        const kind = name.endsWith("Webhook") ? "WebhookAdmissionConfiguration" : `${name}Configuration`;
        const directory = configurationOf(plugin, { group, kind, versions: ["v1"] }, manifestDirectoryOf);
        if (manifestDirectories.has(name)) plugin.refuse("name", `Duplicate value: "${name}"`);
        if (directory) manifestDirectories.set(name, directory);
      } else {
        for (const field of ["path", "configuration"]) plugin.has(field);
        plugin.refuse("name", `${name} cannot be configured; only PodSecurity, webhooks and policies can`);
      }
    }
    return { podSecurity, manifestDirectories };
  };
  return validConfig(path, readConfigFile(readFile(path), outer, readPlugins));
}

function isManifestPlugin(name: string): name is ManifestPlugin {
  return Object.hasOwn(manifestKinds, name);
}

function manifestDirectoryOf(fields: ConfigFields): string {
  const directory = fields.text("staticManifestsDir");
  if (directory !== "" && !directory.startsWith("/")) fields.refuse("staticManifestsDir", "must be an absolute path");
  if (fields.text("kubeConfigFile") !== "")
    fields.refuse("kubeConfigFile", "the server cannot authenticate to admission webhooks");
  return directory;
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
