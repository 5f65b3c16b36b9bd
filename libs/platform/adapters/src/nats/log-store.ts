// Log stores on NATS servers with JetStream, one stream on each. Reads are direct gets, so a reader leaves no consumer
// behind, and a slow one costs the server nothing.
import { AppError, messageOf, text, utf8 } from "@keelson/base";
import type { Logger, LogMessage, LogStore, LogStores } from "@keelson/ports";
import { headers, type Msg, type MsgHdrs } from "nats";
import { NatsLink, type NatsOptions } from "./connection.ts";
import { natsLimits } from "./limits.ts";

export type LogStoreFlags = {
  readonly servers: readonly string[];
  /** More servers, one per line. */
  readonly serversFile: string | undefined;
  readonly caFile: string | undefined;
  readonly seedFile: string | undefined;
  readonly ageMsMax: number;
  readonly bytesMax: number;
};

type World = {
  readonly telemetry: { readonly logger: Logger };
  readonly scope: { onStop(callback: () => void): unknown };
  readFile(path: string): string;
};

type Reply = {
  readonly error?: { readonly err_code?: number; readonly description: string };
  readonly state?: { readonly last_seq: number; readonly subjects?: Readonly<Record<string, number>> };
};

const stream = "LOGS";
const streamNotFound = 10_059;

/** Undefined if the flags name no server. Throws AppError `file.unreadable`. */
export function openLogStores(world: World, flags: LogStoreFlags): LogStores | undefined {
  const { servers, serversFile, caFile, seedFile } = flags;
  if (servers.length === 0 && serversFile === undefined) return undefined;
  const { logger } = world.telemetry;
  const options: Omit<NatsOptions, "servers"> = {
    service: "logs",
    credentials: seedFile === undefined ? { kind: "none" } : { kind: "nkey", seed: world.readFile(seedFile).trim() },
    tls: caFile === undefined ? undefined : { caFile },
    logger,
  };
  let stores: readonly NatsLogStore[] = [];
  const keep = (addresses: readonly string[]): void => {
    for (const store of stores) if (!addresses.includes(store.address)) void store.close();
    stores = [...new Set(addresses)].map(
      (address) => stores.find((store) => store.address === address) ?? new NatsLogStore(address, options, flags),
    );
  };
  const listed = (): string[] => (serversFile === undefined ? [] : (world.readFile(serversFile).match(/\S+/g) ?? []));
  keep([...servers, ...listed()]);
  const timer = setInterval(() => {
    try {
      keep([...servers, ...listed()]);
    } catch (error) {
      logger.log("warn", "cannot read the list of log stores", { reason: messageOf(error) });
    }
  }, natsLimits.logStoresRereadMs).unref();
  world.scope.onStop(() => {
    clearInterval(timer);
    keep([]);
  });
  return () => stores;
}

class NatsLogStore implements LogStore {
  readonly address: string;
  readonly #link: NatsLink;
  readonly #limits: Pick<LogStoreFlags, "ageMsMax" | "bytesMax">;
  /** Once per connection, because the server may have come back without its data. */
  #prepared: Promise<void> | undefined;

  constructor(address: string, options: Omit<NatsOptions, "servers">, limits: LogStoreFlags) {
    this.address = address;
    this.#limits = limits;
    this.#link = new NatsLink({ ...options, servers: [address] });
    this.#link.onStatus(() => (this.#prepared = undefined));
  }

  get isConnected(): boolean {
    return this.#link.client !== undefined;
  }

  close(): Promise<void> {
    return this.#link.close();
  }

  async append(subject: string, bytes: Uint8Array, id: string): Promise<void> {
    const sent = headers();
    sent.set("Nats-Msg-Id", id);
    await this.#prepare();
    this.#checked(replyOf(await this.#request(subject, bytes, sent)));
  }

  async lastSequence(): Promise<number> {
    await this.#prepare();
    return this.#checked(await this.#manage("INFO", {})).state?.last_seq ?? 0;
  }

  async subjects(filter: string): Promise<readonly string[]> {
    await this.#prepare();
    return Object.keys(this.#checked(await this.#manage("INFO", { subjects_filter: filter })).state?.subjects ?? {});
  }

  next(filter: string, sequence: number): Promise<LogMessage | undefined> {
    return this.#get({ seq: sequence, next_by_subj: filter });
  }

  last(subject: string): Promise<LogMessage | undefined> {
    return this.#get({ last_by_subj: subject });
  }

  /** A purge would be faster, but leaves the bytes in the stream's files. */
  async erase(sequence: number): Promise<void> {
    await this.#prepare();
    const reply = await this.#manage("MSG.DELETE", { seq: sequence, no_erase: false });
    // The error for a message that has just expired differs between releases of NATS.
    if (reply.error !== undefined && (await this.#get({ seq: sequence })) !== undefined) this.#checked(reply);
  }

  async #get(request: object): Promise<LogMessage | undefined> {
    await this.#prepare();
    const { headers: got, data } = await this.#request(`$JS.API.DIRECT.GET.${stream}`, utf8(JSON.stringify(request)));
    if (got?.code === 404) return undefined;
    if (got === undefined || got.hasError) throw this.#unavailable(got?.status ?? "an answer without headers");
    return { sequence: Number(got.get("Nats-Sequence")), subject: got.get("Nats-Subject"), bytes: data };
  }

  #prepare(): Promise<void> {
    this.#prepared ??= this.#configureStream().catch((error: unknown) => {
      this.#prepared = undefined;
      throw error;
    });
    return this.#prepared;
  }

  async #configureStream(): Promise<void> {
    const { ageMsMax, bytesMax } = this.#limits;
    const config = {
      name: stream,
      subjects: ["logs.>"],
      storage: "file",
      discard: "old",
      max_age: ageMsMax * 1e6,
      max_bytes: bytesMax,
      duplicate_window: Math.min(ageMsMax, natsLimits.logDuplicateWindowMs) * 1e6,
      allow_direct: true,
    };
    const updated = await this.#manage("UPDATE", config);
    this.#checked(updated.error?.err_code === streamNotFound ? await this.#manage("CREATE", config) : updated);
  }

  async #manage(verb: string, request: object): Promise<Reply> {
    return replyOf(await this.#request(`$JS.API.STREAM.${verb}.${stream}`, utf8(JSON.stringify(request))));
  }

  async #request(subject: string, bytes: Uint8Array, sent?: MsgHdrs): Promise<Msg> {
    const { client } = this.#link;
    if (client === undefined) throw this.#unavailable("not connected");
    try {
      return await client.request(subject, bytes, { timeout: natsLimits.logRequestMs, ...(sent && { headers: sent }) });
    } catch (error) {
      throw this.#unavailable(messageOf(error));
    }
  }

  #checked(reply: Reply): Reply {
    if (reply.error !== undefined) throw this.#unavailable(reply.error.description);
    return reply;
  }

  #unavailable(reason: string): AppError {
    return new AppError("logs.unavailable", `log store ${this.address}: ${reason}`, { retryable: true });
  }
}

function replyOf({ data }: Msg): Reply {
  return JSON.parse(text(data)) as Reply;
}
