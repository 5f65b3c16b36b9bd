// The Pods API: a gRPC service on a Unix socket, with which root on the node reads its pods without the API server.
import { encodeProtobufObject, jsonEqual, openProtobuf, type Pod } from "@keelson/api";
import { assert, must } from "@keelson/base";
import {
  type Metrics,
  type RpcCallContext,
  RpcError,
  type RpcRegistration,
  type RpcSink,
  rpcStatus,
  streaming,
  unary,
} from "@keelson/ports";
import { podsapi } from "@keelson/wire/external";
import type { PodManager } from "../pods/pod-manager.ts";

export type LocalPods = Pick<PodManager, "localPods" | "onChange">;

const { EventType, Pods } = podsapi;
const statusNames: Readonly<Record<number, string>> = {
  [rpcStatus.notFound]: "NotFound",
  [rpcStatus.failedPrecondition]: "FailedPrecondition",
};

export function podsApi(source: LocalPods, metrics: Metrics): readonly RpcRegistration[] {
  const all = metrics.counter("kubelet_pod_requests_total", "Requests to the Pods API.");
  const counters = {
    list: metrics.counter("kubelet_pod_requests_list_total", "Calls of ListPods."),
    get: metrics.counter("kubelet_pod_requests_get_total", "Calls of GetPod."),
    watch: metrics.counter("kubelet_pod_requests_watch_total", "Calls of WatchPods."),
  };
  const counted = async <T>(verb: keyof typeof counters, answer: () => T | Promise<T>): Promise<T> => {
    const labels = { server_api_version: "v1alpha1", status_code: "OK" };
    try {
      return await answer();
    } catch (error) {
      labels.status_code = statusNames[error instanceof RpcError ? error.status : rpcStatus.unknown] ?? "Unknown";
      throw error;
    } finally {
      all.add(1, labels);
      counters[verb].add(1, labels);
    }
  };
  return [
    unary(Pods.ListPods, () => counted("list", () => ({ pods: [...podsByUid(source).values()].map(encoded) }))),
    unary(Pods.GetPod, ({ podUid }) =>
      counted("get", () => {
        const pod = podsByUid(source).get(podUid);
        if (pod === undefined) throw new RpcError(rpcStatus.notFound, `pod with UID ${podUid} not found`);
        return { pod: encoded(pod) };
      }),
    ),
    streaming(Pods.WatchPods, (_requests, sink, context) => counted("watch", () => watch(source, sink, context))),
  ];
}

/** Sends the difference from what the client has, so a slow one skips intermediate states, and nothing is queued for it. */
async function watch(source: LocalPods, sink: RpcSink<podsapi.WatchPodsEvent>, context: RpcCallContext): Promise<void> {
  let change = Promise.withResolvers<void>();
  const forget = source.onChange(() => change.resolve());
  context.onCancel(() => change.resolve());
  const send = async (type: podsapi.WatchPodsEvent["type"], pod: Pod): Promise<void> => {
    if (!context.cancelled && !sink.send({ type, pod: encoded(pod) })) await sink.drained();
  };
  try {
    for (let sent: ReadonlyMap<string, Pod> | undefined; !context.cancelled; await change.promise) {
      change = Promise.withResolvers();
      const pods = podsByUid(source);
      for (const [uid, pod] of sent ?? []) if (!pods.has(uid)) await send(EventType.DELETED, pod);
      for (const [uid, pod] of pods) {
        const before = sent?.get(uid);
        if (!jsonEqual(before, pod)) await send(before === undefined ? EventType.ADDED : EventType.MODIFIED, pod);
      }
      if (sent === undefined) sink.send({ type: EventType.INITIAL_SYNC_COMPLETE });
      sent = pods;
    }
  } finally {
    forget();
  }
}

/** A partial list would look as if pods had been deleted, so there is none until all pods are known. */
function podsByUid(source: LocalPods): ReadonlyMap<string, Pod> {
  const pods = source.localPods();
  if (pods === undefined)
    throw new RpcError(rpcStatus.failedPrecondition, "the kubelet does not know all its pods yet");
  return new Map(pods.map((pod) => [pod.metadata.uid ?? "", pod]));
}

function encoded(pod: Pod): Uint8Array {
  const envelope = openProtobuf(must(encodeProtobufObject("core.v1.Pod", pod), "pods have a protobuf form"));
  assert(envelope.ok, "an encoded pod has an envelope");
  return envelope.value.raw;
}
