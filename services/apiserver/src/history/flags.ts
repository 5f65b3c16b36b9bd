// The API server's flags for the history.
import { indexBytesDefault } from "@keelson/history";
import type { FlagSpec } from "@keelson/process";

export const historyFlags = {
  "history-index-bytes": {
    kind: "int",
    default: indexBytesDefault,
    min: 1024 * 1024,
    help: "memory for the index of the history; the history commands do not reach the older revisions that exceed it",
  },
} as const satisfies FlagSpec;
