// Reads a stream through a temporary pull consumer. One request is open at a time, and the next is sent only when the
// caller has taken what arrived, so a slow caller costs one batch of memory. Any irregularity ends the reading with a
// retryable error: the caller knows where it stands, and starts a new consumer there.
import { emptyBytes, utf8 } from "@keelson/base";
import type { Scope } from "@keelson/ports";
import type { Msg } from "nats";
import { type Answer, errorCodeIn, errorCodes, type JetStreamRequests, succeeded } from "./jetstream-requests.ts";
import { objectOf, replayPlaces, textOf } from "./message.ts";

const batchMessagesMax = 256;
/** A batch may exceed the largest message by this much. */
const batchSpareBytes = 1024 * 1024;
/** The server ends a request after this long, which shows that the consumer is alive. */
const expiresMs = 2_000;
const silenceMsMax = 2 * expiresMs;
/** The server deletes the consumer of a reader that has been gone for this long. */
const inactiveMs = 30_000;

const requestExpired = 408;

type Start = { readonly stream: string; readonly sequence: number };

/** Implements `MessageStream.read`. */
export async function* pullMessages(
  requests: JetStreamRequests,
  { stream, sequence }: Start,
  scope: Scope,
): AsyncGenerator<readonly Uint8Array[], void> {
  const created = await createConsumer(requests, { stream, sequence });
  const consumer = `${stream}.${textOf(created["name"])}`;
  const { link } = requests;
  const inbox = new Inbox(requests, scope);
  // The server's limits on requests are in the consumer's configuration.
  const within = (limit: string, wanted: number): number =>
    Math.min(wanted, Number(objectOf(created["config"])?.[limit]) || wanted);
  const batch = within("max_batch", batchMessagesMax);
  const bytes = within("max_bytes", link.maxPayloadBytes + batchSpareBytes);
  const request = utf8(JSON.stringify({ batch, max_bytes: bytes, expires: within("max_expires", expiresMs * 1e6) }));
  const tell = (verb: string, body: Uint8Array): void => {
    if (link.client?.isClosed() === false && !link.client.isDraining())
      link.client.publish(`$JS.API.CONSUMER.${verb}.${consumer}`, body, { reply: inbox.subject });
  };
  try {
    for (let delivered = 0, due = 0; !scope.stopped;) {
      if (due === 0) {
        tell("MSG.NEXT", request);
        due = batch;
      }
      const payloads: Uint8Array[] = [];
      const arrived = await inbox.take();
      for (const { headers, reply, data } of arrived) {
        if (headers === undefined || headers.code === 0) {
          if (replayPlaces(reply)?.consumer !== ++delivered) throw requests.unavailable("a delivery was lost");
          payloads.push(data);
          due--;
        } else if (headers.code === requestExpired || /MaxBytes|Batch Completed/i.test(headers.description)) due = 0;
        else throw requests.unavailable(`the consumer has ended: ${headers.code} ${headers.description}`.trim());
      }
      if (arrived.length === 0 && !scope.stopped) throw requests.unavailable("the consumer has gone silent");
      if (payloads.length > 0 || arrived.at(-1)?.headers?.code === requestExpired) yield payloads;
    }
  } finally {
    tell("DELETE", emptyBytes);
    inbox.close();
  }
}

/** Resolves with its description. A server that has just lost a peer rejects consumers in many ways, so all may be retried. */
async function createConsumer(requests: JetStreamRequests, { stream, sequence }: Start): Promise<Answer> {
  const config = {
    deliver_policy: "by_start_sequence",
    opt_start_seq: sequence,
    ack_policy: "none",
    mem_storage: true,
    num_replicas: 1,
  };
  const create = (more: object): Promise<Answer> =>
    requests.callApi(`CONSUMER.CREATE.${stream}`, { stream_name: stream, config: { ...config, ...more } });
  let answer = await create({ inactive_threshold: inactiveMs * 1e6 });
  // The stream may allow only a shorter time, which is then its default.
  if (errorCodeIn(answer) === errorCodes.inactiveThresholdTooLong) answer = await create({});
  return succeeded(answer, "create a consumer", { mayRetry: true });
}

/** The messages that arrive on a subject of its own. */
class Inbox {
  readonly subject: string;
  readonly close: () => void;
  #messages: Msg[] = [];
  #wake: (() => void) | undefined;

  constructor(requests: JetStreamRequests, scope: Scope) {
    this.subject = requests.newInbox();
    const subscription = requests.link.subscribe(this.subject, (message) => {
      this.#messages.push(message);
      this.#wake?.();
    });
    const unregister = scope.onStop(() => this.#wake?.());
    this.close = () => {
      subscription.close();
      unregister();
    };
  }

  /** Resolves with all that have arrived, or with none after a silence or when the scope stops. */
  async take(): Promise<readonly Msg[]> {
    if (this.#messages.length === 0) {
      const { promise, resolve } = Promise.withResolvers<void>();
      const timer = setTimeout(resolve, silenceMsMax);
      this.#wake = resolve;
      await promise;
      clearTimeout(timer);
    }
    return this.#messages.splice(0);
  }
}
