// `keelson relay`: copies the change feed into a JetStream stream of the user's NATS.
import { memorySettings, tuneProgram } from "@keelson/adapters/memory";
import { readTextFile, serveHealth } from "@keelson/adapters/node";
import { isJsonObject, parseJson } from "@keelson/api";
import { AppError } from "@keelson/base";
import { Relay } from "@keelson/change-feed";
import type { Telemetry } from "@keelson/ports";
import { type FlagSpec, flagsHelp } from "@keelson/process";
import type { Command } from "../command.ts";
import { parseOnlyFlags, sourceFlags, streamFlags, textFlag } from "../feed/flags.ts";
import { openSource } from "../feed/open-source.ts";
import { createFeedWorld } from "../feed/world.ts";

const flags = {
  ...sourceFlags,
  ...streamFlags,
  "subject-prefix": { kind: "string", default: "keelson", help: "the first tokens of every subject" },
  replicas: { kind: "int", default: 1, min: 1, max: 5, help: "the replicas of the stream, if the relay creates it" },
  "health-address": textFlag("host:port that serves /livez, /readyz and /metrics over plain HTTP"),
  config: textFlag("a JSON file of flags and their values, which keeps passwords off the command line"),
} as const satisfies FlagSpec;

export const relayCommand: Command = {
  name: "relay",
  summary: "publish the change feed to your NATS JetStream, as CloudEvents",
  help: `keelson relay --nats-servers URL [FLAGS]

Copies the change feed of a cluster, a recording (--recording) or a standalone store (--endpoints) into a stream, until Ctrl-C.
It creates the stream if that is missing, and continues after its last message. Several relays with the same flags may run at once.

${flagsHelp(flags)}`,
  flags,
  run: async (argv, context) => {
    const { config } = parseOnlyFlags(flags, { argv }).values;
    const parsed = parseOnlyFlags(flags, { argv, file: config === undefined ? {} : readConfig(config) });
    const { "subject-prefix": subjectPrefix, "health-address": healthAddress } = parsed.values;
    if (!parsed.given.has("nats-servers"))
      throw new AppError("cli.usage", "--nats-servers is required; on a local cluster, keelson relay up starts a NATS");
    if (!/^[a-z\d][\w-]{0,63}(?:\.[\w-]{1,64}){0,7}$/i.test(subjectPrefix))
      throw new AppError("cli.usage", "--subject-prefix must be a subject without wildcards, such as acme.prod");
    if (healthAddress !== undefined && !(Number(/:(\d+)$/.exec(healthAddress)?.[1]) < 2 ** 16))
      throw new AppError("cli.usage", "--health-address must be HOST:PORT");
    tuneProgram(memorySettings.relay);
    await using world = await createFeedWorld(context, "keelson-relay", "info");
    const { clock, telemetry } = world;
    const source = await openSource(world, parsed, {
      onWarning: (message) => telemetry.logger.log("warn", message),
      onOpened: (line) => telemetry.logger.log("info", line),
    });
    const replicas = parsed.given.has("replicas") ? parsed.values.replicas : undefined;
    const stream = (await import("../feed/open-stream.ts")).openStream(world, { ...parsed.values, replicas }, "relay");
    const events = telemetry.metrics.counter("keelson_relay_events_total", "Events that the stream has acknowledged.");
    const latest = telemetry.metrics.gauge("keelson_relay_revision", "The revision of the last acknowledged event.");
    const onStored = ({ type, revision }: { readonly type: string; readonly revision: number }): void => {
      events.add(1, { type });
      latest.set(revision);
    };
    const relay = new Relay({ source, stream, subjectPrefix, clock, logger: telemetry.logger, onStored });
    if (healthAddress !== undefined) {
      exposeLag(relay, telemetry.metrics);
      world.scope.run("lag", (scope) => relay.lag.sample(source, scope));
      await serveHealth(healthAddress, telemetry, () => (relay.problem === undefined ? [] : [relay.problem]));
    }
    await relay.run(world.scope);
    return 0;
  },
};

function exposeLag({ lag }: Relay, metrics: Telemetry["metrics"]): void {
  const revisions = metrics.gauge(
    "keelson_relay_lag_revisions",
    "Revisions of the source that the stream has not reached.",
  );
  const seconds = metrics.gauge("keelson_relay_lag_seconds", "For how long the stream has been behind its source.");
  metrics.onCollect(() => {
    revisions.set(lag.revisions);
    seconds.set(lag.seconds);
  });
}

/** The error does not quote the file, which may hold a password. */
function readConfig(path: string): Readonly<Record<string, string>> {
  const parsed = parseJson(readTextFile(path));
  if (!parsed.ok || !isJsonObject(parsed.value)) throw new AppError("cli.usage", `${path} is not a JSON object`);
  const settings = Object.entries(parsed.value).map(([name, value]) => {
    const items = [value].flat();
    if (!items.every((item) => typeof item === "string" || typeof item === "number" || typeof item === "boolean"))
      throw new AppError("cli.usage", `${path}: ${name} must be a string, a number, a boolean or a list of strings`);
    return [name, items.join(",")] as const;
  });
  return Object.fromEntries(settings);
}
