// The URLs of etcd's flags: lists of them, and `--initial-cluster`.
import { parseStoreUrl, type StoreUrl } from "@keelson/replication";

/** Reads a list flag; every malformed entry is one problem. */
export function parseUrls(flag: string, texts: readonly string[], problems: string[]): StoreUrl[] {
  const urls: StoreUrl[] = [];
  for (const text of new Set(texts)) {
    const url = parseStoreUrl(text);
    if (url === undefined) problems.push(`--${flag}: "${text}" is not a URL of the form http://host:port`);
    else urls.push(url);
  }
  return urls;
}

export type Port = { readonly address: string; readonly secure: boolean; readonly plain: boolean };

/** Each address once: as in etcd, http and https URLs may share one. */
export function portsOf(urls: readonly StoreUrl[]): Port[] {
  const ports = new Map<string, Port>();
  for (const { address, secure } of urls) {
    const before = ports.get(address) ?? { address, secure: false, plain: false };
    ports.set(address, { address, secure: before.secure || secure, plain: before.plain || !secure });
  }
  return [...ports.values()];
}

export type ClusterEntry = { readonly name: string; readonly peerUrls: readonly string[] };

/** Reads `name=url,name=url`; a name that comes twice has several peer URLs. */
export function parseInitialCluster(items: readonly string[], problems: string[]): ClusterEntry[] {
  const byName = new Map<string, string[]>();
  const nameByUrl = new Map<string, string>();
  for (const item of items) {
    const equals = item.indexOf("=");
    const [name, url] = [item.slice(0, equals), item.slice(equals + 1)];
    if (equals <= 0 || parseStoreUrl(url) === undefined) {
      problems.push(`--initial-cluster: "${item}" is not of the form name=http://host:port`);
      continue;
    }
    const other = nameByUrl.get(url);
    if (other !== undefined) problems.push(`--initial-cluster: ${url} is given twice (${other}, ${name})`);
    nameByUrl.set(url, name);
    byName.set(name, [...(byName.get(name) ?? []), url]);
  }
  return [...byName].map(([name, peerUrls]) => ({ name, peerUrls }));
}
