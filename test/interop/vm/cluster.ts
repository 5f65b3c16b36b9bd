// The cluster whose control plane is one guest. kubectl runs on the host, at full speed, as on an administrator's laptop.
import { createHash } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { ProcessReport } from "@keelson/supervisor";
import { mustRun } from "./command.ts";
import { type Guest, patiently } from "./guest.ts";

export type Problem = { readonly check: string; readonly message: string; readonly remedy: string };

type Status = { readonly problems: readonly Problem[]; readonly processes: readonly ProcessReport[] };

/** Does nothing if the guest has this very package already. */
export async function installPackage(guest: Guest, file: string): Promise<void> {
  const checksum = createHash("sha256").update(readFileSync(file)).digest("hex");
  if ((await guest.attempt(`command -v keelson && grep ${checksum} /root/installed`)).code === 0) return;
  await guest.upload(file, "/tmp/keelson.deb");
  await guest.run(`DEBIAN_FRONTEND=noninteractive apt-get install --yes --reinstall /tmp/keelson.deb
    rm /tmp/keelson.deb; echo ${checksum} >/root/installed`);
}

export class Cluster {
  readonly guest: Guest;
  readonly #kubeconfig: string;

  constructor(guest: Guest) {
    this.guest = guest;
    this.#kubeconfig = join(guest.folder, "kubeconfig");
  }

  async init(...flags: readonly string[]): Promise<void> {
    await this.guest.run(`keelson init --node-taints=none ${flags.join(" ")}`);
    writeFileSync(this.#kubeconfig, await this.guest.run("cat /etc/kubernetes/admin.conf"), { mode: 0o600 });
  }

  kubectl(...words: readonly string[]): Promise<string> {
    return mustRun("kubectl", [...this.#connection(), ...words]);
  }

  async apply(...items: readonly object[]): Promise<void> {
    const list = JSON.stringify({ apiVersion: "v1", kind: "List", items });
    await mustRun("kubectl", [...this.#connection(), "apply", "--validate=false", "-f", "-"], list);
  }

  /** One value of each pod with the label `app`, such as `.metadata.name`. */
  async podValues(app: string, path: string, ...flags: readonly string[]): Promise<readonly string[]> {
    const text = await this.kubectl("get", "pods", "-l", `app=${app}`, ...flags, "-o", `jsonpath={.items[*]${path}}`);
    return text.split(" ").filter((value) => value !== "");
  }

  /** What `keelson status` reports about the host. */
  async problems(): Promise<readonly Problem[]> {
    return (await this.#status()).problems;
  }

  async processes(): Promise<readonly ProcessReport[]> {
    return (await this.#status()).processes;
  }

  awaitProblem(check: string): Promise<Problem> {
    return patiently(`keelson status to report ${check}`, async () =>
      (await this.problems()).find((problem) => problem.check === check),
    );
  }

  async awaitNoProblem(): Promise<void> {
    await patiently("keelson status to report no problem", async () => {
      const problems = await this.problems();
      if (problems.length > 0) throw new Error(JSON.stringify(problems));
      return true;
    });
  }

  /** The command's exit code is not 0 when there are problems. */
  async #status(): Promise<Status> {
    return JSON.parse((await this.guest.attempt("keelson status --json")).out) as Status;
  }

  #connection(): readonly string[] {
    const server = `https://${this.guest.address}:6443`;
    return [`--kubeconfig=${this.#kubeconfig}`, `--server=${server}`, `--cache-dir=${this.guest.folder}/kubectl`];
  }
}
