// Finds the Secrets and ConfigMaps that a change needs and lacks, but that a part of the change may generate: a Job with the right to
// create them, or a custom resource that names them. No program runs in a copy, so they are assumed to appear, and the plan says so.
import {
  isJsonObject,
  isList,
  type JsonObject,
  type JsonValue,
  type KubeObject,
  listAt,
  objectKey,
  objectsAt,
  resourceId,
  resources,
  stringAt,
} from "@keelson/api";
import { type Need, startNeedsOf, templatePathOf } from "@keelson/findings";
import type { Write } from "../cluster/dry-runs.ts";
import type { Scenario } from "../cluster/scenario.ts";
import { isBuiltIn, isListed } from "../cluster/snapshot.ts";
import { type Moment, templateOf } from "../grading/moment.ts";
import { allows, rightsOf, wordsInSettings } from "../grading/users.ts";
import { refOf } from "../names.ts";
import type { ObjectRef } from "../report.ts";
import type { Copy } from "./copy.ts";

/** An object that is assumed to appear, and the part of the change that may create it. */
export type Generated = {
  readonly object: ObjectRef;
  readonly by: ObjectRef;
  /** True if that is a hook which names the object, and which must succeed before any user of the object is written. */
  readonly isAwaited: boolean;
  /** The workloads and Ingresses of the change that need the object. */
  readonly users: readonly ObjectRef[];
};

type Made = Write & { readonly wanted: KubeObject };

/** Creates them in the copy, with the keys that are needed. Call it after the change's own writes. */
export async function assumeGenerated({ client }: Copy, scenario: Scenario): Promise<readonly Generated[]> {
  const made = scenario.writes.filter((one): one is Made => one.wanted !== undefined);
  const objects = withWrites(scenario, made);
  const missing = made
    .flatMap((user) => needsOf(user).map((need) => ({ ...need, user })))
    .filter(
      ({ ref }) =>
        ["secrets", "configmaps"].includes(ref.resource) && isListed(scenario.snapshot, ref.resource, ref.namespace),
    )
    .filter(({ ref }) => objects.get(ref.resource, ref.namespace, ref.name) === undefined);
  const generated: Generated[] = [];
  for (const needs of Map.groupBy(missing, ({ ref }) => `${ref.resource}/${ref.namespace}/${ref.name}`).values()) {
    const [{ ref }] = needs as [Need & { user: Made }];
    const users = [...new Set(needs.map(({ user }) => user))];
    const makers = made.filter((one) => mayCreate(one, ref, { objects, isUser: users.includes(one) }));
    const isFirst = (one: Made): boolean => users.every((user) => made.indexOf(one) < made.indexOf(user));
    const hook = makers.find((one) => one.isHook === true && isFirst(one) && isToldName(one, ref, objects));
    const maker = hook ?? makers[0];
    if (maker === undefined) continue;
    const type = ref.resource === "secrets" ? resources.secrets : resources.configmaps;
    const metadata = { namespace: ref.namespace, name: ref.name };
    const data = Object.fromEntries(needs.flatMap(({ key }) => (key === "" ? [] : [[key, ""]])));
    const { ok } = await client.create(type, { apiVersion: "v1", kind: type.kind, metadata, data } as never);
    const origin = { by: refOfWrite(maker), isAwaited: hook !== undefined, users: users.map(refOfWrite) };
    if (ok) generated.push({ object: refOf(type, { metadata }), ...origin });
  }
  return generated;
}

function refOfWrite(write: Write): ObjectRef {
  return refOf(write.type, { metadata: write });
}

function needsOf({ type, wanted, namespace }: Made): readonly Need[] {
  if (templatePathOf(type) !== undefined) return startNeedsOf(templateOf(type, wanted) as JsonObject);
  if (resourceId(type) !== "ingresses.networking.k8s.io") return [];
  return objectsAt(wanted, "spec", "tls")
    .map((tls) => ({ group: "", resource: "secrets", namespace, name: stringAt(tls, "secretName") }))
    .flatMap((ref) => (ref.name === "" ? [] : ["tls.crt", "tls.key"].map((key) => ({ ref, key, path: "" }))));
}

type Objects = Pick<Moment, "get" | "list">;

function mayCreate(write: Made, ref: Need["ref"], { objects, isUser }: { objects: Objects; isUser: boolean }): boolean {
  const { type, wanted, live } = write;
  const annotations = Object.entries(wanted.metadata.annotations ?? {});
  if (templatePathOf(type) === undefined) {
    if (write.namespace !== ref.namespace) return false;
    if (!isBuiltIn(type)) return hasText(wanted as JsonObject, ref.name);
    return annotations.some(([key, value]) => value === ref.name || (isUser && /issuer|acme/.test(key)));
  }
  const pod = templateOf(type, wanted);
  // A pod that waits for the object cannot create it, unless it does so in an init container.
  const runsFirst = isUser ? listAt(pod, "spec", "initContainers").length > 0 : live === undefined;
  return runsFirst && allows(rightsOf(objects, pod, ref.namespace), { ...ref, name: "", verbs: ["create"] });
}

/** The right to create Secrets does not say which. A program that makes this one has its name in a setting or in its role. */
function isToldName({ type, wanted }: Made, ref: Need["ref"], objects: Objects): boolean {
  if (templatePathOf(type) === undefined) return false;
  const pod = templateOf(type, wanted);
  return (
    wordsInSettings(pod).includes(ref.name) ||
    rightsOf(objects, pod, ref.namespace).some(({ resourceNames = [] }) => resourceNames.includes(ref.name))
  );
}

function hasText(value: JsonValue | undefined, text: string): boolean {
  if (isList(value)) return value.some((item) => hasText(item, text));
  return isJsonObject(value) ? Object.values(value).some((inner) => hasText(inner, text)) : value === text;
}

/** The roles of a hook are gone again when the change is over, so rights are judged on all that exists at any time. */
function withWrites({ snapshot }: Scenario, made: readonly Made[]): Objects {
  const written = Map.groupBy(made, ({ type }) => resourceId(type));
  const list = (resource: string, namespace = ""): readonly KubeObject[] =>
    [
      ...(written.get(resource) ?? []).map(({ wanted }) => wanted),
      ...(snapshot.collections.get(resource)?.objects.values() ?? []),
    ].filter(({ metadata }) => namespace === "" || (metadata.namespace ?? namespace) === namespace);
  const get = (resource: string, namespace: string, name: string): KubeObject | undefined => {
    const collection = snapshot.collections.get(resource);
    const own = collection?.type.namespaced === false ? "" : namespace;
    const write = written.get(resource)?.find((one) => one.namespace === own && one.name === name);
    return write?.wanted ?? collection?.objects.get(objectKey(own, name));
  };
  return { get, list } as Objects;
}
