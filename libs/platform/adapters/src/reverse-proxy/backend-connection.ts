// The options of a connection to a backend, whichever protocol it speaks.
import { lookup } from "node:dns";
import { isIP, type LookupFunction } from "node:net";
import type { RelayTarget } from "@keelson/ports";
import { splitAddress } from "../node/health-server.ts";

export type BackendConnection = {
  readonly host: string;
  readonly port: number;
  readonly lookup: LookupFunction;
  /** For TLS. Pods have no certificates for their addresses, so ingress-nginx does not verify them either. */
  readonly rejectUnauthorized: false;
  readonly servername: string;
};

export function connectionTo({ address, mayResolveTo = () => false }: RelayTarget): BackendConnection {
  const [host, port] = splitAddress(address);
  const servername = isIP(host) === 0 ? host : "";
  return { host, port, lookup: filteredLookup(mayResolveTo), rejectUnauthorized: false, servername };
}

/** The addresses that are checked are the ones that are connected to, so a name cannot change in between. */
function filteredLookup(isAllowed: (address: string) => boolean): LookupFunction {
  return (name, options, done) =>
    lookup(name, { ...options, all: true }, (error, found) => {
      if (error !== null) return done(error, []);
      const allowed = found.filter(({ address }) => isAllowed(address));
      const [first] = allowed;
      if (first === undefined) done(new Error(`${name} has no address that is allowed`), []);
      else if (options.all === true) done(null, allowed);
      else done(null, first.address, first.family);
    });
}
