// Serves `DELETE /containerLogs?pod=NAMESPACE/NAME`, with which `keelson forget` erases the logs of pods from this node. A
// deleted pod's directory is removed. A pod that still exists keeps its files, emptied, and goes on writing.
import type { Pod } from "@keelson/api";
import { AppError } from "@keelson/base";
import { containerLogPath, podLogDirectory, type RuntimePod } from "@keelson/pods";
import type { Clock, Disk, FileTree, Telemetry } from "@keelson/ports";
import type { RuntimeClient } from "../cri/runtime-client.ts";
import { rotate } from "../upkeep/log-rotation.ts";
import type { LogShipper } from "./log-shipper.ts";

export type EraseLogsOptions = {
  readonly clock: Clock;
  readonly disk: Disk;
  readonly files: FileTree;
  readonly telemetry: Pick<Telemetry, "logger">;
  readonly logRoot: string;
  readonly runtime: Pick<RuntimeClient, "reopenLog">;
  readonly pods: () => readonly Pod[];
  readonly runtimePod: (uid: string) => RuntimePod;
  readonly shippers?: (() => readonly Pick<LogShipper, "discard">[]) | undefined;
};

/** Each name is `NAMESPACE/NAME`, and covers all pods that have had it. Throws the disk's errors. */
export async function eraseContainerLogs(options: EraseLogsOptions, names: readonly string[]): Promise<void> {
  const { disk, logRoot } = options;
  const directories = logRoot !== "" && (await disk.exists(logRoot)) ? await disk.list(logRoot) : [];
  // No namespace and no pod's name contains an underscore. Only listed names become paths.
  for (const [namespace = "", name = "", uid = ""] of directories.map((directory) => directory.split("_"))) {
    if (!names.includes(`${namespace}/${name}`)) continue;
    const directory = podLogDirectory(logRoot, { namespace, name, uid });
    if (options.pods().some(({ metadata }) => metadata?.uid === uid)) await emptyLogs(options, { directory, uid });
    else await disk.remove(directory);
  }
  for (const shipper of options.shippers?.() ?? []) shipper.discard(names);
}

async function emptyLogs(
  options: EraseLogsOptions,
  { directory, uid }: { readonly directory: string; readonly uid: string },
): Promise<void> {
  const { disk, telemetry } = options;
  // A reader that follows a running container would wait at its old offset, so that container first gets a new file.
  const fresh = new Set<string>();
  for (const { id, name, attempt, phase } of options.runtimePod(uid).containers) {
    if (phase !== "running") continue;
    const path = `${directory}/${containerLogPath(name, attempt)}`;
    try {
      await rotate({ ...options, logger: telemetry.logger, sizeBytesMax: 0, filesMax: Infinity }, { id, path });
      fresh.add(path);
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      telemetry.logger.log("info", "the runtime cannot reopen a log, so it is truncated in place", { path });
    }
  }
  for (const container of await disk.list(directory))
    for (const name of await disk.list(`${directory}/${container}`)) {
      const path = `${directory}/${container}/${name}`;
      if (fresh.has(path)) continue;
      const file = await disk.open(path);
      await file.truncate(0).finally(() => file.close());
    }
}
