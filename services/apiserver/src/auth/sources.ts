// Builds the token authenticators and authorizers from flags and configuration files. Throws AppError `file.invalid`
// for an invalid file.
import { AppError } from "@keelson/base";
import { accessWebhookTimeoutMs } from "../limits.ts";
import { validConfig } from "../valid-config.ts";
import type { ApiserverWorld } from "../world.ts";
import { type AuthorizationMode, type AuthorizerStep, readAuthorizationFile } from "./authorization-config.ts";
import type { AuthConfig } from "./flags.ts";
import { type BootstrapTokenWorld, createBootstrapTokens } from "./tokens/bootstrap-tokens.ts";
import { type AnonymousRule, issuerOfFlags, readAuthenticationFile } from "./tokens/config.ts";
import { createFetchRecorder } from "./tokens/issuer-metrics.ts";
import { createIssuers, type TokenReader } from "./tokens/issuers.ts";
import type { AccessWebhookConfig } from "./webhook/access-webhook.ts";
import { createTokenWebhook } from "./webhook/token-webhook.ts";

export type TokenSources = {
  /** Tried in order for tokens that the cluster did not issue. */
  readonly readers: readonly TokenReader[];
  /** If undefined, only --anonymous-auth applies. */
  readonly anonymous: AnonymousRule | undefined;
};

export function tokenSources(
  world: ApiserverWorld,
  { auth, apiAudiences }: { readonly auth: AuthConfig; readonly apiAudiences: readonly string[] },
  secretAt: BootstrapTokenWorld["secretAt"],
): TokenSources {
  const { files, verifyJwt, clock, httpClient, scope } = world;
  const bootstrap = auth.bootstrapTokens ? [createBootstrapTokens({ clock, secretAt })] : [];
  if (files === undefined) return { readers: bootstrap, anonymous: undefined };
  const { readFile } = files;
  const file =
    auth.authenticationFile === undefined
      ? undefined
      : validConfig(auth.authenticationFile, readAuthenticationFile(readFile(auth.authenticationFile)));
  const issuers = [...(file?.issuers ?? []), ...(auth.oidc === undefined ? [] : [issuerOfFlags(auth.oidc, readFile)])];
  for (const { url, network } of issuers) {
    if (network !== undefined && world.egressNetworks?.includes(network) !== true)
      throw new AppError("file.invalid", `the issuer ${url} needs "${network}" in --egress-selector-config-file`);
  }
  const sleep = (ms: number): Promise<void> => scope.sleep(ms);
  return {
    anonymous: file?.anonymous,
    readers: [
      ...bootstrap,
      ...(issuers.length === 0 || verifyJwt === undefined
        ? []
        : [createIssuers(issuers, { clock, httpClient, verifyJwt, recordFetch: createFetchRecorder(world) })]),
      ...(auth.tokenWebhook === undefined
        ? []
        : [createTokenWebhook(auth.tokenWebhook, apiAudiences, { clock, httpClient, readFile, sleep })]),
    ],
  };
}

export function authorizerSteps(
  { files }: ApiserverWorld,
  config: { readonly auth: AuthConfig; readonly authorizationModes: readonly AuthorizationMode[] },
): readonly AuthorizerStep[] {
  const { authorizationFile: path, accessWebhook } = config.auth;
  if (path !== undefined && files !== undefined) return validConfig(path, readAuthorizationFile(files.readFile(path)));
  return config.authorizationModes.flatMap((mode): AuthorizerStep[] => {
    if (mode !== "Webhook") return [{ mode }];
    if (accessWebhook === undefined) return [];
    const webhook: AccessWebhookConfig = {
      ...accessWebhook,
      name: "default",
      timeoutMs: accessWebhookTimeoutMs,
      failsAs: "NoOpinion",
      conditions: [],
    };
    return [{ mode, webhook }];
  });
}
