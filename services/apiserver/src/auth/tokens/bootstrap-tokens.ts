// Authenticates bootstrap tokens, with which a joining machine requests its certificate. The Secret is looked up on
// every use, in the cache only, so that unauthenticated clients cannot cause load on the store.
import { bootstrapTokenOf, bootstrapTokens, hasExpired, type KubeObject, splitBootstrapToken } from "@keelson/api";
import type { Clock } from "@keelson/ports";
import type { TokenReader } from "./issuers.ts";

export type BootstrapTokenWorld = {
  readonly clock: Clock;
  /** Looks up a Secret by its store key. */
  readonly secretAt: (key: string) => KubeObject | undefined;
};

export function createBootstrapTokens({ clock, secretAt }: BootstrapTokenWorld): TokenReader {
  return (text) => {
    const shown = splitBootstrapToken(text);
    if (shown === undefined) return Promise.resolve(undefined);
    const { namespace, namePrefix } = bootstrapTokens;
    const token = bootstrapTokenOf(secretAt(`/registry/secrets/${namespace}/${namePrefix}${shown.id}`));
    const isGood = token?.id === shown.id && isSame(token.secret, shown.secret) && !hasExpired(token, clock.wallMs());
    if (!isGood || !token.mayAuthenticate || token.groups === undefined) return Promise.resolve(undefined);
    const user = { name: `system:bootstrap:${token.id}`, uid: "", groups: token.groups, extra: {} };
    return Promise.resolve({ ok: true, user });
  };
}

/** Constant-time comparison. */
function isSame(stored: string, shown: string): boolean {
  let difference = stored.length ^ shown.length;
  for (let i = 0; i < shown.length; i++) difference |= stored.charCodeAt(i) ^ shown.charCodeAt(i);
  return difference === 0;
}
