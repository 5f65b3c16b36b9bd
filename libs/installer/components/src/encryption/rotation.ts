// Takes the steps of `nextStep`, for a cluster's first key and for each rotation. On machines one agent runs it and the
// others follow; a local cluster has one file for all its API servers.
import { AppError, must, unreachable, utf8 } from "@keelson/base";
import type { ApiClient } from "@keelson/control";
import { type EtcdClient, prefixRange } from "@keelson/etcd-client";
import { backupInventoriesPrefix, inventoryIn, removalOf, rolloutCopyName, secretsPrefix } from "@keelson/wire";
import { defaultHistory, type HistorySettings } from "../history.ts";
import { addToKeyringFile, type Keyring, readKeyring, withNewestKeyActive, withNewKey } from "./keyring.ts";
import { describeUnfinished, type EncryptionFacts, holderOf, nextStep } from "./next-step.ts";
import { type ProgressStore, readProgress, updateProgress } from "./progress.ts";
import { rewriteSecrets } from "./rewrite-secrets.ts";

export type EncryptedCluster = {
  /** Of the machine, or of the local cluster. */
  readonly name: string;
  readonly keyringFile: string;
  readonly history: HistorySettings;
  readonly store: ProgressStore & Pick<EtcdClient, "range" | "history">;
  /** Absent where all API servers read `keyringFile`. */
  readonly observe?: (keyring: Keyring) => Promise<Pick<EncryptionFacts, "holders" | "obstacle">>;
};

export type AdvanceOptions = {
  /** An administrator's client. */
  readonly api: Pick<ApiClient, "patch">;
  /** Looks at the stored Secrets even if they are recorded as rewritten: an import or a user's configuration may have added others. */
  readonly rescans?: boolean;
  /** Resolves with what has to happen before the history's Secrets may be erased, if anything. */
  readonly erasureObstacle?: () => Promise<string | undefined>;
};

/** What stays of a Secret's earlier versions: the same as when they expire, which they would within `--history-secrets`. */
const expiredSecret = {
  kind: "Secret",
  apiVersion: "v1",
  metadata: { annotations: { "history.keelson.io/expired": "true" } },
};

/**
 * Takes all steps that are possible now. Resolves with `done`, with `waiting` for other machines, or with `failed` if the
 * rewrite has to be repeated later. Throws what the store and the API server do; calling it again continues.
 */
export async function advanceEncryption(
  cluster: EncryptedCluster,
  options: AdvanceOptions,
): Promise<"done" | "waiting" | "failed"> {
  const { keyringFile, store } = cluster;
  for (;;) {
    const keyring = readKeyring(keyringFile);
    const { kind } = nextStep(await gatherFacts(cluster, keyring));
    switch (kind) {
      case "wait":
        return "waiting";
      case "add-key":
        if (keyring.keys.length === 0) await updateProgress(store, { hasPlainCopies: true });
        addToKeyringFile(keyringFile, withNewKey(keyring));
        break;
      case "activate":
        addToKeyringFile(keyringFile, withNewestKeyActive(keyring));
        break;
      case "rewrite":
        return rewriteAndErase(cluster, keyring, options);
      case "done":
        return options.rescans === true ? rewriteAndErase(cluster, keyring, options) : "done";
      default:
        unreachable(kind);
    }
  }
}

async function rewriteAndErase(
  { store, history }: EncryptedCluster,
  keyring: Keyring,
  { api, erasureObstacle }: AdvanceOptions,
): Promise<"done" | "failed"> {
  const onPlainText = () => updateProgress(store, { hasPlainCopies: true });
  const { refusals, leavesPlainText } = await rewriteSecrets({ store, api, onPlainText }, keyring);
  const erases =
    !leavesPlainText && !keepsSecretsLonger(history) && (await readProgress(store)).hasPlainCopies === true;
  const more = refusals.length > 1 ? ` (and ${refusals.length - 1} more)` : "";
  const failure = refusals.length > 0 ? `${refusals[0]}${more}` : erases ? await erasureObstacle?.() : undefined;
  if (failure !== undefined) {
    await updateProgress(store, { failure });
    return "failed";
  }
  if (erases) {
    const cause = { actor: "system:apiserver", why: "Secrets are encrypted now", at: Date.now() };
    const erasure = { key: secretsPrefix, replacement: utf8(JSON.stringify(expiredSecret)) };
    // The snapshot that the upgrade took first has the Secrets in plain text too.
    const { from, end } = prefixRange(backupInventoriesPrefix);
    const copies = (await store.range(from, end)).entries.flatMap((entry) => inventoryIn(entry).safetyCopies);
    const removals = copies.filter(({ path }) => path.endsWith(`/${rolloutCopyName}`)).map(removalOf);
    await must(store.history, "an installer's store keeps a history").erase([erasure, ...removals], cause);
  }
  await updateProgress(store, { rewrittenWith: keyring.active, hasPlainCopies: undefined, failure: undefined });
  return "done";
}

/** The owner has asked for more earlier values of Secrets than the default, so they stay until they expire or are forgotten. */
function keepsSecretsLonger({ historyMs, historySecretsMs = 0 }: HistorySettings): boolean {
  const limitMs = Math.min(historyMs || Infinity, historySecretsMs || Infinity);
  return limitMs > defaultHistory.historySecretsMs;
}

/** Returns a line for `keelson status`, or undefined if nothing is unfinished. */
export async function unfinishedEncryption(cluster: EncryptedCluster): Promise<string | undefined> {
  return describeUnfinished(await gatherFacts(cluster, readKeyring(cluster.keyringFile)));
}

/** Asks for a new key, unless a rotation is unfinished. Tells whether it did. Throws AppError `machine.not-now`. */
export async function requestRotation(cluster: EncryptedCluster): Promise<boolean> {
  const facts = await gatherFacts(cluster, readKeyring(cluster.keyringFile));
  const unfinished = describeUnfinished(facts);
  if (unfinished !== undefined && facts.own.active === undefined) throw new AppError("machine.not-now", unfinished);
  if (unfinished !== undefined) return false;
  await updateProgress(cluster.store, { retired: facts.own.keys.at(-1) });
  return true;
}

async function gatherFacts({ name, store, observe }: EncryptedCluster, keyring: Keyring): Promise<EncryptionFacts> {
  const own = holderOf(name, keyring);
  return { own, holders: [own], ...(await observe?.(keyring)), progress: await readProgress(store) };
}
