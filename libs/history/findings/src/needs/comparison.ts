// Compares what fails with what works. If one client fails and the others do not, the fault is the client's. If several
// fail, it is in what they share and the others lack. If the pods of one node fail, it is the node's.
import { controllerReference, textAt } from "@keelson/api";
import { builtinRef, displayName, type Found, type ObjectRef, refKey } from "../cluster/object-ref.ts";
import { isReady } from "../cluster/pods.ts";
import { referencesOf } from "../cluster/references.ts";
import { rootCertificates } from "../cluster/settings.ts";
import type { Evidence } from "../finding.ts";
import type { Context, Problem } from "../rule.ts";
import { listed } from "../text.ts";

/** Pods that do the same thing, by whether it works. */
export type Sample = { readonly failing: readonly Found[]; readonly working: readonly Found[] };

/** A node is suspected if this many workloads fail on it, while this many pods work elsewhere. */
const suspicionMin = 3;

function nodeOf({ object }: Found): ObjectRef {
  return builtinRef("nodes", "", textAt(object, "spec", "nodeName"));
}

/** The Secrets, ConfigMaps and the node that every failing pod has, and no working one. */
function differencesIn({ failing, working }: Sample): readonly ObjectRef[] {
  const factorsOf = (pod: Found): readonly ObjectRef[] =>
    [...referencesOf(pod.object).map(({ ref }) => ref), nodeOf(pod)].filter(
      ({ resource, name }) => resource !== "persistentvolumeclaims" && name !== "" && name !== rootCertificates,
    );
  return failing
    .slice(0, 1)
    .flatMap(factorsOf)
    .filter((factor) => {
      const hasIt = (pod: Found): boolean => factorsOf(pod).some((own) => refKey(own) === refKey(factor));
      return failing.every(hasIt) && !working.some(hasIt);
    });
}

/** What speaks against the server, for a client whose connections to it fail. It is undefined if nothing does. */
export function clientFault(
  { cluster }: Context,
  { ref: server }: Found,
  sample: Sample & { readonly isAddressKnown: boolean },
): Pick<Problem, "evidence" | "causes" | "isInferred"> | undefined {
  const namesOf = (pods: readonly Found[]) => new Set(pods.map((pod) => displayName(cluster.workloadOf(pod).ref)));
  const differences = differencesIn(sample);
  const isAlone = namesOf(sample.failing).size === 1;
  const evidenceOf = (text: string): readonly Evidence[] => [{ source: "status", ref: server, text }];
  if (sample.working.length === 0) {
    const secrets = differences.filter(({ resource }) => resource === "secrets").map(displayName);
    if (!isAlone || sample.isAddressKnown || secrets.length === 0) return undefined;
    const text = `${displayName(server)} has ready pods, and no other client is seen to fail; the address may be in ${listed(secrets)}`;
    return { evidence: evidenceOf(text), isInferred: true };
  }
  const lack = differences.length === 0 ? "" : `, without ${listed(differences.map(displayName))}`;
  const evidence = evidenceOf(
    `${displayName(server)} is called with no such error by ${listed(namesOf(sample.working))}${lack}`,
  );
  if (isAlone) return { evidence, isInferred: true };
  const [ref] = differences;
  if (ref === undefined) return undefined;
  const summary = `is what the clients that cannot connect to ${displayName(server)} have in common`;
  const reason = ref.resource === "nodes" ? "NodeSuspected" : "SettingInvalid";
  return { causes: [{ ref, reason, part: server.name, summary, evidence, isInferred: true }] };
}

/**
 * A pod's node, if the pods of several workloads fail there and none elsewhere. Either their replicas work on other nodes,
 * or most pods there fail and this one's probes get no answer.
 */
export function suspectNode(
  { cluster }: Context,
  pod: Found,
  { isUnanswered }: { readonly isUnanswered: boolean },
): readonly Problem[] {
  const ref = nodeOf(pod);
  const { namespace } = pod.ref;
  // Any crash gets here, and is no reason to read a whole namespace.
  const pods = isUnanswered ? cluster.list("pods", namespace) : cluster.atHand("pods", namespace);
  return cluster.once(suspectNode, `${namespace}/${ref.name} ${isUnanswered}`, () => {
    const running = pods.filter(({ object }) => textAt(object, "status", "phase") === "Running");
    const isHere = (one: Found): boolean => nodeOf(one).name === ref.name;
    const failing = running.filter(({ object }) => !isReady(object));
    if (!failing.every(isHere)) return [];
    const elsewhere = running.filter((one) => !isHere(one));
    const revisions = new Set(elsewhere.map(revisionOf));
    const count = new Set(failing.map((one) => cluster.workloadOf(one))).size;
    const haveTwins = count > 1 && failing.every((one) => revisions.has(revisionOf(one)));
    const areMost =
      count >= suspicionMin &&
      elsewhere.length >= suspicionMin &&
      2 * failing.length > running.length - elsewhere.length;
    if (!haveTwins && !(isUnanswered && areMost)) return [];
    const summary = `looks ready, but the pods of ${count} workloads fail ${isUnanswered ? "their probes " : ""}there, and none elsewhere`;
    return [{ ref, reason: "NodeSuspected", summary, isInferred: true } as const];
  });
}

/** A text that is equal for pods from the same template. */
function revisionOf({ ref, object }: Found): string {
  return `${textAt(controllerReference(object), "uid") || ref.name} ${textAt(object, "metadata", "labels", "controller-revision-hash")}`;
}
