// Evicts pods that use more disk space than their ephemeral-storage limits or an emptyDir's sizeLimit allow. Only pods
// that have such a limit are measured.
import { isTerminating, keyOf, type Pod } from "@keelson/api";
import { messageOf } from "@keelson/base";
import {
  diskEmptyDirs,
  hasStorageLimit,
  initContainers,
  isTerminalPhase,
  mainContainers,
  podDirectory,
  podLogDirectory,
  type StorageUsage,
  storageVerdict,
  type Verdict,
  volumeDirectory,
} from "@keelson/pods";
import type { Logger, Programs, Scope } from "@keelson/ports";
import { diskUsageTimeoutMs, pressureEveryMs } from "../limits.ts";
import type { UsageMeter } from "../stats/usage-meter.ts";

export type StorageLimitsOptions = {
  readonly meter: Pick<UsageMeter, "measure">;
  readonly programs: Programs;
  readonly logger: Logger;
  readonly rootDir: string;
  readonly logRoot: string;
  readonly pods: () => readonly Pod[];
  readonly evict: (uid: string, verdict: Verdict) => void;
};

export async function enforceStorageLimits(options: StorageLimitsOptions, scope: Scope): Promise<void> {
  const { evict, logger, pods } = options;
  while (!scope.stopped) {
    await scope.sleep(pressureEveryMs);
    for (const pod of pods().filter(hasStorageLimit)) {
      if (scope.stopped || isTerminating(pod) || isTerminalPhase(pod.status?.phase)) continue;
      try {
        const verdict = storageVerdict(pod, await usageOf(options, pod));
        if (verdict !== undefined) evict(pod.metadata?.uid ?? "", verdict);
      } catch (error) {
        logger.log("warn", "failed to measure a pod's disk usage", { pod: keyOf(pod), reason: messageOf(error) });
      }
    }
  }
}

async function usageOf({ logRoot, meter, programs, rootDir }: StorageLimitsOptions, pod: Pod): Promise<StorageUsage> {
  const { name = "", namespace = "", uid = "" } = pod.metadata ?? {};
  const logsOf = (container: string): string => `${podLogDirectory(logRoot, { namespace, name, uid })}/${container}`;
  const pathOf = (volume: string): string => volumeDirectory(podDirectory(rootDir, uid), "empty-dir", volume);
  const containers = [...initContainers(pod), ...mainContainers(pod)].map((container) => container.name);
  const volumes = diskEmptyDirs(pod).map((volume) => volume.name);
  const used = await diskUsage(programs, [...containers.map(logsOf), ...volumes.map(pathOf)]);
  const layers = (await meter.measure()).containers.filter((container) => container.pod.uid === uid);
  const layerOf = (container: string): number =>
    Math.max(0, ...layers.filter((layer) => layer.name === container).map(({ writtenBytes }) => writtenBytes));
  return {
    containers: new Map(containers.map((one) => [one, layerOf(one) + (used.get(logsOf(one)) ?? 0)])),
    emptyDirs: new Map(volumes.map((one) => [one, used.get(pathOf(one)) ?? 0])),
  };
}

/** Allocated bytes by directory. The exit code is ignored, since `du` also fails for files that vanish as it counts. */
async function diskUsage(programs: Programs, directories: readonly string[]): Promise<ReadonlyMap<string, number>> {
  const { stdout } = await programs.run("du", ["-s", "-k", "-x", "--", ...directories], {
    timeoutMs: diskUsageTimeoutMs,
  });
  return new Map([...stdout.matchAll(/^(\d+)\t(.*)$/gm)].map(([, size, path = ""]) => [path, Number(size) * 1024]));
}
