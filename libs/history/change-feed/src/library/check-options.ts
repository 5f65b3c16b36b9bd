// Checks the options of `keelson/feed`, which may come from JavaScript or from an unset variable. None may widen a feed.
import { checkOptions } from "@keelson/base";
import { streamNamePattern } from "../relay/subjects.ts";
import type { ClusterOptions, FollowNatsOptions, FollowOptions, ReadOptions } from "./options.ts";

const selectionNames = ["kinds", "namespaces", "labelSelector", "showSecrets"];
const clusterNames = [...selectionNames, "kubeconfig", "context"];
const readNames = ["cursor", "signal", "onRetry"];
const fileNames = ["caFile", "credentialsFile", "nkeySeedFile", "certFile", "keyFile"] as const;

const emptyClusterOptions = {
  kinds: "all kinds are followed",
  namespaces: "all namespaces are followed",
  labelSelector: "objects with any labels are followed",
  kubeconfig: "the default cluster is followed",
  context: "the current context is followed",
};

/** Throws a `TypeError`. */
export function checkFollowOptions(options: FollowOptions): void {
  const misplaced = { servers: "followNats reads a relay's stream", repair: "Only followNats needs repairs" };
  checkOptions("follow", options, {
    known: [...clusterNames, ...readNames],
    misplaced,
    whenEmpty: emptyClusterOptions,
  });
  checkSelection(options);
  checkReadOptions(options);
}

/** Throws a `TypeError`. */
export function checkFollowNatsOptions(options: FollowNatsOptions): void {
  const advice = "The relay chooses what the stream holds. The cluster and the selection for repairs go into `repair`";
  checkOptions("followNats", options, {
    known: ["servers", "stream", ...fileNames, "repair", ...readNames],
    misplaced: Object.fromEntries(clusterNames.map((name) => [name, advice])),
    whenEmpty: {
      stream: "the stream KEELSON is read",
      ...Object.fromEntries(fileNames.map((name) => [name, "it is not used"])),
    },
  });
  if (!isNames([options.servers].flat()) || options.servers.length === 0)
    throw new TypeError("followNats needs the URL of at least one NATS server in `servers`");
  if (!streamNamePattern.test(options.stream ?? "KEELSON"))
    throw new TypeError("`stream` may have only letters, digits, _ and -");
  checkReadOptions(options);
  if (options.repair === undefined) return;
  const misplaced = Object.fromEntries(readNames.map((name) => [name, "It belongs beside `repair`"]));
  checkOptions("repair", options.repair, { known: clusterNames, misplaced, whenEmpty: emptyClusterOptions });
  checkSelection(options.repair);
}

/** A wrong `onRetry` would otherwise show only in the first outage. */
function checkReadOptions({ cursor, onRetry }: ReadOptions): void {
  if (typeof (cursor ?? "") !== "string") throw new TypeError("`cursor` must be the string `cursor` of an event");
  if (onRetry !== undefined && typeof onRetry !== "function") throw new TypeError("`onRetry` must be a function");
}

/** The request leaves out an empty parameter, and the server takes nearly any text for true. */
function checkSelection({ kinds, namespaces, labelSelector, showSecrets }: ClusterOptions): void {
  for (const [name, list] of Object.entries({ kinds, namespaces }))
    if (!isNames(list ?? [])) throw new TypeError(`\`${name}\` must be an array of names, none of which is empty`);
  if (typeof (labelSelector ?? "") !== "string")
    throw new TypeError("`labelSelector` must be a string, such as app=web");
  if (typeof (showSecrets ?? false) !== "boolean") throw new TypeError("`showSecrets` must be true or false");
}

function isNames(list: unknown): boolean {
  return Array.isArray(list) && list.every((name) => typeof name === "string" && name.trim() !== "");
}
