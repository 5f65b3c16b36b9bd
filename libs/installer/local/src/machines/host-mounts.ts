// Decides which of the host's files a node sees: the system and the programs, of which it changes only its own copy; the
// cluster's files that its processes read; and the paths that the user has shared.
import { existsSync, lstatSync, mkdirSync, readdirSync, readFileSync, realpathSync, statSync } from "node:fs";
import { basename, dirname, isAbsolute, join, resolve } from "node:path";
import { stderrIsJournal } from "@keelson/adapters/node";
import { AppError } from "@keelson/base";
import { nodePrograms, sharedCniFolder } from "@keelson/components";
import { findProgram, type Layout } from "@keelson/supervisor";
import type { ClusterOptions } from "../options.ts";
import { packageRoot } from "../package-root.ts";
import type { NodeMachine } from "./node-machine.ts";

export type HostMount = {
  /**
   * `system` and `overlay`: the node reads the host's files, and writes to its own disk. `shared`: writes reach the
   * source. `link`: a symbolic link to the source's path on the node.
   */
  readonly kind: "system" | "overlay" | "read-only" | "shared" | "link";
  readonly source: string;
  readonly target: string;
};

const systemFolders = ["/usr", "/bin", "/sbin", "/lib", "/lib32", "/lib64", "/etc", "/opt"];
const kernelFolders = ["/dev", "/proc", "/sys"];

/** The node's configuration. The host writes it into the node's directory, and it hides the host's own. */
const configFolders = ["/etc/cni/net.d", "/etc/containerd", "/etc/kubernetes"];

/** A node cannot share these with the host or with another node. */
const ownPaths = [
  ...configFolders,
  "/run/containerd",
  "/run/netns",
  "/run/host",
  "/var/lib/cni",
  "/var/lib/containerd",
  "/var/lib/keelson",
  "/var/lib/kubelet",
  "/var/log/containers",
  "/var/log/pods",
];

/** On the node's disk: what the node has in place of the data directory, with its keys and the store's files. */
const dataDirCover = ".overlays/data-directory";

/** Mounts of containers, snaps and the kernel, which hold nobody's data. */
const transientTypes = /^(overlay|nsfs|tmpfs|squashfs|autofs|proc|sysfs|rpc_pipefs|fuse\..*)$/;

/** Throws AppError `cli.usage` unless nodes can share each path. */
export function checkSharedPaths(paths: readonly string[]): void {
  for (const path of paths) {
    if (!existsSync(path))
      throw new AppError("cli.usage", `the shared path ${path} does not exist; create it, or use --unshare-path`);
    const own = ownPaths.find((one) => isWithin(one, realpathSync(path)));
    if (own !== undefined) throw new AppError("cli.usage", `${path} cannot be shared: each node has its own ${own}`);
  }
}

/** In the order in which they are mounted. It creates the folders of the node and the cluster that are among them. */
export function hostMountsOf(machine: NodeMachine, options: ClusterOptions, layout: Layout): readonly HostMount[] {
  const system = systemFolders.filter((path) => existsSync(path));
  const ofCluster = [dirname(layout.processesFile), dirname(layout.supervisorLog), layout.data("images")];
  const ofNode = [...configFolders, ...(machine.hasNetworkAddOn === true ? [sharedCniFolder] : [])];
  for (const folder of ofCluster) mkdirSync(folder, { recursive: true, mode: 0o700 });
  for (const folder of ofNode) mkdirSync(join(machine.dataDirectory, folder), { recursive: true });
  const named = pathsOfSettings(options);
  const shared = [...(options.sharedPaths ?? []), ...named.filter(isDirectory)];
  const readOnly = [...ofCluster, ...named.filter((path) => !isDirectory(path)), ...caLocations()];
  const copied = [...programFolders(), ...(options.showsHostFiles === true ? otherHostFolders(machine) : [])];
  const real = (paths: readonly string[]): readonly string[] => [...new Set(paths.map((path) => realpathSync(path)))];
  const unshared = (paths: readonly string[]): readonly string[] =>
    real(paths).filter((path) => !real(shared).some((folder) => isWithin(path, folder)));
  const atOwnPath = (kind: HostMount["kind"]) => (path: string) => ({ kind, source: path, target: path });
  const fromDisk = (source: string, target: string): HostMount => ({
    kind: "shared",
    source: realpathSync(join(machine.dataDirectory, source)),
    target,
  });
  // The default data directory of a checkout would be visible with the programs.
  const dataDir = realpathSync(layout.dataDir);
  const hidesDataDir =
    unshared([dataDir]).length > 0 &&
    real([...system, ...copied]).some((folder) => isWithin(dataDir, folder)) &&
    !real(copied).some((folder) => isWithin(folder, dataDir));
  mkdirSync(join(machine.dataDirectory, dataDirCover), { recursive: true });
  const mounts = [
    ...(hidesDataDir ? [fromDisk(dataDirCover, dataDir)] : []),
    ...furtherLayers(real(system), unshared(copied)).map((path) =>
      atOwnPath(isDirectory(path) ? "overlay" : "read-only")(path),
    ),
    ...unshared(readOnly).map(atOwnPath("read-only")),
    ...real(shared).map(atOwnPath("shared")),
    ...ofNode.map((folder) => fromDisk(folder, folder)),
    fromDisk("resolv.conf", "/etc/resolv.conf"),
    ...journal(),
  ];
  const links = [...new Set([...copied, ...readOnly, ...shared])]
    .map((path): HostMount => ({ kind: "link", source: realpathSync(path), target: path }))
    .filter(({ source, target }) => source !== target);
  return [
    ...system.map(atOwnPath("system")),
    ...mounts.toSorted((a, b) => a.target.length - b.target.length),
    ...links,
  ];
}

/** Of Keelson, and of the programs that run on a node. A program's libraries may be beside its folder. */
function programFolders(): readonly string[] {
  const names = [...Object.keys(nodePrograms).filter((name) => !isAbsolute(name)), "crictl"];
  const programs = [process.execPath, process.env["SHELL"] ?? "", ...names.map((name) => findProgram(name) ?? "")]
    .filter((path) => isAbsolute(path) && existsSync(path))
    .flatMap((path) => [dirname(path), dirname(realpathSync(path))]);
  const libraries = programs.filter((folder) => basename(folder) === "bin").map((folder) => join(folder, "../lib"));
  return [packageRoot, ...programs, ...libraries].filter((folder) => folder !== "/" && existsSync(folder));
}

/** The host's files and folders that the flags of a node's processes name. */
function pathsOfSettings({ extraArgs = {} }: ClusterOptions): readonly string[] {
  const isOfNode = (path: string): boolean =>
    [...kernelFolders, "/etc/resolv.conf"].some((one) => isWithin(path, one)) ||
    ownPaths.some((one) => isWithin(one, path) || isWithin(path, one));
  return ["kubelet", "kube-proxy", "pod-network", "runtime"]
    .flatMap((name) => Object.entries(extraArgs[name] ?? {}))
    .filter(([flag, value]) => !flag.includes("cgroup") && isAbsolute(value) && existsSync(value))
    .map(([, value]) => resolve(value))
    .filter((path) => !isOfNode(realpathSync(path)));
}

/** The CAs that the environment adds, for registries and proxies. */
function caLocations(): readonly string[] {
  return ["SSL_CERT_FILE", "SSL_CERT_DIR", "NODE_EXTRA_CA_CERTS"]
    .map((name) => process.env[name] ?? "")
    .filter((path) => isAbsolute(path) && existsSync(path))
    .filter((path) => !systemFolders.some((folder) => isWithin(realpathSync(path), folder)));
}

/** Under systemd, the kubelet reads the components' logs from it. It is kept out of /var/log, which `/logs/` serves. */
function journal(): readonly HostMount[] {
  const source = ["/var/log/journal", "/run/log/journal"].find(hasEntries);
  if (source === undefined || !stderrIsJournal(process.env)) return [];
  return [{ kind: "read-only", source: realpathSync(source), target: "/run/log/journal" }];
}

/** All where a `hostPath` volume of an earlier release may have its data, unless the node has files of its own there. */
function otherHostFolders({ dataDirectory }: NodeMachine): readonly string[] {
  const skipped = [...systemFolders, ...kernelFolders, ...ownPaths, "/run", "/var", "/var/lib", "/var/log"];
  return ["/", "/var", "/var/lib"]
    .flatMap((parent) => readdirSync(parent).map((name) => join(parent, name)))
    .filter((path) => !skipped.includes(path) && lstatSync(path, { throwIfNoEntry: false })?.isDirectory() === true)
    .filter((path) => !hasEntries(join(dataDirectory, path)));
}

/** What has to be mounted beside `mounted` to show all of them and of `wanted`: an overlay ends where its file system does. */
function furtherLayers(mounted: readonly string[], wanted: readonly string[]): readonly string[] {
  const below = mountPoints().filter((path) => [...mounted, ...wanted].some((folder) => isWithin(path, folder)));
  const layers = [...mounted];
  for (const path of [...wanted, ...below].toSorted((a, b) => a.length - b.length)) {
    const isShown = layers.some((layer) => isWithin(path, layer) && statSync(layer).dev === statSync(path).dev);
    const isShownFromElsewhere = isShown && below.includes(path) && !layers.includes(path);
    if (!isShown || isShownFromElsewhere) layers.push(path);
  }
  return layers.slice(mounted.length);
}

function mountPoints(): readonly string[] {
  return readFileSync("/proc/self/mounts", "utf8")
    .split("\n")
    .map((line) => line.split(" "))
    .filter(([, , type = ""]) => !transientTypes.test(type))
    .map(([, path = ""]) => path.replace(/\\([0-7]{3})/g, (_, code: string) => String.fromCharCode(parseInt(code, 8))))
    .filter((path) => path !== "/etc/resolv.conf" && !ownPaths.some((own) => isWithin(path, own)) && existsSync(path));
}

function isWithin(path: string, folder: string): boolean {
  return folder === "/" || path === folder || path.startsWith(`${folder}/`);
}

function isDirectory(path: string): boolean {
  return statSync(path).isDirectory();
}

function hasEntries(folder: string): boolean {
  return existsSync(folder) && readdirSync(folder).length > 0;
}
