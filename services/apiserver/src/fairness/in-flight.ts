// Max-in-flight limits, used when Priority and Fairness is disabled. Requests beyond them are rejected.
import { isMutating } from "@keelson/rest";
import type { Fairness } from "./fairness.ts";
import type { FairnessConfig } from "./flags.ts";

/** `waiting` counts writes that are waiting for webhooks, which do not count against the limit. */
export function createInFlightLimits(limits: FairnessConfig, waiting: () => number): Fairness {
  const inFlight = { reads: 0, mutations: 0 };
  return {
    enter: async ({ asked }) => {
      const kind = asked.isResource && isMutating(asked.verb) ? "mutations" : "reads";
      const busy = inFlight[kind] - (kind === "mutations" ? waiting() : 0);
      const isExempt = asked.user.groups.includes("system:masters") || !asked.isResource;
      if (!isExempt && busy >= limits[kind]) return undefined;
      inFlight[kind]++;
      let isSeated = true;
      return {
        flow: undefined,
        leave: () => {
          if (isSeated) inFlight[kind]--;
          isSeated = false;
        },
      };
    },
  };
}
