// Since when this server has seen a user allowed to read something, where RBAC's history cannot tell: the decisions of a
// webhook are stored nowhere, and those of the Node authorizer follow its pods. Without this, such a user's watch could
// never begin at the revision of its list. It gives away nothing that a watch, kept open, would not have delivered.
import type { Clock } from "@keelson/ports";
import type { Attributes, UserInfo } from "@keelson/rest";
import type { AuthorizationMode } from "./authorization-config.ts";
import { nodeNameOf } from "./node-authorizer.ts";
import { serviceAccountOf } from "./service-account-users.ts";
import { observedGrants as limits } from "../limits.ts";

/** `by` has allowed every such request from the revision `since` on. */
export type ObservedGrant = { readonly by: AuthorizationMode; readonly since: number };

export class ObservedGrants {
  readonly #clock: Clock;
  readonly #hasWebhook: boolean;
  /** The one that was allowed last comes last. */
  readonly #grants = new Map<string, ObservedGrant & { readonly lastMs: number }>();

  constructor(clock: Clock, modes: readonly AuthorizationMode[]) {
    this.#clock = clock;
    this.#hasWebhook = modes.includes("Webhook");
  }

  /** Takes a decision that was made at `revision`. `by` is undefined if the request was denied. */
  note(request: Attributes, by: AuthorizationMode | undefined, revision: number): void {
    if (!canReadPast(request) || !needsObserving(request.user, this.#hasWebhook)) return;
    const key = keyOf(request);
    const known = this.#find(key);
    this.#grants.delete(key);
    if (by === undefined) return;
    this.#grants.set(key, { by, since: known?.by === by ? known.since : revision, lastMs: this.#clock.monoMs() });
    const [oldest = key] = this.#grants.keys();
    if (this.#grants.size > limits.countMax || this.#find(oldest) === undefined) this.#grants.delete(oldest);
  }

  /** Those of this request, and of the same one for all namespaces. */
  covering(request: Attributes): readonly ObservedGrant[] {
    if (!needsObserving(request.user, this.#hasWebhook)) return [];
    return [request, { ...request, namespace: "" }].flatMap((one) => this.#find(keyOf(one)) ?? []);
  }

  #find(key: string): ObservedGrant | undefined {
    const grant = this.#grants.get(key);
    return grant !== undefined && this.#clock.monoMs() - grant.lastMs <= limits.pauseMsMax ? grant : undefined;
  }
}

/** Whether a request of this kind can read the past. */
function canReadPast({ verb, subresource }: Attributes): boolean {
  return verb === "list" || verb === "watch" || subresource === "log";
}

/** A user without a UID who has the name of a ServiceAccount is impersonated, and the account need not exist. */
function needsObserving(user: UserInfo, hasWebhook: boolean): boolean {
  return hasWebhook || nodeNameOf(user) !== undefined || (user.uid === "" && serviceAccountOf(user.name) !== undefined);
}

function keyOf({ user, verb, group, resource, subresource, namespace, name, ...rest }: Attributes): string {
  const what = [verb, group, resource, subresource, namespace, name, rest.nodeName ?? "", rest.isHistory === true];
  return JSON.stringify([user.name, user.uid, user.groups, what]);
}
