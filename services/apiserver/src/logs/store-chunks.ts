// Takes chunks of container logs from a kubelet. A node can write only the logs of pods that are, or were, bound to it.
import { childAt, isJsonObject, type KubeObject, objectsAt, stringAt } from "@keelson/api";
import { AppError, crc32c, utf8 } from "@keelson/base";
import { answers, areValidLines, encodeChunk, firstTime, lastTime, type Owners, runKey } from "@keelson/logs";
import { type SentChunk, subjectOf } from "@keelson/logs";
import type { LogStore } from "@keelson/ports";
import { parseRevision } from "@keelson/rest";
import { currentNamespace, namespaceKey } from "../auth/namespace-scope.ts";
import { nodeNameOf } from "../auth/node-authorizer.ts";
import { logBatchBytesMax, logBatchChunksMax, logCopies, logLabelsLengthMax } from "../limits.ts";
import { type Answer, answerJson } from "../request/answer.ts";
import { type RequestContext, textOf } from "../request/request-context.ts";
import { throwIfCancelled } from "./entries.ts";
import type { LogsParts } from "./parts.ts";

/** Answers with the indexes of the chunks that it rejects, so that one pod cannot hold up the logs of the others. */
export async function storeChunks(
  parts: LogsParts,
  context: RequestContext,
  stores: readonly LogStore[],
): Promise<Answer> {
  const node = context.info.name;
  if (nodeNameOf(context.user) !== node)
    throw new AppError("logs.forbidden", `only the kubelet of node ${JSON.stringify(node)} may send its logs`);
  const chunks = parseBatch(textOf(await context.request.body(logBatchBytesMax)));
  const rejected: number[] = [];
  const messages: Message[] = [];
  for (const [index, chunk] of chunks.entries()) {
    throwIfCancelled(context);
    const source = await sourceOf(parts, chunk);
    if (source !== undefined && runs(source.pod, node, chunk.container)) messages.push(messageOf(parts, chunk, source));
    else rejected.push(index);
  }
  const stored = await Promise.all(storesOf(node, stores).map((store) => answers(appendAll(store, messages))));
  if (!stored.includes(true)) throw new AppError("logs.unavailable", "no log store took the chunks");
  return answerJson(utf8(JSON.stringify({ rejected })), 201);
}

type Message = { readonly subject: string; readonly bytes: Uint8Array; readonly id: string };

function appendAll(store: LogStore, messages: readonly Message[]): Promise<unknown> {
  return Promise.all(messages.map(({ subject, bytes, id }) => store.append(subject, bytes, id)));
}

/** Rendezvous hashing: every API server picks the same stores for a node. */
function storesOf(node: string, stores: readonly LogStore[]): readonly LogStore[] {
  const rank = ({ address }: LogStore): number => Math.imul(crc32c(utf8(`${node} ${address}`)), 0x9e37_79b1);
  return stores
    .filter(({ isConnected }) => isConnected)
    .sort((a, b) => rank(a) - rank(b))
    .slice(0, logCopies);
}

function parseBatch(body: string): readonly SentChunk[] {
  let chunks: unknown;
  try {
    chunks = (JSON.parse(body) as { chunks: unknown }).chunks;
  } catch {
    throw new AppError("logs.bad-request", "the body is not a JSON object");
  }
  if (!Array.isArray(chunks) || chunks.length > logBatchChunksMax || !chunks.every(isChunk))
    throw new AppError("logs.bad-request", `chunks must be a list of at most ${logBatchChunksMax} valid chunks`);
  return chunks;
}

function isChunk(value: unknown): value is SentChunk {
  if (!isJsonObject(value)) return false;
  const { namespace, pod, uid, container, resourceVersion, restart, lines } = value;
  const areTexts = [namespace, pod, uid, container, resourceVersion].every((one) => typeof one === "string");
  return areTexts && Number.isSafeInteger(restart) && typeof lines === "string" && areValidLines(lines);
}

type Source = { readonly pod: KubeObject; readonly namespaceUid: string };

/** The last lines of a pod often arrive after its deletion. The store's history still shows whose it was. */
async function sourceOf({ objects }: LogsParts, chunk: SentChunk): Promise<Source | undefined> {
  const key = `/registry/pods/${chunk.namespace}/${chunk.pod}`;
  const cached = objects.cached(key)?.object;
  if (cached?.metadata.uid === chunk.uid)
    return { pod: cached, namespaceUid: currentNamespace(objects, chunk.namespace)?.uid ?? "" };
  const revision = parseRevision(chunk.resourceVersion);
  if (revision === undefined) return undefined;
  const pod = (await objects.at(key, revision))?.object;
  if (pod?.metadata.uid !== chunk.uid) return undefined;
  const namespace = await objects.at(namespaceKey(chunk.namespace), revision);
  return { pod, namespaceUid: namespace?.object.metadata.uid ?? "" };
}

function runs(pod: KubeObject, node: string, container: string): boolean {
  const spec = childAt(pod, "spec");
  const containers = ["containers", "initContainers", "ephemeralContainers"].flatMap((list) => objectsAt(spec, list));
  return stringAt(spec, "nodeName") === node && containers.some((one) => stringAt(one, "name") === container);
}

function messageOf(parts: LogsParts, chunk: SentChunk, { pod, namespaceUid }: Source): Message {
  const { namespace = "", name = "", uid = "", labels = {}, annotations } = pod.metadata;
  const spec = childAt(pod, "spec");
  const header = {
    ...{ namespace, pod: name, uid, container: chunk.container, restart: chunk.restart },
    namespaceUid,
    node: stringAt(spec, "nodeName"),
    labels: storedLabels(labels),
    defaultContainer:
      annotations?.["kubectl.kubernetes.io/default-container"]?.slice(0, 63) ??
      stringAt(objectsAt(spec, "containers")[0], "name"),
  };
  return {
    subject: subjectOf(header, ownersOf(parts, pod)),
    bytes: encodeChunk({ header, lines: chunk.lines }),
    id: `${runKey(header)}/${firstTime(chunk.lines)}/${lastTime(chunk.lines)}`,
  };
}

/** Every chunk repeats them, so a pod with huge labels would push the logs of others out of the store. */
function storedLabels(labels: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
  const lengthOf = ([key, value]: readonly [string, string]): number => key.length + value.length;
  let length = 0;
  const shortestFirst = Object.entries(labels).toSorted((a, b) => lengthOf(a) - lengthOf(b));
  return Object.fromEntries(shortestFirst.filter((label) => (length += lengthOf(label)) <= logLabelsLengthMax));
}

/** Goes by names where the controller has been deleted already. */
function ownersOf({ objects }: LogsParts, pod: KubeObject): Owners {
  const { namespace = "", labels } = pod.metadata;
  const controller = controllerOf(pod);
  const [kind, name = ""] = controller.split("/");
  const hash = labels?.["pod-template-hash"];
  if (kind === "replicaset" && hash !== undefined && name.endsWith(`-${hash}`))
    return { controller, parent: `deployment/${name.slice(0, -hash.length - 1)}` };
  if (kind !== "job") return { controller, parent: "" };
  const job = objects.cached(`/registry/jobs/${namespace}/${name}`)?.object;
  const cronJob = /^(.+)-\d{8}$/.exec(name)?.[1];
  if (job !== undefined) return { controller, parent: controllerOf(job) };
  return { controller, parent: cronJob === undefined ? "" : `cronjob/${cronJob}` };
}

/** Of a valid kind and name. Those of an owner are not validated. */
const workloadLengthMax = 320;

function controllerOf({ metadata }: KubeObject): string {
  const owner = metadata.ownerReferences?.find(({ controller }) => controller === true);
  return owner === undefined ? "" : `${owner.kind?.toLowerCase()}/${owner.name}`.slice(0, workloadLengthMax);
}
