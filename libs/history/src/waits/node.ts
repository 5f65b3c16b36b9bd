// Why a node takes no pods.
import { conditionOf, fieldAt, listAt, textAt } from "../json.ts";
import { wait, type WaitRule, whoSet } from "./wait.ts";

export const nodeWaits: WaitRule = async ({ reader }, found) => {
  const { ref, object } = found;
  const ready = conditionOf(object, "Ready");
  if (textAt(ready, "status") !== "True") {
    const change = await whoSet(reader, found, ["status", "conditions", { key: "type", value: "Ready" }, "status"]);
    return [wait(ref, `is not ready: ${textAt(ready, "message") || "its kubelet has not reported yet"}`, { change })];
  }
  if (fieldAt(object, "spec", "unschedulable") !== true) return [];
  return [wait(ref, "is cordoned", { change: await whoSet(reader, found, ["spec", "unschedulable"]) })];
};

/** For an unschedulable pod, a taint counts too. */
export const taintWaits: WaitRule = async (context, found) => {
  const waits = await nodeWaits(context, found);
  const taints = listAt(found.object, "spec", "taints").filter((taint) => textAt(taint, "effect").startsWith("No"));
  if (waits.length > 0 || taints.length === 0) return waits;
  const message = `has the taint ${taints.map((taint) => `${textAt(taint, "key")}:${textAt(taint, "effect")}`).join(", ")}`;
  return [wait(found.ref, message, { change: await whoSet(context.reader, found, ["spec", "taints"]) })];
};
