// The ordered list of authorizers, from --authorization-mode and related flags or from the --authorization-config file.
import { type ConfigFields, type ConfigResult, readConfigFile } from "@keelson/api";
import { type AccessWebhookConfig, matchConditionsCel } from "./webhook/access-webhook.ts";

export type AuthorizationMode = "AlwaysAllow" | "AlwaysDeny" | "Node" | "RBAC" | "Webhook";
export type AuthorizerStep =
  | { readonly mode: Exclude<AuthorizationMode, "Webhook"> }
  | { readonly mode: "Webhook"; readonly webhook: AccessWebhookConfig };

const timeoutMaxMs = 30_000;

export function readAuthorizationFile(source: string): ConfigResult<readonly AuthorizerStep[]> {
  const expected = {
    group: "apiserver.config.k8s.io",
    kind: "AuthorizationConfiguration",
    versions: ["v1", "v1beta1", "v1alpha1"],
  };
  return readConfigFile(source, expected, (fields) => {
    const names = new Set<string>();
    const types = new Set<string>();
    const steps = fields.children("authorizers").map((entry): AuthorizerStep => {
      const mode = entry.oneOf("type", ["Webhook", "Node", "RBAC", "AlwaysAllow", "AlwaysDeny"]);
      const name = entry.required("name");
      if (names.has(name)) entry.refuse("name", `Duplicate value: ${JSON.stringify(name)}`);
      if (mode !== "Webhook" && types.has(mode)) entry.refuse("type", `Duplicate value: ${JSON.stringify(mode)}`);
      names.add(name);
      types.add(mode);
      const webhook = entry.child("webhook");
      if (mode !== "Webhook") {
        if (webhook !== undefined) entry.refuse("webhook", "Invalid value: may only be specified when type=Webhook");
        return { mode };
      }
      if (webhook === undefined) entry.refuse("webhook", "Required value: required when type=Webhook");
      return { mode, webhook: webhookOf(webhook ?? entry, name) };
    });
    if (steps.length === 0)
      fields.refuse("authorizers", "Required value: at least one authorization mode must be defined");
    return steps;
  });
}

function webhookOf(fields: ConfigFields, name: string): AccessWebhookConfig {
  const connection = fields.child("connectionInfo");
  if (connection === undefined) fields.refuse("connectionInfo", "Required value");
  connection?.oneOf("type", ["KubeConfigFile"]);
  const configFile = connection?.required("kubeConfigFile") ?? "";
  if (configFile !== "" && !configFile.startsWith("/"))
    connection?.refuse("kubeConfigFile", `Invalid value: ${JSON.stringify(configFile)}: must be an absolute path`);
  fields.required("timeout");
  const timeoutMs = fields.duration("timeout", timeoutMaxMs);
  if (timeoutMs <= 0 || timeoutMs > timeoutMaxMs)
    fields.refuse("timeout", "Invalid value: must be greater than 0s and at most 30s");
  const conditions = fields.children("matchConditions");
  if (conditions.length > 0) fields.oneOf("matchConditionSubjectAccessReviewVersion", ["v1"]);
  else fields.text("matchConditionSubjectAccessReviewVersion");
  const cel = conditions.length === 0 ? undefined : matchConditionsCel();
  return {
    name,
    configFile,
    version: fields.oneOf("subjectAccessReviewVersion", ["v1", "v1beta1"]),
    allowedMs: fields.duration("authorizedTTL", 300_000),
    refusedMs: fields.duration("unauthorizedTTL", 30_000),
    timeoutMs,
    failsAs: fields.oneOf("failurePolicy", ["Deny", "NoOpinion"]),
    conditions: conditions.flatMap((condition) => {
      const expression = condition.required("expression");
      const compiled = cel?.compile(expression, { returns: ["bool"] });
      if (compiled?.ok === true) return [compiled.program];
      if (compiled !== undefined && expression !== "")
        condition.refuse("expression", `Invalid value: ${JSON.stringify(expression)}: ${compiled.problem}`);
      return [];
    }),
  };
}
