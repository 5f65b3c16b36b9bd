// The MessageStream port on one JetStream stream in the user's NATS. It creates the stream if that is missing, and never
// changes or deletes one.
import { AppError } from "@keelson/base";
import type { Logger, MessageStream, Scope, StreamExtent, StreamMessage } from "@keelson/ports";
import type { NatsAccess } from "@keelson/process";
import { headers as createHeaders } from "nats";
import { type AccessWorld, natsOptionsOf } from "./access.ts";
import { NatsLink, type NatsOptions } from "./connection.ts";
import { type Answer, errorCodeIn, errorCodes, JetStreamRequests, succeeded } from "./jetstream-requests.ts";
import { objectOf, textOf } from "./message.ts";
import { pullMessages } from "./pull-messages.ts";
import { unsuitableSettings } from "./stream-settings.ts";

export type StreamChoice = {
  /** The name that the servers see. */
  readonly service: string;
  readonly name: string;
  /** The replicas of a stream that `ensure` creates. The default is one. */
  readonly replicas?: number | undefined;
};

/** The size of a new stream. It fits an account with 1 GB of storage. */
const newStreamBytesMax = 512 * 1024 * 1024;
/** The server keeps each ID in memory for this long. The expected sequence rejects a later duplicate. */
const duplicateWindowNs = 10e9;
/** More than a relay has in flight, whose IDs may all be blocked together. */
const blockedIdsMax = 512;

const conflicts: ReadonlySet<unknown> = new Set([
  errorCodes.wrongLastId,
  errorCodes.wrongLastSequence,
  errorCodes.wrongLastSequenceInFlight,
  errorCodes.idInProcess,
]);

/** Throws like `natsOptionsOf`. */
export function openMessageStream(world: AccessWorld, access: NatsAccess, choice: StreamChoice): MessageStream {
  return new NatsMessageStream(natsOptionsOf(world, access, choice.service), choice);
}

class NatsMessageStream implements MessageStream {
  payloadBytesMax = 0;
  readonly #requests: JetStreamRequests;
  readonly #choice: StreamChoice;
  readonly #logger: Logger;
  /** What `ensure` was last called with. */
  #subjects: string | undefined;
  #replicas = 0;
  /** A server that has restarted may have lost messages, so appends fail from a disconnection until the next `ensure`. */
  #isEnsured = false;
  /**
   * The leader of a replicated stream notes an ID before the message is stored. If the message is then rejected or lost,
   * NATS 2.10 takes it for a duplicate until the duplicate window has passed. So once that has happened twice at a
   * sequence, the messages up to `#lastBlocked` go without an ID.
   */
  #lastNoted = 0;
  #lastBlocked = 0;

  constructor(options: NatsOptions, choice: StreamChoice) {
    this.#requests = new JetStreamRequests(new NatsLink(options));
    this.#choice = choice;
    this.#logger = options.logger;
    this.#requests.link.onStatus((isConnected) => (this.#isEnsured &&= isConnected));
  }

  /**
   * Each replica compares the ID by itself, and one that has restarted has forgotten it. That replica would reject
   * messages which the others store, and still count as current.
   */
  get checksPreviousId(): boolean {
    return this.#replicas === 1;
  }

  async ensure(subjects: string): Promise<StreamExtent> {
    this.#subjects = subjects;
    const extent = (await this.extent()) ?? this.#extentIn(await this.#create(subjects));
    this.#isEnsured = true;
    return extent;
  }

  async extent(): Promise<StreamExtent | undefined> {
    const answer = await this.#callApi("INFO", { deleted_details: true });
    if (errorCodeIn(answer) === errorCodes.noStream) return undefined;
    return this.#extentIn(succeeded(answer, "describe the stream"));
  }

  get(sequence: number): Promise<Uint8Array | undefined> {
    return this.#getMessage({ seq: sequence });
  }

  getLast(filter: string): Promise<Uint8Array | undefined> {
    return this.#getMessage({ last_by_subj: filter });
  }

  read(sequence: number, scope: Scope): AsyncIterable<readonly Uint8Array[]> {
    return pullMessages(this.#requests, { stream: this.#choice.name, sequence }, scope);
  }

  async append({ sequence, id, subject, headers, data }: StreamMessage, previousId: string | undefined): Promise<void> {
    if (!this.#isEnsured) throw this.#requests.unavailable("the connection was lost");
    const { checksPreviousId } = this;
    const all = createHeaders();
    for (const [name, value] of Object.entries(headers)) all.append(name, value);
    if (checksPreviousId || sequence > this.#lastBlocked) all.append("Nats-Msg-Id", id);
    all.append("Nats-Expected-Last-Sequence", String(sequence - 1));
    if (checksPreviousId && previousId !== undefined) all.append("Nats-Expected-Last-Msg-Id", previousId);
    const answer = await this.#requests.send(subject, Buffer.from(data), all);
    const code = errorCodeIn(answer);
    const isDuplicate = answer["duplicate"] === true;
    if (code === errorCodes.idInProcess || (isDuplicate && answer["seq"] === 0)) {
      if (sequence <= this.#lastNoted) this.#lastBlocked = sequence + blockedIdsMax;
      this.#lastNoted = Math.max(this.#lastNoted, sequence);
    }
    if (conflicts.has(code) || isDuplicate || succeeded(answer, "store a message")["seq"] !== sequence)
      throw new AppError("feed.conflict", `the stream did not end before message ${sequence}`, { retryable: true });
  }

  close(): Promise<void> {
    return this.#requests.close();
  }

  async #create(subjects: string): Promise<Answer> {
    const { name, replicas = 1 } = this.#choice;
    const config = { name, subjects: [subjects], num_replicas: replicas, max_bytes: newStreamBytesMax };
    let answer = await this.#callApi("CREATE", { ...config, duplicate_window: duplicateWindowNs });
    // The server may allow only a shorter window, which is then its default.
    if (errorCodeIn(answer) === errorCodes.invalidStream) answer = await this.#callApi("CREATE", config);
    // The servers for the replicas may be starting.
    return succeeded(answer, `create the stream ${name}`, { mayRetry: errorCodeIn(answer) === errorCodes.noPeers });
  }

  /** Also takes up the stream's settings, which its owner can change at any time. */
  #extentIn(info: Answer): StreamExtent {
    if (this.#subjects !== undefined) this.#acceptSettings(objectOf(info["config"]) ?? {}, this.#subjects);
    const state = objectOf(info["state"]) ?? {};
    const firstSequence = Number(state["first_seq"]);
    const lastSequence = Number(state["last_seq"]);
    const deleted: unknown[] = Array.isArray(state["deleted"]) ? state["deleted"] : [];
    const beforeFirst = Math.max(0, firstSequence - 1);
    const lastDeleted = deleted.reduce<number>((highest, one) => Math.max(highest, Number(one)), beforeFirst);
    return { firstSequence, lastSequence, lastMissing: state["messages"] === 0 ? lastSequence : lastDeleted };
  }

  #acceptSettings(config: Answer, subjects: string): void {
    const { name, replicas: wanted } = this.#choice;
    const problems = unsuitableSettings(config, subjects);
    if (problems.length > 0)
      throw new AppError("feed.other-stream", `the stream ${name} does not suit a relay: ${problems.join("; ")}`);
    const ownLimit = Number(config["max_msg_size"]);
    this.payloadBytesMax = Math.min(this.#requests.link.maxPayloadBytes, ownLimit > 0 ? ownLimit : Infinity);
    const replicas = Number(config["num_replicas"]);
    if (replicas !== this.#replicas && wanted !== undefined && replicas !== wanted)
      this.#logger.log("warn", "the stream exists with another number of replicas, and keeps it", { replicas, wanted });
    this.#replicas = replicas;
  }

  async #getMessage(which: object): Promise<Uint8Array | undefined> {
    const answer = await this.#callApi("MSG.GET", which);
    if (errorCodeIn(answer) === errorCodes.noMessage) return undefined;
    const message = objectOf(succeeded(answer, "read a message")["message"]);
    return Buffer.from(textOf(message?.["data"]), "base64");
  }

  #callApi(verb: string, body: object): Promise<Answer> {
    return this.#requests.callApi(`STREAM.${verb}.${this.#choice.name}`, body);
  }
}
