// The addresses of this node's pod sandboxes, from the results that the container runtime caches for each CNI call. A
// result is written before the pod's first container starts, and does not depend on the API server.
import { ipFamily } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { Disk } from "@keelson/ports";
import { cniNetworkName } from "../cni-config.ts";
import { readFile } from "./whole-file.ts";

/** A dual-stack sandbox is listed once for each family. */
export type Sandbox = {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  readonly address: string;
  /** Only if the pod has host ports. */
  readonly portmap?: PortmapCall;
};

/** What the runtime passed to the `portmap` plug-in, and the node's end of the pod's veth pair. */
export type PortmapCall = {
  readonly containerId: string;
  readonly ifName: string;
  readonly netns: string;
  readonly hostInterface: string;
  readonly portMappings: readonly unknown[];
  readonly prevResult: unknown;
};

export class Sandboxes {
  readonly #disk: Disk;
  readonly #directory: string;
  /** By file name. A file belongs to one sandbox and does not change. */
  readonly #byFile = new Map<string, readonly Sandbox[]>();

  /** The cache is the directory `results` beside `cniDataDir`, as in `/var/lib/cni`. */
  constructor(disk: Disk, cniDataDir: string) {
    this.#disk = disk;
    this.#directory = cniDataDir.replace(/[^/]+\/*$/, "results");
  }

  list(): readonly Sandbox[] {
    return [...this.#byFile.values()].flat();
  }

  /** True if a sandbox was added or removed. */
  async refresh(): Promise<boolean> {
    const listed = await unlessUnreadable(this.#disk.list(this.#directory));
    const files = new Set(listed?.filter((file) => file.startsWith(`${cniNetworkName}-`)));
    let isChanged = false;
    for (const file of this.#byFile.keys()) if (!files.has(file)) isChanged = this.#byFile.delete(file);
    for (const file of files) {
      if (this.#byFile.has(file)) continue;
      const sandbox = parseResult((await unlessUnreadable(readFile(this.#disk, `${this.#directory}/${file}`))) ?? "");
      if (sandbox === undefined) continue;
      this.#byFile.set(file, sandbox);
      isChanged = true;
    }
    return isChanged;
  }
}

/** Without the cache, addresses are still learned from the API. */
async function unlessUnreadable<T>(reading: Promise<T>): Promise<T | undefined> {
  try {
    return await reading;
  } catch (error) {
    if (error instanceof AppError) return undefined;
    throw error;
  }
}

/** The fields of libcni's `cniCacheV1` that are used. */
type CachedResult = {
  readonly cniArgs: readonly (readonly [string, string])[];
  readonly containerId: string;
  readonly ifName: string;
  readonly capabilityArgs?: { readonly portMappings?: readonly unknown[] | null };
  readonly result: {
    readonly ips: readonly { readonly address: string }[];
    readonly interfaces?: readonly { readonly name: string; readonly sandbox?: string }[];
  };
};

/** Undefined for a file that is still being written or has another format. */
function parseResult(text: string): readonly Sandbox[] | undefined {
  try {
    const cached = JSON.parse(text) as CachedResult;
    const { cniArgs, result } = cached;
    const args = new Map(cniArgs);
    const [namespace, name, uid = ""] = ["NAMESPACE", "NAME", "UID"].map((key) => args.get(`K8S_POD_${key}`));
    const addresses = result.ips.map((ip) => ip.address.split("/")[0] ?? "").filter((ip) => ipFamily(ip) !== undefined);
    if (namespace === undefined || name === undefined || addresses.length === 0) return undefined;
    const portmap = portmapCallOf(cached);
    return addresses.map((address) => ({ namespace, name, uid, address, ...(portmap && { portmap }) }));
  } catch {
    return undefined;
  }
}

function portmapCallOf({ containerId, ifName, capabilityArgs, result }: CachedResult): PortmapCall | undefined {
  const portMappings = capabilityArgs?.portMappings ?? [];
  const netns = result.interfaces?.find(({ sandbox }) => sandbox !== undefined)?.sandbox;
  const hostInterface = result.interfaces?.find(({ sandbox }) => sandbox === undefined)?.name;
  if (portMappings.length === 0 || netns === undefined || hostInterface === undefined) return undefined;
  return { containerId, ifName, netns, hostInterface, portMappings, prevResult: result };
}
