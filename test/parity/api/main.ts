// `npm run parity -- api`: sends generated valid and invalid objects of every kind to kube-apiserver and to our API
// server, and prints what differs. Exit code 1 when a difference is not listed, or a listed one no longer occurs.
//   --replay        use upstream's recorded answers      --only A,B      only these kinds or API groups
//   --record        record upstream's answers            --case PATTERN  only cases whose name matches
//   --new           record only cases without an answer  --verbose       print each request and response
//   --show A,B      print only these aspects             --examples N    cases printed per cause
//   --coverage      list the fields that no valid case reaches           --port-base N  first of forty ports
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import type { ServerKind } from "../../bench/apiserver/servers.ts";
import { type Aspect, countedOnly } from "./compare.ts";
import { Coverage } from "./coverage.ts";
import { recordEnums } from "./enums.ts";
import { loadFixtures } from "./fixtures.ts";
import type { Outcome } from "./outcome.ts";
import { readRecording, writeRecording } from "./recording.ts";
import { Report } from "./report.ts";
import type { Send } from "./requests.ts";
import { runKind, type RunOptions } from "./run-kind.ts";
import { type Server, startInProcess, startProcess } from "./servers.ts";
import { allCases, compareKind, generate, type KindCases, sharedDifferences } from "./suite.ts";

const flags = {
  replay: { type: "boolean", default: false },
  record: { type: "boolean", default: false },
  new: { type: "boolean", default: false },
  only: { type: "string", default: "" },
  case: { type: "string", default: "" },
  show: { type: "string", default: "" },
  examples: { type: "string", default: "2" },
  verbose: { type: "boolean", default: false },
  coverage: { type: "boolean", default: false },
  "port-base": { type: "string", default: "31800" },
} as const;

type Options = ReturnType<typeof parseArgs<{ options: typeof flags }>>["values"];
type Start = (kind: ServerKind) => Promise<Send>;

const print = (lines: readonly string[]): void => void process.stdout.write(lines.map((line) => `${line}\n`).join(""));

export async function compareApi(args: string[]): Promise<number> {
  const { values: options } = parseArgs({ args, options: flags });
  const directory = mkdtempSync(join(tmpdir(), "keelson-parity-api-"));
  const servers: Server[] = [];
  const stop = async (): Promise<void> => {
    await Promise.all(servers.splice(0).map((server) => server.stop()));
    rmSync(directory, { recursive: true, force: true });
  };
  for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => void stop().finally(() => process.exit(1)));
  try {
    return await run(options, async (kind) => {
      const portBase = Number(options["port-base"]) + 20 * servers.length;
      const server = await startProcess(kind, join(directory, kind), portBase);
      servers.push(server);
      return server.send;
    });
  } finally {
    await stop();
    await new Promise((resolve) => process.stdout.write("", resolve));
  }
}

async function run(options: Options, start: Start): Promise<number> {
  const only = options.only.split(",");
  const fixtures = loadFixtures().filter(({ name }) => ["", name, ...name.split(".")].some((it) => only.includes(it)));
  if (fixtures.length === 0) throw new Error(`no fixture for ${options.only}`);
  const isRecording = options.record || options.new;
  const upstream = options.replay ? undefined : await start("kubernetes");
  const ours = options.replay || isRecording ? undefined : await start("keelson");
  if (upstream !== undefined && options.record && options.only === "") await recordEnums(upstream);

  const pattern = new RegExp(options.case);
  const isWanted = (name: string): boolean => pattern.test(name);
  const report = new Report();
  const coverage = options.coverage ? new Coverage() : undefined;
  for (const kind of generate(fixtures)) {
    const how = (isUpstream: boolean): RunOptions => ({
      isUpstream,
      isWanted,
      onExchange: options.verbose ? printer(isUpstream ? "upstream" : "ours", isWanted) : undefined,
    });
    const theirs = async (): Promise<ReadonlyMap<string, Outcome>> => {
      if (upstream === undefined) return readRecording(kind.fixture.name);
      return isRecording ? record(upstream, kind, how(true), options.new) : runKind(upstream, kind, how(true));
    };
    const outcomes = {
      upstream: await theirs(),
      ours: await runKind(ours ?? (await startInProcess()), kind, how(false)),
    };
    compareKind(kind, { ...outcomes, isWanted, report, coverage });
  }

  const isShown = (aspect: Aspect): boolean =>
    options.show === "" ? !countedOnly.has(aspect) : options.show.split(",").includes(aspect);
  const listed = [...fixtures.flatMap(({ differences = [] }) => differences), ...(only[0] ? [] : sharedDifferences)];
  const stale = options.case === "" ? report.stale(listed) : [];
  print([...report.differences(isShown, Number(options.examples)), ...stale]);
  if (coverage !== undefined) {
    const { all, unreached } = coverage.fields();
    print([...unreached, `valid cases reach ${all.length - unreached.length} of ${all.length} fields`]);
  }
  print(report.summary());
  return report.count("different") + stale.length > 0 || report.count("cases") === 0 ? 1 : 0;
}

/** Records the wanted cases, keeps the other answers, and drops those of cases that no longer exist. */
async function record(send: Send, kind: KindCases, how: RunOptions, onlyNew: boolean): Promise<Map<string, Outcome>> {
  const earlier = readRecording(kind.fixture.name);
  const isWanted = (name: string): boolean => how.isWanted(name) && !(onlyNew && earlier.has(name));
  const answers = new Map([...earlier, ...(await runKind(send, kind, { ...how, isWanted }))]);
  const names = new Set([...allCases(kind)].map(({ name }) => name));
  const outcomes = new Map([...answers].filter(([name]) => names.has(name)));
  writeRecording(kind.fixture.name, outcomes);
  print([`recorded ${kind.fixture.name}: ${outcomes.size} cases`]);
  return outcomes;
}

function printer(server: string, isWanted: (name: string) => boolean): RunOptions["onExchange"] {
  return (name, { method, path, contentType, body }, response) => {
    if (!isWanted(name)) return;
    const sent = typeof body === "string" ? body : `${body?.length} bytes`;
    print([`== ${server}: ${name}`, `${method} ${path} ${contentType}`, sent, JSON.stringify(response)]);
  };
}
