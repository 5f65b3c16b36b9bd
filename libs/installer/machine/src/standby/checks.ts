// Judges whether a standby could take over, from facts that `check-standby.ts` gathers. Pure. Except for the lag's, the texts
// have no figure that changes, since each change of a machine's report is a write.
import { isDeepStrictEqual } from "node:util";
import type { ClusterSettings } from "@keelson/lifecycle";
import type { ClusterCheck } from "../flag-files/check-contents.ts";
import { encryptionFlag } from "../flag-files/file-flags.ts";
import { machinePorts } from "../listeners.ts";
import { standbyLagSecondsMax } from "../status/store-problems.ts";
import { namesMax, takeoverSpaceFactor } from "./limits.ts";

/** The names that `--ignore-preflight-errors` and the metric's label use. */
export type CheckName = "Lag" | "Certificates" | "Encryption" | "Files" | "Settings" | "Host" | "Workers";

/** One line of `keelson takeover --dry-run`, and the contract of `checks` in its JSON. */
export type StandbyCheck = {
  readonly name: CheckName;
  /** `failed`: a takeover is rejected. `warning`: it goes on, and something is lost or does not work. */
  readonly result: "passed" | "warning" | "unknown" | "failed";
  readonly message: string;
  readonly remedy?: string;
};

const runRolloutAgain = "On a control plane, run the keelson reconfigure --all again that this standby has missed.";

function passed(name: CheckName, message: string): StandbyCheck {
  return { name, result: "passed", message };
}

export function unknown(name: CheckName, message: string): StandbyCheck {
  return { name, result: "unknown", message };
}

/** `lagMs` is undefined if the replica has never caught up. */
export function judgeLag(lagMs: number | undefined): StandbyCheck {
  const name = "Lag";
  if (lagMs === undefined)
    return {
      name,
      result: "failed",
      message: "the replica has never caught up",
      remedy: "Wait for it. If the control planes are lost, restore a backup.",
    };
  const message = `a takeover loses at most the writes of the last ${Math.max(1, Math.ceil(lagMs / 1_000))} s`;
  if (lagMs <= standbyLagSecondsMax * 1_000) return passed(name, message);
  const remedy = `Unless the control planes are lost, check the link to their TCP port ${machinePorts.storePeer}.`;
  return { name, result: "warning", message, remedy };
}

export type CertificateFacts = {
  /** Sentences about this machine's keys and certificates. */
  readonly problems: readonly string[];
  /** Whether the workers trust the CA that signs here; undefined if that is not known. */
  readonly isTrusted: boolean | undefined;
};

export function judgeCertificates({ problems, isTrusted }: CertificateFacts): StandbyCheck {
  const name = "Certificates";
  const remedy =
    "Copy the files in /etc/kubernetes/pki that control planes share, or reset this standby and join it again.";
  if (problems.length > 0) return { name, result: "failed", message: problems.join("; "), remedy };
  if (isTrusted === undefined) return unknown(name, "the CA that the cluster has published could not be read");
  if (!isTrusted)
    return { name, result: "warning", message: "the cluster has published another CA than this machine's", remedy };
  return passed(name, "this machine has the cluster's CAs and keys, and they are valid");
}

export function judgeEncryption({ proved, problems, unknown: untried }: ClusterCheck): StandbyCheck {
  const name = "Encryption";
  if (problems.length > 0)
    return {
      name,
      result: "failed",
      message: `the API server could not read all objects: ${problems.join("; ")}`,
      remedy: `Copy the encryption configuration from a control plane. If it has another path here, add --extra-args ${encryptionFlag}=FILE.`,
    };
  if (untried.length > 0) return unknown(name, untried.join("; "));
  return passed(name, proved[0] ?? "no object is encrypted");
}

export type FileFacts = {
  readonly count: number;
  /** Sentences about files that are missing, or that their process would reject. */
  readonly problems: readonly string[];
  /** The paths of files that are not as on the control planes; undefined if theirs are not known. */
  readonly outdated: readonly string[] | undefined;
};

export function judgeFiles({ count, problems, outdated }: FileFacts): StandbyCheck {
  const name = "Files";
  if (problems.length > 0)
    return {
      name,
      result: "failed",
      message: problems.join("; "),
      remedy: "Copy the file from a control plane, or take over with --remove-extra-args and its flag.",
    };
  if (outdated === undefined) return unknown(name, "the digests of the control planes' files are not known");
  if (outdated.length > 0)
    return {
      name,
      result: "warning",
      message: `the control planes have other copies of ${listed(outdated)}`,
      remedy: `If they do not arrive within a minute, check the link to TCP port ${machinePorts.rollout} of the control planes. ${runRolloutAgain}`,
    };
  return passed(name, count === 0 ? "no flag names a file" : "the files that flags name are valid and up to date");
}

/** `published` are the cluster's settings, which a takeover replaces with this machine's. */
export function judgeSettings(own: ClusterSettings, published: Partial<ClusterSettings> | undefined): StandbyCheck {
  const name = "Settings";
  if (published === undefined) return unknown(name, "the settings that the cluster has published could not be read");
  // A standby may have further names in its certificate.
  const ours = settingsByName({ ...own, certSANs: own.certSANs.filter((one) => published.certSANs?.includes(one)) });
  const theirs = settingsByName(published);
  const names = new Set([...ours.keys(), ...theirs.keys()]);
  const differing = [...names].filter((one) => !isDeepStrictEqual(ours.get(one), theirs.get(one)));
  if (differing.length === 0) return passed(name, "this machine has the cluster's settings");
  const message = `a takeover would change these settings of the cluster: ${listed(differing)}`;
  return { name, result: "warning", message, remedy: runRolloutAgain };
}

function settingsByName({ extraArgs = {}, ...fields }: Partial<ClusterSettings>): ReadonlyMap<string, unknown> {
  const flags = Object.entries(extraArgs).flatMap(([process, values]) =>
    Object.entries(values).map(([flag, value]) => [`${process}.${flag}`, value] as const),
  );
  const others = Object.entries(fields).flatMap(([field, value]): [string, unknown][] => {
    if (!Array.isArray(value)) return [[field, value]];
    return value.length === 0 ? [] : [[field, new Set(value)]];
  });
  return new Map([...others, ...flags]);
}

export type HostFacts = {
  /** Ports of a control plane's processes on which another program listens. */
  readonly takenPorts: readonly number[];
  readonly apiPort: number;
  readonly storeBytes: number;
  readonly freeBytes: number;
};

export function judgeHost({ takenPorts, apiPort, storeBytes, freeBytes }: HostFacts): StandbyCheck {
  const name = "Host";
  if (takenPorts.length > 0)
    return {
      name,
      // A takeover waits only for the API server.
      result: [apiPort, machinePorts.apiserverHealth].some((port) => takenPorts.includes(port)) ? "failed" : "warning",
      message: `another program listens on a port of the control plane: ${takenPorts.join(", ")}`,
      remedy: "Stop that program.",
    };
  if (freeBytes >= takeoverSpaceFactor * storeBytes)
    return passed(name, "the control plane's ports are free, and the disk has room");
  const message = `the disk has less free space than ${takeoverSpaceFactor} times the store's directory, so a takeover may fail`;
  return { name, result: "warning", message, remedy: "Free some space." };
}

export type WorkerFacts = { readonly name: string; readonly agentAnswers: boolean; readonly kubeletAccepts: boolean };

/** `workers` are those that are Ready; undefined if the Nodes could not be read. */
export function judgeWorkers(workers: readonly WorkerFacts[] | undefined): StandbyCheck {
  const name = "Workers";
  if (workers === undefined) return unknown(name, "the Nodes are encrypted, so the workers were not asked");
  const silent = workers.filter(({ agentAnswers }) => !agentAnswers).map((worker) => worker.name);
  const closed = workers.filter(({ kubeletAccepts }) => !kubeletAccepts).map((worker) => worker.name);
  const problems = [
    ...(silent.length > 0 ? [`no answer on UDP port ${machinePorts.front} from ${listed(silent)}`] : []),
    ...(closed.length > 0 ? [`no connection to the kubelet of ${listed(closed)}`] : []),
  ];
  if (problems.length === 0)
    return passed(name, workers.length === 0 ? "no worker is Ready" : "every worker that is Ready answers");
  const remedy = "Unless those machines are lost, check the routes and firewalls between the sites.";
  return { name, result: "warning", message: problems.join("; "), remedy };
}

function listed(names: readonly string[]): string {
  return names.toSorted().slice(0, namesMax).join(", ") + (names.length > namesMax ? " and others" : "");
}
