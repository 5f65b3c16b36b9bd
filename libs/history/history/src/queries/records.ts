// Changes with their whole objects and causes: what `keelson export` writes after the first state.
import type { JsonObject } from "@keelson/api";
import type { WriteCause } from "@keelson/etcd-client";
import type { ObjectRef } from "@keelson/findings/object-ref";
import { attributionOf } from "../attribution.ts";
import { plainRef } from "../change.ts";
import { isLease } from "../heartbeats.ts";
import type { Reader } from "../reader.ts";
import type { Row } from "../revision-index.ts";
import { withheldError } from "../withheld.ts";
import { fillPage, type Page } from "./page.ts";
import { candidatesForward, isInScope, type Range, type Scope } from "./scope.ts";
import { storedObject } from "./state.ts";

export type ChangeRecord = {
  readonly revision: number;
  readonly ref: ObjectRef;
  readonly cause: WriteCause;
  /** Absent for a deletion. */
  readonly object?: JsonObject;
};

/** Oldest first, without renewals of Leases. Throws AppError `history.forbidden` if a change is withheld. */
export function records(
  reader: Reader,
  query: Scope & Range & { readonly limit: number },
): Promise<Page<ChangeRecord>> {
  const rows = candidatesForward(reader.index, query, query);
  const isWanted = ({ ref, type }: Row): boolean => isInScope(query, ref) && (type !== "update" || !isLease(ref));
  const onWithheld = (): never => {
    throw withheldError("this range of changes");
  };
  return fillPage(reader, { rows, isWanted, limit: query.limit, onWithheld }, async (loaded) => {
    const { revision } = loaded.row;
    const ref = plainRef(loaded.row.ref);
    const { because, parent } = await attributionOf(reader, loaded);
    const { parent: _parent, why: _why, ...rest } = loaded.cause;
    const cause = { ...rest, ...(because === "" ? {} : { why: because }), ...(parent === undefined ? {} : { parent }) };
    const stored = loaded.after && (await storedObject(reader.at(revision), { ref, object: loaded.after }));
    return { revision, ref, cause, ...stored };
  });
}
