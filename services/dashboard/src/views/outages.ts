// Whether the cluster and its recorder answer, for the banners above every page.
import { messageOf } from "@keelson/base";
import type { Probe } from "../cluster/probe.ts";
import { type Operation, poll } from "../operation.ts";

export type Outage = { readonly message: string; readonly sinceMs: number };

export type Outages = Readonly<Record<"cluster" | "recorder", Outage | undefined>>;

export const outages: Operation<object, Outages> = (context) => {
  const { clusterProbe, recorderProbe } = context.user;
  for (const probe of [clusterProbe, recorderProbe]) probe?.follow(context.signal);
  return poll(context, { at: undefined, intervalMs: 250 }, async () => ({
    cluster: outageOf(clusterProbe),
    recorder: outageOf(recorderProbe),
  }));
};

function outageOf(probe: Probe | undefined): Outage | undefined {
  const outage = probe?.outage;
  return outage && { message: messageOf(outage.error), sinceMs: outage.sinceMs };
}
