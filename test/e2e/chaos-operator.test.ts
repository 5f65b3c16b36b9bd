// Proves `keelson chaos operator` as a command, on a small operator with a webhook: a bug is found, shrunk and repeated
// by the printed command, the correct operator passes every kind of fault, and no process outlives a killed search.
import { once } from "node:events";
import { readdirSync, readFileSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { ownModulesFlag } from "@keelson/supervisor";
import { afterAll, expect, test } from "vitest";
import { freePorts } from "../harness/free-ports.ts";
import { cliMain, eventually, keelson, runCommand, spawnKeelson, temporaryDirectory } from "./local-cluster.ts";

const source = join(import.meta.dirname, "../interop/operators/pairs");
const scratch = temporaryDirectory("chaos-operator");
const [port] = await freePorts(1);
const command = [
  "chaos",
  "operator",
  `--scenario=${source}/scenario.yaml`,
  `--webhook-port=${port}`,
  `--report-dir=${scratch}`,
];
const operator = ["--", process.execPath, join(source, "main.ts")];
const withBug = (args: readonly string[]) =>
  runCommand(process.execPath, [ownModulesFlag, cliMain, ...args], { PLANTED_BUG: "1" });
const timeout = 600_000;

afterAll(() => rmSync(scratch, { recursive: true, force: true }));

test(
  "a bug is shrunk to one fault, is reported despite SIGTERM, and the printed command repeats it",
  { timeout },
  async () => {
    const search = ["--kinds=kill", "--patience=2s", "--keep-going", "--seeds=10000", "--json"];
    const child = spawnKeelson([...command, ...search, ...operator], { PLANTED_BUG: "1" });
    let out = "";
    let err = "";
    child.stdout?.on("data", (chunk) => (out += chunk));
    child.stderr?.on("data", (chunk) => {
      err += chunk;
      if (err.includes("report.txt") && !child.killed) child.kill("SIGTERM");
    });
    await once(child, "close");
    expect(child.exitCode, err).toBe(130);
    const {
      findings: [finding],
      notes,
    } = JSON.parse(out);
    expect(notes).toContain("The search is incomplete: it was interrupted");
    expect(readFileSync(join(dirname(finding.files.log), "report.txt"), "utf8")).toContain("<- kill");
    expect(finding.faults).toMatchObject([{ fault: expect.stringMatching(/^kill:\d:create:configmaps:1$/) }]);
    expect(finding.differences).toMatchObject([
      { object: expect.stringMatching(/^configmaps pairs\/.*-right$/), actual: "absent" },
    ]);
    const history = await keelson("log", "--file", finding.files.history, "-n", "pairs");
    expect(history.out, history.err).toMatch(/operator.*-left/);

    const repeated = await withBug(finding.repeat.slice(1));
    expect(repeated.code, repeated.err).toBe(1);
    expect(repeated.out).toMatch(/create configmaps pairs\/.*-left {2}<- kill/);
  },
);

test("the correct operator recovers from every fault that applies to it", { timeout }, async () => {
  const { code, out, err } = await keelson(...command, "--seeds=12", "--json", ...operator);
  expect(code, out + err).toBe(0);
  expect(Object.keys(JSON.parse(out).injected).toSorted()).toEqual([
    "kill",
    "lag",
    "lost-response",
    "skip",
    "stale",
    "store-leader",
  ]);
});

test.each([
  [
    ["--", "sh", "-c", "echo no flag --help >&2; exit 3", "--help"],
    "the operator ended with exit code 3\n  no flag --help",
  ],
  [["--", "no-such-operator"], "the operator could not be started"],
  [["--faults=kill:9:create:pods:1", "--", "true"], "is after the last step"],
  [["true"], "put the operator's command after --"],
])("%j gives no verdict", { timeout }, async (args, message) => {
  const { code, err } = await keelson(...command, ...args);
  expect([code, err]).toEqual([2, expect.stringContaining(message)]);
});

test.each(["SIGKILL", "SIGINT"] as const)("%s leaves no process and no file", { timeout }, async (signal) => {
  const place = temporaryDirectory("chaos-place");
  // Every descendant inherits the variable.
  const mark = `CHAOS_TEST_PLACE=${place}`;
  const read = (pid: string, name: string): string => {
    try {
      return readFileSync(`/proc/${pid}/${name}`, "utf8");
    } catch {
      return ""; // it has ended
    }
  };
  const commands = (): string[] =>
    readdirSync("/proc")
      .filter((pid) => read(pid, "environ").includes(mark))
      .map((pid) => read(pid, "cmdline"));
  const child = spawnKeelson([...command, "--", "sh", "-c", '"$@" & sleep 1000', "sh", ...operator.slice(1)], {
    TMPDIR: place,
    CHAOS_TEST_PLACE: place,
  });
  await eventually("the operator to start", async () => commands().some((line) => line.startsWith("sleep")), timeout);
  child.kill(signal);
  await once(child, "exit");
  const files = (): string[] => readdirSync(place).filter((name) => name.startsWith("keelson-"));
  await eventually("everything to be gone", async () => commands().length + files().length === 0, 60_000);
  expect(child.exitCode).toBe(signal === "SIGINT" ? 130 : null);
  rmSync(place, { recursive: true });
});
