// An ext4 file system on a loop device that can lose power: whatever was not synced at that moment never reaches the disk.
import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, renameSync } from "node:fs";

export type LoopDisk = {
  /** Writes the page cache to the disk. */
  readonly sync: () => void;
  /** Stops all writes to the disk at once, without flushing the page cache or the journal. */
  readonly cutPower: () => void;
  /** Mounts what is on the disk, which replays the journal. */
  readonly restorePower: () => void;
  readonly unmount: () => void;
};

/** The ioctl EXT4_IOC_SHUTDOWN with EXT4_GOING_FLAGS_NOLOGFLUSH, which the kernel's own crash tests use. Node has no ioctl. */
const shutDown = `open(my $root, "<", $ARGV[0]) or die $!; my $flags = pack("L", 2); ioctl($root, 0x8004587d, $flags) or die $!`;

export function mountLoopDisk(image: string, mountPoint: string): LoopDisk {
  const mount = (): void => run("mount", "-o", "loop", image, mountPoint);
  mkdirSync(mountPoint, { recursive: true });
  run("mkfs.ext4", "-q", image, "2G");
  mount();
  return {
    sync: () => run("sync", "--file-system", mountPoint),
    cutPower: () => run("perl", "-e", shutDown, mountPoint),
    restorePower: () => {
      // A copy gets a new loop device, so nothing is shared with the old file system, which another mount namespace may still hold.
      run("cp", "--sparse=always", image, `${image}.copy`);
      run("umount", "--lazy", mountPoint);
      renameSync(`${image}.copy`, image);
      mount();
    },
    unmount: () => void spawnSync("umount", ["--lazy", mountPoint]),
  };
}

function run(command: string, ...args: string[]): void {
  execFileSync(command, args, { stdio: "pipe" });
}
