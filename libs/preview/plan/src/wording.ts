// Phrases that the report's sentences share. The browser loads this file too.
import { counted } from "@keelson/base";
import { namesMax } from "./limits.ts";
import type { Consequence, ObjectRef, Outage, PodChange, VolumeLoss } from "./report.ts";

/** As the history commands print objects: `deployment/web -n shop`. */
export function nameOf({ kind, namespace, name }: ObjectRef): string {
  return `${kind.toLowerCase()}/${name}${namespace === "" ? "" : ` -n ${namespace}`}`;
}

/** Returns the name by which a consequence is accepted: `no-ready-pod:shop/deployment/web`. */
export function consequenceName({ reason, object }: Pick<Consequence, "reason" | "object">): string {
  if (object === undefined) return reason;
  return `${reason}:${[object.namespace, object.kind.toLowerCase(), object.name].filter(Boolean).join("/")}`;
}

export function listed(names: Iterable<string>): string {
  const all = [...new Set(names)].sort();
  return all.slice(0, namesMax).join(", ") + (all.length > namesMax ? ` and ${all.length - namesMax} more` : "");
}

const fates: Readonly<Record<VolumeLoss["fate"], string>> = {
  destroyed: "is destroyed with its data",
  "destroyed-when-unused": "is destroyed with its data as soon as no pod uses it",
  retained: "is released, and keeps its data",
  unreachable: "can only be used on lost nodes",
  unknown: "may be destroyed: its reclaim policy could not be read",
};

/** Says what becomes of a volume, as it would follow the name of its claim. */
export function volumeText({ volume, capacity, fate }: VolumeLoss): string {
  return `has the volume ${volume}${capacity === "" ? "" : ` (${capacity})`}, which ${fates[fate]}`;
}

/** Says how long a Service has no endpoint. Short times follow from how fast the simulation starts pods, so they are not given. */
export function outageText({ seconds }: Outage): string {
  if (seconds === undefined) return "loses every endpoint, and does not recover";
  if (seconds < 60) return "loses every endpoint until a new pod is ready";
  return `loses every endpoint for about ${counted(Math.round(seconds / 60), "minute")}`;
}

/** Counts the pods of a workload that come and go. */
export function podText({ created, restarted, deleted, readyBefore, readyAfter }: PodChange): string {
  const counts = Object.entries({ created, restarted, deleted }).filter(([, count]) => count > 0);
  const ready = readyBefore === readyAfter ? [] : [`ready ${readyBefore} → ${readyAfter}`];
  return [...counts.map(([verb, count]) => `${count} ${verb}`), ...ready].join(", ");
}
