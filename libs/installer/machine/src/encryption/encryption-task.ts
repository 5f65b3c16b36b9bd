// The agent's task on a control plane or a standby: it keeps the machine's keyring and recovery key up with the cluster's.
// The control plane with the oldest entry in the store also takes the steps that encrypt an upgraded cluster, or rotate
// its key. That choice needs no lock, and a machine that joins does not change it.
import { AppError, nextBackoffMs, text } from "@keelson/base";
import {
  advanceEncryption,
  keyringFileName,
  readKeyring,
  readProgress,
  unfinishedEncryption,
} from "@keelson/components/encryption";
import { type ConnectedEtcdClient, prefixRange } from "@keelson/etcd-client";
import { textOf } from "@keelson/pki";
import { withAdmin } from "../api/api-access.ts";
import { awaitedBackup } from "../backup/first-backup.ts";
import { backupPassphraseFile, ensureBackupPassphrase } from "../pki/shared-keys.ts";
import type { Problem } from "../problem.ts";
import { repeat, type StepResult } from "../repeat.ts";
import { loadSettings } from "../settings/machine-settings.ts";
import { isStandbyMember } from "../store/membership.ts";
import { memberIdText, storeAccess } from "../store/store-access.ts";
import { KeptStoreClient } from "../store/store-client.ts";
import type { AgentContext, RunningTask } from "../task.ts";
import { answerRequests, followKeys, requestsPrefix } from "./key-transfer.ts";
import { followEveryMs, rewriteRetryMs, waitingPauseMsMax, waitingPauseMsMin } from "./limits.ts";
import { encryptedCluster } from "./machine-cluster.ts";
import { ownKeys, type PublishedKeys, type PublishedState, publishKeys, readPublishedKeys } from "./published-keys.ts";

export function keepSecretsEncrypted(context: AgentContext): RunningTask | undefined {
  const { files, settings } = context;
  if (settings.role !== "control-plane") return undefined;
  const store = new KeptStoreClient(() => storeAccess(files, [settings.address]));
  const withOwnStore = async (use: (own: ConnectedEtcdClient) => Promise<StepResult>): Promise<StepResult> => {
    try {
      return await store.call(use);
    } catch (error) {
      // An outage of the store shows elsewhere in `keelson status`.
      if (error instanceof AppError && error.code.startsWith("store.")) return { againMs: followEveryMs };
      throw error;
    }
  };
  const follower = new KeyFollower(context);
  // Two loops, since this machine must answer while it waits for an answer, or rewrites Secrets.
  const following = repeat("keep Secrets encrypted", () => withOwnStore((own) => follower.step(own)));
  const answering = repeat("pass the encryption keys on", () =>
    withOwnStore(async (own) => {
      if (!follower.isIdle) await answerRequests(own, files, settings.name);
      return { againMs: followEveryMs };
    }),
  );
  return {
    warnings: () => [...following.warnings(), ...answering.warnings()],
    problems: () => follower.problems,
    stop: async () => {
      await Promise.all([following.stop(), answering.stop()]);
      store.close();
    },
  };
}

class KeyFollower {
  readonly #context: AgentContext;
  problems: readonly Problem[] = [];
  /** Whether its last read found nothing to do and no request, so that nobody needs to look for requests. */
  isIdle = false;
  /** The state in which nothing was left to do. While it lasts, a step costs one read. */
  #settled: string | undefined;
  /** The entries with which this agent last looked at all stored Secrets. */
  #scanned: string | undefined;

  #waiting = { state: "", pauseMs: waitingPauseMsMin };

  constructor(context: AgentContext) {
    this.#context = context;
  }

  async step(store: ConnectedEtcdClient): Promise<StepResult> {
    const { files } = this.#context;
    const settings = loadSettings(files.settings);
    const { from, end } = prefixRange("/keelson/encryption/");
    const { entries: stored } = await store.range(from, end, { keysOnly: true, serializable: true });
    const state = JSON.stringify([ownKeys(files, settings), stored.map(({ modRevision }) => modRevision)]);
    this.isIdle = state === this.#settled && !stored.some(({ key }) => text(key).startsWith(requestsPrefix));
    if (state === this.#settled) return { againMs: followEveryMs };

    const published = await readPublishedKeys(store);
    const others = published.entries.filter(({ memberId }) => memberId !== published.memberId);
    await this.#follow(store, others);
    const hadKeys = (await readProgress(store)).rewrittenWith !== undefined;
    const leads = isLeading(published) && settings.operation === undefined;
    if (leads && !hadKeys && ownKeys(files, settings).keys.length > 0) ensureBackupPassphrase(files);
    const own = ownKeys(files, settings);
    this.problems = hadKeys ? this.#lostFiles(own) : [];
    if (await publishKeys(store, published, own)) return { againMs: 0 };

    const outcome = leads ? await this.#lead(store, published) : undefined;
    const unfinished = await unfinishedEncryption(encryptedCluster(files, settings, store));
    const isSettled = unfinished === undefined && (outcome ?? "done") === "done" && settings.operation === undefined;
    this.#settled = isSettled ? state : undefined;
    // The others usually follow within moments. A machine that is off, or has yet to be upgraded, can take days.
    const previousMs = state === this.#waiting.state ? this.#waiting.pauseMs : 0;
    const pauseMs = nextBackoffMs(previousMs, waitingPauseMsMin, waitingPauseMsMax);
    this.#waiting = { state, pauseMs };
    return { againMs: outcome === "failed" ? rewriteRetryMs : pauseMs, warnings: [unfinished ?? []].flat() };
  }

  async #follow(store: ConnectedEtcdClient, others: readonly PublishedKeys[]): Promise<void> {
    const { files, settings, supervisor } = this.#context;
    const before = readKeyring(files.pki(keyringFileName)).keys.map(({ name }) => name);
    await followKeys(store, files, { others, serviceAccountKey: textOf(files.pki("sa.key")) ?? "" });
    const inUse = others.flatMap(({ active }) => active ?? []);
    // Only a machine whose file was lost or replaced lacks a key in use. Its API server has cached what it could not decrypt.
    if (settings.isStandby !== true && inUse.some((name) => !before.includes(name)))
      await supervisor.restart("apiserver");
  }

  async #lead(store: ConnectedEtcdClient, { entries }: PublishedState): ReturnType<typeof advanceEncryption> {
    const { files, settings } = this.#context;
    const scanned = JSON.stringify(entries);
    const options = { rescans: scanned !== this.#scanned, erasureObstacle: () => awaitedBackup(files, settings) };
    const cluster = encryptedCluster(files, settings, store);
    const outcome = await withAdmin(files, (api) => advanceEncryption(cluster, { ...options, api }));
    if (outcome === "done") this.#scanned = scanned;
    return outcome;
  }

  /** No other machine had them either. New ones would hide the loss from an owner who has kept the old ones. */
  #lostFiles({ keys, hasPassphrase }: PublishedKeys): readonly Problem[] {
    const { pki } = this.#context.files;
    const lostKeyring = {
      check: "Encryption",
      message: `${pki(keyringFileName)} is missing, so no backup is made, and an API server that starts cannot read Secrets`,
      remedy: "Put the file back, or restore a backup, which has it.",
    };
    const lostPassphrase = {
      check: "Encryption",
      message: `${pki(backupPassphraseFile)} is missing, so no default backup is made`,
      remedy: "Put back the copy that you have kept. Without one, write a new passphrase into the file, and keep that.",
    };
    return [...(keys.length === 0 ? [lostKeyring] : []), ...(hasPassphrase ? [] : [lostPassphrase])];
  }
}

function isLeading({ entries, members, memberId }: PublishedState): boolean {
  const standbys = members.filter(isStandbyMember).map(({ ID }) => memberIdText(ID));
  return entries.find((entry) => !standbys.includes(entry.memberId))?.memberId === memberId;
}
