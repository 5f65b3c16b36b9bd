// What a cluster's change feed includes: kinds, namespaces and labels.
import {
  formatSelector,
  type JsonObject,
  type KindTable,
  objectAt,
  parseSelector,
  type Selector,
  selectorMatches,
} from "@keelson/api";
import { AppError } from "@keelson/base";
import { isCustom, isRoutine, keyOfRef, type ObjectRef, parseObject, resourceName, whyLost } from "@keelson/history";
import { scopeFingerprint } from "./cursor.ts";
import type { FeedSelection } from "./events.ts";
import { collectionsMax } from "./limits.ts";

const allKinds = "*";
const namespacePattern = /^[a-z\d](?:[-a-z\d]{0,61}[a-z\d])?$/;

/** A selection, with its kinds resolved. */
export class ClusterScope {
  readonly hasAllKinds: boolean;
  /** The named kinds, each in one namespace or in all. */
  readonly collections: readonly ObjectRef[];
  /** The key prefixes that a snapshot reads, in order. */
  readonly prefixes: readonly string[];
  readonly kinds: readonly string[];
  readonly fingerprint: string;
  readonly #table: KindTable;
  readonly #selection: FeedSelection;
  readonly #selector: Selector | undefined;
  readonly #namespaces: ReadonlySet<string>;
  readonly #named: ReadonlySet<string>;

  /** Throws AppError `history.bad-request`. */
  constructor(table: KindTable, selection: FeedSelection) {
    const { kinds = [], namespaces = [], labelSelector, showSecrets = false } = selection;
    const badName = namespaces.find((name) => !namespacePattern.test(name)) ?? kinds.find((kind) => kind.includes("/"));
    if (badName !== undefined)
      throw new AppError("history.bad-request", `${JSON.stringify(badName)} is not the name of a kind or a namespace`);
    const places = namespaces.length === 0 ? [""] : namespaces;
    if (kinds.length * places.length > collectionsMax)
      throw new AppError("history.bad-request", `a feed has at most ${collectionsMax} pairs of a kind and a namespace`);
    this.hasAllKinds = kinds.length === 0 || kinds.includes(allKinds);
    this.collections = kinds
      .filter((kind) => kind !== allKinds)
      .flatMap((kind) => places.map((namespace) => parseObject(table, kind, namespace)));
    this.#namespaces = new Set(namespaces);
    this.#named = new Set(this.collections.map(keyOfRef));
    this.prefixes = this.hasAllKinds ? ["/registry/"] : [...this.#named].toSorted();
    this.kinds = [...(this.hasAllKinds ? [allKinds] : []), ...new Set(this.collections.map(resourceName))];
    const wildcards = this.hasAllKinds ? places.map((namespace) => `${allKinds}/${namespace}`) : [];
    this.#table = table;
    this.#selection = selection;
    this.#selector = labelSelector === undefined ? undefined : selectorIn(labelSelector);
    const requirements = this.#selector?.requirements ?? [];
    const labels = requirements.map((one) => `label=${formatSelector({ requirements: [one], nothing: false })}`);
    this.fingerprint = scopeFingerprint([...this.#named, ...wildcards, ...labels, `secrets=${showSecrets}`]);
  }

  /** The named kinds that the cluster does not serve. */
  get missingKinds(): readonly string[] {
    const served = new Set(this.#table.all.map(resourceName));
    return [...new Set(this.collections.filter(isCustom).map(resourceName))].filter((name) => !served.has(name));
  }

  /**
   * The same selection among the kinds of now. A kind that has been installed as cluster-scoped has other keys, which
   * changes the fingerprint, and so resets the feed.
   */
  withKinds(table: KindTable): ClusterScope {
    return table === this.#table ? this : new ClusterScope(table, { ...this.#selection, kinds: this.kinds });
  }

  /** A version whose contents are lost counts as selected, because a mirror may have it. */
  selects(object: JsonObject | undefined): boolean {
    if (object === undefined) return false;
    if (this.#selector === undefined || whyLost(object) !== undefined) return true;
    return selectorMatches(this.#selector, objectAt(object, "metadata", "labels") as Record<string, string>);
  }

  includes({ group, resource, namespace }: ObjectRef): boolean {
    const isInNamespaces = this.#namespaces.size === 0 || this.#namespaces.has(namespace);
    if (this.hasAllKinds && isInNamespaces && !isRoutine({ group, resource })) return true;
    return [namespace, ""].some((place) => this.#named.has(keyOfRef({ group, resource, namespace: place, name: "" })));
  }
}

function selectorIn(text: string): Selector {
  const parsed = parseSelector(text);
  if (!parsed.ok) throw new AppError("history.bad-request", `labelSelector: ${parsed.message}`);
  if (parsed.selector.requirements.length > 0) return parsed.selector;
  throw new AppError("history.bad-request", "labelSelector is empty: leave it out to follow objects with any labels");
}
