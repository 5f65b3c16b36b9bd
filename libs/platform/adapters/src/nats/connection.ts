// One NATS connection that reconnects forever, with the same subscriptions. Each attempt uses a new client of the
// library, whose own reconnecting would hide why an attempt failed. Handlers never throw into the library, whose reader
// would stop silently.
import { randomInt } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { messageOf } from "@keelson/base";
import type { BusSubscription } from "@keelson/ports";
import type { Msg, NatsConnection, Subscription } from "nats";
import { connect, Events } from "nats";
import { connectionOptions, type NatsOptions } from "./connection-options.ts";
import { natsLimits } from "./limits.ts";
import { LinkProblems } from "./link-problems.ts";
import { parseServerUrl, type ServerUrl } from "./server-url.ts";
import { UnconfirmedBytes } from "./unconfirmed-bytes.ts";

export type { NatsOptions } from "./connection-options.ts";

interface Wanted {
  readonly subject: string;
  readonly handler: (message: Msg) => void;
  active: Subscription | undefined;
}

export class NatsLink {
  readonly inboxPrefix: string;
  readonly #options: NatsOptions;
  readonly #problems: LinkProblems;
  readonly #wanted = new Set<Wanted>();
  readonly #listeners: ((connected: boolean) => void)[] = [];
  #client: NatsConnection | undefined;
  #unconfirmed = new UnconfirmedBytes();
  #maxPayloadBytes = 0;
  #up = false;
  #closed = false;
  #ended: Promise<void>;

  constructor(options: NatsOptions) {
    this.#options = options;
    this.inboxPrefix = `_INBOX_${options.service}`;
    this.#problems = new LinkProblems(options.logger);
    this.#ended = this.#run(options.servers.map(parseServerUrl));
  }

  /** Undefined while not connected. */
  get client(): NatsConnection | undefined {
    return this.#up ? this.#client : undefined;
  }

  get maxPayloadBytes(): number {
    return this.#client?.info?.max_payload ?? this.#maxPayloadBytes;
  }

  /** Why NATS cannot be reached, or what it rejects. It never contains credentials. */
  get problem(): string | undefined {
    return this.#problems.current;
  }

  /** For the current connection. */
  get unconfirmed(): UnconfirmedBytes {
    return this.#unconfirmed;
  }

  onStatus(listener: (connected: boolean) => void): void {
    this.#listeners.push(listener);
  }

  subscribe(subject: string, handler: (message: Msg) => void): BusSubscription {
    const wanted: Wanted = { subject, handler, active: undefined };
    this.#wanted.add(wanted);
    if (this.#client !== undefined && !this.#client.isClosed()) this.#activate(this.#client, wanted);
    return {
      close: () => {
        this.#wanted.delete(wanted);
        if (this.#client?.isClosed() === false) wanted.active?.unsubscribe();
      },
    };
  }

  async close(): Promise<void> {
    this.#closed = true;
    const client = this.#client;
    // If an attempt is under way and succeeds, `#serve` closes its connection.
    if (client === undefined || client.isClosed()) return;
    const drained = this.#up ? client.drain() : client.close();
    const limit = new Promise<void>((resolve) => setTimeout(resolve, natsLimits.drainTimeoutMs).unref());
    await Promise.race([drained.catch(() => client.close()).then(() => this.#ended), limit]);
  }

  /** Tries the servers in turn, from a random one on, and waits after each round. */
  async #run(servers: readonly ServerUrl[]): Promise<void> {
    const { reconnectWaitMinMs, reconnectWaitMaxMs, rejectedWaitMs } = natsLimits;
    const first = randomInt(Math.max(1, servers.length));
    const round = [...servers.slice(first), ...servers.slice(0, first)];
    while (!this.#closed) {
      const startedMs = performance.now();
      let roundMs = randomInt(reconnectWaitMinMs, reconnectWaitMaxMs);
      for (const server of round) {
        try {
          await this.#serve(await connect(connectionOptions(this.#options, server, this.inboxPrefix)));
        } catch (error) {
          if (this.#problems.failed(server.address, error)) roundMs = rejectedWaitMs;
        }
        this.#setUp(false);
        if (this.#closed) return;
      }
      await sleep(Math.max(0, startedMs + roundMs - performance.now()));
    }
  }

  /** Resolves when the connection has ended. */
  async #serve(client: NatsConnection): Promise<void> {
    if (this.#closed) return client.close();
    this.#client = client;
    this.#maxPayloadBytes = client.info?.max_payload ?? 0;
    this.#problems.connected();
    for (const wanted of this.#wanted) this.#activate(client, wanted);
    this.#setUp(true);
    void this.#watchStatus(client);
    const error = await client.closed();
    if (!this.#closed && error instanceof Error) this.#log("info", "connection ended", error);
  }

  /** Not awaited when its client ends, because the library does not always end the iterator. */
  async #watchStatus(client: NatsConnection): Promise<void> {
    for await (const status of client.status()) {
      if (client !== this.#client) return;
      if (status.type === Events.Disconnect) this.#setUp(false);
      else if (status.permissionContext !== undefined) this.#problems.denied(status.permissionContext);
      else if (status.type === Events.Error) this.#log("warn", "server error", status.data);
    }
  }

  #setUp(up: boolean): void {
    if (up === this.#up) return;
    this.#up = up;
    this.#unconfirmed = new UnconfirmedBytes();
    this.#log("info", up ? "connected" : "disconnected", up ? this.#client?.getServer() : undefined);
    for (const listener of this.#listeners) guarded(() => listener(up));
  }

  #activate(client: NatsConnection, wanted: Wanted): void {
    wanted.active = client.subscribe(wanted.subject, {
      callback: (error, message) => {
        if (error !== null) this.#log("warn", `subscription ${wanted.subject}`, error);
        else guarded(() => wanted.handler(message));
      },
    });
  }

  #log(level: "debug" | "info" | "warn", message: string, about: unknown): void {
    const detail =
      about === undefined || about === null ? {} : { detail: about instanceof Error ? messageOf(about) : about };
    this.#options.logger.log(level, `nats: ${message}`, { service: this.#options.service, ...detail });
  }
}

/**
 * Rethrows a handler's error as an uncaught one, which ends the process instead of silently stopping the library's
 * reader.
 */
function guarded(call: () => void): void {
  try {
    call();
  } catch (error) {
    queueMicrotask(() => {
      throw error;
    });
  }
}
