// Removes the join token from a worker once its kubelet has a certificate. While the certificate is missing or has expired the
// file stays, since it is then the kubelet's only way in.
import { existsSync, rmSync } from "node:fs";
import { validityOf } from "@keelson/pki";
import type { MachineFiles } from "../files.ts";
import { readKubeconfig } from "../pki/kubeconfigs.ts";
import { repeat } from "../repeat.ts";
import type { AgentContext, RunningTask } from "../task.ts";

const checkEveryMs = 1_000;

/** Returns whether bootstrap-kubelet.conf is gone. */
export function removeBootstrapKubeconfig(files: MachineFiles, nowMs: number): boolean {
  const path = files.kubeconfig("bootstrap-kubelet");
  if (!existsSync(path)) return true;
  const life = validityOf(readKubeconfig(files.kubeconfig("kubelet"))?.certificate ?? "");
  if (life === undefined || life.toMs <= nowMs) return false;
  rmSync(path, { force: true });
  return true;
}

/** Keeps checking, because an administrator puts the file back to renew an expired certificate. */
export function discardJoinToken({ files, settings }: AgentContext): RunningTask | undefined {
  if (settings.role !== "worker") return undefined;
  return repeat("remove the join token", () => {
    removeBootstrapKubeconfig(files, Date.now());
    return Promise.resolve({ againMs: checkEveryMs });
  });
}
