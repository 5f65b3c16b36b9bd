// An in-memory event bus with one stream, in place of NATS.
import { utf8 } from "@keelson/base";
import type { BusMessage, EventBus, StreamConfig, StreamState } from "@keelson/ports";

/** What all clients share: subjects, one stream, and whether any of it works. */
export class Hub {
  readonly buses: MemoryBus[] = [];
  stream: { description: string; maxMessageBytes: number; messages: Uint8Array[] } | undefined;
  #up = true;

  get up(): boolean {
    return this.#up;
  }

  set up(up: boolean) {
    this.#up = up;
    for (const bus of this.buses) for (const listener of bus.listeners) listener(up);
  }

  route(message: BusMessage): void {
    for (const bus of this.buses) bus.receive(message);
    if (!message.subject.startsWith("ev.") || this.stream === undefined) return;
    const fits = message.data.length <= this.stream.maxMessageBytes;
    const stored = fits && Number(message.headers["Nats-Expected-Last-Sequence"]) === this.stream.messages.length;
    if (stored) this.stream.messages.push(message.data);
    if (message.reply === undefined) return;
    const data = Uint8Array.of(stored ? 1 : 0, ...utf8(String(this.stream.messages.length)));
    for (const bus of this.buses) bus.receive({ subject: message.reply, data, headers: {}, reply: undefined });
  }
}

export class MemoryBus implements EventBus {
  readonly maxPayloadBytes = 8 << 20;
  readonly outboundBytes = 0;
  readonly listeners: ((connected: boolean) => void)[] = [];
  readonly #hub: Hub;
  readonly #subscriptions = new Set<{ subject: string; onMessage: (message: BusMessage) => void }>();
  #inboxes = 0;

  constructor(hub: Hub) {
    this.#hub = hub;
    hub.buses.push(this);
  }

  get connected(): boolean {
    return this.#hub.up;
  }
  onStatus(callback: (connected: boolean) => void): void {
    this.listeners.push(callback);
  }
  publish(subject: string, data: Uint8Array, options: { headers?: Record<string, string>; reply?: string } = {}): void {
    if (this.#hub.up) this.#hub.route({ subject, data, headers: options.headers ?? {}, reply: options.reply });
  }
  subscribe(subject: string, onMessage: (message: BusMessage) => void): { close(): void } {
    const subscription = { subject, onMessage };
    this.#subscriptions.add(subscription);
    return { close: () => void this.#subscriptions.delete(subscription) };
  }
  receive(message: BusMessage): void {
    for (const { subject, onMessage } of this.#subscriptions) if (matches(subject, message.subject)) onMessage(message);
  }
  newInbox(): string {
    return `_INBOX.${this.#hub.buses.indexOf(this)}.${this.#inboxes++}`;
  }
  parseAck({ data }: BusMessage): ReturnType<EventBus["parseAck"]> {
    const sequence = Number(new TextDecoder().decode(data.subarray(1)));
    return data[0] === 1 ? { kind: "stored", sequence } : { kind: "refused", code: 10071, description: "" };
  }
  async streamState(): Promise<StreamState | undefined> {
    const { stream } = this.#hub;
    return stream && { firstSequence: 1, lastSequence: stream.messages.length, description: stream.description };
  }
  async readMessage(_name: string, sequence: number): Promise<Uint8Array | undefined> {
    return this.#hub.stream?.messages[sequence - 1];
  }
  async createStream({ description, maxMessageBytes }: StreamConfig): Promise<void> {
    this.#hub.stream = { description, maxMessageBytes, messages: [] };
  }
  async deleteStream(): Promise<void> {
    this.#hub.stream = undefined;
  }
  async purgeStream(): Promise<void> {}
  async replay(
    options: { readonly startSequence: number },
    onMessage: Parameters<EventBus["replay"]>[1],
  ): Promise<{ close(): void }> {
    const messages = this.#hub.stream?.messages.slice(options.startSequence - 1) ?? [];
    messages.forEach((data, i) => {
      onMessage({
        subject: "",
        data,
        headers: {},
        reply: undefined,
        streamSequence: options.startSequence + i,
        consumerSequence: i + 1,
      });
    });
    return { close: () => undefined };
  }
  async close(): Promise<void> {}
}

function matches(filter: string, subject: string): boolean {
  const wanted = filter.split(".");
  const given = subject.split(".");
  if (wanted.at(-1) !== ">" && wanted.length !== given.length) return false;
  return wanted.every((token, i) => (token === ">" ? given.length > i : token === "*" || token === given[i]));
}
