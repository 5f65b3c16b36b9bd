// Defaults of pods and pod templates, as upstream's v1 defaulting sets them.
import type {
  Container,
  DownwardAPIVolumeFile,
  LifecycleHandler,
  Pod,
  PodSpec,
  PodStatus,
  PodTemplateSpec,
  Probe,
  Volume,
} from "../../../gen/core-v1.ts";
import type { Draft } from "../../../object/json.ts";
import { isHugePages } from "../../../validation/resources.ts";
import { formatQuantity } from "../../../values/quantity.ts";
import { defaultClaimSpec } from "../persistent-volume-claim/spec.ts";
import { roundToMilli } from "../resource-list.ts";
import { defaultSharedSources } from "../volume-sources.ts";
import { containerTotals, isPodLevelResource } from "./resource-totals.ts";
import { allContainers } from "./well-known.ts";

const imageLengthMax = 1024;
const repositoryLengthMax = 255;
const pathComponent = "[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*";
/** `[registry/]repository[:tag][@digest]`; captures the name, the tag and the digest. */
const imageReference = new RegExp(
  String.raw`^((?:(?:[\w.-]+|\[[\da-fA-F:]+\])(?::\d+)?/)?${pathComponent}(?:/${pathComponent})*)(?::(\w[\w.-]{0,127}))?(@.+)?$`,
);

/** Applies the defaults specific to pods (not templates), then those of the spec. */
export function defaultPod(pod: Draft<Pod>): void {
  if (pod.status !== undefined) alignAddresses(pod.status);
  const spec = pod.spec;
  if (spec === undefined) return;
  for (const container of [...(spec.containers ?? []), ...(spec.initContainers ?? [])]) requestsFromLimits(container);
  spec.enableServiceLinks ??= true;
  if ((spec.terminationGracePeriodSeconds ?? 0) < 0) spec.terminationGracePeriodSeconds = 1;
  defaultPodSpec(spec);
  defaultPodResources(spec);
  if (spec.hostNetwork !== true) return;
  for (const container of [...(spec.containers ?? []), ...(spec.initContainers ?? [])])
    for (const port of container.ports ?? []) if ((port.hostPort ?? 0) === 0) port.hostPort = port.containerPort;
}

/** Keeps `podIP` equal to the first of `podIPs`. Older clients write only `podIP`. */
function alignAddresses(status: Draft<PodStatus>): void {
  const first = status.podIPs?.[0]?.ip;
  if (status.podIP === undefined) {
    if (first !== undefined) status.podIP = first;
  } else if (status.podIP !== first) status.podIPs = [{ ip: status.podIP }];
}

/** Fills the pod template of a workload, making the parts that are always written. */
export function defaultTemplate(template: Draft<PodTemplateSpec> | undefined): void {
  if (template?.spec !== undefined) defaultPodSpec(template.spec);
}

function defaultPodSpec(spec: Draft<PodSpec>): void {
  spec.dnsPolicy ??= "ClusterFirst";
  spec.restartPolicy ??= "Always";
  spec.terminationGracePeriodSeconds ??= 30;
  spec.securityContext ??= {};
  spec.schedulerName ??= "default-scheduler";
  if (spec.serviceAccountName === undefined && spec.serviceAccount !== undefined)
    spec.serviceAccountName = spec.serviceAccount;
  if (spec.serviceAccountName !== undefined) spec.serviceAccount = spec.serviceAccountName;
  for (const container of allContainers<Draft<Container>>(spec)) defaultContainer(container);
  roundToMilli(spec.overhead, spec.resources?.limits, spec.resources?.requests);
  for (const volume of spec.volumes ?? []) defaultVolume(volume);
}

/** Pod-level requests default to what the containers request together, and then to the pod-level limits. */
function defaultPodResources(spec: Draft<PodSpec>): void {
  const { resources } = spec;
  if (resources?.limits === undefined && resources?.requests === undefined) return;
  for (const [name, total] of containerTotals(spec, "limits"))
    if (isHugePages(name) && resources.requests?.[name] === undefined)
      (resources.limits ??= {})[name] ??= formatQuantity(total);
  if (resources.limits === undefined) return;
  for (const [name, total] of containerTotals(spec, "requests"))
    if (name === "cpu" || name === "memory") (resources.requests ??= {})[name] ??= formatQuantity(total);
  for (const [name, limit] of Object.entries(resources.limits))
    if (isPodLevelResource(name)) (resources.requests ??= {})[name] ??= limit;
}

function requestsFromLimits(container: Draft<Container>): void {
  const limits = container.resources?.limits;
  if (limits === undefined || container.resources === undefined) return;
  const requests = (container.resources.requests ??= {});
  for (const [resource, amount] of Object.entries(limits)) requests[resource] ??= amount;
}

function defaultContainer(container: Draft<Container>): void {
  container.imagePullPolicy ??= pullPolicyOf(container.image ?? "");
  container.terminationMessagePath ??= "/dev/termination-log";
  container.terminationMessagePolicy ??= "File";
  container.resources ??= {};
  for (const port of container.ports ?? []) port.protocol ??= "TCP";
  roundToMilli(container.resources.limits);
  roundToMilli(container.resources.requests);
  for (const { valueFrom } of container.env ?? []) {
    if (valueFrom === undefined) continue;
    defaultDownwardReference(valueFrom);
    if (valueFrom.fileKeyRef !== undefined) valueFrom.fileKeyRef.optional ??= false;
  }
  for (const probe of [container.livenessProbe, container.readinessProbe, container.startupProbe]) defaultProbe(probe);
  for (const handler of [container.lifecycle?.postStart, container.lifecycle?.preStop]) defaultHandler(handler);
}

/** `Always` for the tag `latest`, which a reference without tag and digest implies; otherwise `IfNotPresent`. */
export function pullPolicyOf(image: string): string {
  const [, name, tag, digest] = imageReference.exec(image.slice(0, imageLengthMax)) ?? [];
  // Upstream takes no tag from a reference that does not parse.
  if (name === undefined || /^[\da-f]{64}$/.test(image)) return "IfNotPresent";
  if (name.length + (name.includes("/") ? 0 : "library/".length) > repositoryLengthMax) return "IfNotPresent";
  return tag === "latest" || (tag === undefined && digest === undefined) ? "Always" : "IfNotPresent";
}

function defaultDownwardReference({ fieldRef, resourceFieldRef }: Draft<Omit<DownwardAPIVolumeFile, "path">>): void {
  if (fieldRef !== undefined) fieldRef.apiVersion ??= "v1";
  if (resourceFieldRef !== undefined) resourceFieldRef.divisor ??= "0";
}

function defaultProbe(probe: Draft<Probe> | undefined): void {
  if (probe === undefined) return;
  probe.timeoutSeconds ||= 1;
  probe.periodSeconds ||= 10;
  probe.successThreshold ||= 1;
  probe.failureThreshold ||= 3;
  defaultHandler(probe);
  if (probe.grpc !== undefined) probe.grpc.service ??= "";
}

function defaultHandler(handler: Draft<LifecycleHandler> | undefined): void {
  if (handler?.httpGet === undefined) return;
  handler.httpGet.path ||= "/";
  handler.httpGet.scheme ||= "HTTP";
}

const sharedMode = 0o644;

function defaultVolume(volume: Draft<Volume>): void {
  if (Object.keys(volume).every((field) => field === "name")) volume.emptyDir = {};
  if (volume.secret !== undefined) volume.secret.defaultMode ??= sharedMode;
  if (volume.configMap !== undefined) volume.configMap.defaultMode ??= sharedMode;
  if (volume.image !== undefined) volume.image.pullPolicy ??= pullPolicyOf(volume.image.reference ?? "");
  if (volume.ephemeral?.volumeClaimTemplate !== undefined) defaultClaimSpec(volume.ephemeral.volumeClaimTemplate.spec);
  defaultSharedSources(volume);
  if (volume.downwardAPI !== undefined) volume.downwardAPI.defaultMode ??= sharedMode;
  volume.downwardAPI?.items?.forEach(defaultDownwardReference);
  if (volume.projected === undefined) return;
  volume.projected.defaultMode ??= sharedMode;
  for (const { downwardAPI, serviceAccountToken } of volume.projected.sources ?? []) {
    if (serviceAccountToken !== undefined) serviceAccountToken.expirationSeconds ??= 3600;
    downwardAPI?.items?.forEach(defaultDownwardReference);
  }
}
