// An RpcClient that balances over all members behind a name with several addresses or a domain with SRV records. IP
// addresses are connected to directly.
import { ipFamily } from "@keelson/base";
import type { Clock, Names, RpcClient } from "@keelson/ports";
import { BalancedChannel } from "./balanced-channel.ts";

export function createNamedClient(
  rpcClient: RpcClient,
  { names, clock }: { readonly names: Names; readonly clock: Clock },
): RpcClient {
  return {
    connect: (address, tls, serverName) => {
      const host = address.replace(/:\d+$/, "").replace(/^\[|\]$/g, "");
      const isDirect = address.startsWith("unix:") || host === "localhost" || ipFamily(host) !== undefined;
      if (isDirect || serverName !== undefined) return rpcClient.connect(address, tls, serverName);
      const scheme = tls === undefined ? "http" : "https";
      const endpoints = [address.startsWith("srv:") ? address : `${scheme}://${address}`];
      return new BalancedChannel({ rpcClient, names, clock, endpoints, tls });
    },
  };
}
