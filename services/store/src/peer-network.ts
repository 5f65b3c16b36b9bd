// How this member meets its peers: its listeners, its transport, and its settings for Raft. A member that serves and one
// that repairs itself use the same.
import type { RpcRegistration, Scope } from "@keelson/ports";
import type { LiveTls } from "@keelson/process";
import { createRpcPeerTransport, type PeerChannels, type PeerTransport } from "@keelson/replication";
import type { StoreConfig } from "./config.ts";
import { firstIdentity, type StoreIdentity } from "./member/store-identity.ts";
import type { StoreNodeOptions } from "./member/store-node.ts";
import type { PeerAddresses } from "./peer-addresses.ts";
import type { PeerAccess } from "./recovery/survivors.ts";
import { portsOf } from "./urls.ts";
import type { StoreWorld } from "./world.ts";

export type PeerNetworkOptions = {
  readonly serverTls: LiveTls | undefined;
  readonly clientTls: LiveTls | undefined;
  readonly addresses: PeerAddresses;
};

export class PeerNetwork {
  readonly access: PeerAccess;
  /** Of the data directory and the WAL's; empty if the host cannot tell. */
  readonly mountPoints: readonly string[];
  /** The peer URLs of the last process that has dialled this member without being a known peer. */
  strangerUrls: readonly string[] = [];
  /** The peer URLs that this member has recorded outside its data directory, if it has found that empty. */
  recordedUrls: readonly string[] = [];
  readonly #world: StoreWorld;
  readonly #config: StoreConfig;
  readonly #serverTls: LiveTls | undefined;

  constructor(world: StoreWorld, config: StoreConfig, { serverTls, clientTls, addresses }: PeerNetworkOptions) {
    this.#world = world;
    this.#config = config;
    this.#serverTls = config.listenPeerUrls.some(({ secure }) => secure) ? serverTls : undefined;
    this.access = { client: world.rpcClient, tls: clientTls, addresses };
    this.mountPoints = [config.dataDir, config.walDir].flatMap((path) => world.repair?.mountPointOf(path) ?? []);
  }

  transport(scope: Scope, registrations: readonly RpcRegistration[]): PeerTransport & PeerChannels {
    const world = this.#world;
    return createRpcPeerTransport({
      server: world.rpcServer,
      client: world.rpcClient,
      probe: world.netProbe,
      scope,
      telemetry: world.telemetry,
      listenAddresses: this.#listenAddresses,
      serverTls: this.#serverTls,
      clientTls: this.access.tls,
      urlsOf: (peer) => this.access.addresses.urlsOf(peer),
      onStranger: (urls) => (this.strangerUrls = urls),
      registrations,
    });
  }

  /** Serves only these calls on the peer URLs, while `work` runs. */
  async listening<T>(registrations: readonly RpcRegistration[], work: () => Promise<T>): Promise<T> {
    const listeners = [];
    try {
      for (const address of this.#listenAddresses) {
        const options = { address, tls: this.#serverTls, maxRequestBytes: this.#config.maxRequestBytes };
        listeners.push(await this.#world.rpcServer.listen(options, registrations));
      }
      return await work();
    } finally {
      await Promise.all(listeners.map((listener) => listener.close(0)));
    }
  }

  raftConfig(identity: StoreIdentity): StoreNodeOptions["raft"] {
    const config = this.#config;
    return {
      clusterId: identity.clusterId,
      memberId: identity.memberId,
      directory: config.walDir,
      initialMembers: identity.initialMembers,
      initialConfIndex: identity.initialConfIndex,
      self: {
        name: config.name,
        peerUrls: config.advertisePeerUrls,
        clientUrls: config.advertiseClientUrls,
        tellsPeerUrls: config.tellsPeerUrls,
        firstPeerUrls: firstIdentity(config).memberId === identity.memberId ? config.advertisePeerUrls : undefined,
      },
      mountPoints: this.mountPoints,
      autoPromote: config.autoPromote,
      avoidsLeadership: config.avoidsLeadership === true,
      strictReconfigCheck: config.strictReconfigCheck,
      maxLearners: config.maxLearners,
      heartbeatMs: config.heartbeatMs,
      electionMs: config.electionMs,
      snapshotCount: config.snapshotCount,
      snapshotCatchupEntries: config.snapshotCatchupEntries,
      ...this.#world.simulation?.raft,
    };
  }

  get #listenAddresses(): readonly string[] {
    return portsOf(this.#config.listenPeerUrls).map(({ address }) => address);
  }
}
