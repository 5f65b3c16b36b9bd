// Reads the ledger's other side, the log, from the history API.
import type { ApiTransport } from "@keelson/control";
import type { ChangeRecord } from "@keelson/history";
import { HistoryClient } from "@keelson/history/client";
import type { LedgerChange } from "./contract.ts";
import { changesPerPage } from "./limits.ts";
import { requestIdPrefix } from "./writer.ts";

/** The changes after `since`, oldest first: those in `namespace`, or else all. Throws AppError if it cannot read them. */
export async function readChanges(
  transport: ApiTransport,
  { since, namespace }: { readonly since: number; readonly namespace?: string },
): Promise<LedgerChange[]> {
  const history = new HistoryClient(transport);
  const { revision: until } = await history.get<{ readonly revision: number }>("revisions/now");
  const records = history.items<ChangeRecord>("records", { since, until, namespace, limit: changesPerPage });
  return Array.fromAsync(records, changeOfRecord);
}

/** The components' client cannot set an Audit-ID, so its calls carry their ID as their reason. */
export function changeOfRecord({ revision, ref, cause, object }: ChangeRecord): LedgerChange {
  const request = cause.why?.startsWith(requestIdPrefix) === true ? cause.why : (cause.request ?? "");
  return { revision, resource: ref.resource, name: ref.name, request, object };
}
