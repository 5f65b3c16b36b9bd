// The Services that a pod may call: those that its settings or its error name, and then the others of its namespace.
import { type JsonObject, listAt, objectAt, textAt } from "@keelson/api";
import { containersOf, referencesOf, rootCertificates, selects } from "@keelson/findings";
import { builtinRef, type Found, isResource, keyOfRef, type ObjectRef } from "@keelson/history";
import { referencesMax, settingsLengthMax, upstreamsMax } from "./limits.ts";
import { namespaceOf } from "./network.ts";
import type { DiagnosisContext } from "./counterfactual.ts";
import { serversBehind } from "./services.ts";

export type Upstream = {
  readonly ref: ObjectRef;
  /** Undefined if it was deleted. */
  readonly service: JsonObject | undefined;
  readonly isNamed: boolean;
  /** One pod of each workload that it selects. */
  readonly servers: readonly Found[];
};

/** The Service of the cluster's DNS. */
export const clusterDns = builtinRef("services", "kube-system", "kube-dns");
/** How resolvers say that no server answered. */
const failedLookup = /:53\b|EAI_AGAIN|temporary failure in name resolution|server misbehaving|SERVFAIL/i;

/** The Services that the pod may call, those that it names first. */
export async function upstreamsOf(
  context: DiagnosisContext,
  pod: JsonObject,
  error: string,
): Promise<readonly Upstream[]> {
  const { reader, present } = context;
  const namespace = namespaceOf(pod);
  const local = new Map((await present.list("services", namespace)).map(({ ref }) => [keyOfRef(ref), ref]));
  const named = new Map<string, ObjectRef>();
  for (const host of hostsIn(`${error}\n${await settingsOf(context, pod)}`)) {
    // The name of a StatefulSet's pod comes before that of its Service.
    const labels = host.split(".").filter((label) => label !== "");
    const [name = "", other = namespace, suffix = "svc"] = labels[3] === "svc" ? labels.slice(1) : labels;
    const ref = builtinRef("services", other, name);
    const key = keyOfRef(ref);
    if (suffix !== "svc" || named.size === upstreamsMax) continue;
    // Most words are not Services, so only those are read that exist here, have a history, or are spelled like one.
    const isKnown = local.has(key) || host.includes(".svc") || reader.changesOf(key).next().done !== true;
    if (isKnown && (await reader.mayGet(ref))) named.set(key, ref);
  }
  if (failedLookup.test(error) && (await present.get(clusterDns)) !== undefined)
    named.set(keyOfRef(clusterDns), clusterDns);
  const upstreams: Upstream[] = [];
  for (const [key, ref] of new Map([...named, ...local]).entries().take(2 * upstreamsMax)) {
    const service = await present.get(ref);
    if (upstreams.length === upstreamsMax || (ref.namespace === namespace && selects(service, pod))) continue;
    const servers = await serversBehind(present, { ref, object: service ?? {} });
    upstreams.push({ ref, service, isNamed: named.has(key), servers });
  }
  return upstreams;
}

/** The words that could be host names. */
export function hostsIn(text: string): ReadonlySet<string> {
  return new Set(
    text
      .slice(0, settingsLengthMax)
      .toLowerCase()
      .match(/[a-z][a-z0-9.-]*/g),
  );
}

/** The pod's commands and environment, and its ConfigMaps. The values of Secrets are never searched. */
async function settingsOf({ present }: DiagnosisContext, pod: JsonObject): Promise<string> {
  const texts = containersOf(pod).flatMap((container) => [
    ...listAt(container, "command"),
    ...listAt(container, "args"),
    ...listAt(container, "env").map((variable) => textAt(variable, "value")),
    ...["readinessProbe", "livenessProbe"].flatMap((probe) => listAt(container, probe, "exec", "command")),
  ]);
  for (const { ref, keys } of referencesOf(pod).slice(0, referencesMax)) {
    if (!isResource(ref, "configmaps") || ref.name === rootCertificates) continue;
    const data = objectAt(await present.get(ref), "data");
    texts.push(...(keys.length > 0 ? keys : Object.keys(data)).map((key) => textAt(data, key)));
  }
  return texts.map((text) => textAt(text)).join("\n");
}
