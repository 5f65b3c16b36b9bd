// Checks `keelson record` against upstream's programs with real containers: `node test/judges/history/recording/main.ts`. It needs
// root, and runs in network, mount and PID namespaces of its own. `--image ARCHIVE` also runs the shipped manifest with
// the image of `npm run images`, and `--only NAME` runs one part. `--only dashboard` checks the dashboard instead.
import { spawnSync } from "node:child_process";
import { chmodSync, rmSync } from "node:fs";
import { resolve } from "node:path";
import { inspect, parseArgs } from "node:util";
import { findProgram } from "@keelson/supervisor";
import { temporaryDirectory } from "../../../e2e/local-cluster.ts";
import { isolatedCommand } from "../../../parity/workloads/harness/isolation.ts";
import { bundledEnvironment } from "../../../runners/suite/bundled-programs.ts";
import { startProvider } from "../../dashboard/provider.ts";
import { checkDashboard } from "../../dashboard/upstream.ts";
import { checkManifest } from "./manifest.ts";
import { checkRecording } from "./story.ts";
import { neededPrograms, Upstream } from "./upstream.ts";

const { values } = parseArgs({
  options: {
    image: { type: "string" },
    only: { type: "string" },
    keep: { type: "boolean" },
    inside: { type: "string" },
  },
});
const image = values.image && resolve(values.image);

if (values.inside === undefined) await isolate();
else await check(values.inside);

async function isolate(): Promise<void> {
  const missing = neededPrograms.filter((program) => findProgram(program) === undefined);
  if (missing.length > 0) throw new Error(`not in PATH: ${missing.join(", ")}`);
  const directory = temporaryDirectory("recording");
  chmodSync(directory, 0o711);
  const [command = "", ...args] = isolatedCommand(directory, [
    process.execPath,
    ...process.argv.slice(1),
    `--inside=${directory}`,
  ]);
  const { status } = spawnSync(command, args, {
    env: { ...process.env, ...(await bundledEnvironment()) },
    stdio: "inherit",
  });
  if (status === 0 && values.keep !== true) rmSync(directory, { recursive: true, force: true });
  else process.stdout.write(`the logs and recordings are in ${directory}\n`);
  process.exitCode = status ?? 1;
}

async function check(directory: string): Promise<void> {
  const provider = values.only === "dashboard" ? await startProvider(directory) : undefined;
  const upstream = await Upstream.start(directory, image === undefined ? [] : [image], provider?.apiserverFlags);
  try {
    if (provider !== undefined) await checkDashboard(upstream, provider);
    else if (values.only !== "manifest") await checkRecording(upstream);
    if (values.only !== "story" && image !== undefined) await checkManifest(upstream);
  } catch (error) {
    process.stderr.write(`${inspect(error)}\n`);
    process.exitCode = 1;
  }
  await upstream.stop();
  // What is still running ends with the PID namespace.
  process.exit();
}
