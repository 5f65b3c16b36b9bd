// Who the user is, and the kinds and namespaces that they can choose from.
import { setTimeout as sleep } from "node:timers/promises";
import type { StoredObject } from "@keelson/history";
import { accessTo } from "../cluster/access.ts";
import { hasHistory } from "../cluster/history.ts";
import type { KindInfo } from "../cluster/kinds.ts";
import { latestItems } from "../cluster/latest-items.ts";
import type { Table } from "../cluster/table.ts";
import type { User } from "../cluster/user.ts";
import { homeCandidatesMax } from "../limits.ts";
import { type Operation, poll } from "../operation.ts";

export type Session = {
  readonly user: string;
  readonly server: string;
  readonly kinds: readonly KindInfo[];
  /** Undefined if the user may not list them. */
  readonly namespaces: readonly string[] | undefined;
  /** The namespace to start in. It is empty, for all, unless the user is limited to some. */
  readonly namespace: string;
  /** False for a cluster other than Keelson that is shown without a recording. */
  readonly hasHistory: boolean;
};

/** Without a quorum a list hangs, and the user must still get to the page that says so. */
const listWaitMs = 2_000;

export const session: Operation<object, Session> = (context) => {
  const { user, signal } = context;
  let table: Table | undefined;
  let home: string | undefined;
  return poll(context, { at: undefined, intervalMs: 5_000 }, async () => {
    const [name, kinds, isClusterWide] = await Promise.all([
      user.name(),
      user.kinds(),
      user.may("list", { resource: "pods", namespace: "", name: "" }),
    ]);
    table ??= user.table(await user.kind("namespaces"), "", undefined, signal);
    await Promise.race([table.settled(), sleep(listWaitMs)]);
    const namespaces = table.remaining === 0 ? [...table.rows.values()].map((row) => row.name).sort() : undefined;
    const { namespace: configured } = user.api.config;
    if (user.source !== "cluster") home = user.isSaved || !isClusterWide ? (configured ?? "") : "";
    else if (!isClusterWide) home ??= await homeOf(user, name, namespaces);
    return {
      user: name,
      server: new URL(user.api.server).host,
      kinds,
      namespaces,
      namespace: home ?? "",
      hasHistory: await hasHistory(user),
    };
  });
};

/** No API lists the namespaces in which a user has rights, so it tries the likely ones. */
async function homeOf(user: User, name: string, listed: readonly string[] = []): Promise<string> {
  const { namespace: configured } = user.api.config;
  const [, ofAccount] = /^system:serviceaccount:([^:]+):/.exec(name) ?? [];
  const likely = [configured, ofAccount, "default"].filter((one) => one !== undefined);
  const firstReadable = async (candidates: readonly string[]): Promise<string | undefined> => {
    for (const candidate of [...new Set(candidates)].slice(0, homeCandidatesMax))
      if ((await accessTo(user, candidate)) !== "none") return candidate;
    return undefined;
  };
  return (
    (await firstReadable(likely)) ??
    (await firstReadable([...(await readableNamespaces(user)), ...listed])) ??
    configured ??
    "default"
  );
}

/** A history lists what the user may read of all namespaces. Without one, no namespace is known. */
async function readableNamespaces(user: User): Promise<readonly string[]> {
  const lists = ["pods", "configmaps"].map((object) =>
    latestItems<StoredObject>(user.api, "states", { object, limit: 1 }).catch(() => []),
  );
  return (await Promise.all(lists)).flat().map(({ ref }) => ref.namespace);
}
