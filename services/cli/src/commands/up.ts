// `keelson up` and `keelson store up`: run in the foreground until Ctrl-C, or with --detach in a background supervisor.
import { spawn } from "node:child_process";
import { fstatSync, mkdirSync, openSync, readFileSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { requireFreeSpace, startGcTuning, takeServiceManager } from "@keelson/adapters/node";
import { AppError, messageOf } from "@keelson/base";
import {
  askControl,
  type ClusterReport,
  compileCache,
  Deadline,
  ensureBundles,
  layoutOf,
  logPlace,
  ownModulesFlag,
  type ProcessState,
  sourceEnding,
  startingPids,
} from "@keelson/supervisor";
import { prepareDataDirectory, watchForwarding } from "@keelson/local";
import {
  parseStoreUp,
  parseUp,
  storeUpFlags,
  storeUpHelp,
  upFlags,
  upHelp,
  type UpParse,
  type UpRequest,
} from "@keelson/local/up";
import type { Command, CommandContext } from "../command.ts";
import type { RunningCluster } from "@keelson/local/cluster";
import { currentStates, isRunning } from "../is-running.ts";
import { prepareHost } from "../prepare-host.ts";
import { createProgress } from "../progress.ts";
import { commandFor, clusterWelcome, journalWelcome, storeReport } from "../render.ts";

/** Measured from the last time a process became ready, so a slow machine that makes progress does not time out. */
const readyLimitMs = 60_000;
const pollMs = 50;

export const upCommand: Command = {
  name: "up",
  summary: "start a cluster on this machine",
  help: upHelp,
  flags: upFlags,
  run: (argv, context) => run(parseUp(argv, context.env), ["up", ...argv], context),
};

export const storeUpCommand: Command = {
  name: "store up",
  summary: "start only the replicated store",
  help: storeUpHelp,
  flags: storeUpFlags,
  run: (argv, context) => run(parseStoreUp(argv, context.env), ["store", "up", ...argv], context),
};

/** Free bytes needed for logs and small files. A store member checks its own space. */
const freeBytesMin = 1024 ** 2;

async function run(parsed: UpParse, words: readonly string[], context: CommandContext): Promise<number> {
  if (!parsed.ok) throw new AppError("cli.usage", `${parsed.problems.join("; ")}. Try: keelson ${words[0]} --help`);
  const dataDir = resolve(parsed.request.dataDir);
  if (await isRunning(dataDir)) {
    throw new AppError(
      "cli.already-running",
      `a cluster already runs on ${dataDir}; see: keelson status --data-dir ${parsed.request.dataDir}`,
    );
  }
  requireFreeSpace(dataDir, freeBytesMin);
  // A detached supervisor has no terminal, and its parent has asked already.
  if (context.env["KEELSON_SUPERVISED"] !== "1") await prepareHost(parsed.request, dataDir, context);
  return parsed.request.detach
    ? detached(parsed.request, dataDir, words, context)
    : foreground(parsed.request, dataDir, context);
}

async function foreground(request: UpRequest, dataDir: string, context: CommandContext): Promise<number> {
  const supervised = context.env["KEELSON_SUPERVISED"] === "1";
  const systemd = takeServiceManager(process.env, context.problem);
  const progress = createProgress(context, request.json || supervised);
  const started = performance.now();
  let ended: (code: number) => void = () => undefined;
  const end = new Promise<number>((resolve) => (ended = resolve));
  let cluster: RunningCluster | undefined;
  let stopping = false;
  // A signal may arrive while certificates and nodes are being created. They are then cleaned up once that step has
  // finished.
  const stop = (signal?: NodeJS.Signals): void => {
    const isForced = stopping && signal === "SIGINT";
    if (!stopping) {
      systemd?.stopping();
      const hasContainers = cluster?.identity.options.runtime === "containerd";
      progress.step(
        signal === "SIGINT" && hasContainers ? "stopping; another Ctrl-C kills the pods at once" : "stopping",
      );
    }
    stopping = true;
    cluster?.stop(isForced).then(
      () => ended(0),
      (error: unknown) => {
        context.problem(messageOf(error));
        ended(1);
      },
    );
  };
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.on(signal, stop);
  const { startCluster } = await import("@keelson/local/cluster");
  const forwardingChanges = watchForwarding();
  cluster = await startCluster(request, dataDir, { onStep: progress.step, onDown: () => ended(0) });
  for (const line of forwardingChanges()) progress.step(line);
  const { supervisor, layout } = cluster;
  supervisor.onChange(() => progress.show(supervisor.states()));
  if (stopping) {
    stop();
    return end;
  }
  try {
    await supervisor.allReady(readyLimitMs);
  } catch (error) {
    if (stopping) return end;
    // A detached supervisor keeps retrying unless the error is permanent. Its parent reports the failure, and `keelson
    // down` stops it.
    if (supervised && !(error instanceof AppError && error.code === "local.refused")) return end;
    await cluster.stop();
    throw error;
  }
  if (stopping) return end;
  progress.done();
  startGcTuning();
  const report = (await askControl(layout.controlSocket, "GET", "/cluster")) as ClusterReport;
  const tookMs = performance.now() - started;
  if (request.json) context.out(`${JSON.stringify(jsonOf(report, request), null, 2)}\n`);
  else if (context.journal) context.err(journalWelcome(report, tookMs));
  else if (!supervised) context.out(welcome(report, request, tookMs, "Ctrl-C stops it."));
  systemd?.ready(`${report.processes.length} processes are running; see keelson status --data-dir ${dataDir}`);
  return end;
}

async function detached(
  request: UpRequest,
  dataDir: string,
  words: readonly string[],
  context: CommandContext,
): Promise<number> {
  const started = performance.now();
  const layout = layoutOf(dataDir);
  prepareDataDirectory(dataDir);
  mkdirSync(dirname(layout.supervisorLog), { recursive: true, mode: 0o700 });
  const log = openSync(layout.supervisorLog, "a", 0o600);
  const logStart = fstatSync(log).size;
  const main = fileURLToPath(new URL(`../main${sourceEnding}`, import.meta.url));
  const own = words.filter((word) => !/^--?(detach|json)(=|$)/.test(word));
  // A supervisor that starts from the sources keeps Node's TypeScript compiler in memory.
  await ensureBundles();
  const forwardingChanges = watchForwarding();
  const child = spawn(process.execPath, [ownModulesFlag, main, ...own], {
    detached: true,
    stdio: ["ignore", log, log],
    env: { NODE_COMPILE_CACHE: compileCache, ...process.env, KEELSON_SUPERVISED: "1" },
  });
  let exited: number | undefined;
  child.once("exit", (code) => (exited = code ?? 1));
  child.unref();
  const progress = createProgress(context, request.json);
  const deadline = new Deadline(readyLimitMs);
  let waiting = Number.POSITIVE_INFINITY;
  for (;;) {
    const states = await currentStates(layout.controlSocket);
    if (states !== undefined) {
      const left = states.filter((process) => !process.ready).length;
      if (left < waiting) deadline.renew();
      waiting = Math.min(waiting, left);
      progress.show(states);
      if (left === 0) {
        progress.done();
        for (const line of forwardingChanges()) progress.step(line);
        const report = (await askControl(layout.controlSocket, "GET", "/cluster")) as ClusterReport;
        const text = request.json
          ? `${JSON.stringify(jsonOf(report, request), null, 2)}\n`
          : welcome(report, request, performance.now() - started, `Stop it: ${commandFor("down", report)}`);
        context.out(text);
        return 0;
      }
    }
    if (exited !== undefined) {
      throw new AppError("cli.start-failed", `could not start: ${lastMessage(layout.supervisorLog, logStart)}`);
    }
    if (deadline.hasPassed(states === undefined ? [child.pid] : startingPids(states)))
      throw notReady(states, request, layout.supervisorLog);
    await sleep(pollMs);
  }
}

function notReady(states: readonly ProcessState[] | undefined, request: UpRequest, supervisorLog: string): AppError {
  const waiting =
    states
      ?.filter((process) => !process.ready)
      .map((process) => `${process.name} (${process.lastExit ?? "not answering"}; ${logPlace(process)})`)
      .join("; ") ?? `the supervisor does not respond; log ${supervisorLog}`;
  const hint = `the supervisor keeps retrying; stop it with: keelson down --data-dir ${request.dataDir}`;
  return new AppError("cli.not-ready", `not ready after ${readyLimitMs / 1000} s: ${waiting}; ${hint}`);
}

function welcome(report: ClusterReport, request: UpRequest, tookMs: number, last: string): string {
  return request.cluster.storeOnly ? storeReport(report, tookMs, last) : clusterWelcome(report, tookMs, last);
}

/** The contract of `--json`: the whole report, or for `store up` the members alone. */
function jsonOf(report: ClusterReport, request: UpRequest): unknown {
  return request.cluster.storeOnly ? { members: report.members, store: report.store } : report;
}

/** The last message of this start, without its stack trace. The log before `from` belongs to earlier starts. */
function lastMessage(file: string, from: number): string {
  const lines = readFileSync(file).subarray(from).toString("utf8").trim().split("\n");
  const said = lines.findLast((line) => line.startsWith("keelson: ")) ?? lines.at(-1) ?? "";
  return said === "" ? `the supervisor exited without a message; log: ${file}` : said.replace(/^keelson: /, "");
}
