// What really happened to a case on upstream, as a set of facts. It is worked out from watches and from kubectl's output,
// without the code of a plan. Workloads are named by the label `app` of their pods.
import { changed, type KubeObject, type Pod, resources, type ResourceType } from "@keelson/api";
import type { Informers } from "@keelson/control";
import type { Case } from "./cases.ts";

/** The kinds whose creation and deletion are compared. */
export const comparedTypes: readonly ResourceType[] = [
  resources.namespaces,
  resources.deployments,
  resources.statefulsets,
  resources.daemonsets,
  resources.jobs,
  resources.services,
  resources.persistentvolumeclaims,
  resources.poddisruptionbudgets,
  resources.resourcequotas,
];
export const observedTypes = [
  ...comparedTypes,
  resources.pods,
  resources.replicasets,
  resources.endpointslices,
  resources.persistentvolumes,
  resources.events,
];

/** Endpoints may be gone for this long while their slices are replaced. */
const gapMsMin = 500;

export function isOfCase({ name }: Case, namespace: string): boolean {
  return namespace === name || namespace === `${name}-new`;
}

/** Call it before the change. The result gives the facts once the cluster is at rest again. */
export function observe(informers: Informers, one: Case): (kubectlErrors: string) => readonly string[] {
  const lost = one.action.verb === "lose" ? one.action.nodes : [];
  const own = <T extends KubeObject>(type: ResourceType<T>): T[] =>
    informers
      .list(type)
      .filter(
        ({ metadata }) => isOfCase(one, metadata.namespace ?? metadata.name ?? "") && !metadata.deletionTimestamp,
      );
  const names = (): string[] =>
    comparedTypes.flatMap((type) =>
      own(type as ResourceType<KubeObject>).map(({ metadata }) => `${type.kind}/${metadata.name}`),
    );
  const [podsBefore, namesBefore, claims] = [own(resources.pods), names(), own(resources.persistentvolumeclaims)];
  const startMs = Date.now();
  const outages = followServices(informers, one.name, lost);
  const blockedBefore = refusedCreates(informers, one, 0);
  return (kubectlErrors) => {
    const [pods, namesAfter] = [own(resources.pods), names()];
    const changes = podFacts(podsBefore, pods);
    const applied = one.action.verb === "apply" ? one.action.objects.map(({ metadata }) => metadata.name) : [];
    const isTouched = (app: string): boolean =>
      applied.includes(app) || changes.some((fact) => fact.startsWith(`pods ${app}:`));
    const drained = one.action.verb === "drain" ? one.action.node : undefined;
    const staying = pods.filter(
      (pod) => drained !== undefined && pod.spec?.nodeName === drained && appOf(pod) !== "agent",
    );
    const held = informers
      .list(resources.pods, one.name)
      .filter((pod) => appOf(pod) === "db" && pod.metadata.deletionTimestamp);
    const facts = [
      ...(kubectlErrors !== "" && drained === undefined ? ["rejected"] : []),
      ...changes,
      ...namesAfter.filter((name) => !namesBefore.includes(name)).map((name) => `created ${name}`),
      ...namesBefore.filter((name) => !namesAfter.includes(name)).map((name) => `deleted ${name}`),
      ...[...refusedCreates(informers, one, startMs)]
        .filter(([app]) => !blockedBefore.has(app) || isTouched(app))
        .map(([app, by]) => `blocked ${app}: ${by}`),
      ...staying.map((pod) => `blocked ${appOf(pod)}: disruption-budget`),
      ...held.map(() => "blocked db: lost-node"),
      ...outages(),
      ...claims.flatMap((claim) => volumeFacts(informers, claim, lost)),
    ];
    return [...new Set(facts)].sort();
  };
}

function appOf({ metadata }: KubeObject): string {
  return metadata.labels?.["app"] ?? "";
}

function podFacts(before: readonly Pod[], after: readonly Pod[]): readonly string[] {
  return [...new Set([...before, ...after].map(appOf))].flatMap((app) => {
    const [earlier, later] = [before, after].map((pods) => pods.filter((pod) => appOf(pod) === app)) as [Pod[], Pod[]];
    const growth = (test: (pod: Pod) => boolean): number => later.filter(test).length - earlier.filter(test).length;
    const kept = later.filter((pod) => earlier.some(({ metadata }) => metadata.uid === pod.metadata.uid)).length;
    const ready = growth(
      ({ status }) =>
        status?.conditions?.some(({ type, status: value }) => type === "Ready" && value === "True") === true,
    );
    const pending = growth(({ spec }) => spec?.nodeName === undefined);
    const [added, removed] = [later.length - kept, earlier.length - kept];
    return [
      ...(added + removed > 0 || ready !== 0 ? [`pods ${app}: +${added} -${removed}, ready ${ready}`] : []),
      ...(pending > 0 ? [`pending ${app}: ${pending}`] : []),
    ];
  });
}

/** Workloads that lack pods and have an Event about a refused create, with what refused it. */
function refusedCreates(informers: Informers, one: Case, sinceMs: number): ReadonlyMap<string, string> {
  const events = informers
    .list(resources.events)
    .filter(({ metadata, reason }) => isOfCase(one, metadata.namespace ?? "") && reason === "FailedCreate");
  const refusals = events.flatMap(
    ({ involvedObject: { kind, namespace, name = "", uid = "" }, message = "", lastTimestamp }) => {
      const key = `${namespace}/${name}`;
      const wanted = {
        ReplicaSet: informers.get(resources.replicasets, key)?.spec?.replicas,
        StatefulSet: informers.get(resources.statefulsets, key)?.spec?.replicas,
        DaemonSet: informers.get(resources.daemonsets, key)?.status?.desiredNumberScheduled,
        Job: informers.get(resources.jobs, key)?.spec?.parallelism,
      }[kind ?? ""];
      const pods = informers.by(resources.pods, "owner", uid);
      // A StatefulSet that waits for a Pending pod creates no more, whatever refused it earlier.
      const isWaiting = kind === "StatefulSet" && pods.some(({ spec }) => spec?.nodeName === undefined);
      const by = /exceeded quota/.test(message)
        ? "quota"
        : /violates PodSecurity/.test(message)
          ? "admission"
          : undefined;
      if (by === undefined || isWaiting || pods.length >= (wanted ?? 0)) return [];
      return [{ app: name.split("-")[0] ?? "", by, isOld: Date.parse(lastTimestamp ?? "") < sinceMs }];
    },
  );
  return new Map(refusals.toSorted((a, b) => Number(b.isOld) - Number(a.isOld)).map(({ app, by }) => [app, by]));
}

function followServices(informers: Informers, namespace: string, lost: readonly string[]): () => readonly string[] {
  const isServed = (service: string, without: readonly string[]): boolean =>
    informers
      .list(resources.endpointslices, namespace)
      .filter(({ metadata, ports }) => metadata.labels?.["kubernetes.io/service-name"] === service && ports?.length)
      .some(({ endpoints }) =>
        endpoints?.some(({ conditions, nodeName = "" }) => conditions?.ready && !without.includes(nodeName)),
      );
  const served = ["web", "db"].filter((service) => isServed(service, []));
  const [downSinceMs, recovered] = [new Map<string, number>(), new Set<string>()];
  informers.of(resources.endpointslices).onChange((change) => {
    if (changed(change).metadata.namespace !== namespace) return;
    for (const service of served) {
      const sinceMs = downSinceMs.get(service) ?? Date.now();
      if (!isServed(service, lost)) downSinceMs.set(service, sinceMs);
      else if (downSinceMs.delete(service) && Date.now() - sinceMs >= gapMsMin) recovered.add(service);
    }
  });
  return () =>
    served
      .filter(
        (service) =>
          informers.get(resources.services, `${namespace}/${service}`) &&
          (downSinceMs.has(service) || recovered.has(service)),
      )
      .map((service) => `outage ${service}: ${downSinceMs.has(service) ? "permanent" : "temporary"}`);
}

/** No provisioner runs, so a volume that is to be deleted stays Released. */
function volumeFacts(
  informers: Informers,
  { metadata, spec }: KubeObject & { spec?: { volumeName?: string | undefined } | undefined },
  lost: readonly string[],
): readonly string[] {
  const volume = informers.get(resources.persistentvolumes, spec?.volumeName ?? "");
  const claim = informers.get(resources.persistentvolumeclaims, `${metadata.namespace}/${metadata.name}`);
  const isKept = volume?.spec?.persistentVolumeReclaimPolicy === "Retain";
  const fact = (fate: string): string => `volume ${metadata.name}: ${isKept ? "retained" : fate}`;
  if (volume === undefined) return claim?.metadata.deletionTimestamp ? [`blocked ${metadata.name}: finalizer`] : [];
  if (volume.status?.phase === "Released") return [fact("destroyed")];
  if (claim?.metadata.deletionTimestamp) return [fact("destroyed-when-unused"), `blocked ${metadata.name}: finalizer`];
  const zone = volume.spec?.nodeAffinity?.required?.nodeSelectorTerms[0]?.matchExpressions?.[0]?.values?.[0];
  const nodes = informers
    .list(resources.nodes)
    .filter((node) => node.metadata.labels?.["topology.kubernetes.io/zone"] === zone);
  return nodes.every((node) => lost.includes(node.metadata.name ?? "")) ? [`volume ${metadata.name}: unreachable`] : [];
}
