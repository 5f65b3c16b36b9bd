// etcdserverpb.Watch: requests go into a stream of the watch hub, which writes to the call.
import { mayRead } from "@keelson/etcd";
import { streaming, type RpcCallContext, type RpcRegistration } from "@keelson/ports";
import type { StoreNode } from "../member/store-node.ts";
import { etcdserverpb } from "@keelson/wire";
import type { Shedding } from "../shedding/shedding.ts";
import { withCurrentAuth, isDenial } from "./authorization.ts";
import { refuse, valueOf } from "./outcome.ts";
import { codeName } from "./rpc-metrics.ts";
import type { StopSignal } from "./stop-signal.ts";

export function watchService(node: StoreNode, stop: StopSignal, shedding: Shedding): RpcRegistration[] {
  return [
    streaming(etcdserverpb.Watch.Watch, async (requests, sink, context) => {
      sink.flushHeaders();
      const ended = Promise.withResolvers<never>();
      const stream = node.hub.open({
        send: (response) => sink.send(response),
        drained: () => sink.drained(),
        isCongested: () => sink.isCongested?.() === true,
        fail: ended.reject,
        ...(sink.sendPieces !== undefined && { sendPieces: sink.sendPieces.bind(sink) }),
      });
      const forget = context.metadata["hasleader"] === "true" ? node.leaderWatch.depend(ended.reject) : undefined;
      const unsubscribe = shedding.watch(context, ended.reject);
      const serve = async (): Promise<void> => {
        for await (const request of requests) {
          stream.handle(request, await refusalOf(node, request, context));
          await stream.ready();
        }
        // A client that has stopped sending still wants its events. Only cancellation ends the call.
        await new Promise<void>((resolve) => context.onCancel(resolve));
      };
      try {
        await stop.race(Promise.race([serve(), ended.promise]));
      } finally {
        stream.close();
        forget?.();
        unsubscribe();
      }
    }),
  ];
}

/** The cancel reason of an unauthorized watch, formatted as a Go gRPC error. Each watch is authenticated separately. */
async function refusalOf(
  node: StoreNode,
  { createRequest }: etcdserverpb.WatchRequest,
  context: RpcCallContext,
): Promise<string | undefined> {
  if (createRequest === undefined || !node.state.auth.enabled) return undefined;
  const range = {
    key: createRequest.key.length === 0 ? firstKey : createRequest.key,
    rangeEnd: createRequest.rangeEnd,
  };
  try {
    await withCurrentAuth(node, async () => {
      const actor = valueOf(await node.tokens.identify(context));
      const { auth, leases } = node.state;
      refuse(mayRead({ auth, leases, actor }, range));
    });
    return undefined;
  } catch (error) {
    if (!isDenial(error)) throw error;
    return `rpc error: code = ${codeName(error.status)} desc = ${error.message}`;
  }
}

const firstKey = new Uint8Array([0]);
