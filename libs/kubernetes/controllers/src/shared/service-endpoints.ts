// The pods and ports that back a Service; shared by the Endpoints and EndpointSlice controllers.
import {
  type Change,
  hasLabels,
  isTerminating,
  keyOf,
  type Labels,
  type ObjectView,
  type Pod,
  resources,
  type Service,
  type ServicePort,
  type Yielding,
} from "@keelson/api";
import { bySelector, candidatePods, candidateSelectors, podsByLabel } from "./label-indexes.ts";
import { isFinished, isReady } from "./pods.ts";
import { forEachYielding } from "./yielding.ts";

export type Backend = {
  readonly pod: Pod;
  readonly addresses: readonly string[];
  /** The pod's DNS hostname under the Service; may be empty. */
  readonly hostname: string;
  readonly ready: boolean;
  readonly serving: boolean;
  readonly terminating: boolean;
};

export type BackendPort = {
  readonly name: string;
  readonly port: number;
  readonly protocol: string;
  readonly appProtocol?: string | undefined;
};

/** What `backendsOf` and `servicesOf` need. */
export const backendIndexes = [podsByLabel, bySelector(resources.services, ({ spec }) => spec?.selector)];

/** Pods selected by the service that have an address, in key order. */
export function* backendsOf(view: ObjectView, service: Service): Yielding<readonly Backend[]> {
  const selector = service.spec?.selector ?? {};
  const always = service.spec?.publishNotReadyAddresses === true;
  const backends: Backend[] = [];
  yield* forEachYielding(candidatePods(view, service, selector), (pod) => {
    if (!hasLabels(pod.metadata.labels, selector)) return;
    const addresses =
      pod.status?.podIPs?.map(({ ip }) => ip) ?? (pod.status?.podIP === undefined ? [] : [pod.status.podIP]);
    if (addresses.length === 0 || isFinished(pod)) return;
    const terminating = isTerminating(pod);
    const serving = isReady(pod);
    // A pod has a hostname only in the Service that matches its subdomain.
    const hostname = pod.spec?.subdomain === service.metadata.name ? (pod.spec?.hostname ?? "") : "";
    backends.push({ pod, addresses, hostname, serving, terminating, ready: always || (serving && !terminating) });
  });
  return backends;
}

/** The service's ports as this pod serves them; a named target port that the pod does not have is left out. */
export function portsOf(service: Service, pod: Pod): readonly BackendPort[] {
  const ports: BackendPort[] = [];
  for (const port of service.spec?.ports ?? []) {
    const target = targetPort(port, pod);
    if (target === undefined) continue;
    ports.push({
      name: port.name ?? "",
      port: target,
      protocol: port.protocol ?? "TCP",
      ...(port.appProtocol === undefined ? {} : { appProtocol: port.appProtocol }),
    });
  }
  return ports;
}

function targetPort(port: ServicePort, pod: Pod): number | undefined {
  const target = port.targetPort;
  if (typeof target === "number") return target === 0 ? port.port : target;
  if (target === undefined || target === "") return port.port;
  const sidecars = (pod.spec?.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === "Always");
  for (const container of [...(pod.spec?.containers ?? []), ...sidecars]) {
    const named = container.ports?.find(
      ({ name, protocol }) => name === target && (protocol ?? "TCP") === (port.protocol ?? "TCP"),
    );
    if (named !== undefined) return named.containerPort;
  }
  return undefined;
}

/** Keys of the services that a pod's change concerns. */
export function servicesOf(change: Change<Pod>, view: ObjectView): readonly string[] {
  const versions = [change.previous, change.object].filter((pod) => pod !== undefined);
  const selects = (selector: Labels): boolean =>
    Object.keys(selector).length > 0 && versions.some(({ metadata }) => hasLabels(metadata.labels, selector));
  return candidateSelectors(view, resources.services, change)
    .filter(({ spec }) => selects(spec?.selector ?? {}))
    .map(keyOf);
}

/** Reference to the pod as endpoints carry it. */
export function targetRef(pod: Pod): {
  readonly kind: "Pod";
  readonly name: string;
  readonly namespace: string;
  readonly uid: string;
} {
  return {
    kind: "Pod",
    name: pod.metadata.name ?? "",
    namespace: pod.metadata.namespace ?? "",
    uid: pod.metadata.uid ?? "",
  };
}
