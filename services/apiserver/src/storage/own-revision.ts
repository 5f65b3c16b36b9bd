// A resource version cannot tell a watch which of several changes in one revision its client has seen. So a write that
// changes several objects of one kind is followed by a write of each further object alone. A client that resumes from the
// shared revision then gets those objects from their later events (`rest/watch.ts`).
import { AppError } from "@keelson/base";
import type { Modification, ObjectStore } from "./object-store.ts";
import { systemWrite } from "./system-writes.ts";

const cause = {
  actor: "system:apiserver",
  subresource: "status",
  why: "gives the object a resource version of its own",
};

/** Writes the object again without a change, unless it has changed since `revision`. */
export function rewriteAlone(objects: ObjectStore, key: string, revision: number): Promise<void> {
  return followUp(objects, key, revision, "write");
}

/** Deletes the object, unless it has changed since `revision`. */
export function deleteAlone(objects: ObjectStore, key: string, revision: number): Promise<void> {
  return followUp(objects, key, revision, "remove");
}

async function followUp(objects: ObjectStore, key: string, revision: number, kind: "write" | "remove"): Promise<void> {
  const options = kind === "write" ? { ...systemWrite(key), cause } : systemWrite(key);
  try {
    await objects.modify(key, options, (stored): Modification =>
      stored.revision === revision ? { kind, object: stored.object } : { kind: "keep" },
    );
  } catch (error) {
    // The request has taken effect. Watches repeat the event instead, and the repair loop deletes what is left.
    if (!(error instanceof AppError)) throw error;
  }
}
