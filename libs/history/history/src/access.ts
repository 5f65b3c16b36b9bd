// What one caller may read of the history. A version needs a permission that the caller has now:
//
// - `list` on a resource covers all of its objects. `get` covers only those whose names the caller gave or has read.
// - A permission within a namespace covers that namespace since its creation, and not an earlier one of the same name.
// - A kubelet's permission covers the versions of pods that were bound to its node.
//
// It also needs one that the caller had when it was last current, as past-rule.ts decides. A version that lacks only the
// second is *withheld*: the caller would expect it in an answer, so a query must not pass over it in silence.
import { builtinRef, isResource, type ObjectRef, resourceName } from "@keelson/findings/object-ref";
import type { Budget } from "./budget.ts";
import { keyOfRef } from "./object-keys.ts";
import { type PastPermission, PastRule } from "./past-rule.ts";
import type { IndexView, Row } from "./revision-index.ts";
import type { RevisionSet } from "./revision-set.ts";

/**
 * An empty name asks about all objects of the resource, and an empty namespace about all namespaces. For a Namespace,
 * its own name as the namespace asks for a right within it. `nodeName` asks about the pods of that node only.
 */
export type Authorize = (verb: "get" | "list", ref: ObjectRef, nodeName?: string) => Promise<boolean>;

/** What the caller could read in the past. */
export type CallersPast = {
  /** `nodeName` asks about the pods of that node only. */
  permissionOf(collection: ObjectRef, nodeName?: string): Promise<PastPermission>;
  /** The revisions of which the caller may read the values of Secrets that are no longer current. */
  oldSecretsIn(namespace: string): Promise<RevisionSet>;
};

export type AccessOptions = {
  readonly index: IndexView;
  readonly budget: Budget;
  readonly authorize: Authorize;
  readonly past: CallersPast;
  /** Set if the caller is the kubelet of this node. */
  readonly nodeName: string | undefined;
};

const allPods = builtinRef("pods", "", "");

export class Access {
  readonly #options: AccessOptions;
  readonly #rule: PastRule;
  readonly #decisions = new Map<string, Promise<boolean>>();
  readonly #namedKeys = new Set<string>();
  readonly #listStarts = new Map<string, number>();
  readonly #namedStarts = new Map<string, number>();
  readonly #namespaceStarts = new Map<string, number>();
  readonly #pastPermissions = new Map<string, PastPermission>();
  #lastWithheld = 0;

  constructor(options: AccessOptions) {
    this.#options = options;
    this.#rule = new PastRule(options.index);
  }

  /** The latest revision of which something was asked for and withheld, so far; 0 if nothing was. */
  get lastWithheld(): number {
    return this.#lastWithheld;
  }

  /** Records that the caller knows this name: it is in the request, or in an object that the caller may read. */
  learnName(ref: ObjectRef): void {
    this.#namedKeys.add(keyOfRef(ref));
  }

  /** Whether a permission of today covers whatever had this name at `revision`; with an empty name, all of the resource. */
  async coversNow(ref: ObjectRef, revision: number): Promise<boolean> {
    const ofAll = await this.#startOfRight("list", { ...ref, name: "" });
    this.#listStarts.set(collectionOf(ref), ofAll);
    if (ofAll === 0 || ref.name === "" || !this.#namedKeys.has(keyOfRef(ref))) return revision >= ofAll;
    const start = Math.min(ofAll, await this.#startOfRight("get", ref));
    this.#namedStarts.set(keyOfRef(ref), start);
    return revision >= start;
  }

  /** Whether the caller may read whatever had this name at `revision`; with an empty name, all of the resource. */
  async allowsState(ref: ObjectRef, revision: number): Promise<boolean> {
    if (!(await this.coversNow(ref, revision))) return false;
    if (await this.#rule.allowsState((collection) => this.#pastPermission(collection), ref, revision)) return true;
    // What is withheld is the change that ended this state, which is later.
    this.#lastWithheld = Math.max(this.#lastWithheld, revision + 1);
    return false;
  }

  async allowsChange(row: Row): Promise<boolean> {
    return (await this.coversNow(row.ref, row.revision)) && this.#wasReadable(row, await this.#pastPermission(row.ref));
  }

  /** Whether the caller may see a row, if earlier decisions settle it. It saves a scan from awaiting each row. */
  decided(row: Row): boolean | undefined {
    const isCovered = this.decidedNow(row);
    if (isCovered !== true) return isCovered;
    const permission = this.#pastPermissions.get(collectionOf(row.ref));
    if (permission === undefined) return undefined;
    if (this.#wasReadable(row, permission)) return true;
    return this.#mayBeOwnPod(row.ref) ? undefined : false;
  }

  /** The same for the permissions of today alone. */
  decidedNow({ ref, key, revision }: Row): boolean | undefined {
    const namedStart = this.#namedStarts.get(key);
    const start = namedStart ?? this.#listStarts.get(collectionOf(ref));
    if (start === undefined) return undefined;
    if (revision >= start) return true;
    const hasOtherRight = this.#mayBeOwnPod(ref) || (namedStart === undefined && this.#namedKeys.has(key));
    return hasOtherRight ? undefined : false;
  }

  /** The revision since which the caller could read the object without a break; Infinity if that is not known. */
  async readableSince(ref: ObjectRef): Promise<number> {
    return (await this.#pastPermission(ref))(ref.name).since;
  }

  /** Whether the caller may see the values of a Secret that it may read at `revision`. */
  async allowsValues(secret: ObjectRef, revision: number): Promise<boolean> {
    return this.#rule.allowsVersion(
      await this.#options.past.oldSecretsIn(secret.namespace),
      keyOfRef(secret),
      revision,
    );
  }

  /** The node whose pods the caller may read, if `ref` is a pod and the caller a kubelet. */
  async nodeOf(ref: ObjectRef): Promise<string | undefined> {
    const { nodeName } = this.#options;
    if (nodeName === undefined || nodeName === "" || !isResource(ref, "pods")) return undefined;
    return (await this.#decide("list", allPods, nodeName)) ? nodeName : undefined;
  }

  /** The same node, if the caller may read this change provided that the pod was bound to the node. */
  async nodeOfChange(row: Row): Promise<string | undefined> {
    const node = await this.nodeOf(row.ref);
    return node !== undefined && this.#rule.allowsChange(await this.#heldAsKubelet(node), row) ? node : undefined;
  }

  /** The same node, if the caller may read this version provided that it was bound to the node. */
  async nodeOfVersion(ref: ObjectRef, revision: number): Promise<string | undefined> {
    const node = await this.nodeOf(ref);
    if (node === undefined) return undefined;
    return this.#rule.allowsVersion(await this.#heldAsKubelet(node), keyOfRef(ref), revision) ? node : undefined;
  }

  #mayBeOwnPod(ref: ObjectRef): boolean {
    return this.#options.nodeName !== undefined && isResource(ref, "pods");
  }

  async #heldAsKubelet(node: string): Promise<RevisionSet> {
    return (await this.#options.past.permissionOf(allPods, node))("");
  }

  #wasReadable(row: Row, permission: PastPermission): boolean {
    if (this.#rule.allowsChange(permission(row.ref.name), row)) return true;
    this.#lastWithheld = Math.max(this.#lastWithheld, row.revision);
    return false;
  }

  async #pastPermission(ref: ObjectRef): Promise<PastPermission> {
    const id = collectionOf(ref);
    const permission = this.#pastPermissions.get(id) ?? (await this.#options.past.permissionOf({ ...ref, name: "" }));
    this.#pastPermissions.set(id, permission);
    return permission;
  }

  async #startOfRight(verb: "get" | "list", ref: ObjectRef): Promise<number> {
    if (await this.#decide(verb, { ...ref, namespace: "" })) return 0;
    const namespace = verb === "get" && isResource(ref, "namespaces") ? ref.name : ref.namespace;
    if (namespace === "" || !(await this.#decide(verb, { ...ref, namespace }))) return Infinity;
    return this.#startOf(namespace);
  }

  #decide(verb: "get" | "list", ref: ObjectRef, nodeName?: string): Promise<boolean> {
    const id = `${verb} ${resourceName(ref)}/${ref.namespace}/${ref.name} ${nodeName ?? ""}`;
    const known = this.#decisions.get(id);
    if (known !== undefined) return known;
    this.#options.budget.spend(1);
    const decision = this.#options.authorize(verb, ref, nodeName);
    this.#decisions.set(id, decision);
    return decision;
  }

  /** The revision that created the latest namespace of this name; 0 if that is older than the history. */
  #startOf(namespace: string): number {
    const known = this.#namespaceStarts.get(namespace);
    if (known !== undefined) return known;
    const rows = this.#options.index.changesOf(keyOfRef(builtinRef("namespaces", "", namespace)));
    const start = rows.find(({ type }) => type === "create")?.revision ?? 0;
    this.#namespaceStarts.set(namespace, start);
    return start;
  }
}

function collectionOf({ group, resource, namespace }: ObjectRef): string {
  return `${group}/${resource}/${namespace}`;
}
