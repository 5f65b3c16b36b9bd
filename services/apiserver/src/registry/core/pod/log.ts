// The `log` subresource: a container's log from its kubelet, over HTTP or WebSocket, or else from the log store.
import { messageOf } from "@keelson/base";
import { badRequest, internalError, type KubeObject, objectsAt, stringAt } from "@keelson/api";
import { first } from "@keelson/rest";
import type { ByteStream, ClientTls, HttpClientResponse } from "@keelson/ports";
import { proxyResponse, translate } from "@keelson/stream-proxy";
import { readingProtocols, ReadingTranslator } from "@keelson/streams";
import { containerOf, kubeletOf } from "../../../egress/kubelet.ts";
import { kubeletLogMs, unreadyKubeletLogMs } from "../../../limits.ts";
import type { LogsParts } from "../../../logs/parts.ts";
import { storedPodLog } from "../../../logs/stored-pod-log.ts";
import { type Answer, answerFailure } from "../../../request/answer.ts";
import type { RequestContext } from "../../../request/request-context.ts";
import { commonHeaders } from "../../../request/respond.ts";
import type { ObjectStore } from "../../../storage/object-store.ts";
import type { ApiserverWorld } from "../../../world.ts";

export type LogParts = LogsParts & {
  readonly config: { readonly kubeletTls: ClientTls | undefined };
  readonly objects: ObjectStore;
  readonly world: Pick<ApiserverWorld, "clock" | "httpClient">;
};

/** Wraps a response body as a read-only stream. */
function readOnly(answer: HttpClientResponse): ByteStream {
  const cut = (): void => answer.cancel();
  return { incoming: answer.body, write: () => true, drained: async () => undefined, end: cut, cut };
}

export async function sendLogs(parts: LogParts, context: RequestContext, pod: KubeObject): Promise<Answer> {
  const container = containerOf(pod, first(context.query, "container"));
  if (!container.ok) return answerFailure(badRequest(container.problem));
  const nodeName = stringAt(pod, "spec", "nodeName");
  if (nodeName === "") return { kind: "bytes", code: 200, contentType: "text/plain", bytes: new Uint8Array(0) };
  const kubelet = kubeletOf(parts.objects, nodeName);
  const wanted = {
    uid: pod.metadata.uid ?? "",
    container: container.name,
    reason: `node ${nodeName} cannot be reached`,
  };
  if (!kubelet.ok) return (await storedPodLog(parts, context, wanted)) ?? answerFailure(kubelet.status);
  const { namespace = "", name = "" } = pod.metadata;
  const path = ["containerLogs", namespace, name, container.name].map(encodeURIComponent).join("/");
  const target = `/${path}${context.request.query === "" ? "" : `?${context.request.query}`}`;
  const origin = parts.world.httpClient.origin(kubelet.value, parts.config.kubeletTls, { network: "cluster" });
  let hasAnswered = false;
  try {
    const timeoutMs = isUnready(parts.objects, nodeName) ? unreadyKubeletLogMs : kubeletLogMs;
    const upstream = await origin.request({ method: "GET", target, timeoutMs });
    hasAnswered = true;
    const { switchProtocols } = context.response;
    // An error is proxied as an ordinary response.
    if (switchProtocols === undefined || upstream.status !== 200) {
      await proxyResponse(upstream, context.response, commonHeaders(context));
      return { kind: "streamed" };
    }
    const offered = (context.request.headers["sec-websocket-protocol"] ?? "").split(/\s*,\s*/);
    const protocol = readingProtocols.find((known) => offered.includes(known));
    const client = switchProtocols(protocol === undefined ? {} : { "sec-websocket-protocol": protocol });
    const translator = new ReadingTranslator(protocol ?? "binary.k8s.io");
    await translate({ client, server: readOnly(upstream), translator, clock: parts.world.clock });
    return { kind: "streamed" };
  } catch (error) {
    const stored = hasAnswered ? undefined : await storedPodLog(parts, context, wanted);
    return stored ?? answerFailure(internalError(`Get "${kubelet.value}${target}": ${messageOf(error)}`));
  } finally {
    origin.close();
  }
}

function isUnready(objects: ObjectStore, nodeName: string): boolean {
  const conditions = objectsAt(objects.cached(`/registry/minions/${nodeName}`)?.object, "status", "conditions");
  return conditions.some((one) => stringAt(one, "type") === "Ready" && stringAt(one, "status") === "Unknown");
}
