// exec, attach and portforward. A client that uses a protocol supported by container runtimes (SPDY, WebSocket up to
// v4) is proxied to the kubelet unchanged. kubectl's newer protocols are translated to SPDY here.
import { messageOf } from "@keelson/base";
import { badRequest, internalError, type KubeObject, stringAt } from "@keelson/api";
import type { ClientTls, HttpUpgrade } from "@keelson/ports";
import { proxyUpgrade, translate } from "@keelson/stream-proxy";
import { ExecTranslator, kubeletQuery, streamsOfApi, type Translator, TunnelTranslator } from "@keelson/streams";
import { containerOf, kubeletOf } from "../../../egress/kubelet.ts";
import { forwardRefusal } from "../../../egress/upgrade-refusal.ts";
import { type Answer, answerFailure } from "../../../request/answer.ts";
import type { RequestContext } from "../../../request/request-context.ts";
import type { ObjectStore } from "../../../storage/object-store.ts";
import type { ApiserverWorld } from "../../../world.ts";

export type StreamsParts = {
  readonly config: { readonly kubeletTls: ClientTls | undefined };
  readonly objects: ObjectStore;
  readonly world: Pick<ApiserverWorld, "clock" | "httpClient">;
};

export type StreamSubresource = "exec" | "attach" | "portforward";

export async function connectStreams(
  parts: StreamsParts,
  context: RequestContext,
  pod: KubeObject,
  kind: StreamSubresource,
): Promise<Answer> {
  const { namespace = "", name = "" } = pod.metadata;
  const nodeName = stringAt(pod, "spec", "nodeName");
  if (nodeName === "") return answerFailure(badRequest(`pod ${name} does not have a host assigned`));
  const path = pathAtKubelet(context, pod, kind);
  if (!path.ok) return answerFailure(badRequest(path.problem));
  if (context.response.switchProtocols === undefined) return answerFailure(badRequest("Upgrade request required"));
  const kubelet = kubeletOf(parts.objects, nodeName);
  if (!kubelet.ok) return answerFailure(kubelet.status);
  const origin = parts.world.httpClient.origin(kubelet.value, parts.config.kubeletTls, { network: "cluster" });
  const { request, response } = context;
  const { clock } = parts.world;
  try {
    const translator = translatorFor(context, kind);
    if (translator === undefined)
      await proxyUpgrade({
        origin,
        target: path.target,
        request,
        response,
        clock,
        onRefusal: (refusal) => forwardRefusal(refusal, response, clock),
      });
    else {
      const headers = { upgrade: "SPDY/3.1", "x-stream-protocol-version": translator.serverProtocol };
      const answer = await origin.upgrade({ method: "POST", target: path.target, headers, timeoutMs: 30_000 });
      await speak(parts, context, answer, translator);
    }
    return { kind: "streamed" };
  } catch (error) {
    const where = `${kubelet.value}${path.target}`;
    return answerFailure(
      internalError(`error dialing backend: ${messageOf(error)} (${where}, pod ${namespace}/${name})`),
    );
  } finally {
    origin.close();
  }
}

type TranslatorSpec = {
  /** The protocol negotiated with the client, and the one requested from the kubelet. */
  readonly clientProtocol: string;
  readonly serverProtocol: string;
  readonly create: () => Translator;
};

/** Undefined if the container runtime supports the client's protocol. */
function translatorFor({ request, query }: RequestContext, kind: StreamSubresource): TranslatorSpec | undefined {
  const offered = (request.headers["sec-websocket-protocol"] ?? "").split(/\s*,\s*/);
  const speaks = kind === "portforward" ? "SPDY/3.1+portforward.k8s.io" : "v5.channel.k8s.io";
  if (!offered.includes(speaks)) return undefined;
  return kind === "portforward"
    ? {
        clientProtocol: speaks,
        serverProtocol: "portforward.k8s.io",
        create: () => new TunnelTranslator(),
      }
    : {
        clientProtocol: speaks,
        serverProtocol: "v4.channel.k8s.io",
        create: () => new ExecTranslator(streamsOfApi(query)),
      };
}

async function speak(
  parts: StreamsParts,
  { response }: RequestContext,
  answer: HttpUpgrade,
  { clientProtocol, create }: TranslatorSpec,
): Promise<void> {
  if (!answer.switched) return void (await forwardRefusal(answer.response, response, parts.world.clock));
  const client = response.switchProtocols?.({ "sec-websocket-protocol": clientProtocol });
  if (client === undefined) return answer.stream.cut();
  await translate({ client, server: answer.stream, translator: create(), clock: parts.world.clock });
}

type KubeletPath = { readonly ok: true; readonly target: string } | { readonly ok: false; readonly problem: string };

function pathAtKubelet({ query }: RequestContext, pod: KubeObject, kind: StreamSubresource): KubeletPath {
  const { namespace = "", name = "" } = pod.metadata;
  const own = [namespace, name].map(encodeURIComponent).join("/");
  if (kind === "portforward") {
    const ports = (query.get("ports") ?? []).map((port) => `port=${encodeURIComponent(port)}`).join("&");
    return { ok: true, target: `/portForward/${own}${ports === "" ? "" : `?${ports}`}` };
  }
  const container = containerOf(pod, query.get("container")?.[0] ?? "");
  if (!container.ok) return container;
  const streams = streamsOfApi(query);
  if (!streams.stdin && !streams.stdout && !streams.stderr)
    return { ok: false, problem: "you must specify at least 1 of stdin, stdout, stderr" };
  const command = kind === "exec" ? (query.get("command") ?? []) : [];
  if (kind === "exec" && command.length === 0) return { ok: false, problem: "you must specify a command for exec" };
  const words = command.map((word) => `command=${encodeURIComponent(word)}`);
  const target = `/${kind}/${own}/${encodeURIComponent(container.name)}?${[...words, kubeletQuery(streams)].join("&")}`;
  return { ok: true, target };
}
