// Whether one request can stall another. Three members hold a large store, with the archive and a continuous backup on,
// and serve a steady stream of small requests. Beside those runs one large operation after the other. For each, the
// table has the longest waits, the elections, and the members' peak memory, for the store and then for etcd.
import { mkdirSync, mkdtempSync, rmSync, statfsSync } from "node:fs";
import { cpus, tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { messageOf } from "@keelson/base";
import { print } from "./print.ts";
import { type DataPlan, loadData, planData } from "./stalls/data.ts";
import { type Figures, Observer } from "./stalls/observer.ts";
import { operations } from "./stalls/operations.ts";
import { startObserved } from "./stalls/servers.ts";
import { Barrier, checkoutHelp, refuseBesideCheckout, type Side, sideOf, sidesWithCheckout } from "./store/sides.ts";

const help = `npm run bench -- stalls [FLAGS]
  --gigabytes N     the data in all (10). A tenth of it is deleted at once, and a tenth revoked
  --keys N          the keys of the other delete and revoked lease (100,000 for each gigabyte)
  --servers LIST    keelson, etcd or both (keelson,etcd); --etcd PROGRAM names etcd, 3.6 or later
  --checkout DIR    ${checkoutHelp}
  --only LIST       of ${operations.map(({ name }) => name).join(", ")}
  --no-backup       without the continuous backup, which etcd does not have
  --after SECONDS   how long after an operation the waits still count towards it (5)
  --profile DIR     writes a CPU profile of each of the store's members
  --members 1|3     (3)
  --data-dir DIR    needs about eight times the data; --port-base N (22800)
`;

const options = {
  gigabytes: { type: "string", default: "10" },
  keys: { type: "string" },
  servers: { type: "string" },
  etcd: { type: "string" },
  checkout: { type: "string" },
  only: { type: "string" },
  "no-backup": { type: "boolean", default: false },
  after: { type: "string", default: "5" },
  profile: { type: "string" },
  members: { type: "string", default: "3" },
  "data-dir": { type: "string", default: tmpdir() },
  "port-base": { type: "string", default: "22800" },
  help: { type: "boolean", default: false },
} as const;

/** The goals: no wait above this, except behind a large write, and no member above this anonymous memory. */
const waitMsMax = 250;
const memoryMbMax = 500;
/** The disk that a member needs for each byte of data: its database, a copy for the defragmentation, its archive. */
const diskPerMember = 2.3;

type Run = {
  readonly data: DataPlan;
  readonly chosen: typeof operations;
  readonly members: number;
  readonly directory: string;
  readonly portBase: number;
  readonly etcd: string;
  readonly afterMs: number;
  readonly hasBackup: boolean;
  readonly profileTo: string | undefined;
  /** Waits for the side that runs at the same time, if there is one. */
  readonly keepStep: () => Promise<void>;
  readonly report: (line: string) => void;
};

/** The figures of the operations that succeeded, by their descriptions. */
type Results = Map<string, Figures>;

export async function stalls(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({ args: [...args], options });
  refuseBesideCheckout(values, ["servers", "etcd"]);
  const gigabytes = Number(values.gigabytes);
  const keys = Number(values.keys ?? Math.round(gigabytes * 100_000));
  const members = Number(values.members);
  const only = values.only?.split(",");
  const chosen = operations.filter(({ name }) => only?.includes(name) ?? true);
  const servers = (values.servers ?? "keelson,etcd").split(",");
  const kinds = servers.filter((name) => name === "keelson" || name === "etcd");
  const areKnown = kinds.length === servers.length && chosen.length === (only ?? chosen).length;
  if (
    values.help ||
    !areKnown ||
    !(gigabytes > 0 && keys >= 1 && Number(values.after) >= 0) ||
    ![1, 3].includes(members)
  ) {
    process.stderr.write(help);
    process.exitCode = values.help ? 0 : 1;
    return;
  }
  const data = planData(gigabytes * 1e9, keys);
  mkdirSync(values["data-dir"], { recursive: true });
  const { bavail, bsize } = statfsSync(values["data-dir"]);
  const needed = data.bytes * (1 + (values.checkout === undefined ? 1 : 2) * members * diskPerMember);
  if (bavail * bsize < needed)
    throw new Error(`${values["data-dir"]} has less than ${Math.ceil(needed / 1e9)} GB free`);
  print(`${new Date().toISOString().slice(0, 10)}, ${cpus().length} × ${cpus()[0]?.model ?? "?"}`);
  print(`${(data.bytes / 1e9).toFixed(1)} GB, deletes of ${keys} keys, ${members} member(s)`);
  const run: Run = {
    data,
    chosen,
    members,
    directory: values["data-dir"],
    portBase: Number(values["port-base"]),
    etcd: values.etcd ?? "etcd",
    afterMs: 1_000 * Number(values.after),
    hasBackup: !values["no-backup"],
    profileTo: values.profile,
    keepStep: () => Promise.resolve(),
    report: print,
  };
  if (values.checkout !== undefined) return measureTogether(await sidesWithCheckout(values.checkout), run);
  const results = new Map<Side["name"], Results>();
  for (const kind of kinds) results.set(kind, await measure(sideOf(kind), run));
  compare("etcd", results);
}

async function measureTogether(sides: readonly Side[], run: Run): Promise<void> {
  const barrier = new Barrier(sides.length);
  const keepStep = (): Promise<void> => barrier.arrive();
  const results = new Map<Side["name"], Results>();
  const outcomes = await Promise.allSettled(
    sides.map(async (side, position) => {
      const lines: string[] = [];
      const report = (line: string): void => void lines.push(line);
      const profileTo = run.profileTo === undefined ? undefined : join(run.profileTo, side.name);
      const portBase = run.portBase + 10 * position;
      try {
        results.set(side.name, await measure(side, { ...run, portBase, profileTo, keepStep, report }));
      } finally {
        barrier.leave();
        print(lines.join("\n"));
      }
    }),
  );
  for (const outcome of outcomes) if (outcome.status === "rejected") throw outcome.reason;
  compare("checkout", results);
}

function compare(peer: Side["name"], results: ReadonlyMap<Side["name"], Results>): void {
  const [ours, peers] = [results.get("keelson"), results.get(peer)];
  if (ours === undefined || peers === undefined) return;
  print(`\n| store ÷ ${peer} | store, s | ${peer}, s | time | CPU time | memory |\n|---|${"---:|".repeat(5)}`);
  for (const [what, theirs] of peers) {
    const own = ours.get(what);
    if (own === undefined) continue;
    const ratios = (["seconds", "cpuSeconds", "memoryMb"] as const).map((figure) => own[figure] / theirs[figure]);
    print(`| ${what} | ${[own.seconds, theirs.seconds, ...ratios].map((cell) => cell.toFixed(2)).join(" | ")} |`);
  }
}

async function measure(side: Side, run: Run): Promise<Results> {
  const directory = mkdtempSync(join(run.directory, "bench-stalls-"));
  try {
    return await measureOperations(side, { ...run, directory });
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

async function measureOperations({ name, kind, checkout }: Side, run: Run): Promise<Results> {
  const { report } = run;
  const results: Results = new Map();
  const servers = await startObserved({ ...run, kind, checkout });
  try {
    const loaded = await loadData(servers.cluster, run.data);
    const observer = await Observer.start(servers);
    await observer.rest(run.keepStep);
    report(
      `\n| ${name} | s | CPU, s | put | get | past get | renewal | CPU of a turn | failed | elections | MB | misses |`,
    );
    report(`|---|${"---:|".repeat(10)}---|`);
    for (const operation of run.chosen) {
      if (operation.isOursOnly === true && kind === "etcd") continue;
      if (operation.needsPeers === true && run.members === 1) continue;
      const context = { cluster: servers.cluster, loaded, observer };
      const problems: string[] = [];
      const figures = await observer.during(
        () => operation.run(context).catch((error: unknown) => void problems.push(messageOf(error))),
        run.afterMs,
        run.keepStep,
      );
      if (problems.length === 0) results.set(operation.what, figures);
      const misses = [...missesOf(figures, operation.isOneRevision === true), ...problems];
      report(`| ${operation.what} | ${cellsOf(figures).join(" | ")} | ${misses.join(", ")} |`);
    }
    await observer.stop();
    report(
      "\nWaits and the CPU time of one turn of the event loop are the longest ones, in ms. MB is the peak anonymous memory.",
    );
    return results;
  } finally {
    await servers.stop();
  }
}

function cellsOf({ seconds, cpuSeconds, waitMs, turnCpuMs, failed, elections, memoryMb }: Figures): string[] {
  const whole = [waitMs.put, waitMs.get, waitMs.past, waitMs.renewal, turnCpuMs, failed, elections, memoryMb];
  return [seconds.toFixed(1), cpuSeconds.toFixed(1), ...whole.map((figure) => figure?.toFixed(0) ?? "")];
}

/** A write that is one revision may delay later writes, and so the linearizable reads that must see it. */
function missesOf({ waitMs, failed, elections, memoryMb }: Figures, isOneRevision: boolean): string[] {
  const judged = isOneRevision ? [waitMs.past, waitMs.renewal] : Object.values(waitMs);
  return [
    ...(judged.some((ms) => ms > waitMsMax) ? ["wait"] : []),
    ...(failed > 0 ? ["failures"] : []),
    ...(elections > 0 ? ["election"] : []),
    ...(memoryMb > memoryMbMax ? ["memory"] : []),
  ];
}
