// Gives a node its own root file system: its directory in the data directory, with some of the host's files mounted into
// it. Nothing else of the host is visible, so what a `hostPath` pod writes stays on the node.
import { mkdirSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { HostMount } from "./host-mounts.ts";
import type { NodeMachine } from "./node-machine.ts";

/**
 * Runs in the node's new mount namespace. $1: the node's directory, $2: an empty one, $3: the directory of containerd's
 * socket; then a kind, a source, a target and a layer's name for each mount.
 *
 * The system's directories are mounted first, because they have the programs. All others are mounted after the change of
 * root, where a symbolic link on the node's disk cannot lead to the host. An overlay falls back to a read-only mount,
 * because Linux refuses some file systems as a layer. Its paths are relative, because its options cannot hold every name.
 */
const setupScript = `
set -e
PATH=$PATH:/usr/sbin:/sbin
disk=$1 root=$2 sockets=$3 host=
shift 3
place() {
  if [ -d "$1" ]; then mkdir -p "$2"; elif [ ! -e "$2" ]; then mkdir -p "\${2%/*}/" && touch "$2"; fi
}
read_only() { place "$1" "$2"; mount --bind -o ro "$1" "$2"; }
overlay() {
  place "$1" "$2"
  mkdir -p "$root/.overlays/$3/upper" "$root/.overlays/$3/work"
  cd "$root/.overlays/$3"
  chown --reference="$1" upper
  chmod --reference="$1" upper
  ln -sfT "$1" lower
  mount -t overlay -o lowerdir=lower,upperdir=upper,workdir=work,index=off keelson "$2" || read_only "$1" "$2"
  rm lower
  cd /
}
mount --bind "$disk" "$root"
while [ "$1" = system ]; do
  if [ -L "$2" ]; then ln -sfT "$(readlink "$2")" "$root$3"; else overlay "$2" "$root$3" "$4"; fi
  shift 4
done
cd "$root"
mkdir -p dev proc sys run home mnt root var/lib var/log
mkdir -p -m 1777 tmp var/tmp
ln -sfT /run var/run
for kernel in dev proc sys; do mount --rbind "/$kernel" "$kernel"; done
[ ! -d dev/shm ] || mount -t tmpfs keelson dev/shm
mount -t tmpfs -o mode=755 keelson run
mkdir run/containerd run/lock run/netns run/host
mount --bind "$sockets" run/containerd
pivot_root . run/host
cd /
root= host=/run/host
[ ! -L /etc/resolv.conf ] || rm /etc/resolv.conf
while [ $# -gt 0 ]; do
  case $1 in
    overlay) overlay "$host$2" "$3" "$4" ;;
    read-only) read_only "$host$2" "$3" ;;
    shared) place "$host$2" "$3"; mount --rbind "$host$2" "$3" ;;
    link)
      parent=$(realpath -m "\${3%/*}/")
      [ "$3" -ef "$2" ] || { mkdir -p "$parent" && rmdir "$3" 2>/dev/null; ln -sfT "$2" "$parent/\${3##*/}"; } ;;
  esac
  shift 4
done
umount --lazy $host
rmdir $host
for folder in "$TMPDIR" "$XDG_RUNTIME_DIR"; do [ -z "$folder" ] || mkdir -p "$folder"; done
mount --make-rshared /
`;

/** Prepares the node's directory, and returns the command that makes it the root of a new mount namespace. */
export function ownRootCommand(machine: NodeMachine, mounts: readonly HostMount[]): readonly string[] {
  const { dataDirectory, runDirectory } = machine;
  const mountPoint = join(runDirectory, "root");
  mkdirSync(mountPoint, { recursive: true });
  const words = mounts.flatMap(({ kind, source, target }) => [kind, source, target, encodeURIComponent(target)]);
  return ["sh", "-c", setupScript, "sh", dataDirectory, mountPoint, join(runDirectory, "containerd"), ...words];
}

/** Deletes all that was written on a node that is off. Its configuration stays, so that it can be started again. */
export function eraseDisk({ dataDirectory }: NodeMachine): void {
  for (const name of readdirSync(dataDirectory))
    if (name !== "etc" && name !== "opt") rmSync(join(dataDirectory, name), { recursive: true, force: true });
}
