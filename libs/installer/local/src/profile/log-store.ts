// The log store of a local cluster: one is enough on one disk.
import { type LogStoreAccess, logStoreSpec } from "@keelson/components";
import type { Layout, ProcessSpec } from "@keelson/supervisor";
import { hasLogStore, ports } from "../layout.ts";
import { loopback, onLoopback, type ProfileInput } from "./input.ts";

export function logStoreConfigFile(layout: Layout): string {
  return layout.run("log-store-1.conf");
}

export function logStores(input: ProfileInput): readonly ProcessSpec[] {
  const [address] = logStoreAccess(input)?.servers ?? [];
  if (input.natsServer === undefined || address === undefined) return [];
  const instance = onLoopback(input, "log-store-1", ports.logStoreMonitor(input.identity.options));
  const configFile = logStoreConfigFile(input.layout);
  return [logStoreSpec(instance, { binary: input.natsServer.binary, configFile, address })];
}

export function logStoreAccess({
  identity: { options },
  layout,
  natsServer,
}: ProfileInput): LogStoreAccess | undefined {
  if (natsServer === undefined || !hasLogStore(options)) return undefined;
  return {
    servers: [`${loopback}:${ports.logStore(options)}`],
    caFile: layout.pki("nats-ca.crt"),
    seedFile: layout.pki("nats-apiserver.seed"),
  };
}
