// Connect subresources: those that reach a pod through its kubelet, and the proxies to pods, Services and nodes.
import { messageOf } from "@keelson/base";
import { badRequest, internalError, type Kind, type KubeObject, type Subresource } from "@keelson/api";
import { child, first, textAt } from "@keelson/rest";
import type { ByteStream, HttpClientResponse } from "@keelson/ports";
import { proxyResponse, translate } from "@keelson/relay";
import { readingProtocols, ReadingTranslator } from "@keelson/streams";
import { type Answer, answerFailure } from "../http/answer.ts";
import type { RequestContext } from "../http/request-context.ts";
import { commonHeaders } from "../http/respond.ts";
import type { ApiServer } from "../server.ts";
import { admitOther, connectOptions } from "./admit-other.ts";
import { containerOf, kubeletOf } from "./connect-kubelet.ts";
import { connectProxy } from "./connect-proxy.ts";
import { connectStreams } from "./connect-streams.ts";
import { readObjectOf } from "./get.ts";

export async function connect(
  server: ApiServer,
  context: RequestContext,
  kind: Kind,
  subresource: Subresource,
): Promise<Answer> {
  const { name } = subresource;
  if (subresource.connect) {
    const object = connectOptions(subresource.kind, context);
    const admitted = await admitOther(server, context, kind, { operation: "CONNECT", subresource: name, object });
    if (!admitted.ok) return answerFailure(admitted.status);
  }
  if (name === "proxy") return connectProxy(server, context, kind);
  const pod = await readObjectOf(server, context, kind);
  if (!pod.ok) return answerFailure(pod.status);
  if (name === "exec" || name === "attach" || name === "portforward")
    return connectStreams(server, context, pod.value, name);
  return sendLogs(server, context, pod.value);
}

/** Wraps a response body as a read-only stream. */
function readOnly(answer: HttpClientResponse): ByteStream {
  const cut = (): void => answer.cancel();
  return { incoming: answer.body, write: () => true, drained: async () => undefined, end: cut, cut };
}

async function sendLogs(server: ApiServer, context: RequestContext, pod: KubeObject): Promise<Answer> {
  const container = containerOf(pod, first(context.query, "container"));
  if (!container.ok) return answerFailure(badRequest(container.problem));
  const nodeName = textAt(child(pod, "spec"), "nodeName");
  if (nodeName === "") return { kind: "bytes", code: 200, contentType: "text/plain", bytes: new Uint8Array(0) };
  const kubelet = kubeletOf(server, nodeName);
  if (!kubelet.ok) return answerFailure(kubelet.status);
  const { namespace = "", name = "" } = pod.metadata;
  const path = ["containerLogs", namespace, name, container.name].map(encodeURIComponent).join("/");
  const target = `/${path}${context.request.query === "" ? "" : `?${context.request.query}`}`;
  const origin = server.world.httpClient.origin(kubelet.value, server.config.kubeletTls);
  try {
    const upstream = await origin.request({ method: "GET", target, timeoutMs: 30_000 });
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
    await translate({ client, server: readOnly(upstream), translator, clock: server.world.clock });
    return { kind: "streamed" };
  } catch (error) {
    return answerFailure(internalError(`Get "${kubelet.value}${target}": ${messageOf(error)}`));
  } finally {
    origin.close();
  }
}
