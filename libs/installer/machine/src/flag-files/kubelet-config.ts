// Tells the user which fields of a machine's KubeletConfiguration have no effect. The kubelet itself only logs them.
import { readKubeletConfiguration } from "@keelson/service-kubelet/config-file";
import type { MachineSettings } from "../settings/machine-settings.ts";
import type { AgentContext, RunningTask } from "../task.ts";
import { type FileContents, findFlagFiles, readFrom } from "./find-files.ts";

/** `incoming` has the files that a command is about to write. The kubelet reports a file that cannot be read. */
export function kubeletConfigWarnings(
  { extraArgs }: Pick<MachineSettings, "extraArgs">,
  incoming: FileContents = new Map(),
): readonly string[] {
  const file = findFlagFiles(extraArgs, readFrom(incoming)).find(({ flag }) => flag === "kubelet.config");
  if (file?.content === undefined) return [];
  return readKubeletConfiguration(Buffer.from(file.content).toString()).warnings.map((warning) => `kubelet ${warning}`);
}

export function reportKubeletConfig({ settings }: AgentContext): RunningTask {
  const warnings = kubeletConfigWarnings(settings);
  return { warnings: () => warnings, stop: () => undefined };
}
