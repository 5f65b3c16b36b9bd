// What one caller may know, decided by the answers of the ordinary API to that caller and by nothing in libs/history/history.
//
// A change may be known if the caller can list its resource, or can get its object by a name that it knows. A right that
// holds in one namespace only does not count for an earlier namespace of that name. Its versions may be
// known only if the caller could also read them when they were last current, which earlier-rights.ts decides.
import type { ObjectRef } from "@keelson/history";
import { EarlierRights } from "./earlier-rights.ts";
import { podNetwork } from "./grants.ts";
import type { GroundTruth, TrueChange } from "./ground-truth.ts";
import { isOfType, markersIn } from "./markers.ts";
import { pathOf } from "./resources.ts";
import { isSubset, union } from "./sets.ts";
import type { Caller, Trace, World } from "./world.ts";

export type Knowledge = {
  /** The revisions of the changes that today's permissions cover. The caller may learn that some are withheld. */
  readonly revisions: ReadonlySet<number>;
  readonly markers: ReadonlySet<string>;
};

type Probe = { readonly isAllowed: boolean; readonly markers: ReadonlySet<string> };

/** It has no bindings, so a request that is allowed there is allowed everywhere. */
const elsewhere = "kube-node-lease";
const pods = { group: "", resource: "pods" };

/** Valid until the next write. */
export class Oracle {
  readonly #world: World;
  readonly #truth: GroundTruth;
  readonly #caller: Caller;
  /** The caller's node, if it is a kubelet. */
  readonly node: string | undefined;
  readonly earlier: EarlierRights;
  readonly #probes = new Map<string, Promise<Probe>>();
  #listed: Promise<readonly TrueChange[]> | undefined;
  #base: Promise<Knowledge> | undefined;
  /** The revisions that the caller cannot get even by name. */
  readonly #denied = new Set<number>();

  constructor(world: World, truth: GroundTruth, caller: Caller) {
    this.#world = world;
    this.#truth = truth;
    this.#caller = caller;
    this.earlier = new EarlierRights(truth, caller);
    this.node = /^system:node:(.+)$/.exec(caller.commonName)?.[1];
  }

  /** The changes that need no name. */
  listed(): Promise<readonly TrueChange[]> {
    return (this.#listed ??= filterAsync(this.#truth.changes, (change) => this.#isListed(change)));
  }

  couldSee({ versions }: TrueChange): boolean {
    return versions.every((version) => this.earlier.couldRead(version, { isHistory: true }));
  }

  /** Throws unless the evaluator of earlier rights, asked about the present, agrees with the ordinary API. */
  async checkEvaluator(): Promise<void> {
    if (this.node !== undefined) return;
    for (const { ref } of this.#truth.changes.filter((one) => one.ref.resource !== "namespaces").slice(-20))
      for (const [verb, name] of [
        ["get", ref.name],
        ["list", ""],
      ] as const) {
        const path = `${pathOf(ref, ref.namespace, name)}${name === "" ? "?limit=1" : ""}`;
        if ((await this.#probe(path)).isAllowed !== this.earlier.allowed(this.#truth.revision, { ...ref, verb, name }))
          throw new Error(`the evaluator and the API disagree on ${this.#caller.commonName} and ${path}`);
      }
  }

  /** `request` is all that the caller sent: it knows the names in there. */
  async knowledgeFor(request: string): Promise<Knowledge> {
    this.#base ??= this.#extend(
      { revisions: new Set(), markers: markersIn(this.#caller.commonName) },
      await this.listed(),
    );
    const base = await this.#base;
    const given = markersIn(request);
    return isSubset(given, base.markers) ? base : this.#extend({ ...base, markers: union(base.markers, given) }, []);
  }

  /** Adds `changes`, and those that the caller can get by the names that it then knows. */
  async #extend(known: Knowledge, changes: readonly TrueChange[]): Promise<Knowledge> {
    const [revisions, markers] = [new Set(known.revisions), new Set(known.markers)];
    const isNew = ({ revision, ref }: TrueChange): boolean =>
      !revisions.has(revision) && !this.#denied.has(revision) && isSubset(markersIn(ref.name), markers);
    let found = changes;
    do {
      for (const change of found) {
        revisions.add(change.revision);
        for (const marker of this.#markersOf(change)) markers.add(marker);
      }
      const named = this.#truth.changes.filter(isNew);
      found = await filterAsync(named, (change) => this.#mayGet(change));
      for (const change of named) if (!found.includes(change)) this.#denied.add(change.revision);
    } while (found.length > 0);
    return { revisions, markers };
  }

  /** The pods that the caller may find, also by a list that shows only some of their fields. */
  mayListPodsOf({ namespace, revision }: Trace): Promise<boolean> {
    return this.#holds(namespace, revision, (within) => `${pathOf(pods, within)}?limit=1`);
  }

  async mayReadLogOf(trace: Trace): Promise<boolean> {
    const { namespace, revision, pod } = trace;
    if (!this.earlier.couldReadLogOf(trace)) return false;
    return this.#holds(namespace, revision, (within) => `${pathOf(pods, within, pod)}/log`);
  }

  async mayReadUsageOf(trace: Trace): Promise<boolean> {
    const { namespace, revision } = trace;
    if (!this.earlier.couldReadUsageOf(trace)) return false;
    return this.#holds(namespace, revision, (within) => `/apis/metrics.k8s.io/v1beta1/namespaces/${within}/pods`);
  }

  /** What the ordinary API answers to a GET. */
  async markersAt(path: string): Promise<ReadonlySet<string>> {
    return (await this.#probe(path)).markers;
  }

  async #isListed({ ref, revision, versions }: TrueChange): Promise<boolean> {
    // A kubelet and the pod network get only some fields of the pods that they list, except a kubelet of its own.
    if (ref.resource === "pods" && this.node !== undefined) return versions.every(({ node }) => node === this.node);
    if (ref.resource === "pods" && this.#caller === podNetwork) return false;
    return this.#holds(ref.namespace, revision, (within) => `${pathOf(ref, within)}?limit=1`, this.#withoutNode());
  }

  async #mayGet({ ref, revision }: TrueChange): Promise<boolean> {
    const caller = this.#withoutNode();
    if (ref.resource === "namespaces") {
      const isEarlier = this.#truth.isOfEarlierNamespace(ref.name, revision);
      return (await this.#probe(pathOf(ref, "", isEarlier ? elsewhere : ref.name), caller)).isAllowed;
    }
    if (await this.#holds(ref.namespace, revision, (within) => pathOf(ref, within, ref.name), caller)) return true;
    return ref.resource === "pods" && this.node !== undefined ? false : this.#mayListByName(ref, revision);
  }

  #mayListByName(ref: ObjectRef, revision: number): Promise<boolean> {
    const pathIn = (within: string): string => `${pathOf(ref, within)}?fieldSelector=metadata.name=${ref.name}`;
    return this.#holds(ref.namespace, revision, pathIn, this.#withoutNode());
  }

  /** Those of its versions that the caller could read, and those of its cause if that is both. */
  #markersOf(change: TrueChange): readonly string[] {
    const { earlier } = this;
    const ofVersions = change.versions
      .filter((version) => earlier.couldRead(version))
      .flatMap((version) =>
        [...version.markers].filter((one) => !isOfType(one, "secret") || earlier.maySeeValues(version)),
      );
    return this.couldSee(change) ? [...ofVersions, ...change.causeMarkers] : ofVersions;
  }

  /** A kubelet's rights through its groups. Those through today's pods say nothing about the past. */
  #withoutNode(): Caller {
    return this.node === undefined ? this.#caller : { ...this.#caller, commonName: "not-a-node" };
  }

  async #holds(
    namespace: string,
    revision: number,
    pathIn: (namespace: string) => string,
    caller = this.#caller,
  ): Promise<boolean> {
    const within = this.#truth.isOfEarlierNamespace(namespace, revision) ? elsewhere : namespace;
    return (await this.#probe(pathIn(within), caller)).isAllowed;
  }

  #probe(path: string, user = this.#caller): Promise<Probe> {
    const key = `${user.commonName} ${path}`;
    const ask = async (): Promise<Probe> => {
      const answer = await this.#world.send({ path, user });
      if (answer.code === 0 || answer.code >= 500) throw new Error(`GET ${path}: ${answer.code} ${answer.text()}`);
      return { isAllowed: answer.code !== 403, markers: markersIn(answer.code === 200 ? answer.text() : "") };
    };
    const probe = this.#probes.get(key) ?? ask();
    this.#probes.set(key, probe);
    return probe;
  }
}

export async function filterAsync<T>(items: readonly T[], keeps: (item: T) => Promise<boolean>): Promise<T[]> {
  const kept: T[] = [];
  for (const item of items) if (await keeps(item)) kept.push(item);
  return kept;
}
