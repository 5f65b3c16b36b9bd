// The lifecycle of a service process: shared flags, the Node.js adapters, startup, health endpoints, signals and exit
// codes. A bad command line or a failed start prints one line on stderr and exits with 1.
import { flushCompileCache } from "node:module";
import { AppError, AssertionFailure, messageOf, productVersion as version, toHex } from "@keelson/base";
import type { Clock, Disk, Entropy, Lifeline, LogLevel, OwnedScope } from "@keelson/ports";
import {
  type ComponentDescription,
  createScope,
  createZPages,
  flagsHelp,
  type FlagSpec,
  flagTexts,
  type FlagValues,
  monitoringAuthorization,
  parseFlags,
  type Service,
  type ZPages,
} from "@keelson/process";
import { startGcTuning } from "../memory/gc-tuning.ts";
import { expectDetachedBuffers, gcTuningVariable, switchGcTuning } from "../memory/v8.ts";
import { journalPriorities } from "../telemetry/logger.ts";
import { isHttpUrl } from "../telemetry/otlp-settings.ts";
import { createNodeTelemetry, type NodeTelemetry } from "../telemetry/telemetry.ts";
import { createNodeClock } from "./clock.ts";
import { createNodeDisk } from "./disk.ts";
import { createNodeEntropy } from "./entropy.ts";
import { exitAtOnce } from "./exit-at-once.ts";
import { LifelineFollowers, serveHealth } from "./health-server.ts";
import { networkHere } from "./lifelines.ts";
import { stderrIsJournal, takeServiceManager } from "./service-manager.ts";
import { readTextFile } from "./text-file.ts";

/** The dependencies that every service gets. */
export type BaseWorld = {
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly disk: Disk;
  readonly scope: OwnedScope;
  readonly telemetry: NodeTelemetry;
  /** This process's lifeline, on its health endpoint; undefined without one. */
  readonly lifeline: Lifeline | undefined;
  readonly followers: LifelineFollowers;
  /** The value of --instance-name, if set. */
  readonly instanceName: string | undefined;
  /** /statusz, /flagz and /configz, if the service has a `description`. */
  readonly zPages?: ZPages | undefined;
  /** Reads a small text file (certificates, kubeconfig); throws AppError `file.unreadable`. */
  readFile(path: string): string;
};

export type ParsedConfig<Config> =
  | {
      readonly ok: true;
      readonly config: Config;
      readonly warnings?: readonly string[];
      /** A level from the service's own configuration. --log-level takes precedence. */
      readonly logLevel?: string | undefined;
      readonly description?: ComponentDescription | undefined;
    }
  | { readonly ok: false; readonly problems: readonly string[] };

export type MainOptions<Config> = {
  /** Name of the binary, e.g. `keelson-store`. */
  readonly name: string;
  /** What `--help` prints above the shared flags. */
  readonly help: string;
  /** Further lines of `--version`. */
  readonly versions?: readonly string[];
  readonly parse: (
    argv: readonly string[],
    env: Readonly<Record<string, string>>,
  ) => ParsedConfig<Config> | Promise<ParsedConfig<Config>>;
  readonly create: (world: BaseWorld, config: Config) => Service | Promise<Service>;
};

const sharedFlags = {
  "health-address": {
    kind: "string",
    default: undefined,
    help: "host:port that serves /livez, /readyz and /metrics over plain HTTP",
  },
  "health-password-file": {
    kind: "string",
    default: undefined,
    help: "file with a password that /metrics and the debugging pages of --health-address then need, for the user keelson",
  },
  "gc-tuning": {
    kind: "string",
    default: "on",
    oneOf: ["on", "off"],
    env: gcTuningVariable,
    help: "off leaves garbage collection to V8: no flags changed at run time, no forced collections",
  },
  "log-level": { kind: "string", default: "info", help: "debug, info, warn or error" },
  "otlp-endpoint": {
    kind: "string",
    default: undefined,
    env: "OTEL_EXPORTER_OTLP_ENDPOINT",
    help: "OTLP/HTTP base URL that traces, metrics and logs are exported to",
  },
  "check-flags": { kind: "bool", default: false, help: "check the flags, and exit without starting" },
  "instance-name": { kind: "string", default: undefined, help: "name of this process in logs and traces" },
} as const satisfies FlagSpec;

export const productVersion: string = version;
const stopLimitMs = 5_000;

/** Runs a service until a signal; never returns before the process is about to end. */
export async function runMain<Config>(options: MainOptions<Config>): Promise<void> {
  const { own, shared } = splitArguments(process.argv.slice(2));
  if (own.some((argument) => /^--?(help|h)$/.test(argument)))
    return print(`${options.help}\n\nShared by all binaries:\n${flagsHelp(sharedFlags)}\n`);
  if (own.some((argument) => /^--?version(=true|=raw)?$/.test(argument))) {
    return print(`${[`${options.name} ${productVersion}`, ...(options.versions ?? [])].join("\n")}\n`);
  }
  const environment = process.env as Record<string, string>;
  const common = parseFlags(sharedFlags, { argv: shared, env: environment });
  const parsed = await options.parse(own, environment);
  if (!common.ok || !parsed.ok) {
    const problems = [...(common.ok ? [] : common.problems), ...(parsed.ok ? [] : parsed.problems)];
    return fail(options.name, `${problems.join("; ")}. Run ${options.name} --help for the flags.`);
  }
  const flags = common.values;
  const otlpEndpoint = flags["otlp-endpoint"]?.trim() || undefined;
  if (otlpEndpoint !== undefined && !isHttpUrl(otlpEndpoint))
    return fail(options.name, "--otlp-endpoint must be an http or https URL, such as http://127.0.0.1:4318.");
  const levelName = common.given.has("log-level") ? flags["log-level"] : (parsed.logLevel ?? "");
  const level = readLevel(levelName);
  if (level === undefined)
    return fail(options.name, `--log-level must be debug, info, warn or error, not "${levelName}".`);
  if (flags["check-flags"]) return;
  switchGcTuning(flags["gc-tuning"] === "on");
  expectDetachedBuffers();
  const telemetry = await createNodeTelemetry({
    service: options.name,
    instance: flags["instance-name"] ?? `${options.name}-${process.pid}`,
    level,
    otlpEndpoint,
  });
  for (const warning of parsed.warnings ?? []) telemetry.logger.log("warn", warning);
  await live(options, parsed, telemetry, flags);
}

async function live<Config>(
  options: MainOptions<Config>,
  { config, description }: Extract<ParsedConfig<Config>, { ok: true }>,
  telemetry: NodeTelemetry,
  flags: FlagValues<typeof sharedFlags>,
): Promise<void> {
  const healthAddress = flags["health-address"];
  const { logger } = telemetry;
  const systemd = takeServiceManager(process.env, (problem) => logger.log("warn", problem));
  const clock = createNodeClock();
  const crash = (where: string, error: unknown): void => {
    logger.log("error", `${where} failed`, { cause: error });
    // After a failed assertion the state in memory cannot be trusted; a restart recovers it from disk.
    if (error instanceof AssertionFailure || (error instanceof AppError && error.code === "disk.sync")) exitAtOnce(1);
  };
  process.on("uncaughtException", (error) => {
    logger.log("error", "uncaught exception", { cause: error });
    exitAtOnce(1);
  });
  process.on("unhandledRejection", (error) => {
    logger.log("error", "unhandled rejection", { cause: error });
    exitAtOnce(1);
  });
  const scope = createScope(options.name, { clock, onFailure: crash });
  const entropy = createNodeEntropy();
  const boot = toHex(entropy.bytes(8));
  const world: BaseWorld = {
    clock,
    scope,
    telemetry,
    entropy,
    lifeline: healthAddress === undefined ? undefined : { address: healthAddress, boot, network: networkHere() },
    followers: new LifelineFollowers(),
    disk: createNodeDisk(),
    instanceName: flags["instance-name"],
    zPages:
      description &&
      createZPages({ ...description, flags: { ...description.flags, ...flagTexts(sharedFlags, flags) } }, clock),
    readFile: readTextFile,
  };
  try {
    const service = await options.create(world, config);
    let started = false;
    const notReady = (): readonly string[] => (started ? (service.notReady?.() ?? []) : ["starting"]);
    const passwordFile = flags["health-password-file"];
    const authorization = passwordFile === undefined ? undefined : monitoringAuthorization(readTextFile(passwordFile));
    const pages = { zPages: world.zPages, authorization };
    if (healthAddress !== undefined)
      await serveHealth(healthAddress, telemetry, notReady, boot, world.followers, pages);
    let stopping: Promise<void> | undefined;
    const stop = (signal: string): void => {
      if (stopping !== undefined) return;
      logger.log("info", "stopping", { signal });
      systemd?.stopping();
      const limitMs = stopLimitMs + (service.extraStopMs ?? 0);
      setTimeout(() => {
        logger.log("error", "did not stop in time", { limitMs });
        exitAtOnce(1);
      }, limitMs).unref();
      stopping = service
        .stop()
        .then(() => scope.stop())
        .then(() => telemetry.shutdown())
        .then(
          () => process.exit(0),
          (error: unknown) => fail(options.name, messageOf(error)),
        );
    };
    process.on("SIGTERM", () => stop("SIGTERM"));
    process.on("SIGINT", () => stop("SIGINT"));
    // Node writes the compile cache at exit, which a killed process never reaches. Flushing before the service starts
    // delays no client, and from the second start on there is nothing to write.
    flushCompileCache();
    await service.start();
    started = true;
    startGcTuning();
    logger.log("info", "started", { version: productVersion, node: process.version });
    systemd?.ready(`${options.name} serves`);
  } catch (error) {
    // An AppError is an expected failure and gets one line; anything else is a bug and needs its stack.
    if (!(error instanceof AppError)) logger.log("error", "could not start", { cause: error });
    fail(options.name, `${messageOf(error)}${error instanceof AppError ? ` (${error.code})` : ""}`);
  }
}

function splitArguments(argv: readonly string[]): { own: string[]; shared: string[] } {
  const own: string[] = [];
  const shared: string[] = [];
  for (let i = 0; i < argv.length; i++) {
    const argument = argv[i] as string;
    const name = argument.replace(/^--?/, "").replace(/=.*$/, "");
    if (!argument.startsWith("-") || !Object.hasOwn(sharedFlags, name)) own.push(argument);
    else if (argument.includes("=") || name === "check-flags") shared.push(argument);
    else shared.push(argument, argv[++i] ?? "");
  }
  return { own, shared };
}

function readLevel(name: string): LogLevel | undefined {
  const text = name.toLowerCase();
  // etcd users also write "warning", "dpanic", "panic" and "fatal".
  if (text === "debug" || text === "info" || text === "error") return text;
  if (text === "") return "info";
  if (text === "warn" || text === "warning") return "warn";
  return /^(?:d?panic|fatal)$/.test(text) ? "error" : undefined;
}

function print(text: string): void {
  process.stdout.write(text);
}

function fail(name: string, problem: string): void {
  process.stderr.write(`${stderrIsJournal(process.env) ? journalPriorities.error : ""}${name}: ${problem}\n`);
  exitAtOnce(1);
}
