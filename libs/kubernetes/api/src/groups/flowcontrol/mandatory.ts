// The FlowSchemas and priority levels named `exempt` and `catch-all`. Their specs are fixed, so that administrators are
// never queued and every request has a level.
import type { FlowSchemaSpec, PriorityLevelConfigurationSpec } from "../../gen/flowcontrol-v1.ts";

const everything = {
  resourceRules: [{ verbs: ["*"], apiGroups: ["*"], resources: ["*"], namespaces: ["*"], clusterScope: true }],
  nonResourceRules: [{ verbs: ["*"], nonResourceURLs: ["*"] }],
};

function schemaOf(name: string, matchingPrecedence: number, groups: readonly string[]): FlowSchemaSpec {
  const subjects = groups.map((group) => ({ kind: "Group", group: { name: group } }));
  return { priorityLevelConfiguration: { name }, matchingPrecedence, rules: [{ subjects, ...everything }] };
}

export const mandatorySchemas: ReadonlyMap<string, FlowSchemaSpec> = new Map([
  ["exempt", schemaOf("exempt", 1, ["system:masters"])],
  [
    "catch-all",
    {
      ...schemaOf("catch-all", 10_000, ["system:unauthenticated", "system:authenticated"]),
      distinguisherMethod: { type: "ByUser" },
    },
  ],
]);

export const catchAllLevel: PriorityLevelConfigurationSpec = {
  type: "Limited",
  limited: { nominalConcurrencyShares: 5, lendablePercent: 0, limitResponse: { type: "Reject" } },
};
