// The checks that keep running after `init` and `join`: from facts to problems. Pure.
import type { Validity } from "@keelson/pki";
import { logPlace, type ProcessState } from "@keelson/supervisor";
import type { Problem } from "../problem.ts";
import type { MachineRole } from "../settings/machine-settings.ts";

const diskFullBytes = 64 * 1024 * 1024;
/** The kubelet's default eviction thresholds. */
const freeShareMin = { bytes: 0.1, inodes: 0.05 } as const;
/** Well below the minute that token validation allows. */
const skewMsMax = 10_000;
const validityPrefix = "the clock says";

export type DiskFacts = {
  readonly path: string;
  readonly isReadOnly: boolean;
  readonly bytes: { readonly free: number; readonly all: number };
  /** Zero on a file system that has no fixed number. */
  readonly inodes: { readonly free: number; readonly all: number };
};

export function checkDisk({ path, isReadOnly, bytes, inodes }: DiskFacts): readonly Problem[] {
  const problem = (state: string, remedy: string): readonly Problem[] => [
    { check: "DiskSpace", message: `the disk of ${path} ${state}`, remedy },
  ];
  const free = (option: string): string =>
    `Free some space, or enlarge the disk; nothing needs a restart. To see what takes it:\n    du -x ${option} -d 3 "$(findmnt -no TARGET -T ${path})" | sort -h | tail`;
  if (isReadOnly) return problem("is read-only", "Look for I/O errors in dmesg, repair the file system, and reboot.");
  if (bytes.free < Math.min(diskFullBytes, bytes.all / 100)) return problem("is full", free("-h"));
  if (inodes.all > 0 && inodes.free === 0) return problem("is full: it has no inodes left", free("--inodes"));
  if (bytes.free < bytes.all * freeShareMin.bytes) return problem("is nearly full: less than 10 % is free", free("-h"));
  if (inodes.free < inodes.all * freeShareMin.inodes)
    return problem("is nearly full: less than 5 % of its inodes are free", free("--inodes"));
  return [];
}

export type ClockFacts = {
  readonly nowMs: number;
  readonly role: MachineRole;
  /** The cluster's CAs; several during a rotation. */
  readonly authorities: readonly Validity[];
  /** The certificate with which this machine's kubelet, or else its store member, signs in. */
  readonly own: Validity | undefined;
};

/** `setClock`: the commands that synchronise the clock on this distribution. */
export function checkValidity({ nowMs, role, authorities, own }: ClockFacts, setClock: string): readonly Problem[] {
  const problem = (what: string, otherwise: string): readonly Problem[] => [
    {
      check: "Clock",
      message: `${validityPrefix} ${dayOf(nowMs)}, which is ${what}, so TLS connections fail`,
      remedy: `${otherwise}Correct the clock, and the machine recovers by itself:\n    ${setClock}`,
    },
  ];
  const fromMs = Math.min(...authorities.map((one) => one.fromMs));
  const toMs = Math.max(...authorities.map((one) => one.toMs));
  if (authorities.length > 0 && nowMs < fromMs)
    return problem(`before the cluster's CA is valid (${timeOf(fromMs)})`, "");
  if (authorities.length > 0 && nowMs > toMs)
    return problem(
      `after the cluster's CA has expired (${timeOf(toMs)})`,
      "If that date is right, run keelson certs rotate-ca. ",
    );
  if (own === undefined || (own.fromMs <= nowMs && nowMs <= own.toMs)) return [];
  const renew = {
    "control-plane": "the agent renews it within a minute",
    worker: "renew it with keelson join, as keelson token create --print-join-command prints it on a control plane",
    store: "run keelson reset and join again",
  }[role];
  const what =
    nowMs < own.fromMs
      ? `before this machine's certificate is valid (${timeOf(own.fromMs)})`
      : `after this machine's certificate has expired (${timeOf(own.toMs)})`;
  return problem(what, `If that date is right, ${renew}. `);
}

/** As opposed to the skew, which has the same check. */
export function isAboutValidity({ check, message }: Problem): boolean {
  return check === "Clock" && message.startsWith(validityPrefix);
}

/** How far this machine's clock is at least ahead of each other control plane's; negative when it is behind. */
export type Skew = { readonly host: string; readonly aheadMs: number };

/** Only a machine that disagrees with most control planes is at fault. */
export function checkSkew(skews: readonly Skew[], setClock: string): readonly Problem[] {
  const off = skews.filter(({ aheadMs }) => Math.abs(aheadMs) > skewMsMax);
  const [first] = off;
  if (first === undefined || off.length <= skews.length / 2) return [];
  const hosts = off.map(({ host }) => host).toSorted();
  return [
    {
      check: "Clock",
      message: `the clock is ${magnitudeOf(Math.abs(first.aheadMs))} ${first.aheadMs > 0 ? "ahead of" : "behind"} that of ${hosts.join(", ")}, so tokens and new certificates may be rejected`,
      remedy: `Synchronise the clocks of all machines:\n    ${setClock}`,
    },
  ];
}

/** `errors`: of the member's status. */
export function checkAlarms(errors: readonly string[]): readonly Problem[] {
  const alarms = {
    NOSPACE: {
      message: "the store has the alarm NOSPACE, and rejects writes",
      remedy:
        "It has reached its quota: compact its history.\n    keelson etcdctl endpoint status -w json\n    keelson etcdctl compaction REVISION",
    },
    CORRUPT: {
      message: "the store has the alarm CORRUPT: the data of its members differ",
      remedy:
        "Run keelson reset on the control plane that the alarm names, and join it again:\n    keelson etcdctl alarm list",
    },
  };
  if (errors.some((error) => error.includes("the disk is full")))
    alarms.NOSPACE = {
      message: "the store has the alarm NOSPACE, because this machine's disk is full",
      remedy: "Free some space, and the alarm clears itself.",
    };
  return Object.entries(alarms)
    .filter(([name]) => errors.some((error) => error.includes(`alarm:${name}`)))
    .map(([, texts]) => ({ check: "StoreAlarm", ...texts }));
}

/** `extraArgs`: the operator's flags, by process. */
export function checkCrashLoops(
  states: readonly ProcessState[],
  extraArgs: Readonly<Record<string, object>> = {},
): readonly Problem[] {
  return states.flatMap((state) => {
    const { name, crashLoop } = state;
    if (crashLoop === undefined) return [];
    const flags = Object.keys(extraArgs[name] ?? {}).map((flag) => `${name}.${flag}`);
    const undo = ` If one of your flags is the cause, take it back:\n    keelson reconfigure --remove-extra-args ${flags.join(",")}`;
    const remedy = `Its log has the cause (${logPlace(state)}). It is restarted until it stays up.${flags.length === 0 ? "" : undo}`;
    return [{ check: "CrashLoop", message: `${name} keeps exiting (${crashLoop})`, remedy }];
  });
}

function magnitudeOf(ms: number): string {
  const units = { years: 365 * 86_400_000, days: 86_400_000, hours: 3_600_000, minutes: 60_000 };
  return Object.entries(units).find(([, unitMs]) => ms >= 2 * unitMs)?.[0] ?? `over ${skewMsMax / 1_000} seconds`;
}

function dayOf(ms: number): string {
  return new Date(ms).toISOString().slice(0, 10);
}

function timeOf(ms: number): string {
  return `${new Date(ms).toISOString().slice(0, 16).replace("T", " ")} UTC`;
}
