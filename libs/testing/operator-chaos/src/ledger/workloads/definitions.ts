// Installs and deletes one CustomResourceDefinition over and over, while its objects are created under the same names.
// A clean-up that an API server began for one installation must not touch the objects of the next.
import { isTerminating, resources, type ResourceType } from "@keelson/api";
import { type Workload } from "./workload.ts";

const crds = resources.customresourcedefinitions;
const custom: ResourceType = {
  group: "ledger.example.com",
  version: "v1",
  resource: "definitions",
  kind: "Definition",
  namespaced: true,
};
const crd = {
  metadata: { name: `${custom.resource}.${custom.group}` },
  spec: {
    group: custom.group,
    scope: "Namespaced",
    names: { plural: custom.resource, kind: custom.kind },
    versions: [{ name: custom.version, served: true, storage: true, schema: { openAPIV3Schema: { type: "object" } } }],
  },
};

export const definitions: Workload = {
  prepare: (writer) => writer.ensure(crds, crd),
  step: async (writer) => {
    if (writer.prng.chance(0.15)) {
      await writer.delete(crds, crd.metadata.name);
      return;
    }
    const { status } = await writer.create(custom, { metadata: { name: `definitions-${writer.prng.below(2)}` } });
    if (status === 404) await writer.create(crds, crd);
  },
  needsNoRequest: ({ resource, before, object }, state) => {
    if (object === undefined) return state.objects(crds.resource).some(isTerminating);
    return resource === crds.resource && before !== undefined;
  },
  violationBy: (_change, state) =>
    state.objects(crds.resource).length === 0 && state.objects(custom.resource).length > 0
      ? "a custom object exists without its definition"
      : undefined,
};
