// Builds the disk of a Debian 13 server, once. It has the packages that Keelson's package recommends, because guests have no
// way out.
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { nodePrograms } from "@keelson/components";
import { mustRun } from "./command.ts";
import { guestLinks, hostAddress } from "./network.ts";

export type BaseDisk = {
  readonly image: string;
  readonly kernel: string;
  readonly initrd: string;
  readonly key: string;
};

const suite = "trixie";
const diskSize = "8G";
const serverPackages = `linux-image-amd64 systemd-sysv systemd-resolved dbus udev apparmor ufw nftables openssh-server
  ca-certificates curl iproute2 procps adduser libatomic1 nats-server nfs-common nfs-kernel-server`.split(/\s+/);
const packages = [...serverPackages, ...Object.values(nodePrograms)].join(" ");

/** A changed recipe, which is this file, makes a new disk. */
export async function ensureBaseDisk(cache: string): Promise<BaseDisk> {
  const recipe = createHash("sha256")
    .update(readFileSync(import.meta.filename))
    .update(packages);
  const folder = join(cache, `${suite}-${recipe.digest("hex").slice(0, 12)}`);
  if (!existsSync(folder)) {
    const unfinished = `${folder}.part`;
    rmSync(unfinished, { recursive: true, force: true });
    await build(unfinished);
    renameSync(unfinished, folder);
  }
  const at = (name: string): string => join(folder, name);
  return { image: at("disk"), kernel: at("kernel"), initrd: at("initrd"), key: at("key") };
}

async function build(folder: string): Promise<void> {
  const root = join(folder, "root");
  const write = (path: string, text: string, mode = 0o644): void => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text, { mode });
  };
  mkdirSync(root, { recursive: true });
  await mustRun("debootstrap", ["--variant=minbase", suite, root]);

  write("usr/sbin/policy-rc.d", "#!/bin/sh\nexit 101\n", 0o755); // no service starts on the host
  // Everything is downloaded first, because systemd-resolved replaces resolv.conf.
  await inChroot(
    root,
    `apt-get install --yes --no-install-recommends --download-only ${packages}
     apt-get install --yes --no-install-recommends ${packages}
     apt-get clean
     rm -r /var/lib/apt/lists/* /etc/apt/sources.list
     systemctl enable systemd-networkd nftables
     systemctl disable nfs-server nfs-blkmap rpcbind.service rpcbind.socket
     rm /usr/sbin/policy-rc.d /etc/hostname`,
  );

  write("etc/fstab", "/dev/vda / ext4 defaults 0 1\n");
  write("etc/hosts", `127.0.0.1 localhost\n127.0.1.1 ${Object.keys(guestLinks).join(" ")}\n`);
  for (const [name, { address, mac }] of Object.entries(guestLinks)) {
    const network = `[Match]\nPermanentMACAddress=${mac}\n[Network]\nAddress=${address}/24\nGateway=${hostAddress}\n`;
    write(`etc/systemd/network/${name}.network`, network);
  }
  await mustRun("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-C", "test", "-f", join(folder, "key")]);
  write("root/.ssh/authorized_keys", readFileSync(join(folder, "key.pub"), "utf8"), 0o600);

  await mustRun("cp", ["--dereference", join(root, "vmlinuz"), join(folder, "kernel")]);
  await mustRun("cp", ["--dereference", join(root, "initrd.img"), join(folder, "initrd")]);
  await mustRun("mkfs.ext4", ["-q", "-d", root, join(folder, "disk"), diskSize]);
  await mustRun("rm", ["-rf", "--one-file-system", root]);
}

function inChroot(root: string, script: string): Promise<string> {
  const namespaces = ["--mount", "--pid", "--fork", `--mount-proc=${root}/proc`];
  const environment = ["env", "DEBIAN_FRONTEND=noninteractive", "LC_ALL=C"];
  return mustRun("unshare", [...namespaces, "chroot", root, ...environment, "sh", "-ec", script]);
}
