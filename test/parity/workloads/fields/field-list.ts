// The list of all fields that a user can set on the kinds below, generated from the schema, and what accounts for each. A field
// is named after its definition, such as `Probe.periodSeconds`, and counts once wherever that definition is used.
import { definition, fieldsWithoutEffect, type FieldSchema, type ValueType } from "@keelson/api";
import type { Scenario } from "../scenario.ts";
import { rejectedFields } from "./samples.ts";

export const rootKinds = [
  "core.v1.Pod",
  "core.v1.Service",
  "core.v1.PersistentVolumeClaim",
  "networking.v1.NetworkPolicy",
  "networking.v1.Ingress",
  "apps.v1.Deployment",
  "apps.v1.ReplicaSet",
  "core.v1.ReplicationController",
  "apps.v1.StatefulSet",
  "apps.v1.DaemonSet",
  "batch.v1.Job",
  "batch.v1.CronJob",
] as const;

export type Step = { readonly name: string; readonly isList: boolean };

export type Field = {
  readonly name: string;
  /** The kind and path at which the field first occurs. */
  readonly kind: (typeof rootKinds)[number];
  readonly path: readonly Step[];
  /** What the API server does about it. `inside`: it occurs only within fields that are rejected or warned about. */
  readonly notice: "warned" | "dropped" | "rejected" | "inside" | undefined;
};

export type Coverage = "scenario" | "own test" | NonNullable<Field["notice"]> | "left";

/** Upstream leaves these to add-ons or needs a newer runtime or a file server, so there is no recording. The values are the tests that cover them. */
const ownTests: Readonly<Record<string, string>> = {
  "ServiceSpec.loadBalancerIP": "test/e2e/nodes/load-balancer.test.ts",
  "Volume.nfs": "test/interop/vm/scenarios/nfs.ts",
  "NFSVolumeSource.path": "test/interop/vm/scenarios/nfs.ts",
  "NFSVolumeSource.readOnly": "test/interop/vm/scenarios/nfs.ts",
  "NFSVolumeSource.server": "test/interop/vm/scenarios/nfs.ts",
  "PodSpec.hostUsers": "services/kubelet/src/host/user-namespaces.test.ts",
  "PodSpec.resourceClaims": "test/integration/scheduler/devices.test.ts",
  "PodResourceClaim.name": "test/integration/scheduler/devices.test.ts",
  "PodResourceClaim.resourceClaimName": "test/integration/scheduler/devices.test.ts",
  "PodResourceClaim.resourceClaimTemplateName": "test/integration/scheduler/devices.test.ts",
  "ResourceRequirements.claims": "services/kubelet/src/dra/claim-manager.test.ts",
  "ResourceClaim.name": "services/kubelet/src/dra/claim-manager.test.ts",
  "ResourceClaim.request": "services/kubelet/src/dra/claim-manager.test.ts",
};

/** Every kind has these. test/parity/api covers metadata, and users do not write status. */
const commonFields = ["apiVersion", "kind", "metadata", "status"];

export function listFields(): readonly Field[] {
  const fields = new Map<string, Field>();
  const visit = (owner: string, parent: Omit<Field, "name">): void => {
    const { fields: members, gvk } = definition(owner);
    for (const [member, schema] of members ?? []) {
      if (gvk !== undefined && commonFields.includes(member)) continue;
      const name = `${shortName(owner)}.${member}`;
      const isInside = parent.notice !== undefined;
      const known = fields.get(name);
      if (known !== undefined && (isInside || known.notice !== "inside")) continue;
      const path = [...parent.path, { name: member, isList: schema.type.of === "list" }];
      const field = {
        name,
        kind: parent.kind,
        path,
        notice: isInside ? "inside" : noticeOf(owner, member, schema),
      } as const;
      fields.set(name, field);
      const inner = definitionIn(schema.type);
      if (inner !== undefined && inner !== "meta.v1.ObjectMeta") visit(inner, field);
    }
  };
  for (const kind of rootKinds) visit(kind, { kind, path: [], notice: undefined });
  return [...fields.values()];
}

function noticeOf(owner: string, member: string, { gated }: FieldSchema): Field["notice"] {
  if (gated) return "dropped";
  if (`${owner}.${member}` in fieldsWithoutEffect) return "warned";
  return rejectedFields.includes(`${shortName(owner)}.${member}`) ? "rejected" : undefined;
}

/** The names of the fields by what accounts for them. Throws if a scenario names a field that does not exist. */
export function coverageOf(scenarios: readonly Scenario[]): Readonly<Record<Coverage, readonly string[]>> {
  const shown = new Set(scenarios.flatMap(({ fields = [] }) => fields.flatMap(fieldsAlong)));
  const groups = Object.groupBy(listFields(), ({ name, notice }): Coverage => {
    if (notice !== undefined) return notice;
    if (shown.has(name)) return "scenario";
    return name in ownTests ? "own test" : "left";
  });
  const of = (coverage: Coverage): readonly string[] => (groups[coverage] ?? []).map(({ name }) => name);
  return {
    scenario: of("scenario"),
    "own test": of("own test"),
    warned: of("warned"),
    dropped: of("dropped"),
    rejected: of("rejected"),
    inside: of("inside"),
    left: of("left"),
  };
}

const definitionsByShortName = ((): ReadonlyMap<string, string> => {
  const found = new Set<string>(rootKinds);
  for (const name of found)
    for (const { type } of definition(name).fields?.values() ?? []) found.add(definitionIn(type) ?? name);
  return new Map([...found].map((name) => [shortName(name), name]));
})();

/** The fields on a path such as `Pod.spec.containers.tty`. A path may start at any definition: `Container.tty`. */
function fieldsAlong(path: string): readonly string[] {
  const [first = "", ...members] = path.split(".");
  let owner = definitionsByShortName.get(first);
  return members.map((member) => {
    const schema = owner === undefined ? undefined : definition(owner).fields?.get(member);
    if (owner === undefined || schema === undefined) throw new Error(`the schema has no field ${path}`);
    const name = `${shortName(owner)}.${member}`;
    owner = definitionIn(schema.type);
    return name;
  });
}

function definitionIn(type: ValueType): string | undefined {
  if (type.of === "list" || type.of === "map") return definitionIn(type.item);
  return type.of === "definition" ? type.name : undefined;
}

function shortName(name: string): string {
  return name.slice(name.lastIndexOf(".") + 1);
}
