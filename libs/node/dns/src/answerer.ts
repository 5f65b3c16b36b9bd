// Answers queries from the zone. Cluster names are answered at once, mostly from cached encoded responses. Any other
// query is returned to the caller for forwarding.
import { aliasesMax, cachedResponsesMax, rotationsMax } from "./limits.ts";
import { ByteReader } from "./message/byte-reader.ts";
import { type EncodedMessage, encodeMessage } from "./message/encode.ts";
import { type DnsRecord, headerFlag, internetClass, responseCode } from "./message/record.ts";
import { headerBytes, isSameName, type Query, readQuery } from "./query.ts";
import { fitAnswer, refuse, type Transport } from "./encoded-response.ts";
import type { ClusterZone } from "./zone/cluster-zone.ts";

/** A query that has to be forwarded to an upstream server. */
export type ForwardedQuery = {
  readonly query: Query;
  /** The name to resolve: the question's, or the target of its CNAME chain. */
  readonly name: string;
  /** The CNAME records from the question to `name`; they come first in the response. */
  readonly aliases: readonly DnsRecord[];
};

type CachedResponse = {
  readonly version: number;
  readonly type: number;
  readonly nameEnd: number;
  /** The same answer with its addresses in several orders. */
  readonly orders: readonly EncodedMessage[];
  turn: number;
};

export type AnswererOptions = {
  readonly zone: ClusterZone;
  /** Whether there are upstream servers to forward to. */
  readonly isRecursive: boolean;
};

/** IXFR and AXFR. */
const zoneTransfers: ReadonlySet<number> = new Set([251, 252]);

export class Answerer {
  readonly #zone: ClusterZone;
  readonly #isRecursive: boolean;
  readonly #ready = new Map<number, CachedResponse>();

  constructor({ zone, isRecursive }: AnswererOptions) {
    this.#zone = zone;
    this.#isRecursive = isRecursive;
  }

  /** A response, a query to forward, or undefined if no response must be sent. */
  answer(bytes: Uint8Array, transport: Transport): Uint8Array | ForwardedQuery | undefined {
    const query = readQuery(bytes);
    if (query === undefined) return undefined;
    if (typeof query === "number") return refuse(bytes, query);
    let ready = this.#ready.get(query.hash);
    if (ready === undefined || !this.#isAnswerTo(ready, bytes, query)) {
      if (query.edns !== undefined && query.edns.version > 0) return refuse(bytes, responseCode.badVersion, query);
      if (query.class !== internetClass || zoneTransfers.has(query.type))
        return refuse(bytes, responseCode.refused, query);
      const made = this.#make(new ByteReader(bytes, headerBytes).name(), query);
      if (!("orders" in made)) return made;
      ready = made;
      if (this.#ready.size >= cachedResponsesMax) this.#ready.clear();
      this.#ready.set(query.hash, ready);
    }
    const order = ready.orders[ready.turn] as EncodedMessage;
    ready.turn = (ready.turn + 1) % ready.orders.length;
    return fitAnswer(order, bytes, query, transport);
  }

  #isAnswerTo(ready: CachedResponse, bytes: Uint8Array, query: Query): boolean {
    return (
      ready.version === this.#zone.version &&
      ready.type === query.type &&
      ready.nameEnd === query.nameEnd &&
      query.class === internetClass &&
      (query.edns?.version ?? 0) === 0 &&
      isSameName((ready.orders[0] as EncodedMessage).bytes, bytes, query.nameEnd)
    );
  }

  #make(name: string, query: Query): CachedResponse | ForwardedQuery {
    const aliases: DnsRecord[] = [];
    let asked = name;
    let found = this.#zone.find(asked, query.type);
    while (found.kind === "alias" && aliases.length < aliasesMax) {
      aliases.push(found.record);
      asked = found.target;
      found = this.#zone.find(asked, query.type);
    }
    if (found.kind === "elsewhere" && (this.#isRecursive || aliases.length === 0))
      return { query, name: asked, aliases };
    const answers = found.kind === "found" ? found.answers : [];
    const additionals = found.kind === "found" ? (found.additionals ?? []) : [];
    const code = found.kind === "absent" ? responseCode.noSuchName : responseCode.noError;
    const isEmpty = answers.length === 0 && found.kind !== "elsewhere";
    const orders = rotations(answers).map((order) =>
      encodeMessage({
        id: 0,
        flags:
          headerFlag.response |
          headerFlag.authoritative |
          (this.#isRecursive ? headerFlag.recursionAvailable : 0) |
          code,
        questions: [{ name: name.toLowerCase(), type: query.type, class: internetClass }],
        answers: [...aliases, ...order],
        authorities: isEmpty ? [this.#zone.authority()] : [],
        additionals,
        edns: undefined,
      }),
    );
    return { version: this.#zone.version, type: query.type, nameEnd: query.nameEnd, orders, turn: 0 };
  }
}

/** Round robin: clients use the first address, so each comes first in turn. */
function rotations(answers: readonly DnsRecord[]): readonly (readonly DnsRecord[])[] {
  const count = answers[0]?.data.kind === "address" ? Math.min(answers.length, rotationsMax) : 1;
  return Array.from({ length: Math.max(1, count) }, (_, turn) => {
    const first = Math.floor((turn * answers.length) / Math.max(1, count));
    return [...answers.slice(first), ...answers.slice(0, first)];
  });
}
