// Finds out what the cluster knows, for a member that cannot trust its own files. It asks the peers that its flags or its record name,
// those that dial its address, and those that any of them lists.
import { RpcError, type RpcRegistration, rpcStatus, type Scope, streaming } from "@keelson/ports";
import { type ClusterDescription, describeCluster, type Member, usableUrls } from "@keelson/replication";
import { raftpb, storepb } from "@keelson/wire";
import type { StoreConfig } from "../config.ts";
import { firstIdentity } from "../member/store-identity.ts";
import type { PeerNetwork } from "../peer-network.ts";
import { unlessSilent } from "../recovery/survivors.ts";
import { callersMax, peerAnswerMs } from "./limits.ts";
import { atPeer, type RepairParts } from "./repair-parts.ts";

export type PeerAnswer = ClusterDescription & { readonly url: string };

export class PeerSurvey {
  readonly #config: StoreConfig;
  readonly #network: PeerNetwork;
  readonly #scope: Scope;
  readonly #urls = new Set<string>();

  constructor({ config, network, scope }: Pick<RepairParts, "config" | "network" | "scope">) {
    this.#scope = scope;
    this.#config = config;
    this.#network = network;
    for (const { name, peerUrls } of config.initialCluster) this.#learn({ name, peerUrls });
  }

  /** The peer URLs of the other members, as far as they are known. */
  get urls(): readonly string[] {
    return [...this.#urls];
  }

  /** Serves the handshake of peers, only to learn their URLs. A store's first member may have none in its flags. */
  get registration(): RpcRegistration {
    return streaming(raftpb.Transport.Exchange, async (frames) => {
      for await (const { greeting } of frames) {
        this.#learn({ name: "", peerUrls: usableUrls(greeting?.peerUrls ?? []) });
        break;
      }
      throw new RpcError(rpcStatus.unavailable, "the member is starting");
    });
  }

  /** The answers, with the newest membership first. */
  async ask(): Promise<readonly PeerAnswer[]> {
    const describe = async (url: string): Promise<PeerAnswer[]> => {
      const description = await describeCluster({ ...this.#network.access, url }).catch(unlessSilent);
      return description === undefined ? [] : [{ ...description, url }];
    };
    this.#learn({ name: "", peerUrls: this.#network.strangerUrls });
    this.#learn({ name: "", peerUrls: this.#network.recordedUrls });
    const answers = (await Promise.all(this.urls.map(describe))).flat();
    for (const { mark } of answers) for (const member of mark.members) this.#learn(member);
    return answers.toSorted((a, b) => b.mark.confIndex - a.mark.confIndex);
  }

  /**
   * The answers from the cluster that the flags describe. Flags that join a cluster describe any. Those of a new one
   * give another ID than it has after a restore, so its token counts too.
   */
  async fittingFlags(answers: readonly PeerAnswer[]): Promise<readonly PeerAnswer[]> {
    const config = this.#config;
    if (config.initialClusterState === "existing") return answers;
    const own = new Set([firstIdentity(config).clusterId]);
    for (const { url, clusterId } of answers) {
      if (own.has(clusterId)) continue;
      const asking = atPeer({ network: this.#network, scope: this.#scope }, url, (peer) =>
        peer.unary(storepb.PeerRepair.Identify, {}, { timeoutMs: peerAnswerMs }),
      );
      if ((await asking.catch(unlessSilent))?.token === config.token) own.add(clusterId);
    }
    return answers.filter(({ clusterId }) => own.has(clusterId));
  }

  /** The member whose place this process takes. With a file of addresses, its machine may have moved. */
  selfAmong(members: readonly Member[]): Member | undefined {
    const { name, peerAddressesFile } = this.#config;
    const staying = members.filter(({ leaving }) => leaving !== true);
    const named = peerAddressesFile === undefined ? undefined : staying.find((member) => member.name === name);
    return named ?? staying.find((member) => this.#isOwn(member) && [name, ""].includes(member.name));
  }

  #isOwn({ peerUrls }: Pick<Member, "peerUrls">): boolean {
    return peerUrls.some((url) => this.#config.advertisePeerUrls.includes(url));
  }

  #learn(member: Pick<Member, "name" | "peerUrls">): void {
    if (this.#isOwn(member)) return;
    for (const url of this.#network.access.addresses.urlsOf({ name: member.name, urls: member.peerUrls }))
      if (this.#urls.size < callersMax) this.#urls.add(url);
  }
}
