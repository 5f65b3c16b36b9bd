// The values that each query parameter and each field of an options body is given. A parameter or field that a server
// describes and that has no values here fails the comparison.
//
// `$uid` and `$version` stand for those of the object, `$revision` for the collection's current resource version, and
// `$continue` for the token after its first object. At `$earlier`, the third object did not exist.
// Every resource gets the first value, and a few get them all.
import type { JsonValue } from "@keelson/api";
import { otherUid } from "../sequences/objects.ts";

/** What follows `name=` in the query. */
export const parameterValues: Readonly<Record<string, readonly string[]>> = {
  pretty: ["true", "false"],
  // Writes
  dryRun: ["All", "", "Some"],
  fieldManager: ["other", "", "a%09b"],
  fieldValidation: ["Strict", "Warn", "Ignore", "Some"],
  force: ["true", "false"],
  // Deletions
  gracePeriodSeconds: ["7", "0", "-1", "soon"],
  ignoreStoreReadErrorWithClusterBreakingPotential: ["true", "false"],
  orphanDependents: ["true", "false", "true&propagationPolicy=Orphan"],
  propagationPolicy: ["Foreground", "Orphan", "Background", "Some"],
  uid: [otherUid, "$uid"],
  // Collections
  allowWatchBookmarks: ["true"],
  continue: ["$continue", "$continue&limit=1", "$continue&resourceVersion=$revision", "malformed"],
  fieldSelector: ["metadata.name%3D$name", "metadata.name!%3D$name", "spec.unknown%3Da"],
  labelSelector: ["group%3Dx", "group%20notin%20(y)", "group%3Dx&limit=1", "%3D%3D%3D"],
  limit: ["2", "0", "-1", "many"],
  resourceVersion: ["$earlier", "$version", "$revision", "0", "$earlier&limit=1", "old"],
  resourceVersionMatch: ["Exact&resourceVersion=$earlier", "NotOlderThan&resourceVersion=$earlier", "Exact", "Some"],
  sendInitialEvents: ["false&resourceVersionMatch=NotOlderThan", "true"],
  timeoutSeconds: ["600", "soon"],
  watch: ["true", "false", "1&resourceVersion=$earlier"],
  // Connections and logs
  command: ["ls&command=-l"],
  container: ["missing", "app"],
  follow: ["true"],
  insecureSkipTLSVerifyBackend: ["true"],
  limitBytes: ["0", "10"],
  path: ["a/b"],
  ports: ["80", "80,81", "0", "http"],
  previous: ["true"],
  sinceSeconds: ["0", "10"],
  stderr: ["true", "false", "yes"],
  stdin: ["true", "0", ""],
  stdout: ["true", "False"],
  stream: ["Stdout", "Some"],
  tailLines: ["-1", "10"],
  timestamps: ["true"],
  tty: ["true"],
};

const deleteOptions: Readonly<Record<string, readonly JsonValue[]>> = {
  dryRun: [["All"], ["Some"]],
  gracePeriodSeconds: [7, 0, -1],
  ignoreStoreReadErrorWithClusterBreakingPotential: [true],
  orphanDependents: [true, false],
  "preconditions.resourceVersion": ["1", "$version", ""],
  "preconditions.uid": [otherUid, "$uid", ""],
  propagationPolicy: ["Foreground", "Orphan", "Background", "Some", ""],
};

/** By the path of a field, or of a struct whose values cover its fields. The client sets each, and so does a webhook. */
export const fieldValues: Readonly<Record<string, readonly JsonValue[]>> = {
  ...deleteOptions,
  // Eviction
  ...Object.fromEntries(Object.entries(deleteOptions).map(([path, values]) => [`deleteOptions.${path}`, values])),
  // Binding
  target: [{ name: "node-2" }, { kind: "Node", name: "node-2", uid: otherUid, namespace: "a", fieldPath: "a" }],
  // Scale
  "spec.replicas": [5, 0, -1],
  // TokenRequest
  "spec.audiences": [["vault"]],
  "spec.expirationSeconds": [600, 599, 2 ** 32 + 1],
  "spec.boundObjectRef": [
    { apiVersion: "v1", kind: "Secret", name: "bound" },
    { apiVersion: "v1", kind: "Secret", name: "bound", uid: otherUid },
    { apiVersion: "v1", kind: "Secret", name: "missing" },
    { apiVersion: "example.com/v1", kind: "Secret", name: "bound" },
    { apiVersion: "v1", kind: "ConfigMap", name: "bound" },
  ],
};

/** The key of `fieldValues` that covers a field. */
export function entryOf(field: string): string | undefined {
  return Object.keys(fieldValues).find((path) => field === path || field.startsWith(`${path}.`));
}

/** What a webhook changes in the options of a connection, by parameter. The validating webhook shows the others. */
export const connectMutations: Readonly<Record<string, JsonValue>> = { container: "missing", path: "/other" };
