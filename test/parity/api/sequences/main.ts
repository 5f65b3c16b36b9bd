// Compares our API server with the recorded sequences, and prints what differs. Exit code 1 when something does.
//   --record        first record kube-apiserver's responses; needs it and etcd on PATH
//   --only PATTERN  only sequences whose name matches      --port-base N  first of twenty ports
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { startInProcess, startProcess } from "../servers.ts";
import { problemsOf, runSequence, sequences, serverFlags, writeTranscript } from "./suite.ts";
import { startWebhook } from "./webhook.ts";

const { values: options } = parseArgs({
  options: {
    record: { type: "boolean", default: false },
    only: { type: "string", default: "" },
    "port-base": { type: "string", default: "31800" },
  },
});
const names = Object.keys(sequences).filter((name) => new RegExp(options.only).test(name));
if (names.length === 0) throw new Error(`no sequence matches ${options.only}`);
const webhook = await startWebhook();
if (options.record) await record();

const ours = await startInProcess(serverFlags);
const problems: string[] = [];
for (const name of names)
  problems.push(...problemsOf(name, await runSequence(name, ours, webhook)).map((line) => `${name}: ${line}`));
const report = [...problems, `${names.length} sequences, ${problems.length} differences`];
process.stdout.write(`${report.join("\n")}\n`, () => process.exit(problems.length > 0 ? 1 : 0));

async function record(): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), "keelson-parity-sequences-"));
  const upstream = await startProcess("kubernetes", directory, Number(options["port-base"]), serverFlags);
  try {
    for (const name of names) writeTranscript(name, await runSequence(name, upstream.send, webhook));
  } finally {
    await upstream.stop();
    rmSync(directory, { recursive: true, force: true });
  }
}
