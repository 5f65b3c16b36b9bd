// `npm run operators`: runs the same scenario against operators written in several languages, on the cluster in
// KUBECONFIG or on a new one. An operator whose toolchain is missing is skipped, with the reason.
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onPath, runCommand, startLocalCluster } from "../../e2e/local-cluster.ts";
import { proveOperator } from "./proof.ts";

type Command = readonly string[];

/** By language: builds the operator into a directory and returns its command, or the reason why it cannot. */
const operators: Readonly<Record<string, (directory: string) => Promise<Command | string>>> = {
  node: async () => [process.execPath, join(import.meta.dirname, "node/main.ts")],
  go: async (directory) => {
    const go = ["go", "/usr/local/go/bin/go"].find(onPath);
    if (go === undefined) return "Go is not installed";
    const program = join(directory, "site-operator");
    const source = join(import.meta.dirname, "go");
    const { code, err } = await runCommand(go, ["build", "-C", source, "-trimpath", "-o", program, "."]);
    if (code !== 0) throw new Error(err);
    return [program];
  },
};

const chosen = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(operators);
const say = (line: string): void => void process.stdout.write(`${line}\n`);
const scratch = mkdtempSync(join(tmpdir(), "keelson-operators-"));
const { KUBECONFIG: given } = process.env;
let cluster: Awaited<ReturnType<typeof startLocalCluster>> | undefined;
try {
  for (const name of chosen) {
    const build = operators[name];
    if (build === undefined) throw new Error(`no operator in ${name}; there are ${Object.keys(operators).join(", ")}`);
    const directory = join(scratch, name);
    mkdirSync(directory);
    const command = await build(directory);
    if (typeof command === "string") {
      say(`skipped ${name}: ${command}`);
      // The nightly run takes this code as inconclusive.
      if (process.env["CI"] === "true") process.exitCode = 2;
      continue;
    }
    if (given === undefined) cluster ??= await startLocalCluster(["--nodes=2", "--runtime=hollow"]);
    const kubeconfig = given ?? (cluster?.report.kubeconfig as string);
    const { steps, stop } = proveOperator(() => kubeconfig, directory, command);
    try {
      for (const [what, run] of steps) {
        const began = performance.now();
        await run();
        say(`ok ${((performance.now() - began) / 1000).toFixed(1).padStart(6)} s  ${name}: ${what}`);
      }
    } finally {
      stop();
    }
  }
} finally {
  await cluster?.remove();
  rmSync(scratch, { recursive: true, force: true });
}
