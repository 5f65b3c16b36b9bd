// The one graph of references, for every kind and across namespaces. Typed references are certain. Owners, fields that
// are shaped like references, and mentions of a name are possible ones. An object is proved to be unused only if it has
// neither, and nothing is unread.
import { controllerReference, textAt } from "@keelson/api";
import { Cluster, hasWorkloadOwner } from "../cluster/cluster.ts";
import { type Found, isResource, type ObjectRef, refKey, resourceName } from "../cluster/object-ref.ts";
import { isFinished } from "../cluster/pods.ts";
import { admissionNeedsOf, pullSecretsOf, referencesOf } from "../cluster/references.ts";
import { addTo } from "../cluster/workloads.ts";
import type { Unknown } from "../finding.ts";
import type { Input } from "../input.ts";
import { type Edge, typedEdges } from "./edges.ts";
import { fieldReferencesOf, ownersOf } from "./field-references.ts";
import { mentionOf, passagesOf, wordsOf } from "./mentions.ts";

/** One object uses another, which need not exist. A pod's uses are those of its topmost workload. */
export type Use = {
  readonly from: ObjectRef;
  readonly to: ObjectRef;
  readonly why: Edge["why"] | "is-owned-by" | "refers-to" | "mentions";
  readonly isCertain: boolean;
  /** The field of a possible use, without list indexes. It is empty for a certain one. */
  readonly path: string;
};

/** The uses of an object, the certain ones first, and the reads that may hide further ones. */
export type Users = { readonly uses: readonly Use[]; readonly unread: readonly Unknown[] };

/** Controllers derive these from other objects, so they use nothing of their own. */
const derivedResources: ReadonlySet<string> = new Set([
  "events",
  "events.events.k8s.io",
  "endpoints",
  "endpointslices.discovery.k8s.io",
  "ipaddresses.networking.k8s.io",
  "controllerrevisions.apps",
  "leases.coordination.k8s.io",
]);

/** The references among the objects of an input. Each index is built when it is first needed. */
export class ReferenceGraph {
  readonly #cluster: Cluster;

  constructor(input: Input) {
    this.#cluster = new Cluster(input);
    for (const failure of input.unreadable ?? []) this.#cluster.refused.add(failure);
  }

  /** Who uses an object. Each user appears once, with its strongest use. */
  usersOf(ref: ObjectRef): Users {
    const cluster = this.#cluster;
    const byTarget = cluster.once(this, "by target", () => Map.groupBy(this.#stated(), ({ to }) => refKey(to)));
    const byUser = Map.groupBy([...(byTarget.get(refKey(ref)) ?? []), ...this.#mentions(ref)], ({ from }) =>
      refKey(from),
    );
    byUser.delete(refKey(ref));
    return { uses: [...byUser.values()].flatMap((uses) => uses.slice(0, 1)), unread: this.#unread() };
  }

  /** What an object uses, without what it only mentions. Each target appears once, with the strongest use. */
  usesOf({ ref }: Found): readonly Use[] {
    const byUser = this.#cluster.once(this, "by user", () => Map.groupBy(this.#stated(), ({ from }) => refKey(from)));
    const byTarget = Map.groupBy(byUser.get(refKey(ref)) ?? [], ({ to }) => refKey(to));
    return [...byTarget.values()].flatMap((uses) => uses.slice(0, 1));
  }

  #stated(): readonly Use[] {
    const cluster = this.#cluster;
    return cluster.once(this, "stated", () => {
      const typed = [...typedEdges(cluster), ...this.#users().flatMap((user) => podEdges(cluster, user))];
      return [
        ...typed.map((edge) => ({ ...edge, isCertain: true, path: "" })),
        ...this.#users().flatMap((user) => possibleUses(cluster, user)),
      ];
    });
  }

  #mentions(to: ObjectRef): readonly Use[] {
    const cluster = this.#cluster;
    const byWord = cluster.once(this, "by word", () => {
      const index = new Map<string, Found[]>();
      for (const user of this.#users())
        for (const word of new Set(passagesOf(cluster, user).flatMap(({ text }) => wordsOf(text))))
          addTo(index, word, user);
      return index;
    });
    const [first = ""] = wordsOf(to.name);
    const candidates = [first, `${to.namespace}-${first}`].flatMap((word) => byWord.get(word) ?? []);
    return candidates.flatMap((user): readonly Use[] => {
      const path = mentionOf(cluster, user, to)?.path;
      return path === undefined
        ? []
        : [{ from: cluster.workloadOf(user).ref, to, why: "mentions", isCertain: false, path }];
    });
  }

  /** The objects that can use others. One unfinished pod stands for all of its revision, and for their ReplicaSet or Job. */
  #users(): readonly Found[] {
    const cluster = this.#cluster;
    return cluster.once(this, "users", () => {
      const users = new Map<Found | string, Found>();
      for (const resource of cluster.resources().filter((one) => !derivedResources.has(one)))
        for (const found of cluster.atHand(resource, "")) {
          if (!hasWorkloadOwner(found.object) || !/^(?:pods|replicasets\.apps|jobs\.batch)$/.test(resource))
            users.set(found, found);
          else if (resource === "pods" && !isFinished(found.object)) users.set(revisionKey(found), found);
        }
      return [...users.values()];
    });
  }

  #unread(): readonly Unknown[] {
    const cluster = this.#cluster;
    return cluster.once(this, "unread", () => {
      for (const kind of cluster.kinds) cluster.isListed(resourceName(kind), "");
      return cluster.unread().filter(({ ref }) => !derivedResources.has(resourceName(ref)));
    });
  }
}

function revisionKey({ ref, object }: Found): string {
  const owner = controllerReference(object);
  const revision = textAt(object, "metadata", "labels", "controller-revision-hash");
  return [ref.namespace, textAt(owner, "kind"), textAt(owner, "name"), revision].join("/");
}

/** A pod can use what its workload's template does not: it may be of an earlier revision, or admission has changed it. */
function podEdges(cluster: Cluster, pod: Found): readonly Edge[] {
  if (!isResource(pod.ref, "pods")) return [];
  const from = cluster.workloadOf(pod).ref;
  return [
    ...[...referencesOf(pod.object), ...admissionNeedsOf(pod.object)].map(({ ref }): Edge => ({
      from,
      to: ref,
      why: "uses",
    })),
    ...pullSecretsOf(pod.object).map((to): Edge => ({ from, to, why: "pulls-with" })),
  ];
}

function possibleUses(cluster: Cluster, user: Found): readonly Use[] {
  const own = { from: cluster.workloadOf(user).ref, isCertain: false };
  const owners = hasWorkloadOwner(user.object) ? [] : ownersOf(cluster, user);
  return [
    ...fieldReferencesOf(cluster, user).map(({ ref, path }): Use => ({ ...own, to: ref, why: "refers-to", path })),
    ...owners.map((to): Use => ({ ...own, to, why: "is-owned-by", path: "metadata.ownerReferences" })),
  ];
}
