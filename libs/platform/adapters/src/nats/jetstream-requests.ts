// Requests to JetStream over one link: calls of its API, and publishes that wait for an acknowledgement. The library's
// own requests have a timer and an Error each, which cost more than the publishing.
import { randomUUID } from "node:crypto";
import { AppError, emptyBytes, messageOf, utf8 } from "@keelson/base";
import type { Msg, MsgHdrs } from "nats";
import { countTraffic } from "../memory/tune-program.ts";
import type { NatsLink } from "./connection.ts";
import { objectOf, parseJson, textOf } from "./message.ts";

export type Answer = Readonly<Record<string, unknown>>;
type Pending = { readonly sentAtMs: number; resolve(answer: Answer): void; reject(error: AppError): void };

const connectWaitMs = 2_000;
const answerTimeoutMs = 5_000;
const timeoutCheckMs = 1_000;
const unavailableStatus = 503;

/** JetStream's `err_code`s. */
export const errorCodes = {
  noPeers: 10005,
  noMessage: 10037,
  invalidStream: 10052,
  noStream: 10059,
  wrongLastId: 10070,
  wrongLastSequence: 10071,
  inactiveThresholdTooLong: 10153,
  idInProcess: 10158,
  wrongLastSequenceInFlight: 10164,
} as const;

/** A request that gets no answer rejects with AppError `feed.unavailable`. */
export class JetStreamRequests {
  readonly link: NatsLink;
  readonly #inbox: string;
  /** The unanswered requests by their reply subjects, oldest first. */
  readonly #pending = new Map<string, Pending>();
  readonly #timeouts = setInterval(() => this.#expire(), timeoutCheckMs);
  #requests = 0;
  #connected = Promise.withResolvers<void>();

  constructor(link: NatsLink) {
    this.link = link;
    this.#inbox = this.newInbox();
    link.subscribe(`${this.#inbox}.*`, (message) => this.#settle(message));
    link.onStatus((isConnected) => {
      if (isConnected) return this.#connected.resolve();
      this.#connected = Promise.withResolvers();
      this.#failPending("the connection was lost");
    });
  }

  newInbox(): string {
    return `${this.link.inboxPrefix}.${randomUUID()}`;
  }

  /** Calls `$JS.API.VERB`. It waits a moment for a connection. */
  async callApi(verb: string, body?: object): Promise<Answer> {
    if (this.link.client === undefined)
      await new Promise<void>((resolve) => {
        void this.#connected.promise.then(resolve);
        setTimeout(resolve, connectWaitMs).unref();
      });
    return this.send(`$JS.API.${verb}`, body === undefined ? emptyBytes : utf8(JSON.stringify(body)));
  }

  send(subject: string, data: Uint8Array, headers?: MsgHdrs): Promise<Answer> {
    return new Promise((resolve, reject) => {
      const { client } = this.link;
      if (client === undefined) return reject(this.unavailable("there is no connection"));
      const reply = `${this.#inbox}.${++this.#requests}`;
      try {
        client.publish(subject, data, headers === undefined ? { reply } : { reply, headers });
        countTraffic(data.length);
        this.#pending.set(reply, { sentAtMs: performance.now(), resolve, reject });
      } catch (error) {
        reject(this.unavailable(messageOf(error)));
      }
    });
  }

  /** The link may know a better reason, such as a rejected password or a missing permission. */
  unavailable(reason: string): AppError {
    return new AppError("feed.unavailable", `NATS: ${this.link.problem ?? reason}`, { retryable: true });
  }

  async close(): Promise<void> {
    clearInterval(this.#timeouts);
    await this.link.close();
    this.#failPending("the connection was closed");
  }

  #settle({ subject, headers, data }: Msg): void {
    const pending = this.#pending.get(subject);
    this.#pending.delete(subject);
    if (headers?.code !== unavailableStatus) pending?.resolve(parseJson(data));
    else pending?.reject(this.unavailable("JetStream is starting, or is not enabled (nats-server -js)"));
  }

  #expire(): void {
    const [oldest] = this.#pending.values();
    if (oldest !== undefined && performance.now() - oldest.sentAtMs > answerTimeoutMs)
      this.#failPending("JetStream did not answer in time");
  }

  #failPending(reason: string): void {
    const error = this.unavailable(reason);
    for (const pending of this.#pending.values()) pending.reject(error);
    this.#pending.clear();
  }
}

export function errorCodeIn(answer: Answer): unknown {
  return objectOf(answer["error"])?.["err_code"];
}

/** Returns the answer, or throws the error in it as AppError `feed.rejected`. */
export function succeeded(answer: Answer, action: string, { mayRetry = false } = {}): Answer {
  const error = objectOf(answer["error"]);
  if (error === undefined) return answer;
  const retryable = mayRetry || error["code"] === unavailableStatus || error["err_code"] === errorCodes.noStream;
  throw new AppError("feed.rejected", `JetStream could not ${action}: ${textOf(error["description"])}`, { retryable });
}
