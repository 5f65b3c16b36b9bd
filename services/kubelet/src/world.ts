// What the kubelet needs from its process: ports, credentials and facts about the host.
import type { Sha256Hex } from "@keelson/api";
import type { Avoidance } from "@keelson/avoided-nodes";
import type {
  Clock,
  Disk,
  Entropy,
  FileTree,
  HttpClient,
  HttpListenOptions,
  HttpServer,
  IcmpEcho,
  NetProbe,
  NewPodKey,
  OwnedScope,
  Programs,
  RpcClient,
  RpcServer,
  Telemetry,
} from "@keelson/ports";
import type { ClientConfig } from "@keelson/control";
import type { Machine } from "@keelson/pods";
import type { ZPages } from "@keelson/process";
import type { FenceKernel } from "./fence/contract.ts";
import type { InterfaceAddresses } from "./node/other-addresses.ts";

export type KubeletWorld = {
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly scope: OwnedScope;
  readonly telemetry: Telemetry;
  readonly httpClient: HttpClient;
  /** API server addresses and this process's credentials. */
  readonly api: ClientConfig;
  readonly httpServer: HttpServer;
  /** TLS material of the kubelet API; undefined disables the API. */
  readonly serving: HttpListenOptions["tls"];
  readonly disk: Disk;
  readonly rpcClient: RpcClient;
  /** Serves the sockets of device plug-ins. Simulated nodes need none. */
  readonly rpcServer?: RpcServer;
  readonly netProbe: NetProbe;
  /** The file system that holds pod volumes. */
  readonly files: FileTree;
  readonly programs: Programs;
  /** Generates the keys of pod certificates. Simulated nodes need none. */
  readonly newPodKey?: NewPodKey;
  /** Names CSI volumes. Simulated nodes need none. */
  readonly sha256?: Sha256Hex;
  readonly machine: Machine;
  /** Read again for each status. Simulated nodes have none. */
  readonly interfaces?: () => InterfaceAddresses;
  /** What this machine's proxy knows of the other nodes. Without it, the kubelet reports no loss. */
  readonly avoidance?: Avoidance | undefined;
  /** Asks other nodes to renew the lease of fenced pods. Simulated nodes need none. */
  readonly icmpEcho?: IcmpEcho;
  /** Takes the place of nftables and ICMP. Without it, a simulated node fences no pods. */
  readonly fenceKernel?: FenceKernel | undefined;
  /** /statusz, /flagz and /configz. */
  readonly zPages?: ZPages | undefined;
};
