// Turns manifests and targets into writes, and tries each on the cluster by dry run, where its webhooks see it. A dry
// run does not see the writes before it, so the copy has the last word on a rejection that it can reproduce.
import {
  type JsonObject,
  type KubeObject,
  mergePatch,
  numberAt,
  objectKey,
  parseApiVersion,
  type ResourceType,
  textAt,
} from "@keelson/api";
import { AppError } from "@keelson/base";
import { type ApiResponse, type Discovery, objectPath } from "@keelson/control";
import type { ManifestObject } from "@keelson/control/manifests";
import type { Schema } from "@keelson/crd";
import type { HttpHeaders } from "@keelson/ports";
import type { AdmittedWrite, Manifests, Target } from "../change.ts";
import { asStored, withoutForeignDefaults, withUnwritableFields } from "./as-stored.ts";
import { deleteRequest, metadataOnly, type Send, write } from "./requests.ts";
import { answered, readPath } from "./retries.ts";
import { estimateWrite, requestFor, takeoverPatch, type WriteMethod } from "./write-methods.ts";

export type Refusal = { readonly code: number; readonly message: string };

export type DryRuns = {
  readonly send: Send;
  readonly isSupported: (type: ResourceType) => Promise<boolean>;
  readonly schemaOf: (type: ResourceType) => Promise<Schema | undefined>;
};

/** An object of the change. `refusal` is set if the cluster has no such kind. */
export type Subject = {
  readonly type: ResourceType;
  readonly namespace: string;
  readonly name: string;
  readonly refusal?: Refusal | undefined;
  /** True if an earlier write of the change defines the kind, so that the cluster cannot be asked about the object. */
  readonly isNewKind?: boolean | undefined;
};

/** Without `live` it creates, and without `wanted` it deletes. After a refusal, no webhook has seen `wanted`. */
export type Write = Subject & {
  readonly live?: KubeObject | undefined;
  readonly wanted?: KubeObject | undefined;
  /** What the caller has no right to: the dry run, or even to read the object. Only the copy checks such a write. */
  readonly forbidden?: "dry-run" | "read" | undefined;
  /** The writes that the tool makes instead, if the copy finds this one invalid. */
  readonly ifInvalid?: readonly Write[] | undefined;
  /** True for the creation and deletion of a hook. The next write waits until a Job or Pod that is a hook has ended. */
  readonly isHook?: boolean | undefined;
  /** True for a deletion that nobody has asked for by name: the input only lacks the object. */
  readonly isPruned?: boolean | undefined;
  /** The deletion is a step of an undo. */
  readonly isUndo?: boolean | undefined;
  /** The replicas that the manifest states. A workload can also shrink because its manifest no longer states any. */
  readonly statedReplicas?: number | undefined;
  /** The propagation policy of a deletion, which is `Background` by default. */
  readonly propagation?: "Background" | "Foreground" | "Orphan" | undefined;
};

export function subjectOfManifest(
  { resources, unavailable }: Discovery,
  manifests: Omit<Manifests, "objects">,
  object: ManifestObject,
): Subject {
  const { apiVersion, kind, metadata } = object;
  const { group = "", version = "" } = parseApiVersion(apiVersion) ?? {};
  const served = resources.find((one) => one.group === group && one.kind === kind && one.versions.includes(version));
  const namespace = served?.namespaced === false ? "" : metadata.namespace || manifests.namespace;
  if (manifests.isNamespaceFixed === true && namespace !== "" && namespace !== manifests.namespace)
    throw new AppError(
      "plan.invalid",
      `${kind} ${metadata.name} is in the namespace "${namespace}", not in "${manifests.namespace}"`,
    );
  if (served !== undefined) return { type: { ...served, version }, namespace, name: metadata.name };
  const message =
    unavailable.find((one) => one.group === group && one.version === version)?.message ??
    `no matches for kind "${kind}" in version "${apiVersion}"; a CustomResourceDefinition must be applied before its objects`;
  const type = { group, version, kind, resource: "", namespaced: true };
  return { type, namespace, name: metadata.name, refusal: { code: 404, message } };
}

/** Returns a key that is equal for the same object, in whatever version of its kind. */
export function subjectKey({
  type,
  namespace,
  name,
}: Pick<Subject, "namespace" | "name"> & { readonly type: Pick<ResourceType, "group" | "kind"> }): string {
  return `${type.group}/${type.kind}/${namespace}/${name}`;
}

/** An object that is named twice ends up as its last version says, and exists from its first. */
export function lastOfEach<One extends Subject>(all: readonly One[]): readonly One[] {
  return [...new Map(all.map((one) => [subjectKey(one), one])).values()];
}

export function subjectOfTarget({ resources }: Discovery, { resource, namespace, name }: Target): Subject {
  const word = resource.toLowerCase();
  const type = resources.find((one) =>
    [one.resource, one.singular, one.kind.toLowerCase(), ...one.shortNames].some(
      (known) => word === known || word === `${known}.${one.group}`,
    ),
  );
  if (type === undefined) throw new AppError("plan.invalid", `the cluster has no resource "${resource}"`);
  return { type, namespace: type.namespaced ? namespace : "", name };
}

const malformed: Refusal = { code: 400, message: "the manifest cannot be merged into the object" };

type Attempt = { readonly manifest: ManifestObject; readonly method: WriteMethod };

/** Tries a write of the manifest. `read` is the result of `readLive`. */
export async function tryWrite(dryRuns: DryRuns, read: Write, { manifest, method }: Attempt): Promise<Write> {
  if (read.refusal !== undefined) return read;
  const { send, isSupported, schemaOf } = dryRuns;
  const base = { ...read, statedReplicas: numberAt(manifest as JsonObject, "spec", "replicas") };
  const withDefaults = async (object: KubeObject): Promise<KubeObject> => {
    if (read.live === undefined) return object;
    const live = read.live as JsonObject;
    const defaulted = asStored(read.type, object, await schemaOf(read.type)) as JsonObject;
    const stored = withUnwritableFields(read.type, { live, stored: defaulted });
    return withoutForeignDefaults(read.type, { live, manifest: manifest as JsonObject, stored });
  };
  const untried = async (): Promise<Write> => {
    const { wanted, refusal } = estimateWrite(read, manifest, method);
    // Without `wanted`, a write that is not refused would be a deletion.
    return {
      ...base,
      wanted: wanted && (await withDefaults(wanted)),
      refusal: refusal ?? (wanted === undefined ? malformed : undefined),
    };
  };
  if (read.forbidden !== undefined || read.isNewKind === true || !(await isSupported(read.type))) return untried();
  const response = await write(send, requestFor(read, manifest, method));
  if (isUnauthorized(response)) return { ...(await untried()), forbidden: "dry-run" };
  if (response.code >= 300) return { ...(await untried()), refusal: refusalOf(response) };
  const takeover = takeoverPatch(read, manifest, method);
  const admitted = response.body as KubeObject;
  return {
    ...base,
    wanted: takeover === undefined ? admitted : await withDefaults(mergePatch(admitted, takeover) as KubeObject),
  };
}

/** Tries to create an object that an earlier write of the change deletes, or that does not exist. */
export async function tryCreation(dryRuns: DryRuns, read: Write, { manifest, method }: Attempt): Promise<Write> {
  const plain: WriteMethod = method.kind === "client-side" ? method : { ...method, kind: "replace" };
  const { refusal, ...created } = await tryWrite(dryRuns, { ...read, live: undefined }, { manifest, method: plain });
  // The old object still exists during the dry run. An API server notices that last, after admission has let it pass.
  return refusal?.code === 409 ? created : { ...created, refusal };
}

/** Tries to delete an object and to create it again. */
export async function tryRecreation(dryRuns: DryRuns, read: Write, attempt: Attempt): Promise<readonly Write[]> {
  return [await tryDelete(dryRuns, read), await tryCreation(dryRuns, read, attempt)];
}

/** Tries a write by a tool that answers a change to an immutable field by deleting the object and creating it again. */
export async function tryWriteOrRecreation(dryRuns: DryRuns, read: Write, attempt: Attempt): Promise<readonly Write[]> {
  const written = await tryWrite(dryRuns, read, attempt);
  if (read.live === undefined) return [written];
  if (written.refusal?.code === 422) return tryRecreation(dryRuns, read, attempt);
  if (written.forbidden === undefined) return [written];
  const deletion = { ...read, forbidden: written.forbidden };
  return [{ ...written, ifInvalid: [deletion, await tryCreation(dryRuns, deletion, attempt)] }];
}

export async function tryDelete({ send, isSupported }: DryRuns, subject: Subject): Promise<Write> {
  const read = await readLive(send, subject, withoutValues(subject));
  if (read.refusal !== undefined || !(await isSupported(subject.type))) return read;
  const response = await write(send, deleteRequest(subject.type, objectKey(subject.namespace, subject.name)));
  if (isUnauthorized(response)) return { forbidden: "dry-run", ...read };
  return response.code < 300 ? read : { ...subject, refusal: refusalOf(response) };
}

export async function readAdmitted(send: Send, subject: Subject, admitted: AdmittedWrite): Promise<Write> {
  const { patch, isCreation, propagation, isUndo } = admitted;
  const headers = patch === undefined ? withoutValues(subject) : {};
  const read: Write = isCreation === true ? subject : await readLive(send, subject, headers);
  return { ...read, propagation, isUndo, wanted: patch && (mergePatch(read.live ?? {}, patch) as KubeObject) };
}

/** Returns the headers that leave out the values of a Secret. Only an update needs them, to know what it changes. */
export function withoutValues({ type }: Subject): HttpHeaders {
  return type.group === "" && type.resource === "secrets" ? metadataOnly : {};
}

/** Reads the object. The result has no `live` if it does not exist, or cannot be read. */
export async function readLive(send: Send, subject: Subject, headers: HttpHeaders = {}): Promise<Write> {
  if (subject.refusal !== undefined || subject.isNewKind === true) return subject;
  const target = objectPath(subject.type, objectKey(subject.namespace, subject.name));
  const response = await readPath(send, target, headers);
  if (response.code < 300) return { ...subject, live: response.body as KubeObject };
  if (isUnauthorized(response)) return { ...subject, forbidden: "read" };
  return response.code === 404 ? subject : { ...subject, refusal: refusalOf(response) };
}

/** Admission answers 403 too, and only the message tells the two apart. An authorizer's says nothing about the write. */
function isUnauthorized({ code, body }: ApiResponse): boolean {
  return (
    code === 403 && /^\S+ (?:"[^"]*" )?is forbidden: User ".*" cannot \w+ resource "/.test(textAt(body, "message"))
  );
}

/** Throws ApiError for a response that says nothing about the write. */
function refusalOf(response: ApiResponse): Refusal {
  // An API server quotes a whole patch that it cannot decode, and a value of the wrong type, also those of a Secret.
  const message = textAt(answered(response).body, "message")
    .replace(/(?<=patch: )Invalid value: ".*": /s, "")
    .replaceAll(/, got &(?:value\.\w+)?\{.*\}/g, "");
  return { code: response.code, message };
}
