// What every component of a local cluster is given, and how it reaches the event log.
import type { Layout } from "@keelson/supervisor";
import { natsUrls } from "../cluster-addresses.ts";
import type { ClusterIdentity } from "../cluster-file.ts";
import type { RealNodes } from "../machines/real-nodes.ts";

export type ComponentInput = {
  readonly identity: ClusterIdentity;
  readonly layout: Layout;
  /** Undefined: the cluster runs without the event log's servers. */
  readonly natsServer: { readonly binary: string; readonly configFile: (index: number) => string } | undefined;
  readonly otlpEndpoint: string | undefined;
  /** Undefined: nodes are simulated. */
  readonly realNodes: RealNodes | undefined;
};

/** How a service of class `user` reaches the event log; nothing when the cluster runs without it. */
export function eventLogFlags(input: ComponentInput, user: string): Record<string, string> {
  if (input.natsServer === undefined || input.identity.options.natsServers === 0) return {};
  return {
    "event-log-servers": natsUrls(input.identity.options).join(","),
    "event-log-ca-file": input.layout.pki("nats-ca.crt"),
    "event-log-nkey-seed-file": input.layout.pki(`nats-${user}.seed`),
  };
}
