// `npm run vm`: Keelson's package on Debian 13 with systemd and cgroup v2, in emulated virtual machines. Runs the scenarios
// one after another, and ends with `N passed, N failed`.
import { mkdirSync, rmSync } from "node:fs";
import { join, resolve } from "node:path";
import { inspect } from "node:util";
import { flagsHelp, type FlagSpec, parseFlags } from "@keelson/process";
import { repository } from "../../static/docs/documents.ts";
import { enterWorldless, labId } from "../../fixtures/machines/real-machines.ts";
import { Cluster } from "./cluster.ts";
import { mustRun } from "./command.ts";
import { ensureBaseDisk } from "./disk.ts";
import { Guest } from "./guest.ts";
import { createBridge } from "./network.ts";
import { buildPackage, earlierRelease, ensureEarlierPackage } from "./packages.ts";
import type { Lab, Scenario } from "./scenario.ts";
import { scenarios } from "./scenarios.ts";

const flags = {
  cache: {
    kind: "string",
    default: join(repository, ".cache/vm"),
    help: "folder for the base disk and the earlier package",
  },
  folder: { kind: "string", default: undefined, help: "folder for the guests (default: guests in the cache)" },
  package: { kind: "string", default: undefined, help: "the package to test (default: one built from this checkout)" },
  keep: { kind: "bool", default: false, help: "leave the guests running; the next run goes on with them" },
  upstream: {
    kind: "string",
    default: "run",
    oneOf: ["run", "record", "replay"],
    help: "cgroups: run upstream's kubelet, also record it, or replay its recording",
  },
} as const satisfies FlagSpec;

const help = `Usage: npm run vm -- [SCENARIO…] [flags]
Runs the named scenarios, or all. Needs root. Those between install and reset use the cluster that install leaves.

${scenarios.map(({ name, summary }) => `  ${name.padEnd(16)} ${summary}`).join("\n")}

${flagsHelp(flags)}`;

const say = (line: string): void => void process.stdout.write(`${line}\n`);

async function main(argv: readonly string[]): Promise<void> {
  if (argv.some((word) => /^--?(help|h)$/.test(word))) return say(help);
  const parsed = parseFlags(flags, { argv, env: {} });
  if (!parsed.ok) return reject(parsed.problems.join("; "));
  const { values, positional: names } = parsed;
  const unknown = names.filter((name) => !scenarios.some((scenario) => scenario.name === name));
  if (unknown.length > 0) return reject(`no scenario is called ${unknown.join(", ")}`);
  const chosen = scenarios.filter(({ name }) => names.length === 0 || names.includes(name));

  const cache = resolve(values.cache);
  const folder = resolve(values.folder ?? join(cache, "guests"));
  const namespace = `keelson-vm-${labId(folder)}`;
  const packages = {
    current: resolve(values.package ?? join(cache, "current.deb")),
    earlier: join(cache, `${earlierRelease}.deb`),
  };
  mkdirSync(cache, { recursive: true });
  const base = await ensureBaseDisk(cache);

  // This process has the network, for downloads. It runs the program again, in a namespace with no way out.
  if (process.env["KEELSON_WORLDLESS"] !== namespace) {
    if (values.package === undefined) await buildPackage(packages.current);
    if (chosen.some(({ name }) => name === "upgrade")) await ensureEarlierPackage(packages.earlier);
    enterWorldless(namespace);
    if (!values.keep) await mustRun("ip", ["netns", "delete", namespace]);
    return;
  }

  await createBridge();
  const guests = [new Guest("server", { folder, base }), new Guest("second", { folder, base })] as const;
  const cleanUp = async (): Promise<void> => {
    if (values.keep) return;
    for (const guest of guests) {
      await guest.cutPower();
      rmSync(guest.folder, { recursive: true, force: true });
    }
  };
  for (const signal of ["SIGINT", "SIGTERM"] as const)
    process.once(signal, () => void cleanUp().then(() => process.exit(1)));
  const report = (line: string): void => say(line.replaceAll(/^/gm, "     "));
  const lab = {
    cluster: new Cluster(guests[0]),
    second: guests[1],
    packages,
    upstream: values.upstream as Lab["upstream"],
    report,
  };
  try {
    process.exitCode = (await runAll(chosen, lab)) ? 0 : 1;
  } finally {
    await cleanUp();
  }
}

/** Stops at the first failure, because the later scenarios need a healthy cluster. */
async function runAll(chosen: readonly Scenario[], lab: Lab): Promise<boolean> {
  let passed = 0;
  for (const { name, summary, run } of chosen) {
    const startedMs = performance.now();
    const failure = await run(lab).then(
      () => undefined,
      (error: unknown) => inspect(error),
    );
    const seconds = String(Math.round((performance.now() - startedMs) / 1_000));
    say(`${failure === undefined ? "ok  " : "FAIL"} ${name.padEnd(16)} ${seconds.padStart(5)} s  ${summary}`);
    if (failure !== undefined) {
      say(failure);
      for (const guest of [lab.cluster.guest, lab.second]) say(await guest.recentLog());
      say(`${passed} passed, 1 failed, ${chosen.length - passed - 1} skipped`);
      return false;
    }
    passed++;
  }
  say(`${passed} passed, 0 failed`);
  return true;
}

function reject(problem: string): void {
  process.stderr.write(`vm: ${problem}. Try: npm run vm -- --help\n`);
  process.exitCode = 1;
}

await main(process.argv.slice(2));
