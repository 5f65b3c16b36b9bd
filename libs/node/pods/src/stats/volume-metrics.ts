// The kubelet's `kubelet_volume_stats_*` series: one for each claim, however many pods use it.
import { metricFamily } from "./exposition.ts";
import type { VolumeUsage } from "./usage.ts";

const families = [
  ["capacity_bytes", "capacityBytes", "Size of the volume."],
  ["available_bytes", "availableBytes", "Bytes that are available in the volume."],
  ["used_bytes", "usedBytes", "Bytes that are used in the volume."],
  ["inodes", "inodes", "Number of inodes of the volume."],
  ["inodes_free", "inodesFree", "Inodes that are free in the volume."],
  ["inodes_used", "inodesUsed", "Inodes that are used in the volume."],
] as const;

/** Prometheus text. Inline volumes have no claim, and are left out. */
export function volumeMetrics(volumes: readonly VolumeUsage[]): string {
  const byClaim = new Map(
    volumes.flatMap((volume) => (volume.claim === undefined ? [] : [[volume.claim, volume] as const])),
  );
  const texts = families.map(([suffix, field, help]) => {
    const samples = [...byClaim].map(([claim, volume]) => {
      const [namespace = "", persistentvolumeclaim = ""] = claim.split("/");
      return { labels: { namespace, persistentvolumeclaim }, value: volume[field] };
    });
    return metricFamily(`kubelet_volume_stats_${suffix}`, "gauge", help, samples);
  });
  return texts.join("");
}
