// Defaults, validation and columns that both kinds of webhook configuration share.
import type {
  MutatingWebhook,
  MutatingWebhookConfiguration,
  ValidatingWebhook,
  ValidatingWebhookConfiguration,
  WebhookClientConfig,
} from "../../gen/admissionregistration-v1.ts";
import type { Draft } from "../../object/json.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";
import { dns1035LabelProblems, dnsSubdomainProblems } from "../../validation/names.ts";
import type { Problems } from "../../validation/problems.ts";
import { validateLabelSelector } from "../../validation/selector-validation.ts";
import { listOf, validateConditions, validateQualifiedName, validateRule } from "./matching.ts";

type Webhook = Draft<NonNullable<ValidatingWebhookConfiguration["webhooks"]>[number]>;

const reviewVersions = ["v1", "v1beta1"] as const;

export const webhookConfigurationPrinter = printer<MutatingWebhookConfiguration>(
  ["Name", "#Webhooks", "Age"],
  (entry, nowMs) => [nameOf(entry), (entry.webhooks ?? []).length, ageOf(entry, nowMs)],
);

export function defaultWebhook(webhook: Webhook): void {
  webhook.failurePolicy ??= "Fail";
  webhook.matchPolicy ??= "Equivalent";
  webhook.namespaceSelector ??= {};
  webhook.objectSelector ??= {};
  webhook.timeoutSeconds ??= 10;
  for (const rule of webhook.rules ?? []) rule.scope ??= "*";
  if (webhook.clientConfig?.service !== undefined) webhook.clientConfig.service.port ??= 443;
}

export function validateWebhooks(
  { webhooks = [] }: MutatingWebhookConfiguration | ValidatingWebhookConfiguration,
  problems: Problems,
): void {
  const names = new Set<string>();
  for (const [index, webhook] of webhooks.entries()) {
    const at = problems.at("webhooks").index(index);
    validateWebhook(webhook, at);
    const { reinvocationPolicy } = webhook as MutatingWebhook;
    if (reinvocationPolicy !== undefined)
      at.at("reinvocationPolicy").optionalOneOf(reinvocationPolicy, ["IfNeeded", "Never"]);
    if (names.has(webhook.name)) at.at("name").duplicate(webhook.name);
    names.add(webhook.name);
  }
}

function validateWebhook(webhook: ValidatingWebhook, at: Problems): void {
  const { name, rules = [], timeoutSeconds = 10 } = webhook;
  const versions = listOf(webhook.admissionReviewVersions);
  validateQualifiedName(name, at.at("name"));
  for (const [index, rule] of rules.entries()) validateRule(rule, at.at("rules").index(index));
  at.at("failurePolicy").optionalOneOf(webhook.failurePolicy, ["Fail", "Ignore"]);
  at.at("matchPolicy").optionalOneOf(webhook.matchPolicy, ["Equivalent", "Exact"]);
  if (webhook.sideEffects === undefined) at.at("sideEffects").required("must specify one of None, NoneOnDryRun");
  else at.at("sideEffects").optionalOneOf(webhook.sideEffects, ["None", "NoneOnDryRun"]);
  if (timeoutSeconds < 1 || timeoutSeconds > 30)
    at.at("timeoutSeconds").invalid(timeoutSeconds, "the timeout value must be between 1 and 30 seconds");
  validateLabelSelector(webhook.namespaceSelector, at.at("namespaceSelector"));
  validateLabelSelector(webhook.objectSelector, at.at("objectSelector"));
  validateClientConfig(webhook.clientConfig, at.at("clientConfig"));
  validateConditions(webhook.matchConditions ?? [], at.at("matchConditions"));
  if (versions.length === 0)
    at.at("admissionReviewVersions").required(`must specify one of ${reviewVersions.join(", ")}`);
  else if (!versions.some((version) => reviewVersions.some((known) => known === version)))
    at.at("admissionReviewVersions").invalid(versions, `must include at least one of ${reviewVersions.join(", ")}`);
  for (const [index, version] of versions.entries()) {
    const where = at.at("admissionReviewVersions").index(index);
    if (versions.indexOf(version) < index) where.invalid(version, "duplicate version");
    else where.invalidAll(version, dns1035LabelProblems(version));
  }
}

export function validateClientConfig({ url, service }: WebhookClientConfig, at: Problems): void {
  if ((url === undefined) === (service === undefined)) return at.required("exactly one of url or service is required");
  if (url !== undefined) return validateUrl(url, at.at("url"));
  const where = at.at("service");
  if ((service?.name ?? "") === "") where.at("name").required();
  if ((service?.namespace ?? "") === "") where.at("namespace").required();
  const { port = 443, path = "/" } = service ?? {};
  if (port < 1 || port > 65_535)
    where.at("port").invalid(port, "port is not valid: must be between 1 and 65535, inclusive");
  where.at("path").optionalText(path, pathProblems);
}

function pathProblems(path: string): string[] {
  if (path === "" || path === "/") return [];
  const segments = path.slice(1).replace(/\/$/, "").split("/");
  return [
    ...(path.startsWith("/") ? [] : ["must start with a '/'"]),
    ...segments.flatMap((segment, index) =>
      segment === ""
        ? [`segment[${index}] may not be empty`]
        : dnsSubdomainProblems(segment).map((problem) => `segment[${index}]: ${problem}`),
    ),
  ];
}

function validateUrl(url: string, at: Problems): void {
  const form = "; desired format: https://host[/path]";
  const [, scheme = "", rest = ""] = /^(?:([A-Za-z][A-Za-z0-9+.-]*):)?(.*)$/s.exec(url) ?? [];
  if (scheme === "" && /^[^/?#]*:/.test(rest))
    return at.required(
      `url must be a valid URL: parse ${JSON.stringify(url)}: first path segment in URL cannot contain colon${form}`,
    );
  const [, authority = ""] = /^\/\/([^/?#]*)/.exec(rest) ?? [];
  if (scheme.toLowerCase() !== "https") at.invalid(scheme, `'https' is the only allowed URL scheme${form}`);
  if (authority.replace(/^.*@/, "") === "") at.invalid("", `host must be specified${form}`);
  if (authority.includes("@"))
    at.invalid(authority.replace(/@.*$/, ""), "user information is not permitted in the URL");
  const [beforeFragment = "", ...fragment] = rest.split("#");
  if (fragment.length > 0) at.invalid(fragment.join("#"), "fragments are not permitted in the URL");
  if (beforeFragment.includes("?"))
    at.invalid(beforeFragment.replace(/^[^?]*\?/, ""), "query parameters are not permitted in the URL");
}
