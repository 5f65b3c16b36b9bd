// What a machine's agent says about itself in an annotation of its Node or, on a store-only machine, in the store. It holds
// no times and no counters, so it changes only when something happens.
// A node can write anything there: readers check the shape and treat every string as untrusted text.
import type { ProcessState } from "@keelson/supervisor";
import type { FloatingIpState } from "../host/floating-ip-state.ts";
import type { Problem } from "../problem.ts";
import type { MachineRole } from "../settings/machine-settings.ts";

export const reportAnnotation = "keelson.dev/machine-report";
/** Left behind by an agent that stops, so that no report outlives its agent. */
export const stoppedReport = "stopped";

const itemsMax = 20;
const textLengthMax = 300;
const remedyLengthMax = 2_000;

const storeRoles = ["leader", "follower", "learner", "replica", "no-leader", "down"] as const;
export type StoreRole = (typeof storeRoles)[number];

export type StoreReport = {
  readonly role: StoreRole;
  /** Names of the voting members as this member knows them; none while it is down. */
  readonly voters: readonly string[];
  /** The format of its data directory. Absent while it is down. */
  readonly dataFormat?: number;
};

export type MachineReport = {
  readonly role: MachineRole;
  readonly address: string;
  readonly version: string;
  /** Such as `dns` or `store (stopped)`. */
  readonly notReady: readonly string[];
  readonly warnings: readonly string[];
  readonly problems?: readonly Problem[];
  readonly store?: StoreReport;
  readonly floatingIp?: FloatingIpState | undefined;
  /** Only release 0.8 reads it, to say why a machine does not answer `keelson upgrade --all`. */
  readonly takesOrders?: true;
  /** Its release knows the generated keys for Secrets, which a cluster uses once all its machines say so. */
  readonly encryptsSecrets?: true;
  /** Control planes pass these on, since a store-only machine has no Node. */
  readonly storeMachines?: readonly RelayedReport[];
};

export type RelayedReport = {
  readonly name: string;
  readonly address: string;
  /** As its member has just told the control plane. */
  readonly storeRole: StoreRole;
  /** The last one that it published, encoded. */
  readonly report?: string | undefined;
};

/** A process that keeps crashing has one entry throughout, so that it causes no stream of writes. */
export function notReadyOf(states: readonly ProcessState[]): readonly string[] {
  return states.flatMap(({ name, ready, paused, stopped }) => {
    if (paused || stopped) return `${name} (${paused ? "paused" : "stopped"})`;
    return ready ? [] : name;
  });
}

export function encodeReport(report: MachineReport): string {
  return JSON.stringify({
    format: 1,
    ...report,
    notReady: textsOf(report.notReady),
    warnings: textsOf(report.warnings),
    problems: report.problems && problemsOf(report.problems),
  });
}

/** Undefined for anything but a report of format 1. Unknown fields are ignored. */
export function decodeReport(text: string): MachineReport | undefined {
  const fields = fieldsOf(parse(text));
  const { format, role, address, version, notReady, warnings, problems, store, storeMachines } = fields;
  const { encryptsSecrets } = fields;
  if (format !== 1 || (role !== "control-plane" && role !== "worker" && role !== "store")) return undefined;
  if (typeof address !== "string" || typeof version !== "string") return undefined;
  const floating = fieldsOf(fields["floatingIp"]);
  const member = fieldsOf(store);
  const storeRole = storeRoles.find((known) => known === member["role"]);
  const { dataFormat } = member;
  const ofData = typeof dataFormat === "number" && { dataFormat };
  return {
    role,
    address: address.slice(0, 45),
    version: version.slice(0, 45),
    notReady: textsOf(notReady),
    warnings: textsOf(warnings),
    ...(encryptsSecrets === true && { encryptsSecrets }),
    ...(typeof floating["address"] === "string" && {
      floatingIp: { address: floating["address"].slice(0, 45), isHeld: floating["isHeld"] === true },
    }),
    ...(problems !== undefined && { problems: problemsOf(problems) }),
    ...(storeRole === undefined ? {} : { store: { role: storeRole, voters: textsOf(member["voters"]), ...ofData } }),
    ...(storeMachines !== undefined && { storeMachines: relayedOf(storeMachines) }),
  };
}

function relayedOf(value: unknown): readonly RelayedReport[] {
  return (Array.isArray(value) ? value.slice(0, itemsMax).map(fieldsOf) : []).flatMap((fields) => {
    const { name, address, report } = fields;
    const storeRole = storeRoles.find((known) => known === fields["storeRole"]);
    if (typeof name !== "string" || typeof address !== "string" || storeRole === undefined) return [];
    const own = { name: name.slice(0, textLengthMax), address: address.slice(0, 45), storeRole };
    return typeof report === "string" ? { ...own, report } : own;
  });
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined; // reported as unreadable
  }
}

export function fieldsOf(value: unknown): Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null ? (value as Record<string, unknown>) : {};
}

function problemsOf(value: unknown): readonly Problem[] {
  return (Array.isArray(value) ? value.slice(0, itemsMax).map(fieldsOf) : []).flatMap(
    ({ check, message, remedy, nodes }) =>
      typeof check === "string" && typeof message === "string" && typeof remedy === "string"
        ? {
            check: check.slice(0, 45),
            message: message.slice(0, textLengthMax),
            remedy: remedy.slice(0, remedyLengthMax),
            ...(nodes !== undefined && { nodes: textsOf(nodes) }),
          }
        : [],
  );
}

function textsOf(value: unknown): readonly string[] {
  const texts = Array.isArray(value) ? value.filter((item) => typeof item === "string") : [];
  return texts.slice(0, itemsMax).map((text) => text.slice(0, textLengthMax));
}
