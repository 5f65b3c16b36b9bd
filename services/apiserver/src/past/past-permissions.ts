// At which revisions a user could read something. Every way to the past asks here: the history API, lists and watches
// at a revision, stored logs and usage. What cannot be shown to have been allowed counts as not allowed.
//
//   the permission to reveal the past   all revisions. system:masters and AlwaysAllow have it like any other
//   RBAC                                as its history says, for a ServiceAccount only since its creation
//   the Node authorizer                 what follows from the node's name, since the creation of its Node
//   webhooks, and the rest of Node      since this server has observed it
import { AppError } from "@keelson/base";
import {
  builtinRef,
  type History,
  keyOfRef,
  type ObjectRef,
  type PastPermission,
  type RecordingStatus,
  RevisionSet,
} from "@keelson/history";
import { type Attributes, resourceAttributes, type UserInfo } from "@keelson/rest";
import type { AuthorizationMode } from "../auth/authorization-config.ts";
import type { Authorizer } from "../auth/authorizer.ts";
import { createNodeAuthorizer, nodeNameOf } from "../auth/node-authorizer.ts";
import { serviceAccountOf } from "../auth/service-account-users.ts";
import { parseStored } from "../cache/cached-object.ts";
import type { WatchCache } from "../cache/watch-cache.ts";
import { currentIndex } from "./current-index.ts";
import type { ObjectStore } from "../storage/object-store.ts";
import type { ApiserverWorld } from "../world.ts";
import type { ObservedGrants } from "../auth/observed-grants.ts";
import type { RbacHistory } from "./rbac-history.ts";
import { RbacPeriods } from "./rbac-periods.ts";
import { presentRbacVersions } from "./rbac-versions.ts";
import { withoutGaps } from "./recording-gaps.ts";

/** What a server knows of earlier decisions. */
export type PastDecisions = {
  /** The authorizers, in their order. */
  readonly modes: readonly AuthorizationMode[];
  readonly rbac: RbacHistory;
  readonly observed: ObservedGrants;
};

export type PastParts = {
  readonly authorizer: Authorizer;
  readonly cache: WatchCache;
  readonly history: History;
  readonly objects: ObjectStore;
  readonly pastDecisions: PastDecisions;
  readonly recording?: (() => RecordingStatus) | undefined;
  readonly world: Pick<ApiserverWorld, "clock">;
};

/** A resource in a namespace, or with an empty one in all, and the verbs of which any is enough to read it. */
export type Reading = Pick<Attributes, "group" | "resource" | "namespace" | "nodeName" | "isHistory"> & {
  readonly subresource?: string;
  readonly verbs: readonly string[];
};

export const readVerbs = ["get", "list", "watch"] as const;

/** No object can have this name, so a permission to get it covers all objects. A rule can name the empty name. */
export const anyName = "(any)";

/** It remembers its decisions, and so serves one request. */
export class PastPermissions {
  readonly #parts: PastParts;
  readonly #user: UserInfo;
  readonly #revealed = new Map<string, Promise<RevisionSet>>();
  readonly #permissions = new Map<string, Promise<PastPermission>>();
  #periods: Promise<RbacPeriods> | undefined;
  #lifetime: Promise<RevisionSet | undefined> | undefined;
  #indexRevision: number | undefined;

  /** `indexRevision` says that the request has brought the history's index up to date already, and how far. */
  constructor(parts: PastParts, user: UserInfo, indexRevision?: number) {
    this.#parts = parts;
    this.#user = user;
    this.#indexRevision = indexRevision;
  }

  /** Throws AppError `history.indexing` while the history's index is being built. */
  of(reading: Reading): Promise<PastPermission> {
    const decide = async (): Promise<PastPermission> => {
      const whole = await this.wholePastIn(reading.namespace);
      if (whole.since === 0) return () => whole;
      return this.#decide(reading, await (this.#periods ??= this.#readPeriods()), whole);
    };
    const id = JSON.stringify(reading);
    const permission = this.#permissions.get(id) ?? decide();
    this.#permissions.set(id, permission);
    return permission;
  }

  /** The part of `of` that follows from the watch cache. It reads nothing from the store, and calls no webhook. */
  async knownOf(reading: Reading): Promise<PastPermission> {
    // The gaps of a recording are times, which only the index turns into revisions.
    if (this.#parts.recording !== undefined) return () => RevisionSet.none;
    return this.#decide(reading, new RbacPeriods(presentRbacVersions(this.#parts.cache), this.#user), RevisionSet.none);
  }

  /** The revisions of which the user may read everything that they may read now. */
  wholePastIn(namespace: string): Promise<RevisionSet> {
    return this.#reveal("past", namespace);
  }

  /** The revisions of which the user may see the values of Secrets that are no longer current. */
  oldSecretsIn(namespace: string): Promise<RevisionSet> {
    return this.#reveal("oldsecrets", namespace);
  }

  /** These have a verb of their own, which the many roles that get, list and watch everything do not have. */
  #reveal(resource: "past" | "oldsecrets", namespace: string): Promise<RevisionSet> {
    const decide = async (): Promise<RevisionSet> => {
      const everywhere = namespace === "" ? RevisionSet.none : await this.#reveal(resource, "");
      if (!everywhere.isEmpty) return everywhere;
      const about = { verb: "reveal", group: "history.keelson.io", version: "v1", resource, namespace };
      const { allowed } = await this.#parts.authorizer.ask(resourceAttributes({ user: this.#user, ...about }));
      if (!allowed) return RevisionSet.none;
      return namespace === "" ? RevisionSet.all : this.#lifetimeOf(builtinRef("namespaces", "", namespace));
    };
    const id = `${resource}/${namespace}`;
    const revealed = this.#revealed.get(id) ?? decide();
    this.#revealed.set(id, revealed);
    return revealed;
  }

  async #readPeriods(): Promise<RbacPeriods> {
    const parts = this.#parts;
    try {
      this.#indexRevision ??= (await currentIndex(parts)).revision;
      return new RbacPeriods(await parts.pastDecisions.rbac.upTo(this.#indexRevision), this.#user);
    } catch (error) {
      if (!(error instanceof AppError) || error.code !== "store.no-history") throw error;
      return new RbacPeriods(presentRbacVersions(parts.cache), this.#user);
    }
  }

  async #decide(reading: Reading, periods: RbacPeriods, whole: RevisionSet): Promise<PastPermission> {
    const lifetime = await (this.#lifetime ??= this.#readLifetime());
    const asNode = await this.#asNode(reading);
    const { recording, history, pastDecisions } = this.#parts;
    const status = recording?.();
    const decide = (name: string): RevisionSet => {
      const requests = this.#requestsOf(reading, name);
      const observed = requests.flatMap((request) => pastDecisions.observed.covering(request));
      const since = (grants: typeof observed): RevisionSet =>
        RevisionSet.from(Math.min(...grants.map((grant) => grant.since)));
      const byRbac = rbacPeriodsOf(periods, reading, { requests, name }).intersect(lifetime ?? since(observed));
      const certain = status === undefined ? byRbac : withoutGaps(byRbac, reading, { status, index: history.index });
      return RevisionSet.union([whole, certain, asNode(name), since(observed.filter(({ by }) => by !== "RBAC"))]);
    };
    // A scan asks about many thousands of names, and nearly all of them get the answer of the empty one.
    const isOrdinary = reading.isHistory !== true;
    const dependsOnName = (name: string): boolean =>
      isOrdinary || isNamespaces(reading) || periods.mentions("", name) || periods.mentions(reading.namespace, name);
    const decided = new Map<string, RevisionSet>();
    return (given) => {
      const name = dependsOnName(given) ? given : "";
      const held = decided.get(name) ?? decide(name);
      decided.set(name, held);
      return held;
    };
  }

  /** The requests of which any would have shown the object. */
  #requestsOf({ verbs, ...reading }: Reading, name: string): readonly Attributes[] {
    return verbs.flatMap((verb) => {
      const names = [verb === "get" ? anyName : "", ...(name === "" ? [] : [name])];
      return names.map((one) => resourceAttributes({ ...reading, user: this.#user, verb, name: one }));
    });
  }

  /**
   * The revisions at which an allowing rule of RBAC proves that this user was allowed. Undefined if that takes an
   * observation: a webhook that comes first may have denied them, or they only have the name of a ServiceAccount.
   */
  async #readLifetime(): Promise<RevisionSet | undefined> {
    const { modes } = this.#parts.pastDecisions;
    if (!modes.includes("RBAC")) return RevisionSet.none;
    if (!isBeforeWebhooks(modes, "RBAC")) return undefined;
    const account = serviceAccountOf(this.#user.name);
    if (account === undefined) return RevisionSet.all;
    const ref = builtinRef("serviceaccounts", account.namespace, account.name);
    const lifetime = await this.#lifetimeOf(ref, this.#user.uid);
    return lifetime.isEmpty ? undefined : lifetime;
  }

  /** A name can pass to another machine, which registers a new Node. */
  async #asNode(reading: Reading): Promise<PastPermission> {
    const { cache, pastDecisions, recording } = this.#parts;
    const node = nodeNameOf(this.#user);
    if (node === undefined || recording !== undefined || !isBeforeWebhooks(pastDecisions.modes, "Node"))
      return () => RevisionSet.none;
    const lifetime = await this.#lifetimeOf(builtinRef("nodes", "", node));
    const authorize = createNodeAuthorizer(cache);
    const followsFromName = ({ verb, resource, name }: Attributes): boolean =>
      verb !== "get" && (name === "" || ["nodes", "leases", "csinodes"].includes(resource));
    return (name) => {
      const requests = this.#requestsOf(reading, name).filter(followsFromName);
      return requests.some((request) => authorize(request).allowed) ? lifetime : RevisionSet.none;
    };
  }

  /** From the creation of today's object of this name; empty if there is none, or if it has another UID than a given one. */
  async #lifetimeOf(ref: ObjectRef, uid = ""): Promise<RevisionSet> {
    const { objects, history, recording } = this.#parts;
    const key = keyOfRef(ref);
    // The server of a recording fills its cache only for ordinary requests.
    const entry = recording === undefined ? objects.inCache(key) : (await history.source.get(key)).entry;
    if (entry === undefined) return RevisionSet.none;
    const isOther = uid !== "" && parseStored(entry.value, 0).metadata.uid !== uid;
    return isOther ? RevisionSet.none : RevisionSet.from(entry.createRevision);
  }
}

function rbacPeriodsOf(
  periods: RbacPeriods,
  reading: Reading,
  { requests, name }: { readonly requests: readonly Attributes[]; readonly name: string },
): RevisionSet {
  // Of the requests for a Namespace, only `get` counts as being inside it.
  const namespace = isNamespaces(reading) ? name : reading.namespace;
  const inside = isNamespaces(reading) ? requests.filter(({ verb }) => verb === "get") : requests;
  const everywhere = periods.allowedBy("", requests);
  return namespace === "" ? everywhere : RevisionSet.union([everywhere, periods.allowedBy(namespace, inside)]);
}

function isNamespaces({ group, resource }: Reading): boolean {
  return group === "" && resource === "namespaces";
}

function isBeforeWebhooks(modes: readonly AuthorizationMode[], mode: AuthorizationMode): boolean {
  return modes.includes(mode) && !modes.slice(0, modes.indexOf(mode)).includes("Webhook");
}
