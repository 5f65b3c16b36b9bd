// The configuration of a node's containerd. Version 2 of the format: containerd 1.x reads it, 2.x translates it.
import { defaultRegistrySection } from "./registry-section.ts";
import { quoted } from "./toml.ts";

export type ContainerdOptions = {
  readonly sandboxImage: string;
  readonly cniFolder: string;
  readonly runc: string;
  /** True where the host does not allow lowering a process's OOM score. */
  readonly restrictOomScore: boolean;
  /** Default: containerd's own defaults. */
  readonly folders?: { readonly root: string; readonly state: string; readonly socket: string };
};

const defaultFolders = {
  root: "/var/lib/containerd",
  state: "/run/containerd",
  socket: "/run/containerd/containerd.sock",
} as const;

export function containerdConfig(options: ContainerdOptions): string {
  const { sandboxImage, cniFolder, runc, restrictOomScore, folders = defaultFolders } = options;
  const cri = `plugins."io.containerd.grpc.v1.cri"`;
  return `version = 2
root = ${quoted(folders.root)}
state = ${quoted(folders.state)}
disabled_plugins = ["io.containerd.snapshotter.v1.btrfs", "io.containerd.snapshotter.v1.zfs", "io.containerd.snapshotter.v1.devmapper", "io.containerd.snapshotter.v1.aufs", "io.containerd.tracing.processor.v1.otlp", "io.containerd.internal.v1.tracing"]

[grpc]
  address = ${quoted(folders.socket)}

[${cri}]
  sandbox_image = ${quoted(sandboxImage)}
  restrict_oom_score_adj = ${restrictOomScore}
  stream_server_address = "127.0.0.1"
  stream_server_port = "0"
  enable_cdi = true
  max_container_log_line_size = 16384
  [${cri}.cni]
    bin_dir = ${quoted(cniFolder)}
    conf_dir = "/etc/cni/net.d"
  [${cri}.containerd]
    snapshotter = "overlayfs"
    default_runtime_name = "runc"
    [${cri}.containerd.runtimes.runc]
      runtime_type = "io.containerd.runc.v2"
      [${cri}.containerd.runtimes.runc.options]
        BinaryName = ${quoted(runc)}
        SystemdCgroup = false
${defaultRegistrySection}`;
}

/** Sends every pull to one registry, with no fallback. */
export function mirrorConfig(url: string): string {
  // containerd 1.x cannot read an IPv6 address in a table's header, and `server` alone has the same effect.
  if (url.includes("[")) return `server = ${quoted(url)}\n\n[host]\n`;
  return `server = ${quoted(url)}

[host.${quoted(url)}]
  capabilities = ["pull", "resolve"]
  skip_verify = false
`;
}
