// Finds out what the cluster knows, for a member that cannot trust its own files. It asks the peers that its flags name,
// those that dial its address, and those that any of them lists.
import { RpcError, type RpcRegistration, rpcStatus, streaming } from "@keelson/ports";
import { type ClusterDescription, describeCluster, type Member, usableUrls } from "@keelson/replication";
import { raftpb } from "@keelson/wire";
import type { StoreConfig } from "../config.ts";
import type { PeerNetwork } from "../peer-network.ts";
import { unlessSilent } from "../recovery/survivors.ts";
import { callersMax } from "./limits.ts";

export type PeerAnswer = ClusterDescription & { readonly url: string };

export class PeerSurvey {
  readonly #config: StoreConfig;
  readonly #network: PeerNetwork;
  readonly #urls = new Set<string>();

  constructor(config: StoreConfig, network: PeerNetwork) {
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
    const answers = (await Promise.all(this.urls.map(describe))).flat();
    for (const { mark } of answers) for (const member of mark.members) this.#learn(member);
    return answers.toSorted((a, b) => b.mark.confIndex - a.mark.confIndex);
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
