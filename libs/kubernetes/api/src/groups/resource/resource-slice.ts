// The strategy of ResourceSlice.
import type { Counter, Device, DeviceAttribute, ResourceSlice, ResourceSliceSpec } from "../../gen/resource-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";
import { dnsLabelProblems, dnsSubdomainProblems } from "../../validation/names.ts";
import { validateNodeSelector } from "../../validation/node-selector.ts";
import type { Problems } from "../../validation/problems.ts";
import { validateRequestPolicy } from "./device-capacity.ts";
import {
  byName,
  validateBindingConditions,
  validateDriverName,
  validateList,
  validatePoolName,
  validateQualifiedName,
  validateTaint,
} from "./device-rules.ts";

/** The limit on devices halves when any has taints or consumes counters. */
const devicesMax = 128;
const counterSetsMax = 8;
const countersMax = 32;
const consumptionsMax = 2;
const taintsMax = 16;
const propertiesMax = 32;
const attributeBytesMax = 64;

const number = "(0|[1-9]\\d*)";
const prerelease = `(${number}|\\d*[a-zA-Z-][\\da-zA-Z-]*)`;
const semanticVersion = new RegExp(
  `^${number}(\\.${number}){2}(-${prerelease}(\\.${prerelease})*)?(\\+[\\da-zA-Z-]+(\\.[\\da-zA-Z-]+)*)?$`,
);

const resourceSlicePrinter = printer<ResourceSlice>(["Name", "Node", "Driver", "Pool", "Age"], (slice, nowMs) => {
  const { nodeName = "", driver, pool } = slice.spec;
  return [nameOf(slice), nodeName, driver, pool.name, ageOf(slice, nowMs)];
});

export const resourceSliceStrategy = defineStrategy<ResourceSlice>({
  hasGeneration: true,
  onCreate({ metadata, spec }) {
    for (const device of spec?.devices ?? [])
      for (const taint of device.taints ?? []) taint.timeAdded ??= metadata.creationTimestamp;
  },
  validate: ({ spec }, problems) => validateSpec(spec, problems.at("spec")),
  validateUpdate({ spec }, old, problems) {
    const at = problems.at("spec");
    at.at("pool").at("name").immutable(spec.pool.name, old.spec.pool.name);
    at.at("driver").immutable(spec.driver, old.spec.driver);
    at.at("nodeName").immutable(spec.nodeName, old.spec.nodeName);
  },
  printer: resourceSlicePrinter,
});

function validateSpec(spec: ResourceSliceSpec, problems: Problems): void {
  const { pool, devices, sharedCounters, nodeSelector } = spec;
  validateDriverName(spec.driver, problems.at("driver"));
  const poolAt = problems.at("pool");
  validatePoolName(pool.name, poolAt.at("name"));
  if (pool.resourceSliceCount <= 0)
    poolAt.at("resourceSliceCount").invalid(pool.resourceSliceCount, "must be greater than zero");
  if (pool.generation < 0) poolAt.at("generation").invalid(pool.generation, "must be greater than or equal to zero");
  validateNodeSelection(
    spec,
    "exactly one of `nodeName`, `nodeSelector`, `allNodes`, `perDeviceNodeSelection` is required",
    problems,
  );
  const terms = nodeSelector?.nodeSelectorTerms;
  if (nodeSelector !== undefined && terms?.length !== 1)
    problems
      .at("nodeSelector")
      .at("nodeSelectorTerms")
      .invalid(terms ?? null, "must have exactly one node selector term");
  if (devices !== undefined && sharedCounters !== undefined)
    problems.invalid("", "only one of `sharedCounters` or `devices` is allowed");
  const isAdvanced = devices?.some(
    ({ taints = [], consumesCounters = [] }) => taints.length + consumesCounters.length > 0,
  );
  const each = (device: Device, at: Problems): void => validateDevice(device, spec.perDeviceNodeSelection === true, at);
  validateList(
    devices,
    { max: isAdvanced === true ? devicesMax / 2 : devicesMax, unique: byName, each },
    problems.at("devices"),
  );
  validateList(
    sharedCounters,
    {
      max: counterSetsMax,
      unique: byName,
      each: ({ name, counters }, at) => {
        at.at("name").requiredText(name, dnsLabelProblems);
        validateCounters(counters, at.at("counters"));
      },
    },
    problems.at("sharedCounters"),
  );
}

type NodeSelection = Pick<ResourceSliceSpec, "nodeName" | "nodeSelector" | "allNodes" | "perDeviceNodeSelection">;

/** Exactly one of the fields must be set; `rule` says so. */
function validateNodeSelection(selection: NodeSelection, rule: string, problems: Problems): void {
  const { nodeName, nodeSelector } = selection;
  if (nodeName === "") problems.at("nodeName").invalid(nodeName, "must be either unset or set to a non-empty string");
  else problems.at("nodeName").optionalText(nodeName, dnsSubdomainProblems);
  if (nodeSelector !== undefined) validateNodeSelector(nodeSelector, problems.at("nodeSelector"));
  for (const field of ["allNodes", "perDeviceNodeSelection"] as const)
    if (selection[field] === false) problems.at(field).invalid(false, "must be either unset or set to true");
  const set = (["nodeName", "nodeSelector", "allNodes", "perDeviceNodeSelection"] as const).filter((field) =>
    Boolean(selection[field]),
  );
  if (set.length === 0) problems.required(rule);
  if (set.length > 1) problems.invalid(`{\`${set.join("`, `")}\`}`, `${rule}, but multiple fields are set`);
}

function validateDevice(device: Device, selectsNodes: boolean, problems: Problems): void {
  const [attributes, capacities] = [Object.entries(device.attributes ?? {}), Object.entries(device.capacity ?? {})];
  problems.at("name").invalidAll(device.name, dnsLabelProblems(device.name));
  const count = attributes.length + capacities.length;
  if (count > propertiesMax)
    problems.invalid(count, `the total number of attributes and capacities must not exceed ${propertiesMax}`);
  for (const [name, attribute] of attributes) {
    validateQualifiedName(name, problems.at("attributes").key(name));
    validateAttribute(attribute, problems.at("attributes").key(name));
  }
  for (const [name, capacity] of capacities) {
    validateQualifiedName(name, problems.at("capacity").key(name));
    validateRequestPolicy(capacity, device.allowMultipleAllocations === true, problems.at("capacity").key(name));
  }
  validateList(device.taints, { max: taintsMax, each: validateTaint }, problems.at("taints"));
  validateList(
    device.consumesCounters,
    {
      max: consumptionsMax,
      unique: { key: ({ counterSet }) => counterSet, field: "counterSet" },
      each: ({ counterSet, counters }, at) => {
        at.at("counterSet").requiredText(counterSet, dnsLabelProblems);
        validateCounters(counters, at.at("counters"));
      },
    },
    problems.at("consumesCounters"),
  );
  const condition = "`perDeviceNodeSelection` is set to true in the ResourceSlice spec";
  if (selectsNodes)
    validateNodeSelection(
      device,
      `exactly one of \`nodeName\`, \`nodeSelector\`, or \`allNodes\` is required when ${condition}`,
      problems,
    );
  else if ((device.nodeName ?? device.nodeSelector ?? device.allNodes) !== undefined)
    problems.invalid(null, `\`nodeName\`, \`nodeSelector\` and \`allNodes\` can only be set if ${condition}`);
  validateBindingConditions(device, problems);
}

function validateAttribute(attribute: DeviceAttribute, problems: Problems): void {
  const { bool, int, string, version } = attribute;
  for (const field of ["string", "version"] as const)
    if ((attribute[field]?.length ?? 0) > attributeBytesMax) problems.at(field).tooLong(attributeBytesMax);
  if (version !== undefined && (version.length > attributeBytesMax * 2 || !semanticVersion.test(version)))
    problems.at("version").invalid(version, "must be a string compatible with semver.org spec 2.0.0");
  const count = [bool, int, string, version].filter((value) => value !== undefined).length;
  if (count === 0) problems.required("exactly one value must be specified");
  if (count > 1) problems.invalid(attribute, "exactly one value must be specified");
}

function validateCounters(counters: Readonly<Record<string, Counter>> | undefined, problems: Problems): void {
  const names = Object.keys(counters ?? {});
  if (names.length === 0) problems.required();
  else if (names.length > countersMax) problems.tooMany(names.length, countersMax);
  else for (const name of names) problems.key(name).invalidAll(name, dnsLabelProblems(name));
}
