// The prober for pods with a network. A probe or hook is one request from the node to the pod's address, as upstream's
// kubelet sends it.
import type { HTTPGetAction } from "@keelson/api";
import { AppError, messageOf } from "@keelson/base";
import { probePort } from "@keelson/pods";
import {
  RpcError,
  rpcStatus,
  type HttpClient,
  type HttpClientResponse,
  type NetProbe,
  type RpcClient,
} from "@keelson/ports";
import { healthpb } from "@keelson/wire";
import { probeRedirectsMax } from "../limits.ts";
import type { Prober, ProbeResult, ProbeTarget } from "./contract.ts";

export type NetworkProberWorld = {
  readonly http: HttpClient;
  readonly net: NetProbe;
  readonly rpc: RpcClient;
  /** This node's address, where host-network pods listen. */
  readonly hostIp: string;
};

export function createNetworkProber(world: NetworkProberWorld): Prober {
  return {
    http: (target, action, timeoutMs) => getHttp(world, target, action, timeoutMs),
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
  if (number === undefined) return { ok: false, refusal: { passed: false, output: `no such port: ${port}` } };
  const own = pod.spec?.hostNetwork === true ? hostIp : (runtime.sandboxes[0]?.ips[0] ?? "");
  const name = host === undefined || host === "" ? own : host;
  if (name === "") return { ok: false, refusal: { passed: undefined, output: "the pod has no address yet" } };
  return { ok: true, text: `${name.includes(":") ? `[${name}]` : name}:${number}` };
}

/** Follows redirects to the same host. A redirect elsewhere succeeds with a warning, since the pod did respond. */
async function getHttp(
  world: NetworkProberWorld,
  target: ProbeTarget,
  action: HTTPGetAction,
  timeoutMs: number,
): Promise<ProbeResult> {
  const address = addressOf(world, target, action);
  if (!address.ok) return address.refusal;
  const scheme = (action.scheme ?? "HTTP").toLowerCase();
  const path = (action.path ?? "/").replace(/^(?!\/)/, "/").replace(/[^!-~]/gu, encodeURIComponent);
  const headers = {
    "user-agent": "kube-probe/1.37",
    accept: "*/*",
    ...Object.fromEntries((action.httpHeaders ?? []).map(({ name, value }) => [name.toLowerCase(), value])),
  };
  let url: WebAddress = { origin: `${scheme}://${address.text}`, target: path };
  for (let redirects = 0; ; redirects++) {
    let answer: Pick<HttpClientResponse, "status" | "headers">;
    try {
      answer = await request(world.http, url, { headers, timeoutMs });
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      return { passed: false, output: `Get "${url.origin}${url.target}": ${messageOf(error)}` };
    }
    const { status } = answer;
    const location = status >= 300 && status < 400 ? answer.headers["location"] : undefined;
    if (location === undefined) {
      const passed = status >= 200 && status < 400;
      return { passed, output: passed ? "" : `HTTP probe failed with statuscode: ${status}` };
    }
    const next = redirected(url, location);
    if (hostOf(next) !== hostOf(url))
      return { passed: true, output: "", warning: `Probe terminated redirects, Location: ${location}` };
    if (redirects >= probeRedirectsMax)
      return {
        passed: false,
        output: `Get "${url.origin}${url.target}": stopped after ${probeRedirectsMax} redirects`,
      };
    url = next;
  }
}

/** `https://host:port`, and path with query. */
type WebAddress = { readonly origin: string; readonly target: string };

function redirected(from: WebAddress, location: string): WebAddress {
  const [wanted = ""] = location.split("#");
  const absolute = /^(https?:)?(\/\/[^/?]+)(.*)$/i.exec(wanted);
  if (absolute !== null) {
    const [, scheme = from.origin.slice(0, from.origin.indexOf("/")), host = "", rest = ""] = absolute;
    return { origin: `${scheme.toLowerCase()}${host}`, target: rest.replace(/^(?!\/)/, "/") };
  }
  const folder = from.target.replace(/\?.*$/, "").replace(/[^/]*$/, "");
  return { origin: from.origin, target: wanted.startsWith("/") ? wanted : `${folder}${wanted}` };
}

function hostOf({ origin }: WebAddress): string {
  return origin
    .replace(/^https?:\/\//, "")
    .replace(/:\d+$/, "")
    .toLowerCase();
}

async function request(
  http: HttpClient,
  { origin: base, target }: WebAddress,
  { headers, timeoutMs }: { readonly headers: Readonly<Record<string, string>>; readonly timeoutMs: number },
): Promise<Pick<HttpClientResponse, "status" | "headers">> {
  const origin = http.origin(base, base.startsWith("https:") ? { isUnverified: true } : undefined);
  try {
    const answer = await origin.request({ method: "GET", target, headers, timeoutMs });
    answer.cancel();
    return answer;
  } finally {
    origin.close();
  }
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
    return { passed: false, output: `timeout or failure of the health check at ${address}: ${error.message}` };
  } finally {
    channel.close();
  }
}

const statusNames: Readonly<Record<number, string>> = { 0: "UNKNOWN", 2: "NOT_SERVING", 3: "SERVICE_UNKNOWN" };
