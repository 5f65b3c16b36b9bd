// The input of a local cluster's process profile, and the options that its processes share.
import type { EventLogAccess, Instance, MetricsDatabase, NatsUserClass } from "@keelson/components";
import type { Layout } from "@keelson/supervisor";
import { natsUrls } from "../cluster-addresses.ts";
import type { ClusterIdentity } from "../cluster-file.ts";
import type { RealNodes } from "../machines/real-nodes.ts";

export type ProfileInput = {
  readonly identity: ClusterIdentity;
  readonly layout: Layout;
  /** Undefined: the cluster runs without NATS. */
  readonly natsServer: { readonly binary: string; readonly configFile: (index: number) => string } | undefined;
  /** The one that is installed, if any. */
  readonly metricsDatabase?: MetricsDatabase | undefined;
  readonly otlpEndpoint: string | undefined;
  /** Undefined: nodes are simulated. */
  readonly realNodes: RealNodes | undefined;
};

export const loopback = "127.0.0.1";

export function onLoopback(home: ProfileInput, name: string, healthPort: number): Instance {
  return { home, name, health: { host: loopback, port: healthPort } };
}

export function eventLogAccess(input: ProfileInput, user: NatsUserClass): EventLogAccess | undefined {
  const { identity, layout, natsServer } = input;
  if (natsServer === undefined || identity.options.natsServers === 0) return undefined;
  return {
    servers: natsUrls(identity.options),
    caFile: layout.pki("nats-ca.crt"),
    seedFile: layout.pki(`nats-${user}.seed`),
  };
}

export function kubeconfigOf({ layout }: ProfileInput, user: string): string {
  return layout.run(`${user}.kubeconfig`);
}

/** `make(1)` … `make(count)`. */
export function numbered<T>(count: number, make: (index: number) => T): T[] {
  return Array.from({ length: count }, (_, i) => make(i + 1));
}
