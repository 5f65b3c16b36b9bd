// The fields of built-in kinds that have no effect in Keelson. The API server names them in a warning when a write sets one, and
// docs/reference/unsupported.md lists them. Every other field of a pod, workload or networking kind has a scenario in test/parity/workloads.
import { isJsonObject } from "../object/json.ts";
import { allDefinitions, definition, type ValueType } from "../schema/schema.ts";

export type FieldWithoutEffect = {
  /** What is missing, and what happens instead. */
  readonly missing: string;
  /** The values that lack an effect; default: all. */
  readonly values?: readonly unknown[];
};

const noStart = (what: string): FieldWithoutEffect => ({ missing: `${what}, so the pod does not start` });
const noDerivedAttributes = { missing: "constraints see only the attributes that a driver publishes" };
const windowsOnly = { missing: "it applies only on Windows nodes, which are not supported" };

const unsupportedVolumeTypes = [
  "awsElasticBlockStore",
  "azureDisk",
  "azureFile",
  "cephfs",
  "cinder",
  "fc",
  "flexVolume",
  "flocker",
  "gcePersistentDisk",
  "gitRepo",
  "glusterfs",
  "iscsi",
  "photonPersistentDisk",
  "portworxVolume",
  "quobyte",
  "rbd",
  "scaleIO",
  "storageos",
  "vsphereVolume",
];

/** By definition and field. */
export const fieldsWithoutEffect: Readonly<Record<string, FieldWithoutEffect>> = {
  ...Object.fromEntries(
    unsupportedVolumeTypes.map((type) => [`core.v1.Volume.${type}`, noStart("this volume type is not supported")]),
  ),
  "core.v1.Lifecycle.stopSignal": { missing: "the container gets its image's stop signal" },
  "core.v1.PodSecurityContext.seLinuxChangePolicy": { missing: "volumes are never mounted with an SELinux context" },
  "storage.v1.CSIDriverSpec.seLinuxMount": {
    missing: "volumes are never mounted with an SELinux context",
    values: [true],
  },
  "core.v1.PodSecurityContext.windowsOptions": windowsOnly,
  "core.v1.SecurityContext.windowsOptions": windowsOnly,
  "core.v1.VolumeResourceRequirements.limits": { missing: "the size of a volume is not limited" },
  "resource.v1.Device.nodeAllocatableResources": { missing: "devices do not count against a node's CPU or memory" },
  "resource.v1.DeviceCounterConsumption.compatibilityGroups": {
    missing: "only the counters limit which devices go together",
  },
  "resource.v1.DeviceSubRequest.derivedAttributes": noDerivedAttributes,
  "resource.v1.ExactDeviceRequest.derivedAttributes": noDerivedAttributes,
  "resource.v1.ResourceSliceSpec.partitionTypeAttribute": { missing: "no status of a pool is computed" },
  "resource.v1.ResourceSliceSpec.skipNodeOperations": { missing: "the kubelet always calls the driver" },
  "networking.v1.IngressBackend.resource": { missing: "the built-in ingress routes only to Services" },
};

/** The definitions that contain such a field at any depth. No other part of an object is visited. */
const containing: ReadonlySet<string> = definitionsContaining(Object.keys(fieldsWithoutEffect));

/** A warning for each field without an effect that `object` sets. `name` is its definition, such as `core.v1.Pod`. */
export function fieldEffectWarnings(object: unknown, name: string): readonly string[] {
  const warnings: string[] = [];
  const visit = (value: unknown, owner: string, path: string): void => {
    if (Array.isArray(value)) value.forEach((item, index) => visit(item, owner, `${path}[${index}]`));
    if (!isJsonObject(value)) return;
    const fields = fieldsToVisit(owner);
    for (const field in value) {
      const known = fields.get(field);
      if (known === undefined) continue;
      const [inner, at] = [value[field], path === "" ? field : `${path}.${field}`];
      if (known.entry !== undefined && (known.entry.values?.includes(inner) ?? true))
        warnings.push(`${at}: has no effect in Keelson: ${known.entry.missing}`);
      else if (known.type !== undefined) visit(inner, known.type, at);
    }
  };
  if (containing.has(name)) visit(object, name, "");
  return warnings;
}

/** `type` is the field's definition, if that contains a field without an effect. */
type FieldToVisit = { readonly entry: FieldWithoutEffect | undefined; readonly type: string | undefined };

const fieldsByDefinition = new Map<string, ReadonlyMap<string, FieldToVisit>>();

/** Cached, because every write of a pod comes here. */
function fieldsToVisit(owner: string): ReadonlyMap<string, FieldToVisit> {
  const cached = fieldsByDefinition.get(owner);
  if (cached !== undefined) return cached;
  const fields = new Map<string, FieldToVisit>();
  for (const [field, schema] of definition(owner).fields ?? []) {
    const [entry, inner] = [fieldsWithoutEffect[`${owner}.${field}`], definitionIn(schema.type)];
    const type = inner !== undefined && containing.has(inner) ? inner : undefined;
    if (entry !== undefined || type !== undefined) fields.set(field, { entry, type });
  }
  fieldsByDefinition.set(owner, fields);
  return fields;
}

/** The definition of a value, or of the items of a list. */
function definitionIn(type: ValueType | undefined): string | undefined {
  if (type?.of === "list") return definitionIn(type.item);
  return type?.of === "definition" ? type.name : undefined;
}

function definitionsContaining(fields: readonly string[]): ReadonlySet<string> {
  const parents = new Map<string | undefined, string[]>();
  for (const parent of allDefinitions()) {
    for (const { type } of parent.fields?.values() ?? []) {
      const child = definitionIn(type);
      if (child !== undefined) parents.set(child, [...(parents.get(child) ?? []), parent.name]);
    }
  }
  const found = new Set(fields.map((field) => field.slice(0, field.lastIndexOf("."))));
  // Iterating over a set also visits what is added meanwhile.
  for (const name of found) for (const parent of parents.get(name) ?? []) found.add(parent);
  return found;
}
