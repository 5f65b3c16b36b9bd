// The mount options of a PersistentVolume.
import type { PersistentVolume } from "@keelson/api";

const annotation = "volume.beta.kubernetes.io/mount-options";

/** As upstream, the deprecated annotation replaces the field. */
export function mountOptionsOf({ metadata, spec }: PersistentVolume): readonly string[] {
  const listed = metadata.annotations?.[annotation]?.split(",") ?? spec?.mountOptions ?? [];
  return listed.map((option) => option.trim()).filter((option) => option !== "");
}

/** The flags that restrict a bind mount. Other options belong to a file system, and the kernel ignores them there. */
export function bindFlagsOf(volume: PersistentVolume): readonly string[] {
  const options = mountOptionsOf(volume).flatMap((option) => option.split(","));
  return ["ro", "nosuid", "nodev", "noexec", "nosymfollow"].filter((flag) => options.includes(flag));
}
