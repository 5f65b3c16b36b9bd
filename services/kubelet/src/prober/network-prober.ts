// The prober for pods with a network. A probe or hook is one request from the node to the pod's address, as upstream's
// kubelet sends it.
import { probePort } from "@keelson/pods";
import { RpcError, rpcStatus, type Clock, type HttpClient, type NetProbe, type RpcClient } from "@keelson/ports";
import { healthpb } from "@keelson/wire";
import { describeFailure } from "../cri/rpc-errors.ts";
import type { Prober, ProbeResult, ProbeTarget } from "./contract.ts";
import { probeHttp } from "./http-probe.ts";

export type NetworkProberWorld = {
  readonly clock: Pick<Clock, "after" | "monoMs">;
  readonly http: HttpClient;
  readonly net: NetProbe;
  readonly rpc: RpcClient;
  /** This node's address, where host-network pods listen. */
  readonly hostIp: string;
};

export function createNetworkProber(world: NetworkProberWorld): Prober {
  return {
    http: async (target, action, timeoutMs, purpose = "probe") => {
      const address = addressOf(world, target, action);
      if (!address.ok) return address.refusal;
      return await probeHttp(world, { address: address.text, action, timeoutMs, userAgent: `kube-${purpose}/1.37` });
    },
    tcp: async (target, { host, port }, timeoutMs) => {
      const address = addressOf(world, target, { host, port });
      if (!address.ok) return address.refusal;
      const answer = await world.net.probe(address.text, timeoutMs);
      const problem = answer === "refused" ? "connect: connection refused" : "i/o timeout";
      return answer === "accepted"
        ? { passed: true, output: "" }
        : { passed: false, output: `dial tcp ${address.text}: ${problem}` };
    },
    grpc: async (target, { port, service }, timeoutMs) => {
      const address = addressOf(world, target, { host: undefined, port });
      return address.ok ? await checkHealth(world.rpc, address.text, { service, timeoutMs }) : address.refusal;
    },
  };
}

type Address = { readonly ok: true; readonly text: string } | { readonly ok: false; readonly refusal: ProbeResult };

/** `host:port`; ports may be named in the container. */
function addressOf(
  { hostIp }: NetworkProberWorld,
  { pod, runtime, container }: ProbeTarget,
  { host, port }: { readonly host?: string | undefined; readonly port: number | string },
): Address {
  const number = probePort(container, port);
  const unknown = (output: string): Address => ({ ok: false, refusal: { passed: undefined, output } });
  if (number === undefined) return unknown(`port ${JSON.stringify(port)} not found`);
  if (!(number > 0 && number < 65_536)) return unknown(`invalid port number: ${number}`);
  const own = pod.spec?.hostNetwork === true ? hostIp : (runtime.sandboxes[0]?.ips[0] ?? "");
  const name = host === undefined || host === "" ? own : host;
  if (name === "") return unknown("the pod has no address yet");
  if (!/^[\w.:%-]+$/.test(name)) return unknown(`invalid host ${JSON.stringify(name)}`);
  return { ok: true, text: `${name.includes(":") ? `[${name}]` : name}:${number}` };
}

async function checkHealth(
  rpc: RpcClient,
  address: string,
  { service, timeoutMs }: { readonly service: string; readonly timeoutMs: number },
): Promise<ProbeResult> {
  const channel = rpc.connect(address, undefined);
  try {
    const { status } = await channel.unary(healthpb.Health.Check, { service }, { timeoutMs });
    const passed = status === healthpb.ServingStatus.SERVING;
    return { passed, output: passed ? "" : `service unhealthy (responded with "${statusNames[status] ?? status}")` };
  } catch (error) {
    if (!(error instanceof RpcError)) throw error;
    if (error.status === rpcStatus.unimplemented)
      return {
        passed: false,
        output: `this server does not implement the grpc health protocol (grpc.health.v1.Health): ${error.message}`,
      };
    if (error.status === rpcStatus.unavailable || error.status === rpcStatus.deadlineExceeded)
      return { passed: false, output: `timeout or failure of the health check at ${address}: ${error.message}` };
    return { passed: false, output: `error: health rpc probe failed: ${describeFailure(error)}` };
  } finally {
    channel.close();
  }
}

const statusNames: Readonly<Record<number, string>> = { 0: "UNKNOWN", 2: "NOT_SERVING", 3: "SERVICE_UNKNOWN" };
