// grpc.health.v1.Health: the overall service "" serves unless the member is slow, has no leader or stops.
import { RpcError, rpcStatus, streaming, unary, type RpcRegistration } from "@keelson/ports";
import type { RaftGroup } from "@keelson/replication";
import { healthpb } from "@keelson/wire";
import type { StopSignal } from "./stop-signal.ts";

const { Health, ServingStatus } = healthpb;

export function healthService(group: Pick<RaftGroup, "health" | "onHealth">, stop: StopSignal): RpcRegistration[] {
  const current = (): number =>
    stop.stopped || group.health !== "healthy" ? ServingStatus.NOT_SERVING : ServingStatus.SERVING;
  return [
    unary(Health.Check, async (request) => {
      if (request.service !== "") throw new RpcError(rpcStatus.notFound, "unknown service");
      return { status: current() };
    }),
    streaming(Health.Watch, async (requests, sink, context) => {
      let sent: number | undefined;
      const sendChange = (status: number): void => {
        if (status !== sent) sink.send({ status });
        sent = status;
      };
      let unsubscribe: (() => void) | undefined;
      for await (const { service } of requests) {
        sendChange(service === "" ? current() : ServingStatus.SERVICE_UNKNOWN);
        if (service === "") unsubscribe = group.onHealth(() => sendChange(current()));
        break;
      }
      const canceled = new Promise<void>((resolve) => context.onCancel(resolve));
      await stop.race(canceled).catch(() => sendChange(ServingStatus.NOT_SERVING));
      unsubscribe?.();
    }),
  ];
}
