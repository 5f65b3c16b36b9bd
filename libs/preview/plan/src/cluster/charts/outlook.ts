// The objects as they will be once the change's own writes are made, which is when a controller renders its chart.
import { fieldAt, jsonEqual, type JsonObject } from "@keelson/api";
import { readLive, subjectKey, type Write } from "../dry-runs.ts";
import { type Listed, subjectsOf, type ToolCluster, type ToolWrites } from "../tools/tool.ts";
import type { Charts, Unrendered } from "./chart.ts";

/** What is needed to plan the chart of an application. `written` has the change's last write of each object, by `subjectKey`. */
export type Outlook = {
  readonly cluster: ToolCluster;
  readonly charts: Charts;
  readonly written: ReadonlyMap<string, Write>;
};

/** The writes that follow from an application's chart. Some are known even if that is `unrendered`. */
export type ChartOutcome = Partial<ToolWrites> & { readonly unrendered?: Unrendered };

/** Returns the write that creates the object, or changes its `spec` or `data`. */
export function editOf({ written }: Outlook, { group, kind, namespace, name }: Listed): Write | undefined {
  const write = written.get(subjectKey({ type: { group, kind }, namespace, name }));
  if (write?.wanted === undefined) return undefined;
  const isSame = ["spec", "data"].every((field) => jsonEqual(fieldAt(write.live, field), fieldAt(write.wanted, field)));
  return isSame ? undefined : write;
}

/** Returns an object as it will be. */
export async function futureOf(
  { cluster, written }: Outlook,
  entry: Listed,
): Promise<JsonObject | "missing" | "unreadable"> {
  const [subject] = subjectsOf(cluster.discovery, [entry]);
  if (subject === undefined) return "missing";
  const write = written.get(subjectKey(subject));
  if (write !== undefined) return (write.wanted as JsonObject | undefined) ?? "missing";
  const { live, forbidden, refusal } = await readLive(cluster.send, subject);
  return (live as JsonObject | undefined) ?? ((forbidden ?? refusal) === undefined ? "missing" : "unreadable");
}
