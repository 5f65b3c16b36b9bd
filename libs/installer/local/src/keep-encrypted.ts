// Brings all Secrets of a local cluster under its newest key: those that an earlier release or a restore left in plain
// text, and those of an interrupted rotation.
import { setTimeout as sleep } from "node:timers/promises";
import { AppError, messageOf } from "@keelson/base";
import { advanceEncryption, type EncryptedCluster, unfinishedEncryption } from "@keelson/components/encryption";
import type { ApiClient } from "@keelson/control";
import { askControl, layoutOf, type Supervisor } from "@keelson/supervisor";
import { adminClient } from "./admin-client.ts";
import { loadIdentity } from "./cluster-file.ts";
import { keyringFileOf } from "./encryption.ts";
import { historySettingsOf } from "./options.ts";
import { storeClient } from "./store-client.ts";

export type KeptEncrypted = { readonly warnings: () => readonly string[]; readonly stop: () => void };

const readyPollMs = 100;
const retryMs = 10_000;

/** Works in the background, from when an API server is ready until all is done. */
export function keepEncrypted(dataDir: string, supervisor: Supervisor): KeptEncrypted {
  let isStopped = false;
  let problem: string | undefined;
  const attempt = (): Promise<string | undefined> =>
    withLocalEncryption(dataDir, async (cluster, api) => {
      const outcome = await advanceEncryption(cluster, { api, rescans: true });
      return outcome === "done" ? undefined : ((await unfinishedEncryption(cluster)) ?? "Secrets are being encrypted");
    }).catch((error: unknown) => `could not check that all Secrets are encrypted: ${messageOf(error)}`);
  const run = async (): Promise<void> => {
    while (!isStopped) {
      const isServing = supervisor.states().some(({ kind, ready }) => kind === "apiserver" && ready);
      if (isServing) problem = await attempt();
      if (isServing && problem === undefined) return;
      await sleep(isServing ? retryMs : readyPollMs, undefined, { ref: false });
    }
  };
  void run();
  return {
    warnings: () => (problem === undefined ? [] : [problem]),
    stop: () => {
      isStopped = true;
    },
  };
}

/** Throws AppError `control.not-running`, and `cli.usage` for a store alone. */
export async function withLocalEncryption<T>(
  dataDir: string,
  use: (cluster: EncryptedCluster, api: ApiClient) => Promise<T>,
): Promise<T> {
  const layout = layoutOf(dataDir);
  await askControl(layout.controlSocket, "GET", "/processes");
  const { options } = loadIdentity(layout.clusterFile);
  if (options.storeOnly) throw new AppError("cli.usage", `${dataDir} holds only a store, which has no Secrets`);
  const api = adminClient(layout);
  const store = storeClient(options, layout);
  try {
    return await use(
      { name: "the local cluster", keyringFile: keyringFileOf(layout), history: historySettingsOf(options), store },
      api,
    );
  } finally {
    store.close();
    api.close();
  }
}
