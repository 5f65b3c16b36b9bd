// Authentication and authorization flags, with upstream's names and defaults.
import type { FlagSpec, FlagValues } from "@keelson/process";
import type { OidcFlags } from "./tokens/config.ts";
import type { TokenWebhookConfig } from "./webhook/token-webhook.ts";

const path = { kind: "string", default: undefined } as const;
const reviewVersions = ["v1beta1", "v1"] as const;

export const authFlags = {
  "enable-bootstrap-token-auth": {
    kind: "bool",
    default: false,
    help: "authenticate bootstrap tokens (Secrets of type bootstrap.kubernetes.io/token in kube-system)",
  },
  "authentication-config": {
    ...path,
    help: "AuthenticationConfiguration file: JWT issuers, and the paths that allow anonymous requests",
  },
  "oidc-issuer-url": { ...path, help: "URL of the OpenID Connect issuer; must be https" },
  "oidc-client-id": { ...path, help: "client ID that ID tokens must have as their audience" },
  "oidc-username-claim": { kind: "string", default: "sub", help: "claim to use as the username" },
  "oidc-username-prefix": {
    kind: "string",
    default: "",
    help: "prefix for usernames; defaults to ISSUER# unless the claim is email; - disables the prefix",
  },
  "oidc-groups-claim": { kind: "string", default: "", help: "claim to use as the user's groups" },
  "oidc-groups-prefix": { kind: "string", default: "", help: "prefix for group names" },
  "oidc-required-claim": { kind: "list", default: [], help: "CLAIM=VALUE pairs that an ID token must contain" },
  "oidc-signing-algs": { kind: "list", default: ["RS256"], help: "allowed signing algorithms" },
  "oidc-ca-file": { ...path, help: "CA that verifies the issuer's certificate; defaults to the system's root CAs" },
  "authentication-token-webhook-config-file": { ...path, help: "kubeconfig file of the token authentication webhook" },
  "authentication-token-webhook-version": {
    kind: "string",
    default: "v1beta1",
    oneOf: reviewVersions,
    help: "API version of the TokenReview sent to the webhook",
  },
  "authentication-token-webhook-cache-ttl": {
    kind: "duration",
    default: 120_000,
    help: "how long to cache responses of the token authentication webhook",
  },
  "authorization-config": { ...path, help: "AuthorizationConfiguration file; replaces --authorization-mode" },
  "authorization-webhook-config-file": {
    ...path,
    help: "kubeconfig file of the authorization webhook, for --authorization-mode=Webhook",
  },
  "authorization-webhook-version": {
    kind: "string",
    default: "v1beta1",
    oneOf: reviewVersions,
    help: "API version of the SubjectAccessReview sent to the webhook",
  },
  "authorization-webhook-cache-authorized-ttl": {
    kind: "duration",
    default: 300_000,
    help: "how long to cache 'authorized' responses of the webhook",
  },
  "authorization-webhook-cache-unauthorized-ttl": {
    kind: "duration",
    default: 30_000,
    help: "how long to cache 'unauthorized' responses of the webhook",
  },
} as const satisfies FlagSpec;

export type AuthConfig = {
  /** Whether bootstrap tokens are accepted. */
  readonly bootstrapTokens: boolean;
  readonly authenticationFile: string | undefined;
  readonly oidc: OidcFlags | undefined;
  readonly tokenWebhook: TokenWebhookConfig | undefined;
  readonly authorizationFile: string | undefined;
  readonly accessWebhook:
    | {
        readonly configFile: string;
        readonly version: string;
        readonly allowedMs: number;
        readonly refusedMs: number;
      }
    | undefined;
};

/** Adds invalid flag combinations to `problems`. */
export function authConfigOf(
  values: FlagValues<typeof authFlags>,
  { modes, isModeGiven }: { readonly modes: readonly string[]; readonly isModeGiven: boolean },
  problems: string[],
): AuthConfig {
  const issuerUrl = values["oidc-issuer-url"];
  const clientId = values["oidc-client-id"];
  const tokenWebhook = values["authentication-token-webhook-config-file"];
  const accessWebhook = values["authorization-webhook-config-file"];
  if ((issuerUrl === undefined) !== (clientId === undefined))
    problems.push("--oidc-issuer-url and --oidc-client-id must be specified together");
  if (issuerUrl !== undefined && !issuerUrl.startsWith("https://"))
    problems.push("--oidc-issuer-url must be an https URL");
  if (issuerUrl !== undefined && values["authentication-config"] !== undefined)
    problems.push("--authentication-config and --oidc-issuer-url are mutually exclusive");
  if (values["oidc-required-claim"].some((pair) => !pair.includes("=")))
    problems.push("--oidc-required-claim must be CLAIM=VALUE");
  if (isModeGiven && values["authorization-config"] !== undefined)
    problems.push("--authorization-config and --authorization-mode are mutually exclusive");
  if (modes.includes("Webhook") && accessWebhook === undefined)
    problems.push("--authorization-mode=Webhook needs --authorization-webhook-config-file");
  return {
    bootstrapTokens: values["enable-bootstrap-token-auth"],
    authenticationFile: values["authentication-config"],
    oidc:
      issuerUrl === undefined || clientId === undefined
        ? undefined
        : {
            issuerUrl,
            clientId,
            usernameClaim: values["oidc-username-claim"],
            usernamePrefix: values["oidc-username-prefix"],
            groupsClaim: values["oidc-groups-claim"],
            groupsPrefix: values["oidc-groups-prefix"],
            requiredClaims: values["oidc-required-claim"],
            algorithms: values["oidc-signing-algs"],
            caFile: values["oidc-ca-file"],
          },
    tokenWebhook:
      tokenWebhook === undefined
        ? undefined
        : {
            configFile: tokenWebhook,
            version: values["authentication-token-webhook-version"],
            cacheMs: values["authentication-token-webhook-cache-ttl"],
          },
    authorizationFile: values["authorization-config"],
    accessWebhook:
      accessWebhook === undefined
        ? undefined
        : {
            configFile: accessWebhook,
            version: values["authorization-webhook-version"],
            allowedMs: values["authorization-webhook-cache-authorized-ttl"],
            refusedMs: values["authorization-webhook-cache-unauthorized-ttl"],
          },
  };
}
