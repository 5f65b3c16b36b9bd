// Three Secrets compete for a quota of two, which holds at every revision.
import { resources, textAt } from "@keelson/api";
import type { Workload } from "./workload.ts";

const secretsMax = 2;

export const quota: Workload = {
  prepare: (writer) =>
    writer.ensure(
      resources.resourcequotas,
      { metadata: { name: "quota" }, spec: { hard: { secrets: String(secretsMax) } } },
      (stored) => textAt(stored, "status", "used", "secrets") !== "",
    ),
  step: (writer) => {
    const name = `quota-${writer.prng.below(secretsMax + 1)}`;
    if (writer.prng.chance(0.15)) return writer.delete(resources.secrets, name);
    return writer.create(resources.secrets, { metadata: { name } });
  },
  needsNoRequest: ({ resource, object }) => resource === "resourcequotas" && object !== undefined,
  violationBy: (_change, state) => {
    const { length } = state.objects("secrets");
    return length > secretsMax ? `${length} Secrets exist under a quota of ${secretsMax}` : undefined;
  },
};
