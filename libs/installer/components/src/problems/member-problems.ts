// What a store member's repairs say about its disk, for the machine or the local cluster that runs it.
import { existsSync } from "node:fs";
import { join } from "node:path";
import { tryReadText } from "@keelson/adapters/node";
import { fieldAt, type JsonValue, numberAt, objectsAt, textAt } from "@keelson/api";
import { tryParseJson } from "@keelson/base";
import { logPlace, type ProcessState } from "@keelson/supervisor";
import { repairShownMs } from "./limits.ts";

type MemberProblem = { readonly check: string; readonly message: string; readonly remedy: string };

/** A repair is over within moments, and stays a problem for a while so that a person is told of it. */
export function memberProblems(state: ProcessState, dataDirectory: string, nowMs: number): readonly MemberProblem[] {
  const file = join(dataDirectory, "repairs.json");
  const history = existsSync(file) ? (tryParseJson(tryReadText(file)) as JsonValue | undefined) : undefined;
  // On a disk that keeps nothing, only the member's last words say so.
  if (fieldAt(history, "isDiskFailing") === true || state.crashLoop?.includes("store.disk-failing") === true)
    return [
      {
        check: "DiskFailing",
        message: "the store member has stopped, because its data were damaged again and again: its disk is failing",
        remedy: `Look for I/O errors in dmesg, and replace the disk or the machine. Its log has each repair (${logPlace(state)}).`,
      },
    ];
  const last = objectsAt(history, "repairs").at(-1);
  if (Math.abs(nowMs - (numberAt(last, "atMs") ?? 0)) > repairShownMs) return [];
  return [
    {
      check: "StoreRepair",
      message: `the store member has repaired damaged data from its peers: ${textAt(last, "cause")}`,
      remedy: "No data were lost. Look for I/O errors in dmesg, since the disk or the memory may be failing.",
    },
  ];
}
