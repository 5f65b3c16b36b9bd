// `--peer-addresses-file`: the members' current addresses, for when the membership still has their old ones. The format
// is that of /etc/hosts: an address, then member names. The file may be missing, and is reloaded when it changes.
import { AppError, ipFamily } from "@keelson/base";
import type { Logger, Scope } from "@keelson/ports";
import type { PeerAddress } from "@keelson/replication";
import { peerAddressesReloadMs } from "./limits.ts";
import type { ClusterEntry } from "./urls.ts";

export type PeerAddressList = {
  /** By name of the member, in the order of the file. */
  readonly addresses: ReadonlyMap<string, readonly string[]>;
  /** One for each invalid line. */
  readonly problems: readonly string[];
};

export function parsePeerAddresses(text: string): PeerAddressList {
  const addresses = new Map<string, string[]>();
  const problems: string[] = [];
  for (const [index, line] of text.split(/\r\n|\n|\r/).entries()) {
    // `trim` also removes a byte order mark.
    const [address = "", ...names] = line.replace(/#.*$/, "").trim().split(/\s+/);
    if (address === "") continue;
    if (ipFamily(address) === undefined || names.length === 0) {
      problems.push(`line ${index + 1} is not of the form ADDRESS NAME`);
      continue;
    }
    for (const name of names) {
      const known = addresses.get(name) ?? [];
      if (!known.includes(address)) addresses.set(name, [...known, address]);
    }
  }
  return { addresses, problems };
}

/** The URL with another host; URLs of sockets stay as they are. */
export function urlAt(url: string, address: string): string {
  const host = ipFamily(address) === 6 ? `[${address}]` : address;
  return url.replace(/^(https?:\/\/)(?:\[[^\]]*\]|[^:/[\]]+)/, (_host, scheme: string) => `${scheme}${host}`);
}

export type PeerAddressesOptions = {
  /** Undefined: use only the URLs in the membership. */
  readonly path: string | undefined;
  /** Throws AppError when there is no such file. */
  readonly readFile: (path: string) => string;
  /** Supplies the names of members that have not published one yet. */
  readonly initialCluster: readonly ClusterEntry[];
  readonly logger: Logger;
};

export class PeerAddresses {
  readonly #options: PeerAddressesOptions;
  /** The file's contents as last read. A missing file is empty. */
  #text: string | undefined;
  #addresses: PeerAddressList["addresses"] = new Map();

  constructor(options: PeerAddressesOptions) {
    this.#options = options;
    if (options.path !== undefined) this.#load(options.path);
  }

  /** The URLs to dial: the file's addresses first, then the member's own URLs, since the file may be outdated too. */
  urlsOf({ name = "", urls }: Pick<PeerAddress, "name" | "urls">): readonly string[] {
    const addresses = this.#addresses.get(name === "" ? this.#nameAt(urls) : name) ?? [];
    return [...new Set([...addresses.flatMap((address) => urls.map((url) => urlAt(url, address))), ...urls])];
  }

  /** The same for one URL of `--initial-cluster`. */
  urlOf(url: string): string {
    return this.urlsOf({ urls: [url] })[0] ?? url;
  }

  /** Reads the file again whenever it has changed, until the scope stops. */
  watch(scope: Scope): void {
    const { path } = this.#options;
    if (path === undefined) return;
    scope.run("peer-addresses", async () => {
      while (!scope.stopped) {
        this.#load(path);
        await scope.sleep(peerAddressesReloadMs);
      }
    });
  }

  #load(path: string): void {
    const { readFile, logger } = this.#options;
    const text = textOrEmpty(() => readFile(path));
    if (text === this.#text) return;
    const { addresses, problems } = parsePeerAddresses(text);
    this.#text = text;
    this.#addresses = addresses;
    for (const problem of problems)
      logger.log("warn", "skipped an invalid line of the peer addresses file", { path, problem });
    logger.log("info", "loaded the peer addresses file", { path, members: Object.fromEntries(addresses) });
  }

  #nameAt(urls: readonly string[]): string {
    return this.#options.initialCluster.find(({ peerUrls }) => peerUrls.some((url) => urls.includes(url)))?.name ?? "";
  }
}

function textOrEmpty(read: () => string): string {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return "";
  }
}
