// One machine's part in the exchange of generations, as a pure state machine: what it announces and to whom, which
// records it accepts, and what it does about them. Messages can be lost, late, repeated or forged, so the newest
// generation only ever rises, and only by a signed record. The README says what this guarantees.
import { firstGeneration, type Generation, generationOf, type GenerationRecord, isNewer } from "./generation.ts";
import { broadcastEveryTicks, peersMax } from "./limits.ts";
import { clusterIdOf, hasStoreMember, type MachineSettings } from "./settings.ts";

/** What a machine says of itself in every message. */
export type Announcement = {
  readonly address: string;
  /** It is a control plane, and knows of no newer generation than its own. */
  readonly servesApi: boolean;
  /** It is a store-only machine or a standby, and knows of no newer generation than its own. */
  readonly isStoreOnly?: boolean;
  /** It has a store member, and knows of a newer one. Its store may still be stopping. */
  readonly isSuperseded?: boolean;
  /** With `servesApi` its own generation, otherwise the newest that it has heard of. Undefined for the first. */
  readonly generation: GenerationRecord | undefined;
};

export type Signatures = {
  /** Signs this control plane's generation. Undefined for the first. */
  readonly sign: () => GenerationRecord | undefined;
  readonly isAuthentic: (record: GenerationRecord) => boolean;
};

/** What the machine knows from the API. */
export type ApiView = {
  /** Addresses of the other control planes. */
  readonly hosts: readonly string[];
  readonly isUnreachable: boolean;
  /** On a control plane: the addresses of the machines whose Node is not Ready. */
  readonly silentNodes?: readonly string[];
  /** On a worker: the addresses of all machines with a store member that it has heard from, standbys among them. */
  readonly heardFrom?: readonly string[];
};

/** With `asks` it also goes to the local networks' broadcast addresses, and every receiver replies. */
export type Send = { readonly to: readonly string[]; readonly asks: boolean };

/** To be carried out in order. */
export type ExchangeEffect =
  | { readonly kind: "save"; readonly record: GenerationRecord }
  /** This machine's store member is superseded. */
  | { readonly kind: "halt" }
  /** Whatever answers at the API servers that this worker knows is the cluster from before the restore. */
  | { readonly kind: "drop-api-servers" }
  /** The sender is a control plane of this machine's generation, or of a newer one. */
  | { readonly kind: "use-api-server" };

export class GenerationExchange {
  readonly #settings: MachineSettings;
  readonly #signatures: Signatures;
  readonly #own: Generation;
  readonly #former: readonly string[];
  /** Whether the store member at an address is of an older generation, as it has said since `beginRound`. */
  readonly #isOlder = new Map<string, boolean>();
  #record: GenerationRecord | undefined;
  #ticks = 0;

  /** `saved`: the record of the last `save` effect. */
  constructor(settings: MachineSettings, saved: GenerationRecord | undefined, signatures: Signatures) {
    this.#settings = settings;
    this.#signatures = signatures;
    this.#own = generationOf(settings.cluster);
    this.#former = (settings.cluster.formerControlPlanes ?? []).filter((host) => host !== settings.address);
    this.#record = saved;
  }

  /** The newest generation that this machine has heard of. */
  get newest(): Generation {
    return this.#record ?? firstGeneration;
  }

  announcement(): Announcement {
    const servesApi = this.#servesApi();
    const { address, role, isStandby = false } = this.#settings;
    const generation = servesApi ? this.#signatures.sign() : this.#record;
    const isSuperseded = hasStoreMember(this.#settings) && isNewer(this.newest, this.#own);
    return {
      address,
      servesApi,
      isSuperseded,
      generation,
      ...((role === "store" || isStandby) && !isSuperseded && { isStoreOnly: true }),
    };
  }

  /** Called every `exchangeTickMs`. */
  tick({ hosts, isUnreachable, silentNodes = [], heardFrom = [] }: ApiView): readonly Send[] {
    const isRestored = this.#servesApi() && this.#settings.cluster.generation !== undefined;
    const isRepetitionDue = this.#servesApi() && ++this.#ticks % broadcastEveryTicks === 0;
    const sends: Send[] = [];
    if (isUnreachable || (isRestored && isRepetitionDue)) sends.push({ to: [...hosts, ...heardFrom], asks: true });
    // A machine that was away may know none of today's control planes, and broadcasts do not reach other networks.
    if (isRepetitionDue && silentNodes.length > 0) sends.push({ to: silentNodes, asks: false });
    // A former address that the API lists belongs to a machine that has joined since.
    const former = isRestored ? this.#former.filter((host) => isUnreachable || !hosts.includes(host)) : [];
    if (former.length > 0) sends.push({ to: former, asks: false });
    return sends;
  }

  receive(announcement: Announcement): readonly ExchangeEffect[] {
    const { address, servesApi, isStoreOnly = false, isSuperseded = false, generation } = announcement;
    const effects = generation === undefined ? [] : this.#accept(generation);
    if (effects === undefined) return [];
    const current = this.#settings.role === "worker" ? this.newest : this.#own;
    const isOlder = isSuperseded || isNewer(current, generation ?? firstGeneration);
    if ((servesApi || isStoreOnly || isSuperseded) && this.#isOlder.size < peersMax)
      this.#isOlder.set(address, isOlder);
    return servesApi && !isOlder ? [...effects, { kind: "use-api-server" }] : effects;
  }

  /** A round precedes the start of the store: `question` at each of its ticks, then `suspects`. */
  beginRound(): void {
    this.#isOlder.clear();
  }

  question({ hosts }: ApiView): Send {
    return { to: [...hosts, ...this.#former], asks: true };
  }

  /** The addresses at which a store of an older generation may run. */
  suspects({ hosts }: ApiView): readonly string[] {
    if (this.#settings.cluster.generation === undefined) return [];
    const candidates = new Set([...this.#former, ...this.#isOlder.keys()]);
    // For a former address that has not answered, the API's last word counts.
    return [...candidates].filter((host) => this.#isOlder.get(host) ?? !hosts.includes(host));
  }

  #servesApi(): boolean {
    if (this.#settings.isStandby === true) return false;
    return this.#settings.role === "control-plane" && !isNewer(this.newest, this.#own);
  }

  /** Undefined for a record that is forged, or of another cluster. */
  #accept(record: GenerationRecord): readonly ExchangeEffect[] | undefined {
    const { role, cluster } = this.#settings;
    const { isAuthentic } = this.#signatures;
    const kept = this.#record;
    // A cluster without an ID goes by its store token, and a worker does not learn the token of a later restore.
    const knowsId = role !== "worker" || cluster.id !== undefined;
    if (knowsId && record.cluster !== clusterIdOf(cluster)) return undefined;
    if (record.signature === kept?.signature) return isNewer(record, kept) ? undefined : [];
    if (!isAuthentic(record)) return undefined;
    if (isNewer(this.newest, record)) return [];
    const isNews = isNewer(record, this.newest);
    // The same generation replaces a record from before a CA rotation, which would convince no other machine.
    if (!isNews && (kept === undefined || isAuthentic(kept))) return [];
    this.#record = record;
    const save = { kind: "save", record } as const;
    if (!isNews || !isNewer(record, this.#own)) return [save];
    return [save, { kind: role === "worker" ? "drop-api-servers" : "halt" }];
  }
}
