// Finds the nats-server binary on this machine.
import { findProgram } from "@keelson/supervisor";

/** Path of `nats-server` on PATH or beside it; undefined when there is none. */
export function findNatsServer(): string | undefined {
  return findProgram("nats-server");
}
