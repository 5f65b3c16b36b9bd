// What every specification is given: where one process of a component runs, and how it reaches the event log.
import type { MemorySettings } from "@keelson/adapters/memory";
import type { ProcessKind, ProcessSpec } from "@keelson/supervisor";
import { type Flags, ownProcess, type ProcessHome, render } from "./own-process.ts";

/** One process of a component. The profile (`keelson up`, or a machine) chooses its name and addresses. */
export type Instance = Pick<ProcessSpec, "name" | "node" | "after" | "requiredFiles"> & {
  readonly home: ProcessHome;
  /** Where it serves /readyz and /metrics. */
  readonly health: { readonly host: string; readonly port: number };
  /** A command that runs it in the namespaces of a node. */
  readonly prefix?: readonly string[];
};

export type KeyPairFiles = { readonly certFile: string; readonly keyFile: string };

/** A certificate, and the CA that verifies the other side. */
export type TlsFiles = KeyPairFiles & { readonly caFile: string };

export type EventLogAccess = {
  readonly servers: readonly string[];
  readonly caFile: string;
  readonly seedFile: string;
};

/** No flags where the cluster runs without NATS. */
export function eventLogFlags(access: EventLogAccess | undefined): Flags {
  return {
    "event-log-servers": access?.servers,
    "event-log-ca-file": access?.caFile,
    "event-log-nkey-seed-file": access?.seedFile,
  };
}

type Service = {
  /** Its folder under services/. */
  readonly service: string;
  readonly kind: ProcessKind;
  readonly stage: number;
  readonly flags: Flags;
  /** What `keelson status` shows; default: the health address. */
  readonly address?: string;
  readonly memory?: MemorySettings;
  readonly ownHealth?: boolean;
};

/** The process of one of our own services. */
export function serviceProcess({ home, health, ...instance }: Instance, service: Service): ProcessSpec {
  return ownProcess(home, {
    ...instance,
    ...service,
    flags: render(service.flags),
    address: service.address ?? `${health.host}:${health.port}`,
    host: health.host,
    healthPort: health.port,
  });
}
