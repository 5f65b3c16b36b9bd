// The commands of `keelson` that work on a running local cluster, on the data of cluster.ts. Each time includes the process's start.
import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type LocalCluster, runCommand } from "../../e2e/local-cluster.ts";
import { deployment } from "./objects.ts";
import type { Operation } from "./timing.ts";

const launcher = join(import.meta.dirname, "../../../deploy/bootstrap/keelson.cjs");
/** The exit code of `keelson plan` for harm. A failure has 1, and an incomplete simulation 3. */
const harmCode = 2;

/** `directory` has the cluster as `.keelson`, where the commands look for it. */
export async function commandOperations(
  cluster: LocalCluster,
  directory: string,
  size: number,
): Promise<readonly Operation[]> {
  const template = "jsonpath=pod/{.items[0].metadata.name} {.items[0].spec.nodeName}";
  const [POD = "", NODE = ""] = (await cluster.kubectl("get", "pods", "-n", "shop", "-o", template)).out.split(" ");
  const file = (name: string): string => join(directory, `${size}-${name}`);
  const words: Readonly<Record<string, string>> = {
    POD,
    NODE,
    MANIFEST: file("manifest.json"),
    BACKUP: file("cluster.backup"),
    SNAPSHOT: file("snapshot.db"),
    EXPORT: file("history.jsonl.gz"),
    DIR: file("directory"),
  };
  await writeFile(file("manifest.json"), JSON.stringify(deployment("app-0", 3)));
  const run = async (line: string, expectedCode = 0): Promise<void> => {
    const args = line.split(" ").map((word) => words[word] ?? word);
    const { code, out, err } = await runCommand("env", ["-C", directory, process.execPath, launcher, ...args]);
    if (code !== expectedCode) throw new Error(`exit code ${code}: ${err || out}`.slice(0, 400));
  };
  const command = (line: string): Operation => ({ name: `keelson ${line}`, call: () => run(line) });
  const inShop = (line: string): Operation => ({ ...command(line), call: () => run(`${line} -n shop`) });
  const harmfulPlan = (line: string): Operation => ({ ...command(line), call: () => run(`${line} -n shop`, harmCode) });
  const remove = (name: string) => (): Promise<void> => rm(words[name] ?? "", { recursive: true, force: true });
  return [
    ...["--help", "--version", "completion bash", "notify rules"].map(command),
    ...["status", "node list", "certs check-expiration", "incidents", "tag", "why -A"].map(command),
    ...["why deploy/app-0", "why configmap/settings key-1", "blame configmap/settings"].map(inShop),
    ...["log", "log --all --limit=0", "log configmap/settings --limit=0", "events", "events --grep=no"].map(inShop),
    command("show now"),
    ...["diff start", "diff start --stat", "replay POD", "at now get pods"].map(inShop),
    inShop("undo namespace/shop --to=start --dry-run"),
    ...["plan -f MANIFEST", "plan delete deploy/app-0"].map(harmfulPlan),
    ...["plan drain NODE", "export --since=start -o EXPORT", "log -A --file EXPORT"].map(command),
    ...["backup BACKUP", "backup verify BACKUP"].map(command),
    { ...command("backup extract BACKUP SNAPSHOT"), before: remove("SNAPSHOT") },
    command("store snapshot status SNAPSHOT"),
    { ...command("store snapshot restore SNAPSHOT --data-dir DIR"), after: remove("DIR") },
    command("encryption rotate"),
    { ...command("fork DIR"), after: () => run("down --force --data-dir DIR").then(remove("DIR")) },
  ];
}
