// The simulated processes of the ledger's world: three store members, two API servers and one host for all clients.
import type { JsonObject } from "@keelson/api";
import { text } from "@keelson/base";
import { connectThrough } from "@keelson/client/with-ports";
import { ApiTransport, type ClientConfig, createApiClient, parseKubeconfig } from "@keelson/control";
import type { WriteCause } from "@keelson/etcd-client";
import { refOfKey } from "@keelson/history";
import { changeOfRecord, type LedgerChange, type LedgerOptions } from "@keelson/operator-chaos";
import type { EventBus, Names } from "@keelson/ports";
import { createSimHttpClient, createSimRpcClient, SimBusServers, SimNetwork, SimProcess } from "@keelson/sim";
import type { ClusterContext } from "../cluster/cluster-context.ts";
import { describe, Host } from "../cluster/host.ts";
import { kubeconfig } from "../cluster/identities.ts";
import { type ApiserverWiring, bootApiserver } from "../cluster/services.ts";
import { Ledger as AppliedRevisions } from "../store/ledger.ts";
import { Member } from "../store/members.ts";
import type { MessageFaults } from "./message-faults.ts";
import type { LedgerSimOptions } from "./options.ts";

const apiserverNames = ["a1", "a2"];
/** This is longer than an API server tries to reach the store, so that the clients see how it gives up. */
const requestTimeoutMs = 40_000;
const names: Names = { addresses: async (host) => [host], services: async () => [] };

export class ControlPlane {
  readonly network: SimNetwork;
  readonly members: readonly Member[];
  readonly apiservers: readonly Host[];
  readonly clientProcess: SimProcess;
  readonly #applied: AppliedRevisions;
  readonly #faults: MessageFaults;

  constructor(context: ClusterContext, { delayMs }: LedgerSimOptions, faults: MessageFaults) {
    const { scheduler, prng } = context;
    const reliable = { delayMs, lossShare: 0, duplicateShare: 0 };
    const links = { ...reliable, spikeShare: 0, spikeMs: 0, reorderShare: 0, keepaliveMs: 3_000 };
    const network = new SimNetwork(scheduler, prng.fork("network"), links);
    // Late messages of the event log make the API servers' caches lag.
    const bus = new SimBusServers(prng.fork("bus"), { ...reliable, lateShare: 0.03 });
    const openEventBus = (process: SimProcess): EventBus => bus.connect(process);
    const diskCounts = { syncs: 0, failedSyncs: 0, stalledSyncs: 0, fullWrites: 0, writes: 0 };
    this.network = network;
    this.#faults = faults;
    this.#applied = new AppliedRevisions(context);
    this.members = [1, 2, 3].map(
      (number) => new Member({ context, network, ledger: this.#applied, diskCounts, openEventBus }, number),
    );
    const stores = this.members.map(({ clientAddress }) => clientAddress);
    this.apiservers = apiserverNames.map((name, i) => {
      const wiring: ApiserverWiring = {
        addresses: { stores: [...stores.slice(i), ...stores.slice(0, i)], apiservers: apiserverNames },
        openEventBus,
        wrapStoreCalls: (client, process) => faults.wrapStoreCalls(client, process),
      };
      return new Host({ context, network }, name, 11 + i, (life) => bootApiserver(wiring, life, i + 1));
    });
    this.clientProcess = new SimProcess({
      scheduler,
      prng: prng.fork("clients"),
      host: "clients",
      number: 20,
      wallOffsetMs: () => 0,
      onUncaught: (_process, error) => context.violation(`clients: uncaught ${describe(error)}`),
    });
  }

  /** The product's own clients. Each transport prefers another API server. */
  connectClients(): Pick<LedgerOptions, "clock" | "transports" | "apiClient" | "storeClient"> {
    const { network, clientProcess: process } = this;
    const { clock, entropy } = process;
    const http = this.#faults.wrapApiCalls(createSimHttpClient({ network, process }), process);
    const rpcClient = this.#faults.wrapStoreCalls(createSimRpcClient({ network, process }), process);
    const configOf = (hosts: readonly string[]): ClientConfig => parseKubeconfig(kubeconfig(hosts, "admin"), () => "");
    return {
      clock,
      transports: [apiserverNames, apiserverNames.toReversed()].map(
        (hosts) => new ApiTransport(configOf(hosts), { http, clock, headers: {}, timeoutMs: requestTimeoutMs }),
      ),
      apiClient: createApiClient({ http, clock, config: configOf(apiserverNames), userAgent: "ledger" }),
      storeClient: connectThrough(
        { clock, entropy, rpcClient, names },
        { endpoints: this.members.map(({ clientAddress }) => clientAddress) },
      ),
    };
  }

  /** Whether every member is up and has applied every revision. They are compared while they apply them. */
  get haveMembersCaughtUp(): boolean {
    return this.members.every(({ node }) => node?.state.revision === this.#applied.head);
  }

  /** The changes of API objects after `since`, as the members applied them. */
  changesAfter(since: number): LedgerChange[] {
    const records = Array.from(this.#applied.entries.values(), ({ record }) => record).filter(
      ({ revision }) => revision > since,
    );
    return records.flatMap(({ revision, events, cause: stored }) =>
      events.flatMap((event) => {
        const ref = refOfKey(text(event.key));
        if (ref === undefined) return [];
        const cause = JSON.parse(text(stored) || "{}") as WriteCause;
        const content = event.type === "delete" ? {} : { object: JSON.parse(text(event.kv.value)) as JsonObject };
        return [changeOfRecord({ revision, ref, cause, ...content })];
      }),
    );
  }
}
