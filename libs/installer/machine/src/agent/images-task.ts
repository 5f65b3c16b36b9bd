// The agent's task that applies the cluster's loaded images and registries file to this machine. Control planes keep a copy
// of every archive, so that a machine can join after the one that loaded it is gone.
import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";
import { createNodeHttpClient } from "@keelson/adapters/http";
import { resources } from "@keelson/api";
import { AppError, messageOf } from "@keelson/base";
import {
  archivePath,
  archivesDirectory,
  NodeImages,
  readDesired,
  refused,
  removeUnlistedArchives,
  storeCopy,
  syncEveryMs,
} from "@keelson/components/images";
import type { ApiClient } from "@keelson/control";
import { apiOf } from "../api/api-access.ts";
import type { MachineFiles } from "../files.ts";
import { kubeconfigAt } from "../kubeconfig-cache.ts";
import { ownRuntimeOf } from "../host/own-runtime.ts";
import { hasOwnRuntime, runtimeSocket } from "../processes/node.ts";
import { repeat } from "../repeat.ts";
import type { AgentContext, RunningTask } from "../task.ts";

const responseTimeoutMs = 30_000;
/** A download that receives nothing for this long is given up. */
const stallMs = 60_000;

export function keepImages(context: AgentContext): RunningTask | undefined {
  const { files, settings, supervisor } = context;
  if (settings.runtime === "hollow") return undefined;
  const [directory, kubeconfig] = [archivesDirectory(files.layout), files.kubeconfig("kubelet")];
  const keepsArchives = settings.role === "control-plane";
  const hosts = files.layout.data("registries");
  const restart = async (): Promise<void> => {
    await supervisor.act("stop", "containerd");
    await supervisor.act("start", "containerd");
  };
  const images = new NodeImages({
    name: settings.name,
    socket: runtimeSocket(context),
    runtime: hasOwnRuntime(settings)
      ? { configFile: ownRuntimeOf(files).configFile, hostsDirectory: { here: hosts, inRuntime: hosts }, restart }
      : undefined,
    withArchive: async (digest, use) => {
      await ensureArchive(files, digest);
      await use(archivePath(directory, digest));
      if (!keepsArchives) await rm(archivePath(directory, digest), { force: true });
    },
  });
  return repeat("apply the cluster's images and registries", async (signal) => {
    if (!existsSync(kubeconfig)) return { againMs: 500 };
    const client = apiOf(kubeconfig);
    try {
      const desired = await readDesired(client);
      const warnings = await images.sync(client, desired, signal);
      await removeUnlistedArchives(directory, desired.archives);
      return { againMs: syncEveryMs, warnings };
    } finally {
      client.close();
    }
  });
}

/** Asks each API server in turn: one that has just joined may not have the archive yet. */
async function ensureArchive(files: MachineFiles, digest: string): Promise<void> {
  const directory = archivesDirectory(files.layout);
  if (existsSync(archivePath(directory, digest))) return;
  const tls = kubeconfigAt(files.kubeconfig("kubelet"));
  const client = apiOf(files.kubeconfig("kubelet"));
  const failures: string[] = [];
  for (const server of await apiServers(client).finally(() => client.close())) {
    const origin = createNodeHttpClient().origin(`https://${server}`, tls);
    const watchdog = setTimeout(() => origin.close(), stallMs);
    try {
      const { status, body } = await origin.request({
        method: "GET",
        target: `/image-archives/${digest}`,
        timeoutMs: responseTimeoutMs,
      });
      if (status !== 200) throw new AppError("images.archive", `status ${status}`);
      const watched = async function* (): AsyncGenerator<Uint8Array> {
        for await (const piece of body) {
          watchdog.refresh();
          yield piece;
        }
      };
      return await storeCopy(directory, watched(), digest);
    } catch (error) {
      failures.push(`${server}: ${messageOf(error)}`);
    } finally {
      clearTimeout(watchdog);
      origin.close();
    }
  }
  throw new AppError("images.archive", `no control plane has sent the archive (${failures.join("; ")})`);
}

async function apiServers(client: ApiClient): Promise<readonly string[]> {
  const found = await client.get(resources.endpoints, "default/kubernetes");
  if (!found.ok) throw refused(found.status);
  return (found.object.subsets ?? []).flatMap(({ addresses = [], ports = [] }) =>
    addresses.map(({ ip }) => `${ip.includes(":") ? `[${ip}]` : ip}:${ports[0]?.port}`),
  );
}
