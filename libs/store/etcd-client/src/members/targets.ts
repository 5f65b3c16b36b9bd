// Resolves the configured endpoints (addresses, URLs, names with several addresses, domains with SRV records) to
// targets that can be dialled.
import { AppError, ipFamily, messageOf } from "@keelson/base";
import type { Names, ServiceRecord, TlsMaterial } from "@keelson/ports";

export type Target = {
  /** `host:port`, or `unix:/path`. */
  readonly address: string;
  readonly isSecure: boolean;
  /** The TLS server name, when it differs from the dialled host. */
  readonly serverName: string | undefined;
};

export type TargetsOptions = {
  /**
   * `host:port`, `http(s)://host:port`, `unix:/path`, or `srv://domain` and `srv://domain/name` for the records that
   * etcdctl's `--discovery-srv` and `--discovery-srv-name` read.
   */
  readonly endpoints: readonly string[];
  readonly tls: Partial<TlsMaterial> | undefined;
  readonly names: Names;
};

const defaultPort = 2379;

/**
 * The targets, without duplicates. Rejects with AppError `net.unknown-name` when a domain has no records, and with
 * `store.bad-endpoint` for a malformed endpoint.
 */
export async function resolveTargets({ endpoints, tls, names }: TargetsOptions): Promise<readonly Target[]> {
  const all = await Promise.all(
    endpoints.map(async (endpoint) => {
      const domain = /^srv:\/\/([^/]+)\/?([^/]*)$/.exec(endpoint);
      const urls = domain === null ? [endpoint] : await recordedUrls({ names, tls }, domain[1] ?? "", domain[2] ?? "");
      return (await Promise.all(urls.map((url) => targetsOf(url, tls !== undefined, names)))).flat();
    }),
  );
  return [...new Map(all.flat().map((target) => [target.address, target])).values()];
}

/** Records without TLS are used only when there are none with TLS, and never by a client that was given TLS settings. */
async function recordedUrls(
  { names, tls }: Pick<TargetsOptions, "names" | "tls">,
  domain: string,
  name: string,
): Promise<string[]> {
  const suffix = name === "" ? "" : `-${name}`;
  const problems: string[] = [];
  const secure = ["etcd-client-ssl", "https"];
  for (const [service, scheme] of tls === undefined ? [secure, ["etcd-client", "http"]] : [secure]) {
    try {
      const records = await names.services(`_${service}${suffix}._tcp.${domain}`);
      return records.map((record) => `${scheme}://${authorityOf(record)}`);
    } catch (error) {
      problems.push(messageOf(error));
    }
  }
  throw new AppError("net.unknown-name", `no endpoints of a store: ${problems.join("; ")}`, { retryable: true });
}

function authorityOf({ host, port }: Pick<ServiceRecord, "host" | "port">): string {
  return `${host.includes(":") ? `[${host}]` : host}:${port}`;
}

async function targetsOf(endpoint: string, isSecureByDefault: boolean, names: Names): Promise<readonly Target[]> {
  if (/^unixs?:/.test(endpoint))
    return [
      { address: endpoint.replace(/^unixs?/, "unix"), isSecure: endpoint.startsWith("unixs"), serverName: undefined },
    ];
  const parts = /^(?:(https?):\/\/)?(\[[0-9a-fA-F:.]+\]|[^:/?#[\]]+)(?::(\d{1,5}))?\/?$/.exec(endpoint);
  if (parts === null)
    throw new AppError("store.bad-endpoint", `"${endpoint}" is not host:port, a URL of a store, or srv://domain`);
  const [, scheme, host = "", port = defaultPort] = parts;
  const isSecure = scheme === undefined ? isSecureByDefault : scheme === "https";
  const whole: Target = { address: `${host}:${port}`, isSecure, serverName: undefined };
  if (host.startsWith("[") || ipFamily(host) !== undefined || host === "localhost") return [whole];
  const addresses = await addressesOf(host, names);
  // A name with a single address is resolved again for each connection.
  if (addresses.length < 2) return [whole];
  return addresses.map((address) => ({
    address: authorityOf({ host: address, port: Number(port) }),
    isSecure,
    serverName: host,
  }));
}

/** Empty when the name does not resolve. Dialling it then reports the error. */
async function addressesOf(host: string, names: Names): Promise<readonly string[]> {
  try {
    return await names.addresses(host);
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return [];
  }
}
