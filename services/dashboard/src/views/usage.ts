// CPU and memory over time, with what the pods request and the changes that people made.
import { type JsonObject, listAt, objectAt, parseQuantity, textAt } from "@keelson/api";
import type { Change } from "@keelson/history";
import { hasHistory, requireLive } from "../cluster/history.ts";
import { historyScope } from "../cluster/kinds.ts";
import { Unavailable } from "../cluster/unavailable.ts";
import { type Operation, poll } from "../operation.ts";
import { type Mark, markOf, timeOf } from "./clock.ts";
import { lastVersion, type ObjectParameters, podSpecOf } from "./object.ts";

type Samples = readonly (number | null)[];

/** As the API server serves it. */
type Measured = {
  readonly source: "database" | "recent";
  readonly note: string;
  readonly timesMs: readonly number[];
  readonly series: readonly { readonly name: string; readonly cpuCores: Samples; readonly memoryBytes: Samples }[];
  readonly omitted: number;
};

export type Usage = Measured & {
  /** What one pod requests, or what a node can allocate; 0 if nothing is set. */
  readonly reference: { readonly label: string; readonly cpuCores: number; readonly memoryBytes: number };
  readonly marks: readonly Mark[];
};

const seriesMax = 8;

export const usage: Operation<ObjectParameters & { readonly spanMs: number }, Usage> = (context, parameters) =>
  poll(context, { at: parameters.at, intervalMs: 10_000 }, async () => {
    const { user } = context;
    const { at, target, spanMs } = parameters;
    requireLive(user, "metrics");
    if (user.api.router !== undefined || !(await hasHistory(user)))
      throw new Unavailable("not-saved", "only a Keelson cluster keeps metrics for these charts");
    const [scope, until] = [historyScope(target), await timeOf(user, at)];
    const [measured, { items }, { object }] = await Promise.all([
      user.api.history.get<Measured>("usage", { ...scope, since: until - spanMs, until, limit: seriesMax }),
      user.api.history.get<{ items: Change[] }>("changes", { ...scope, until: at }),
      lastVersion(user, parameters),
    ]);
    return { ...measured, reference: referenceOf(object), marks: items.map(markOf) };
  });

function referenceOf(object: JsonObject): Usage["reference"] {
  const requests = listAt(podSpecOf(object), "containers").map((one) => objectAt(one, "resources", "requests"));
  const amounts = requests.length > 0 ? requests : [objectAt(object, "status", "allocatable")];
  const sum = (resource: string): number =>
    amounts.reduce((total, one) => total + Number(parseQuantity(textAt(one, resource))?.nanos ?? 0) / 1e9, 0);
  return {
    label: requests.length > 0 ? "Request per pod" : "Allocatable",
    cpuCores: sum("cpu"),
    memoryBytes: sum("memory"),
  };
}
