// `keelson forget`: erases an object's past from every copy that the cluster keeps. It shows its plan and asks, and it says
// "erased" only after every place has confirmed that.
import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { AppError } from "@keelson/base";
import { ApiError, type Query } from "@keelson/control";
import type { ErasurePlan, ErasureResult, FormerRevision, PendingPlace } from "@keelson/history/erasure";
import type { SafetyCopy } from "@keelson/wire";
import { describeCluster } from "../../history/cluster-name.ts";
import { requireConfirmation } from "../../history/confirm.ts";
import type { Connection } from "../../history/connection.ts";
import { historyCommand, onlyObject, recordingFlags, scopeFlags, scopeOf } from "../../history/history-command.ts";
import type { LocalCopies } from "../../history/local-copies.ts";
import { type Output, printable } from "../../history/output.ts";
import { type Erasure, pendingLines, remainderLines, scopeLines } from "../../history/render-erasure.ts";

const pollMs = 500;

export const forgetCommand = historyCommand({
  name: "forget",
  summary: "erase the past of an object, such as a leaked Secret",
  usage: "KIND/NAME | secrets --all | configmaps --all",
  description: `Change or delete the object first: its current version is kept. It erases the earlier versions of the object and of all that it owns or
owned, and the logs of the pods among them. It deletes a workload's former ReplicaSets and ControllerRevisions, and the copies of the store
that rollouts and restores have left. Who changed what and when stays in the history. This cannot be undone.
It names the backups and the other objects that still have an erased value. The exit code is 1 if a place has not confirmed the erasure.`,
  flags: {
    ...scopeFlags,
    ...recordingFlags,
    "all-namespaces": { kind: "bool", default: false, help: "with --all: in all namespaces (-A)" },
    all: { kind: "bool", default: false, help: "all Secrets, or all ConfigMaps, of the namespace" },
    "dry-run": { kind: "bool", default: false, help: "only show what would be erased" },
    timeout: { kind: "duration", default: 120_000, help: "how long to wait for the confirmations" },
    yes: { kind: "bool", default: false, help: "do not ask (-y)" },
  },
  args: [1, 2],
  run: async ({ values, args, connection, output, context }) => {
    const object = onlyObject(args);
    if (values.all === object.includes("/"))
      throw new AppError("cli.usage", "name one object as KIND/NAME, or give secrets or configmaps with --all");
    const scope = scopeOf(connection, object, values);
    const namespace = values["all-namespaces"] ? undefined : (values.namespace ?? connection.namespace);
    const query = { ...scope, namespace, all: values.all || undefined };
    const { cluster } = output;
    const dataDir = cluster?.recording === undefined ? cluster?.dataDir : undefined;
    const localCopies = dataDir === undefined ? undefined : await import("../../history/local-copies.ts");

    const askPlan = () => connection.call<ErasurePlan>("POST", "erasures", { ...query, dryRun: true });
    const planned = await askPlan();
    const local = dataDir === undefined ? undefined : localCopies?.findLocalCopies(dataDir);
    const plan = withLocal(planned, local);
    if (values["dry-run"]) {
      print(output, plan, ["This would erase:", ...scopeLines(plan), ...remainderLines(plan)]);
      return 0;
    }
    if (!values.yes) {
      context.err(["This erases, for good:", ...scopeLines(plan)].map((line) => `${printable(line)}\n`).join(""));
      const where = namespace === undefined ? " in all namespaces" : ` in the namespace ${namespace}`;
      const question = `Erase the past of ${plan.object}${values.all ? where : ""} from ${cluster ? describeCluster(cluster) : "the cluster"}?`;
      await requireConfirmation(context, { question, flag: "--yes" });
      requireNothingMore(planned, await askPlan());
    }

    const formerRevisions = await deleteFormerRevisions(connection, plan.formerRevisions);
    const result = await requestErasure(connection, query);
    if (dataDir !== undefined && local !== undefined) await localCopies?.removeLocalCopies(dataDir, local);
    const pending = [...result.pending, ...(await awaitConfirmation(connection, result.revision, values.timeout))];
    const erasure = withLocal({ ...result, formerRevisions }, local);
    const isErased = pending.length === 0;
    const lines = isErased
      ? ["erased:", ...scopeLines(erasure)]
      : [
          "NOT yet erased everywhere:",
          ...scopeLines(erasure),
          "These places may still have it:",
          ...pendingLines(pending),
          "Run the command again when they are well.",
        ];
    print(output, { ...erasure, isErased, pending }, [...lines, ...remainderLines(erasure)]);
    return isErased ? 0 : 1;
  },
});

/**
 * The server plans again when it erases. While the question was open, the object may have been deleted, or a rollout or a
 * restore may have left a copy of the store. Throws AppError `cli.not-confirmed` if that would be erased too.
 */
export function requireNothingMore(shown: ErasurePlan, now: ErasurePlan): void {
  const isShown = (copy: SafetyCopy): boolean => shown.safetyCopies.some((one) => isDeepStrictEqual(one, copy));
  const more = [
    ...(shown.exists && !now.exists ? [`the last version of ${now.object}, which was deleted meanwhile`] : []),
    ...now.safetyCopies.filter((copy) => !isShown(copy)).map(({ path, machine }) => `a new ${path} on ${machine}`),
  ];
  if (more.length > 0)
    throw new AppError(
      "cli.not-confirmed",
      `nothing was changed, because this would now also erase ${more.join(", and ")}; run the command again`,
    );
}

function withLocal(plan: ErasurePlan, local: LocalCopies | undefined): Erasure {
  return {
    ...plan,
    safetyCopies: [...plan.safetyCopies, ...(local?.safetyCopies ?? [])],
    backups: [...plan.backups, ...(local?.backups ?? [])],
    hasRelayStream: local?.hasRelayStream === true,
  };
}

function print(output: Output, json: object, lines: readonly string[]): void {
  if (output.isJson) output.json(json);
  else for (const line of lines) output.line(line);
}

/** Returns those that are deleted. One that has changed since the plan may be in use again, and stays. */
async function deleteFormerRevisions(
  { api }: Connection,
  revisions: readonly FormerRevision[],
): Promise<readonly FormerRevision[]> {
  const send = async ({ ref, uid, resourceVersion }: FormerRevision, dryRun: readonly string[]): Promise<boolean> => {
    const path = `/apis/apps/v1/namespaces/${ref.namespace}/${ref.resource}/${encodeURIComponent(ref.name)}`;
    const options = { preconditions: { uid, resourceVersion }, propagationPolicy: "Background", dryRun };
    const response = await api.send("DELETE", path, options);
    if (response.code >= 300 && response.code !== 404 && response.code !== 409) throw new ApiError(response);
    return response.code < 300;
  };
  // A missing permission or a policy ends the command before it has changed anything.
  for (const revision of revisions) await send(revision, ["All"]);
  const deleted: FormerRevision[] = [];
  for (const revision of revisions) if (await send(revision, [])) deleted.push(revision);
  return deleted;
}

async function requestErasure(
  connection: Connection,
  query: Query,
): Promise<ErasurePlan & { readonly revision: number; readonly pending: readonly PendingPlace[] }> {
  const { pendingLogs, ...result } = await connection.call<ErasureResult>("POST", "erasures", query);
  const reason = "the search for them reached its limit";
  const owned = result.hasAllOwned ? [] : [{ place: "further objects that it owned", reason, isStuck: true }];
  return { ...result, pending: [...pendingLogs, ...owned] };
}

/** Returns the places that have not confirmed the erasure when the time is up, or when waiting cannot help any more. */
async function awaitConfirmation(
  connection: Connection,
  revision: number,
  timeoutMs: number,
): Promise<readonly PendingPlace[]> {
  const endMs = performance.now() + timeoutMs;
  for (; ; await sleep(pollMs)) {
    const pending = await askPending(connection, revision);
    if (pending.every(({ isStuck }) => isStuck) || performance.now() >= endMs) return pending;
  }
}

/** The erasure has been written, so a failure to ask must not look like a failure to erase. */
async function askPending(connection: Connection, revision: number): Promise<readonly PendingPlace[]> {
  try {
    return (await connection.call<{ pending: readonly PendingPlace[] }>("POST", "erasures", { revision })).pending;
  } catch (error) {
    if (!(error instanceof ApiError || error instanceof AppError)) throw error;
    return [{ place: "the store", reason: `it could not be asked: ${error.message}`, isStuck: false }];
  }
}
