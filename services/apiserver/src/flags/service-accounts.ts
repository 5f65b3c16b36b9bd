// The flags of service account tokens: their issuers, keys, audiences and lifetime.
import type { FlagSpec, FlagValues } from "@keelson/process";
import { tokenSecondsMax } from "../limits.ts";

export const serviceAccountFlags = {
  "service-account-issuer": {
    kind: "list",
    default: ["https://kubernetes.default.svc.cluster.local"],
    help: "issuers of service account tokens; the first is used for new tokens, and all are accepted",
  },
  "service-account-key-file": {
    kind: "list",
    default: [],
    help: "public keys that verify service account tokens",
  },
  "service-account-signing-key-file": {
    kind: "string",
    default: undefined,
    help: "private key that signs service account tokens",
  },
  "service-account-jwks-uri": {
    kind: "string",
    default: undefined,
    help: "overrides the JWKS URI in the issuer's discovery document",
  },
  "service-account-max-token-expiration": {
    kind: "duration",
    default: 0,
    help: "longest lifetime of a requested token; 0 means no limit",
  },
  "api-audiences": {
    kind: "list",
    default: [],
    help: "audiences accepted in tokens; defaults to the service account issuers",
  },
  "service-account-signing-endpoint": {
    kind: "string",
    default: undefined,
    help: "Unix socket of an external signer of service account tokens, instead of the key files",
  },
} as const satisfies FlagSpec;

export function checkServiceAccountFlags(values: FlagValues<typeof serviceAccountFlags>, problems: string[]): void {
  const tokenMs = values["service-account-max-token-expiration"];
  if (tokenMs !== 0 && (tokenMs < 3_600_000 || tokenMs > tokenSecondsMax * 1000))
    problems.push("--service-account-max-token-expiration must be between 1 hour and 2^32 seconds");
  const endpoint = values["service-account-signing-endpoint"];
  if (!endpoint) return;
  if (endpoint.startsWith("@"))
    problems.push("--service-account-signing-endpoint must be a file: abstract sockets are not supported");
  if (values["service-account-signing-key-file"] || values["service-account-key-file"].length > 0)
    problems.push(
      "--service-account-signing-endpoint cannot be combined with --service-account-signing-key-file or --service-account-key-file",
    );
}
