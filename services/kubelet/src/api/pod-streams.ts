// Exec, attach and port-forward: proxies the client's connection to the streaming URL that the container runtime
// returns, whatever the protocol. Paths and messages are upstream's.
import type { Pod } from "@keelson/api";
import { messageOf, utf8 } from "@keelson/base";
import type { Clock, HttpClient, HttpOrigin, HttpRequest, HttpResponse } from "@keelson/ports";
import { currentSandbox, newestContainer, type RuntimePod } from "@keelson/pods";
import type { Query } from "@keelson/rest";
import { proxyUpgrade } from "@keelson/stream-proxy";
import { streamsOfKubelet } from "@keelson/streams";
import { describeFailure, isNotFound, isUnimplemented } from "../cri/rpc-errors.ts";
import type { RuntimeClient } from "../cri/runtime-client.ts";

export type PodStreamsOptions = {
  readonly clock: Clock;
  readonly http: HttpClient;
  readonly runtime: RuntimeClient;
  readonly runtimePod: (uid: string) => RuntimePod;
};

export type StreamKind = "exec" | "attach" | "portForward";

export type StreamRequest = {
  readonly kind: StreamKind;
  readonly pod: Pod;
  /** Empty for port-forward. */
  readonly container: string;
  readonly query: Query;
  readonly request: HttpRequest;
  readonly response: HttpResponse;
};

/** Resolves when the streams are over. */
export async function servePodStreams(options: PodStreamsOptions, asked: StreamRequest): Promise<void> {
  const { request, response } = asked;
  if (response.switchProtocols === undefined) return refuse(response, 400, "Upgrade request required");
  let url: string | undefined;
  try {
    url = await urlOf(options, asked);
  } catch (error) {
    if (isUnimplemented(error)) return refuse(response, 501, messageOf(error));
    return refuse(response, isNotFound(error) ? 404 : 500, describeFailure(error));
  }
  if (url === undefined) return refuse(response, 500, missing(asked));
  // cri-dockerd's URLs have no scheme.
  if (url.startsWith("//")) url = `http:${url}`;
  const target = url.replace(/^https?:\/\/[^/]*/, "");
  let origin: HttpOrigin | undefined;
  try {
    origin = options.http.origin(url, undefined);
    await proxyUpgrade({ origin, target, request, response, clock: options.clock });
  } catch (error) {
    refuse(response, 502, `cannot reach the container runtime's streaming server: ${messageOf(error)}`);
  } finally {
    origin?.close();
  }
}

/** The runtime's streaming URL; undefined if the container or sandbox does not exist. */
async function urlOf({ runtime, runtimePod }: PodStreamsOptions, asked: StreamRequest): Promise<string | undefined> {
  const pod = runtimePod(asked.pod.metadata?.uid ?? "");
  if (asked.kind === "portForward") {
    const sandbox = currentSandbox(pod);
    const ports = (asked.query.get("port") ?? []).flatMap((text) => text.split(",")).map(Number);
    return sandbox === undefined ? undefined : await runtime.portForward(sandbox.id, ports);
  }
  const container = newestContainer(pod, asked.container);
  if (container?.phase !== "running") return undefined;
  const streams = streamsOfKubelet(asked.query);
  if (asked.kind === "attach") return await runtime.attach({ containerId: container.id, ...streams });
  return await runtime.exec({ containerId: container.id, cmd: asked.query.get("command") ?? [], ...streams });
}

function missing({ kind, pod, container }: StreamRequest): string {
  if (kind !== "portForward") return `container not found (${JSON.stringify(container)})`;
  return `sandbox for pod "${pod.metadata?.name}_${pod.metadata?.namespace}" not found`;
}

/** Responds in plain text, which kubectl prints after "unable to upgrade connection:". */
function refuse(response: HttpResponse, code: number, message: string): void {
  const bytes = utf8(message);
  response.head(code, { "content-type": "text/plain; charset=utf-8", "content-length": String(bytes.length) });
  response.end(bytes);
}
