// Keeps inbound connections from using up a process's file descriptors, without which it cannot write its own files.
// All listeners share one budget. Each also has a few connections of its own, so that clients which fill one port lock
// out neither the peers nor the health probes on another. A connection beyond the budget is closed at once.
import { existsSync, readFileSync } from "node:fs";
import type { Server, Socket } from "node:net";
import type { Counter, Telemetry } from "@keelson/ports";

/** The descriptors that no listener gets: etcd's number, or this share of the limit if that is more. */
const reservedDescriptorsMin = 150;
const reservedShare = 0.25;
/** The connections that a listener may have whatever the others have. A peer needs up to three. */
const ownConnections = 32;
const warningEveryMs = 10_000;

/** The limit of open files. Infinite where the system has none, or does not tell it. */
export function openFilesLimit(): number {
  const limits = existsSync("/proc/self/limits") ? readFileSync("/proc/self/limits", "utf8") : "";
  return Number(/^Max open files\s+(\d+)/m.exec(limits)?.[1] ?? Infinity);
}

export class ConnectionBudget {
  readonly #openFilesMax: number;
  readonly #telemetry: Telemetry;
  readonly #rejected: Counter;
  readonly #listeners = new Set<{ readonly server: Server; connections: number }>();
  #warnedMs = -Infinity;

  constructor(telemetry: Telemetry, openFilesMax = openFilesLimit()) {
    this.#openFilesMax = openFilesMax;
    this.#telemetry = telemetry;
    this.#rejected = telemetry.metrics.counter(
      "keelson_connections_rejected_total",
      "Connections that were closed at once, because the limit of open files was near.",
    );
    this.#rejected.add(0);
  }

  /** Call it before the server listens. A TLS connection counts from before its handshake. */
  cover(server: Server): void {
    const listener = { server, connections: 0 };
    const count = (change: number): void => {
      listener.connections += change;
      this.#share();
    };
    server.on("connection", (socket: Socket) => {
      count(1);
      socket.once("close", () => count(-1));
    });
    server.on("drop", () => this.#onRejected());
    server.once("close", () => this.#listeners.delete(listener));
    this.#listeners.add(listener);
    this.#share();
  }

  /** Lets each listener take all that is free. The first to take a connection lowers the limits of the others. */
  #share(): void {
    if (this.#openFilesMax === Infinity) return;
    let free = this.#openFilesMax - Math.max(reservedDescriptorsMin, Math.ceil(reservedShare * this.#openFilesMax));
    for (const { connections } of this.#listeners) free -= Math.max(connections, ownConnections);
    for (const { server, connections } of this.#listeners)
      server.maxConnections = Math.max(connections, ownConnections) + Math.max(free, 0);
  }

  #onRejected(): void {
    this.#rejected.add(1);
    if (performance.now() - this.#warnedMs < warningEveryMs) return;
    this.#warnedMs = performance.now();
    const message = "too many connections: rejecting new ones; close some, or raise the limit of open files";
    this.#telemetry.logger.log("warn", message, { openFilesMax: this.#openFilesMax });
  }
}
