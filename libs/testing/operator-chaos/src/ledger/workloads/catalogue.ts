// The ledger's workloads, by name.
import { must } from "@keelson/base";
import type { ApiClient } from "@keelson/control";
import { componentWorkload } from "./component.ts";
import { counter, finalizers, generated, patches, reused } from "./config-maps.ts";
import { definitions } from "./definitions.ts";
import { evictions } from "./evictions.ts";
import { quota } from "./quota.ts";
import { services } from "./services.ts";
import { type SwapClient, swapWorkload } from "./swap.ts";
import type { Workload } from "./workload.ts";

export type OtherClients = {
  /** The components' API client, which the workload `component` needs. */
  readonly apiClient?: ApiClient;
  /** The client of `keelson/client`, which the workload `swap` needs. */
  readonly storeClient?: SwapClient;
};

/** These may run on a cluster that is in use. The others need one of their own, without controllers. */
export const harmlessWorkloads = ["counter", "patches", "reused", "generated"] as const;

export const workloadNames = [
  ...harmlessWorkloads,
  "finalizers",
  "definitions",
  "services",
  "quota",
  "evictions",
  "component",
  "swap",
] as const;

export type WorkloadName = (typeof workloadNames)[number];

export function createWorkload(name: WorkloadName, { apiClient, storeClient }: OtherClients): Workload {
  if (name === "component") return componentWorkload(must(apiClient, "the workload has an API client"));
  if (name === "swap") return swapWorkload(must(storeClient, "the workload has a store client"));
  return { counter, patches, reused, generated, finalizers, definitions, services, quota, evictions }[name];
}
