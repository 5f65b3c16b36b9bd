// Keeps the editor's unsaved text through a change of page, a reload and a new sign-in. Signing out discards it.
import { use } from "react";
import type { Draft } from "../../src/actions/edit.ts";
import type { Target } from "../../src/cluster/kinds.ts";
import { storage } from "../connection/credentials.ts";
import { SessionContext } from "../shell/place.tsx";

/** Those that did not fit into the browser's storage. */
const unstored = new Map<string, Draft>();

addEventListener("beforeunload", (event) => unstored.size > 0 && event.preventDefault());

export type DraftSlot = {
  readonly read: () => Draft | undefined;
  readonly write: (draft: Draft | undefined) => void;
};

/** A draft lasts as long as the sign-in, but the values of a Secret never outlast the browser tab. */
export function useDraftSlot(target: Target): DraftSlot {
  const user = use(SessionContext)?.user;
  const place = target.resource === "secrets" ? sessionStorage : storage;
  // The port of a personal dashboard may serve another cluster tomorrow. The draft's UID then makes that a conflict.
  const key = `draft ${JSON.stringify([user, target.resource, target.namespace, target.name])}`;
  return {
    read: () => unstored.get(key) ?? (JSON.parse(place.getItem(key) ?? "null") as Draft | null) ?? undefined,
    write: (draft) => {
      unstored.delete(key);
      place.removeItem(key);
      if (draft === undefined || draft.edited === draft.original) return;
      try {
        place.setItem(key, JSON.stringify(draft));
      } catch {
        unstored.set(key, draft); // the storage is full
      }
    },
  };
}
