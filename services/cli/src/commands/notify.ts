// `keelson notify`: sets where the cluster's problems are sent, tests that, and prints the Prometheus rules for them.
import { randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { readTextFile } from "@keelson/adapters/node";
import { AppError, formatDuration, pemCertificates } from "@keelson/base";
import {
  type Destination,
  heartbeatEveryMsMin,
  isDestinationUrl,
  type NotificationSettings,
  shownDestination,
  type TestResult,
} from "@keelson/components/problems";
import { prometheusRules, type Receiver } from "@keelson/findings/problems";
import { readLocalNotifications, writeLocalNotifications } from "@keelson/local";
import { changeNotificationSettings, readNotificationSettings } from "@keelson/machine";
import { type FlagSpec, flagsHelp, type FlagValues, parseFlags } from "@keelson/process";
import { askControl, layoutOf } from "@keelson/supervisor";
import { usageError } from "../arguments.ts";
import type { Command } from "../command.ts";
import { printable } from "../history/output.ts";
import { controlPlaneOf } from "./backup-source.ts";
import { dataDirFlag } from "./running.ts";

const flags = {
  ...dataDirFlag,
  alertmanager: { kind: "string", default: undefined, help: "send alerts to the Alertmanager at this URL" },
  webhook: { kind: "string", default: undefined, help: "post JSON to this URL instead" },
  heartbeat: { kind: "string", default: undefined, help: "request this URL of a dead man's switch while all is well" },
  "heartbeat-every": { kind: "duration", default: 60_000, help: "time between those requests" },
  "ca-file": { kind: "string", default: undefined, help: "file with the CA of the URLs that this command sets" },
  "cluster-name": { kind: "string", default: undefined, help: "the cluster's name in notifications" },
  off: { kind: "bool", default: false, help: "remove all settings" },
} as const satisfies FlagSpec;

type Values = FlagValues<typeof flags>;
type Settings = NotificationSettings | undefined;

/** Where a cluster keeps the settings. */
type Place = {
  readonly clusterName: string;
  readonly read: () => Promise<Settings>;
  readonly change: (change: (current: Settings) => Settings) => Promise<Settings>;
};

const nothingSet = "no notifications are set; use keelson notify --alertmanager URL, --webhook URL or --heartbeat URL";

export const notifyCommand: Command = {
  name: "notify",
  summary: "send the cluster's problems to Alertmanager or a webhook",
  help: `keelson notify --alertmanager URL | --webhook URL | --heartbeat URL: send each problem of keelson status and its end, once for
the whole cluster, also without a quorum. Run it on any control plane, or for a local cluster. Without flags it shows the settings.
A URL may have a user and a password. @FILE reads it from a file, and so keeps it out of the shell's history. "off" removes one.

${flagsHelp(flags)}`,
  flags,
  run: async (argv, context) => {
    const parsed = readFlags(flags, argv);
    const given = new Set([...parsed.given].filter((name) => name !== "data-dir"));
    const place = placeOf(resolve(parsed.values["data-dir"]));
    const change = given.size === 0 ? undefined : changeOf(parsed.values, given, place.clusterName);
    const settings = await (change === undefined ? place.read() : place.change(change));
    context.out(`${describe(settings).map(printable).join("\n")}\n`);
    if (change !== undefined && settings !== undefined) context.err("keelson notify test sends a test\n");
    return 0;
  },
};

export const notifyTestCommand: Command = {
  name: "notify test",
  summary: "send a test notification, and one ping",
  help: `keelson notify test: have this machine's agent send a test to the receiver, and ping the dead man's switch. It exits with 1 unless
each accepts it. Any control plane may have to send, so run it on each.\n\n${flagsHelp(dataDirFlag)}`,
  flags: dataDirFlag,
  run: async (argv, context) => {
    const dataDir = resolve(readFlags(dataDirFlag, argv).values["data-dir"]);
    placeOf(dataDir);
    const { controlSocket } = layoutOf(dataDir);
    const results = (await askControl(controlSocket, "POST", "/test-notifications")) as readonly TestResult[];
    if (results.length === 0) throw usageError(nothingSet);
    for (const { text } of results.filter(({ ok }) => ok)) context.out(`${printable(text)}\n`);
    const failures = results.filter(({ ok }) => !ok).map(({ text }) => printable(text));
    if (failures.length > 0) throw new AppError("notify.failed", failures.join("; "));
    return 0;
  },
};

export const notifyRulesCommand: Command = {
  name: "notify rules",
  summary: "print Prometheus rules that alert on the cluster's problems",
  help: "keelson notify rules: print a rule file for a Prometheus that scrapes the API servers. It is JSON, which is valid YAML.",
  flags: {},
  run: async (argv, context) => {
    readFlags({}, argv);
    context.out(`${JSON.stringify(prometheusRules, null, 2)}\n`);
    return 0;
  },
};

/** A mistake may put a URL anywhere, so the messages quote nothing that looks like one. */
function readFlags<Spec extends FlagSpec>(
  spec: Spec,
  argv: readonly string[],
): { readonly values: FlagValues<Spec>; readonly given: ReadonlySet<string> } {
  const parsed = parseFlags(spec, { argv });
  if (!parsed.ok) throw usageError(...parsed.problems.map((problem) => problem.replaceAll(/\S*[:@/]\S+/g, "…")));
  if (parsed.positional.length > 0)
    throw usageError("no arguments expected; a URL follows --alertmanager, --webhook or --heartbeat");
  return parsed;
}

function placeOf(dataDir: string): Place {
  const machine = controlPlaneOf(dataDir);
  if (machine !== undefined) {
    const { files, settings } = machine;
    if (settings.isStandby === true) throw usageError(`${settings.name} is a standby; run this on a control plane`);
    return {
      clusterName: settings.cluster.clusterName,
      read: () => readNotificationSettings(files, settings.address),
      change: (change) => changeNotificationSettings(files, settings.address, change),
    };
  }
  if (!existsSync(layoutOf(dataDir).clusterFile))
    throw usageError(`there is no cluster in ${dataDir}; run this on a control plane, or after keelson up`);
  return {
    clusterName: "local",
    read: async () => readLocalNotifications(dataDir),
    change: async (change) => {
      const next = change(readLocalNotifications(dataDir));
      writeLocalNotifications(dataDir, next);
      return next;
    },
  };
}

/** What the flags do not name stays as it is. */
function changeOf(values: Values, given: ReadonlySet<string>, clusterName: string): (current: Settings) => Settings {
  if (values.off && given.size > 1) throw usageError("--off takes no other flags");
  if (values.off) return () => undefined;
  if (given.has("alertmanager") && given.has("webhook")) throw usageError("give --alertmanager or --webhook, not both");
  if (values["heartbeat-every"] < heartbeatEveryMsMin) throw usageError("--heartbeat-every must be at least 1s");
  if (values["cluster-name"] === "") throw usageError("--cluster-name is empty");
  const ca = values["ca-file"] === undefined ? undefined : readCa(values["ca-file"]);
  const kind: Receiver["kind"] = given.has("webhook") ? "webhook" : "alertmanager";
  const newReceiver = destinationOf(kind, values[kind], ca);
  const newHeartbeat = destinationOf("heartbeat", values.heartbeat, ca);
  if (
    ca !== undefined &&
    ![newReceiver, newHeartbeat].some((one) => typeof one === "object" && one.url.startsWith("https:"))
  )
    throw usageError("--ca-file needs an https URL in the same command");
  return (current) => {
    const pinged = newHeartbeat === "off" ? undefined : (newHeartbeat ?? current?.heartbeat);
    if (given.has("heartbeat-every") && pinged === undefined) throw usageError("--heartbeat-every needs --heartbeat");
    const everyMs = given.has("heartbeat-every") ? undefined : current?.heartbeat?.everyMs;
    const heartbeat = pinged && { ...pinged, everyMs: everyMs ?? values["heartbeat-every"] };
    const cluster = values["cluster-name"] ?? current?.cluster ?? clusterName;
    const before = current?.receiver;
    // Another password for the same server must not lose what is still to be sent, or repeat what was.
    const isSame = typeof newReceiver === "object" && before?.kind === kind && isSameAddress(before, newReceiver);
    const identity = isSame ? before : { id: randomUUID().slice(0, 8), sinceMs: Date.now() };
    const receiver =
      newReceiver === "off" ? undefined : newReceiver === undefined ? before : { ...identity, ...newReceiver, kind };
    if (receiver !== undefined || heartbeat !== undefined) return { cluster, receiver, heartbeat };
    if (given.has("cluster-name")) throw usageError(nothingSet);
    return undefined;
  };
}

function isSameAddress(a: Destination, b: Destination): boolean {
  const [one, other] = [new URL(a.url), new URL(b.url)];
  return one.origin === other.origin && one.pathname === other.pathname;
}

/** Undefined if the flag was not given. No message quotes the value. */
function destinationOf(
  flag: string,
  value: string | undefined,
  ca: string | undefined,
): Destination | "off" | undefined {
  if (value === undefined || value === "off") return value;
  const url = value.startsWith("@") ? readTextFile(value.slice(1)).trim() : value;
  if (!isDestinationUrl(url)) throw usageError(`--${flag} needs an http or https URL, @FILE with one, or off`);
  return { url: new URL(url).href, ca };
}

function readCa(file: string): string {
  const certificates = pemCertificates(readTextFile(file));
  if (certificates.length === 0) throw usageError(`--ca-file: ${file} has no PEM certificate`);
  return certificates.join("");
}

function describe(settings: Settings): readonly string[] {
  if (settings === undefined) return [nothingSet];
  const { cluster, receiver, heartbeat } = settings;
  const kind = receiver?.kind === "webhook" ? "webhook" : "Alertmanager";
  return [
    receiver === undefined
      ? "problems are sent nowhere"
      : `the problems of the cluster ${cluster} are sent to the ${kind} at ${shownDestination(receiver)}`,
    heartbeat === undefined
      ? "no dead man's switch is pinged"
      : `${shownDestination(heartbeat)} is pinged every ${formatDuration(heartbeat.everyMs)} while all is well`,
  ];
}
