// Records what a release's history commands store: an export, a recording, an encrypted backup, a continuous backup, and a
// local cluster with tags, a feed's cursors and a relay's stream. It also records what that release prints when it reads
// them. test/e2e/earlier-history.test.ts runs the same commands with today's programs.
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { eventually, smallControlPlane, temporaryDirectory } from "../e2e/local-cluster.ts";
import { createShop, program, type Run } from "./programs.ts";

/** A command, in which `$DIR` stands for the unpacked archive, and the JSON values that it printed. */
export type Reading = { readonly command: string; readonly printed: readonly unknown[] };

export type Readings = {
  readonly ofFiles: readonly Reading[];
  readonly ofCluster: readonly Reading[];
  /** It ends with the message that makes the widget red. */
  readonly ofRelay: Reading;
};

const shopFeed = "--kinds configmaps,secrets,widgets --namespaces shop";
const shopLog = "log -n shop --all --patch --limit 0 --json";
const passphrase = "--passphrase-file $DIR/passphrase";
const cluster = "--data-dir $DIR/cluster";
const clusterFiles = ["cluster.json", "kubeconfig", "pki", "data", "relay", "manifests"];

/** `main`: the release's `keelson`. Writes `history.tar.gz` into the folder. */
export async function recordHistory(main: string, folder: string): Promise<void> {
  const directory = temporaryDirectory("record");
  const run = program(process.execPath, main);
  const keelson: Run = (command) => run(...wordsOf(command, directory));
  const read = async (command: string): Promise<Reading> => ({
    command,
    printed: jsonValuesOf(withPlaceholder(await keelson(command), directory)),
  });
  try {
    writeFileSync(join(directory, "passphrase"), "größer als ASCII, with spaces\r\n");
    const ofCluster: Reading[] = [];
    let cursors: readonly string[];
    let ofRelay: Reading;
    try {
      await keelson(
        `up --detach --runtime=hollow --nodes=1 --port-base=25300 ${smallControlPlane.join(" ")} ${cluster}`,
      );
      cursors = await makeHistory(main, directory, keelson);
      for (const command of [`tag --json ${cluster}`, `diff opened changed -n shop --show-secrets --json ${cluster}`])
        ofCluster.push(await read(command));
      for (const cursor of cursors.slice(1))
        ofCluster.push(await read(`feed ${shopFeed} --no-follow --cursor ${cursor} ${cluster}`));
      const command = `feed --nats-servers ${(await keelson(`relay up ${shopFeed} ${cluster}`)).trim()}`;
      ofRelay = { command, printed: await followUntil(main, command, '"colour":"red"') };
    } finally {
      await keelson(`down ${cluster}`);
    }
    const ofFiles: Reading[] = [];
    for (const command of [
      `${shopLog} --file $DIR/export.jsonl.gz`,
      `${shopLog} --recording $DIR/recording`,
      `feed ${shopFeed} --no-follow --cursor ${cursors[0]} --recording $DIR/recording`,
      `${shopLog} --show-secrets --backup $DIR/single.backup ${passphrase}`,
      `${shopLog} --show-secrets --until changed --backup $DIR/continuous ${passphrase}`,
    ])
      ofFiles.push(await read(command));
    writeFileSync(join(directory, "readings.json"), JSON.stringify({ ofFiles, ofCluster, ofRelay } satisfies Readings));
    const files = ["readings.json", "passphrase", "export.jsonl.gz", "recording", "single.backup", "continuous"];
    const members = [...files, ...clusterFiles.map((name) => `cluster/${name}`)];
    execFileSync("tar", ["-czf", join(folder, "history.tar.gz"), "--exclude=images", "-C", directory, ...members]);
  } finally {
    rmSync(directory, { recursive: true });
  }
}

export function wordsOf(command: string, directory: string): string[] {
  return command.split(" ").map((word) => word.replace("$DIR", directory));
}

/** Answers name their cluster's folder, which differs in every run. */
export function withPlaceholder(output: string, directory: string): string {
  return output.replaceAll(directory, "$DIR");
}

/** One JSON document, or one on each line. A feed's bookmarks are left out, because they depend on timing. */
export function jsonValuesOf(output: string): readonly unknown[] {
  const documents = /^[[{]\n/.test(output) ? [output] : output.split("\n").filter((line) => line !== "");
  return documents.filter((text) => !text.includes('"type":"bookmark"')).map((text): unknown => JSON.parse(text));
}

/** The JSON values that a command which never ends prints, up to the first line that has `text`. */
export async function followUntil(main: string, command: string, text: string): Promise<readonly unknown[]> {
  const child = spawn(process.execPath, [main, ...command.split(" ")], { timeout: 60_000 });
  const lines: string[] = [];
  for await (const line of createInterface(child.stdout)) {
    lines.push(line);
    if (line.includes(text)) break;
  }
  child.kill();
  return jsonValuesOf(lines.join("\n"));
}

/** Returns three cursors from before the changes: the recording's, one within the cluster's snapshot, and one after it. */
async function makeHistory(main: string, directory: string, keelson: Run): Promise<readonly string[]> {
  const kubectl = program("kubectl", "--kubeconfig", join(directory, "cluster/kubeconfig"), "-n", "shop");
  const cursorsOf = async (source: string): Promise<readonly string[]> =>
    (await keelson(`feed ${shopFeed} --no-follow ${source}`)).match(/(?<="cursor":")[^"]+/g) ?? [];
  await keelson(`backup continuous --to $DIR/continuous ${passphrase} ${cluster}`);
  await createShop(kubectl);
  await keelson(`relay up ${shopFeed} ${cluster}`);
  const recorder = spawn(process.execPath, [main, ...wordsOf(`record $DIR/recording --json ${cluster}`, directory)]);
  try {
    await once(recorder.stdout, "data", { signal: AbortSignal.timeout(120_000) });
    await keelson(`tag opened ${cluster}`);
    const [ofRecording, ofCluster] = [await cursorsOf("--recording $DIR/recording"), await cursorsOf(cluster)];
    await kubectl("patch", "configmap/settings", "-p", '{"data":{"greeting":"kleiner"}}');
    await kubectl("create", "secret", "generic", "token", "--from-literal=value=first");
    await kubectl("patch", "secret/token", "-p", '{"stringData":{"value":"second"}}');
    await kubectl("delete", "secret/token");
    await kubectl("label", "widget/one", "colour=red");
    await keelson(`tag changed ${cluster}`);
    await eventually("the recording", async () =>
      (await keelson(`${shopLog} --recording $DIR/recording`)).includes("colour"),
    );
    await keelson(`export -n shop -o $DIR/export.jsonl.gz ${cluster}`);
    await keelson(`backup $DIR/single.backup ${passphrase} ${cluster}`);
    await keelson(`backup continuous --off ${cluster}`);
    return [ofRecording.at(-1), ofCluster[2], ofCluster.at(-1)].map(String);
  } finally {
    recorder.kill("SIGINT");
    if (recorder.exitCode === null) await once(recorder, "exit");
  }
}
