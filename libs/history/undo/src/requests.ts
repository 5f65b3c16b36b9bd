// The requests with which the client of an undo reads, changes and watches objects.
import { jsonEqual, type JsonObject, textAt } from "@keelson/api";
import { assert, backoffMs } from "@keelson/base";
import { type ObjectRef, uidOf, withField } from "@keelson/history";
import { attemptsMax, lookBackoff } from "./limits.ts";
import { managersOf } from "./revert-object.ts";

/** The API server's answer. The body of a failure is a Status. */
export type ApiResponse = { readonly code: number; readonly body: JsonObject };

/** What an undo needs of its environment. */
export type UndoClient = {
  /** PATCH sends a JSON merge patch. */
  readonly send: (
    method: "GET" | "POST" | "PUT" | "PATCH" | "DELETE",
    path: string,
    body?: JsonObject,
  ) => Promise<ApiResponse>;
  readonly sleep: (ms: number) => Promise<void>;
};

/** An object, and the API version in which it is read and written. */
export type Address = { readonly apiVersion: string; readonly ref: ObjectRef };

/** Returns the path of the object, or with `hasName: false` that of its collection. */
export function pathOf({ apiVersion, ref }: Address, { hasName = true } = {}): string {
  const root = apiVersion.includes("/") ? "apis" : "api";
  const namespace = ref.namespace === "" ? [] : ["namespaces", ref.namespace];
  const parts = [root, ...apiVersion.split("/"), ...namespace, ref.resource, ...(hasName ? [ref.name] : [])];
  return `/${parts.map(encodeURIComponent).join("/")}`;
}

/** Returns the query string of a write. */
export function writeQuery({ isDryRun }: { readonly isDryRun: boolean }): string {
  return `?fieldManager=keelson-undo&keepManagedFields=true${isDryRun ? "&dryRun=All" : ""}`;
}

/** A change to the current version of an object. With a `uid`, no other object of that name is changed. */
export type Modification = {
  readonly uid: string | undefined;
  readonly isDryRun: boolean;
  readonly change: (current: JsonObject) => JsonObject;
};

/** Reads, changes and writes the object, again if another write came in between. An unchanged object is not written. */
export async function modify(client: UndoClient, address: Address, modification: Modification): Promise<ApiResponse> {
  const { uid, change } = modification;
  for (let attempt = 1; ; attempt++) {
    const current = await client.send("GET", pathOf(address));
    if (current.code >= 300) return current;
    if (uid !== undefined && uidOf(current.body) !== uid)
      return { code: 409, body: { message: "it has just been replaced by another object of its name" } };
    const object = change(current.body);
    if (jsonEqual(object, current.body)) return current;
    const versionOf = (one: JsonObject): string => textAt(one, "metadata", "resourceVersion");
    assert(versionOf(object) === versionOf(current.body), "a write is conditional on the version that was read");
    // No entries would mean that the present ones stay.
    const body = managersOf(object).length > 0 ? object : withField(object, ["metadata", "managedFields"], [{}]);
    const response = await client.send("PUT", pathOf(address) + writeQuery(modification), body);
    if (response.code !== 409 || attempt === attemptsMax) return response;
  }
}

/** Calls `look` at least once, and again until it returns true. Returns false if the pauses have added up to `limitMs`. */
export async function waitUntil(client: UndoClient, limitMs: number, look: () => Promise<boolean>): Promise<boolean> {
  for (let looks = 1, waitedMs = 0; !(await look()); looks++) {
    if (waitedMs >= limitMs) return false;
    const pauseMs = backoffMs(looks, lookBackoff.firstMs, lookBackoff.maxMs);
    await client.sleep(pauseMs);
    waitedMs += pauseMs;
  }
  return true;
}
