// The MessageStream port on one JetStream stream in the user's NATS. It creates the stream if that is missing, and never
// changes or deletes one.
import { randomUUID } from "node:crypto";
import { AppError, emptyBytes, messageOf, utf8 } from "@keelson/base";
import type { MessageStream, StreamExtent, StreamMessage } from "@keelson/ports";
import type { NatsAccess } from "@keelson/process/internal";
import { headers as createHeaders, type Msg, type MsgHdrs, type NatsConnection } from "nats";
import { countTraffic } from "../memory/tune-program.ts";
import { type AccessWorld, natsOptionsOf } from "./access.ts";
import { NatsLink, type NatsOptions } from "./connection.ts";
import { objectOf, parseJson, textOf } from "./message.ts";

type Answer = Readonly<Record<string, unknown>>;
type Pending = { readonly sentAtMs: number; resolve(answer: Answer): void; reject(error: AppError): void };

const connectWaitMs = 2_000;
const answerTimeoutMs = 5_000;
const timeoutCheckMs = 1_000;
/** The size of a new stream. It fits an account with 1 GB of storage. */
const newStreamBytesMax = 512 * 1024 * 1024;
/** The server keeps each ID in memory for this long. The expected sequence rejects a later duplicate. */
const duplicateWindowNs = 10e9;

/** JetStream's `err_code`s. */
const errorCodes = { noMessage: 10037, noStream: 10059, wrongLastId: 10070, wrongLastSequence: 10071 } as const;
const unavailableStatus = 503;

/** `service` is the name that the servers see, and `name` is the stream's. Throws like `natsOptionsOf`. */
export function openMessageStream(
  world: AccessWorld,
  access: NatsAccess,
  { service, name }: { readonly service: string; readonly name: string },
): MessageStream {
  return new NatsMessageStream(natsOptionsOf(world, access, service), name);
}

class NatsMessageStream implements MessageStream {
  payloadBytesMax = 0;
  readonly #link: NatsLink;
  readonly #name: string;
  readonly #inbox: string;
  /** The unanswered requests by their reply subjects, oldest first. */
  readonly #pending = new Map<string, Pending>();
  readonly #timeouts = setInterval(() => this.#expire(), timeoutCheckMs);
  #requests = 0;
  #onConnected: (() => void) | undefined;
  /** A server that has restarted may have lost messages, so appends fail from a disconnection until the next `ensure`. */
  #isEnsured = false;

  constructor(options: NatsOptions, name: string) {
    this.#link = new NatsLink(options);
    this.#name = name;
    this.#inbox = `${this.#link.inboxPrefix}.${randomUUID()}`;
    this.#link.subscribe(`${this.#inbox}.*`, (message) => this.#settle(message));
    this.#link.onStatus((isConnected) => {
      if (isConnected) return this.#onConnected?.();
      this.#isEnsured = false;
      this.#failPending("the connection was lost");
    });
  }

  async ensure(subjects: string): Promise<StreamExtent> {
    const name = this.#name;
    const created = { name, subjects: [subjects], max_bytes: newStreamBytesMax, duplicate_window: duplicateWindowNs };
    const info = (await this.#info()) ?? succeeded(await this.#callApi("CREATE", created), `create the stream ${name}`);
    const config = objectOf(info["config"]) ?? {};
    if (JSON.stringify(config["subjects"]) !== JSON.stringify([subjects]) || config["retention"] !== "limits") {
      const needed = `the relay needs one with only the subject ${subjects} and the retention policy "limits"`;
      throw new AppError("feed.other-stream", `the stream ${name} exists for another purpose: ${needed}`);
    }
    const ownLimit = Number(config["max_msg_size"]);
    this.payloadBytesMax = Math.min(this.#link.maxPayloadBytes, ownLimit > 0 ? ownLimit : Infinity);
    this.#isEnsured = true;
    return extentIn(info);
  }

  async extent(): Promise<StreamExtent | undefined> {
    const info = await this.#info();
    return info && extentIn(info);
  }

  async get(sequence: number): Promise<Uint8Array | undefined> {
    const answer = await this.#callApi("MSG.GET", { seq: sequence });
    if (errorCodeIn(answer) === errorCodes.noMessage) return undefined;
    const message = objectOf(succeeded(answer, `read message ${sequence}`)["message"]);
    return Buffer.from(textOf(message?.["data"]), "base64");
  }

  async append({ sequence, id, subject, headers, data }: StreamMessage, previousId: string | undefined): Promise<void> {
    const { client } = this.#link;
    if (client === undefined || !this.#isEnsured) throw this.#unavailable("the connection was lost");
    const all = createHeaders();
    for (const [name, value] of Object.entries(headers)) all.append(name, value);
    all.append("Nats-Msg-Id", id);
    all.append("Nats-Expected-Last-Sequence", String(sequence - 1));
    if (previousId !== undefined) all.append("Nats-Expected-Last-Msg-Id", previousId);
    const answer = await this.#request(client, subject, Buffer.from(data), all);
    const code = errorCodeIn(answer);
    const isFenced = code === errorCodes.wrongLastId || code === errorCodes.wrongLastSequence;
    if (isFenced || succeeded(answer, "store a message")["seq"] !== sequence)
      throw new AppError("feed.conflict", `the stream did not end before message ${sequence}`, { retryable: true });
  }

  async close(): Promise<void> {
    clearInterval(this.#timeouts);
    await this.#link.close();
    this.#failPending("the connection was closed");
  }

  async #info(): Promise<Answer | undefined> {
    const answer = await this.#callApi("INFO");
    return errorCodeIn(answer) === errorCodes.noStream ? undefined : succeeded(answer, "describe the stream");
  }

  async #callApi(verb: string, body?: object): Promise<Answer> {
    if (this.#link.client === undefined)
      await new Promise<void>((resolve) => {
        this.#onConnected = resolve;
        setTimeout(resolve, connectWaitMs).unref();
      });
    const { client } = this.#link;
    if (client === undefined) throw this.#unavailable("there is no connection");
    const data = body === undefined ? emptyBytes : utf8(JSON.stringify(body));
    return this.#request(client, `$JS.API.STREAM.${verb}.${this.#name}`, data);
  }

  /** The library's own requests have a timer and an Error each, which cost more than the publishing. */
  #request(client: NatsConnection, subject: string, data: Uint8Array, headers?: MsgHdrs): Promise<Answer> {
    return new Promise((resolve, reject) => {
      const reply = `${this.#inbox}.${++this.#requests}`;
      try {
        client.publish(subject, data, headers === undefined ? { reply } : { reply, headers });
        countTraffic(data.length);
        this.#pending.set(reply, { sentAtMs: performance.now(), resolve, reject });
      } catch (error) {
        reject(this.#unavailable(messageOf(error)));
      }
    });
  }

  #settle({ subject, headers, data }: Msg): void {
    const pending = this.#pending.get(subject);
    this.#pending.delete(subject);
    if (headers?.code !== unavailableStatus) pending?.resolve(parseJson(data));
    else pending?.reject(this.#unavailable("JetStream is starting, or is not enabled (nats-server -js)"));
  }

  #expire(): void {
    const [oldest] = this.#pending.values();
    if (oldest !== undefined && performance.now() - oldest.sentAtMs > answerTimeoutMs)
      this.#failPending("JetStream did not answer in time");
  }

  #failPending(reason: string): void {
    const error = this.#unavailable(reason);
    for (const pending of this.#pending.values()) pending.reject(error);
    this.#pending.clear();
  }

  /** The link may know a better reason, such as a rejected password or a missing permission. */
  #unavailable(reason: string): AppError {
    return new AppError("feed.unavailable", `NATS: ${this.#link.problem ?? reason}`, { retryable: true });
  }
}

function errorCodeIn(answer: Answer): unknown {
  return objectOf(answer["error"])?.["err_code"];
}

/** Returns the answer, or throws the error in it. */
function succeeded(answer: Answer, action: string): Answer {
  const error = objectOf(answer["error"]);
  if (error === undefined) return answer;
  const retryable = error["code"] === unavailableStatus || error["err_code"] === errorCodes.noStream;
  throw new AppError("feed.rejected", `JetStream could not ${action}: ${textOf(error["description"])}`, { retryable });
}

function extentIn(info: Answer): StreamExtent {
  const state = objectOf(info["state"]);
  return { firstSequence: Number(state?.["first_seq"]), lastSequence: Number(state?.["last_seq"]) };
}
