// The node's DNS settings, from its resolv.conf. If that lists only a loopback stub resolver, which pods cannot reach,
// the stub's upstream servers are used.
import { AppError, text } from "@keelson/base";
import { noDns, parseResolvConf, type DnsSettings } from "@keelson/pods";
import type { FileTree } from "@keelson/ports";

const upstreamResolvConf = "/run/systemd/resolve/resolv.conf";

export async function nodeDns(files: FileTree, path: string): Promise<DnsSettings> {
  const own = await read(files, path);
  const isStub = own.servers.length > 0 && own.servers.every((server) => server.startsWith("127.") || server === "::1");
  const real = isStub ? await read(files, upstreamResolvConf) : noDns;
  return real.servers.length > 0 ? real : own;
}

/** Returns empty settings if the file does not exist. */
async function read(files: FileTree, path: string): Promise<DnsSettings> {
  if (path === "") return noDns;
  try {
    return parseResolvConf(text(await files.read(path, { follow: true })));
  } catch (error) {
    if (error instanceof AppError) return noDns;
    throw error;
  }
}
