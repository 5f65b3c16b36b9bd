// Describes the mount of an `nfs` volume, and builds the arguments of `mount.nfs` for it.
import type { NFSVolumeSource } from "@keelson/api";
import { ipFamily } from "@keelson/base";

/** This is what a node needs to mount an NFS export. */
export type NfsSource = {
  /** The mount point has this name: that of the PersistentVolume, or else that of the pod's volume. */
  readonly name: string;
  /** The export, as `server:/path`. */
  readonly remote: string;
  readonly readOnly: boolean;
  readonly mountOptions: readonly string[];
};

/** Returns the source, which is read-only if either the volume or its use says so. */
export function nfsSource({ server, path, readOnly }: NFSVolumeSource, use: Omit<NfsSource, "remote">): NfsSource {
  const host = ipFamily(server) === 6 ? `[${server}]` : server;
  return { ...use, remote: `${host}:${path}`, readOnly: use.readOnly || readOnly === true };
}

/**
 * Returns the arguments of `mount.nfs`. Of two options that contradict each other, the later one counts. The kubelet repeats
 * a failed mount and reports each failure, so the program is not to retry, least of all as a daemon (`bg`).
 */
export function nfsMountArguments({ remote, readOnly, mountOptions }: NfsSource, target: string): readonly string[] {
  const options = ["retry=0", ...mountOptions, "fg", ...(readOnly ? ["ro"] : [])];
  return [remote, target, "-n", "-o", options.join(",")];
}
