// The life of a test cluster in this process. Nothing is shut down gracefully, since nothing is kept: the directory is
// removed, and the caller ends the process.
import { openSync } from "node:fs";
import { join } from "node:path";
import { AppError } from "@keelson/base";
import type { ClusterAccess, ClusterOptions } from "../contract.ts";
import { ControlPlane } from "./control-plane.ts";
import { writeAccess } from "./credentials.ts";
import { createDirectory } from "./directory.ts";
import { settingsOf } from "./settings.ts";
import { createWorld } from "./world.ts";

export type ClusterHooks = {
  /** `warnings` are about the API server's flags. */
  readonly onReady: (access: ClusterAccess, warnings: readonly string[]) => void;
  /** Stops the cluster, also during its start. */
  readonly unwanted: Promise<unknown>;
};

/** Resolves when the cluster has been stopped. Rejects if the start or a component fails. Its files are gone by then. */
export async function runCluster(options: ClusterOptions, { onReady, unwanted }: ClusterHooks): Promise<void> {
  const settings = settingsOf(options);
  const directory = createDirectory();
  const ended = Promise.withResolvers<void>();
  const stop = (): void => {
    directory.remove();
    // The client that asked for this gets its response first.
    setImmediate(ended.resolve);
  };
  const start = async (): Promise<void> => {
    const logFile = join(directory.path, "cluster.log");
    const onCrash = (problem: string): void => ended.reject(new AppError("test-cluster.failed", problem));
    const world = await createWorld(openSync(logFile, "a", 0o600), onCrash);
    const { warnings, ...started } = await new ControlPlane(world, {
      settings,
      directory: directory.path,
      stop,
    }).start();
    const access = { ...started, kubeconfig: join(directory.path, "kubeconfig"), pid: process.pid, logFile };
    writeAccess(directory.path, access);
    onReady(access, warnings);
  };
  try {
    await Promise.race([unwanted, ended.promise, start().then(() => ended.promise)]);
  } finally {
    directory.remove();
  }
}
