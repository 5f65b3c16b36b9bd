// `npm run parity -- flags`: starts etcd 3.7 and the store with the same settings. Whatever etcd starts with, the store
// must start with too, and each flag must be in the store's help or be named in a warning.
//   --only WORD   only settings that contain WORD        --verbose   list every setting
import { execFileSync, spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { makePki } from "../../../libs/platform/adapters/test/pki.ts";
import { etcdVersion, findEtcd } from "../servers.ts";
import { flagDifferences } from "./differences.ts";
import { flagsOf, type Setting, typedBatches, writtenSettings } from "./settings.ts";
import { startWith } from "./start.ts";

const store = [process.execPath, join(import.meta.dirname, "../../../services/store/src/main.ts")];
/** etcd neither exits nor becomes ready with some values. */
const etcdLimitMs = 12_000;
const storeLimitMs = 60_000;

type Outcome = "equal" | "rejected by etcd" | "known" | "different";
type Run = {
  readonly etcd: string;
  readonly files: Readonly<Record<string, string>>;
  readonly help: string;
  readonly report: (outcome: Outcome, setting: Setting, detail?: string) => void;
};

export async function compareFlags(argv: readonly string[]): Promise<number> {
  const etcd = findEtcd();
  if (etcd === undefined || etcdVersion()[1] < 7) {
    process.stderr.write("parity flags needs etcd 3.7 or later on PATH\n");
    return 1;
  }
  // The settings use etcd's default ports and foreign host names, so they run where only loopback exists.
  if (process.env["KEELSON_PARITY_ISOLATED"] !== "1") {
    const command = ["sh", "-c", 'ip link set lo up && exec "$@"', "sh", process.execPath, ...process.argv.slice(1)];
    const env = { ...process.env, KEELSON_PARITY_ISOLATED: "1" };
    return spawnSync("unshare", ["--map-root-user", "--net", ...command], { stdio: "inherit", env }).status ?? 1;
  }
  const options = { only: { type: "string", default: "" }, verbose: { type: "boolean", default: false } } as const;
  const { values } = parseArgs({ args: [...argv], options });
  const counts: Record<Outcome, number> = { equal: 0, "rejected by etcd": 0, known: 0, different: 0 };
  const run: Run = {
    etcd,
    files: await certificateFiles(),
    help: execFileSync(process.execPath, [...store.slice(1), "--help"], { encoding: "utf8" }),
    report: (outcome, setting, detail = "") => {
      counts[outcome]++;
      if (values.verbose || outcome === "different") process.stdout.write(`${outcome}: ${textOf(setting)} ${detail}\n`);
    },
  };
  const flags = flagsOf(etcd);
  for (const batch of [...typedBatches(etcd, flags), ...writtenSettings.map((setting) => [setting])])
    await compare(
      run,
      batch.filter((setting) => textOf(setting).includes(values.only)),
    );
  process.stdout.write(
    `${flags.length} flags: ${counts.equal} settings start both, ${counts["rejected by etcd"]} are rejected by etcd, ${counts.known} known differences, ${counts.different} different\n`,
  );
  return counts.different > 0 || counts.equal === 0 ? 1 : 0;
}

/** Tries the settings in one start of each program, and halves the batch when either fails. */
async function compare(run: Run, settings: readonly Setting[]): Promise<void> {
  const [only, ...others] = settings;
  if (only === undefined) return;
  const { files } = run;
  const theirs = await startWith(settings, { command: [run.etcd], files, limitMs: etcdLimitMs });
  const ours = theirs.isReady ? await startWith(settings, { command: store, files, limitMs: storeLimitMs }) : undefined;
  if (ours?.isReady === true) {
    for (const setting of settings) {
      const names = setting.args.map((argument) => `--${argument.replace(/^-+|=.*/gs, "")} `);
      const silent = names.filter(
        (name) => !run.help.includes(`  ${name}`) && !ours.log.includes(`${name}has no effect`),
      );
      if (silent.length === 0) run.report("equal", setting);
      else run.report("different", setting, `\n  ignored without a warning: ${silent.join("")}`);
    }
  } else if (others.length > 0) {
    const half = settings.length >> 1;
    await compare(run, settings.slice(0, half));
    await compare(run, settings.slice(half));
  } else if (ours === undefined)
    run.report("rejected by etcd", only, theirs.log.trim().split("\n").at(-1)?.slice(0, 300));
  else {
    const known = flagDifferences.find(({ argument }) => only.args.some((text) => argument.test(text)));
    const isKnown = known !== undefined && ours.log.includes(known.message);
    run.report(isKnown ? "known" : "different", only, `\n  ${isKnown ? known.reason : ours.log.trim().slice(-600)}`);
  }
}

function textOf({ args, file }: Setting): string {
  return [...args, ...(file === undefined ? [] : [JSON.stringify(file)])].join(" ");
}

async function certificateFiles(): Promise<Record<string, string>> {
  const directory = mkdtempSync(join(tmpdir(), "keelson-parity-pki-"));
  process.once("exit", () => rmSync(directory, { recursive: true }));
  const { server } = await makePki();
  const contents = { cert: server.certificate, key: server.key, ca: server.ca ?? "" };
  for (const [name, content] of Object.entries(contents)) writeFileSync(join(directory, name), content);
  return Object.fromEntries(Object.keys(contents).map((name) => [name, join(directory, name)]));
}
