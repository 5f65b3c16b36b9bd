// Webhook token authentication (--authentication-token-webhook-config-file).
import { AppError } from "@keelson/base";
import { childAt, isJsonObject, objectAt, parseJson, stringAt, stringsAt } from "@keelson/api";
import {
  callHookWithRetries,
  describeHook,
  type HookWorld,
  KubeconfigHook,
  type Retries,
} from "../../egress/kubeconfig-hook.ts";
import { tokenWebhookTimeoutMs } from "../../limits.ts";
import type { Authentication } from "../authentication.ts";
import type { TokenReader } from "../tokens/issuers.ts";
import { ResponseCache } from "./response-cache.ts";

export type TokenWebhookConfig = {
  readonly configFile: string;
  /** Version of authentication.k8s.io. */
  readonly version: string;
  readonly cacheMs: number;
};

export function createTokenWebhook(
  { configFile, version, cacheMs }: TokenWebhookConfig,
  audiences: readonly string[],
  world: HookWorld & Pick<Retries, "sleep">,
): TokenReader {
  const hook = new KubeconfigHook(configFile, world);
  const answers = new ResponseCache<Authentication>(world.clock);
  const retries: Retries = { attempts: 3, firstMs: 500, sleep: world.sleep };
  const ask = async (token: string): Promise<Authentication> => {
    const review = {
      kind: "TokenReview",
      apiVersion: `authentication.k8s.io/${version}`,
      metadata: { creationTimestamp: null },
      spec: { token, audiences },
      status: { user: {} },
    };
    const outcome = await callHookWithRetries(hook, review, { timeoutMs: tokenWebhookTimeoutMs, retries });
    if (outcome instanceof AppError || outcome.status >= 300)
      return { ok: false, reason: `the token webhook did not respond: ${describeHook(outcome)}` };
    return read(outcome.body, audiences);
  };
  // Webhook failures are not cached.
  const keepMs = (answer: Authentication): number =>
    !answer.ok && answer.reason.startsWith("the token webhook") ? 0 : cacheMs;
  return (token) => answers.ask(token, () => ask(token), keepMs);
}

function read(body: string, audiences: readonly string[]): Authentication {
  const parsed = parseJson(body);
  const status = parsed.ok && isJsonObject(parsed.value) ? childAt(parsed.value, "status") : undefined;
  if (status?.["authenticated"] !== true) {
    const reason = stringAt(status, "error");
    return { ok: false, reason: reason === "" ? "invalid bearer token" : reason };
  }
  const user = childAt(status, "user");
  const given = objectAt(user, "extra");
  const extra = Object.fromEntries(Object.keys(given).map((key) => [key, stringsAt(given, key)]));
  const named = stringsAt(status, "audiences");
  // A response without audiences is valid for the API server's own.
  const fitting = named.length === 0 ? audiences : audiences.filter((audience) => named.includes(audience));
  if (fitting.length === 0) return { ok: false, reason: "the token is for another audience" };
  return {
    ok: true,
    user: { name: stringAt(user, "username"), uid: stringAt(user, "uid"), groups: stringsAt(user, "groups"), extra },
    audiences: fitting,
  };
}
