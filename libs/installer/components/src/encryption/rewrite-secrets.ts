// Has the API server store Secrets again that are in plain text or under an old generated key. An empty patch does that, as
// in a StorageVersionMigration. Unlike one, this goes on after a Secret that is refused, and checks the stored values.
import { resources } from "@keelson/api";
import { AppError, keyAfter, prefixEnd, startsWithBytes, text, utf8 } from "@keelson/base";
import type { ApiClient } from "@keelson/control";
import type { EtcdClient, StoreEntry } from "@keelson/etcd-client";
import { secretsPrefix } from "@keelson/wire";
import type { Keyring } from "./keyring.ts";

const encryptedPrefix = utf8("k8s:enc:");
/** A Secret can have 1 MiB, and a page is in memory as a whole. */
const pageSize = 32;
const patchesAtOnce = 8;
/** A further pass is needed only after a write that was under way when the key changed. */
const passesMax = 5;

export type RewritePorts = {
  readonly store: Pick<EtcdClient, "range">;
  /** An administrator's client. */
  readonly api: Pick<ApiClient, "patch">;
  /** Awaited before the first Secret in plain text is rewritten. */
  readonly onPlainText: () => Promise<void>;
};

export type Rewritten = {
  /** One sentence for each Secret that the API server refused to write. */
  readonly refusals: readonly string[];
  /** A Secret is still in plain text. Without a refusal, the user's own configuration wants that. */
  readonly leavesPlainText: boolean;
};

/** Throws a retryable AppError if the store or the API server fails. */
export async function rewriteSecrets(ports: RewritePorts, keyring: Keyring): Promise<Rewritten> {
  const oldPrefixes = keyring.keys
    .filter(({ name }) => name !== keyring.active)
    .map(({ name }) => utf8(`k8s:enc:aesgcm:v1:${name}:`));
  const isStale = (entry: StoreEntry): boolean =>
    isPlain(entry) || oldPrefixes.some((prefix) => startsWithBytes(entry.value, prefix));
  // A Secret that is patched and stays stale is as the API server wants it, so each is patched once.
  const patched = new Set<string>();
  const refusals: string[] = [];
  let hasReportedPlainText = false;
  for (let pass = 0; pass < passesMax; pass++) {
    const patchedBefore = patched.size;
    let leavesPlainText = false;
    for await (const page of storedSecrets(ports.store)) {
      leavesPlainText ||= page.some(isPlain);
      if (leavesPlainText && !hasReportedPlainText) await ports.onPlainText();
      hasReportedPlainText ||= leavesPlainText;
      const names = page.filter(isStale).map(({ key }) => text(key).slice(secretsPrefix.length));
      const due = names.filter((name) => !patched.has(name));
      for (const name of due) patched.add(name);
      for (let at = 0; at < due.length; at += patchesAtOnce) {
        const outcomes = await Promise.all(due.slice(at, at + patchesAtOnce).map((name) => rewrite(ports, name)));
        refusals.push(...outcomes.filter((refusal) => refusal !== undefined));
      }
    }
    if (patched.size === patchedBefore) return { refusals, leavesPlainText };
  }
  // Secrets keep arriving in plain text, which only a configuration of the user's does.
  return { refusals, leavesPlainText: true };
}

function isPlain({ value }: StoreEntry): boolean {
  return !startsWithBytes(value, encryptedPrefix);
}

async function* storedSecrets(store: RewritePorts["store"]): AsyncIterable<readonly StoreEntry[]> {
  const prefix = utf8(secretsPrefix);
  for (let from = prefix; ;) {
    const { entries } = await store.range(from, prefixEnd(prefix), { limit: pageSize });
    const last = entries.at(-1);
    if (last === undefined) return;
    yield entries;
    from = keyAfter(last.key);
  }
}

/** `name` is `NAMESPACE/NAME`. Resolves with the refusal, if there is one. */
async function rewrite({ api }: RewritePorts, name: string): Promise<string | undefined> {
  const patched = await api.patch(resources.secrets, name, {}, { type: "merge" });
  if (patched.ok || patched.status.code === 404) return undefined;
  const { code, message } = patched.status;
  const refusal = `the Secret ${name} cannot be rewritten: ${message}`;
  // 500 is not among these: it is the answer to a webhook that is down, which must not hold up the other Secrets.
  if ([401, 409, 429, 503, 504].includes(code)) throw new AppError("machine.refused", refusal, { retryable: true });
  return refusal;
}
