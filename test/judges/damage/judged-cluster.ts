// Three members of the store or of etcd, which are restarted as systemd would, under the traffic of the Go client in client/.
import { type ChildProcessByStdio, spawn } from "node:child_process";
import { createInterface } from "node:readline";
import type { Readable, Writable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { Restarter } from "../../../chaos/cluster/restarter.ts";
import { StoreCluster } from "../../../chaos/cluster/store-cluster.ts";
import { commitMs } from "../../../chaos/faults/damage-member.ts";
import { endProcess } from "../../harness/end-process.ts";

export type ClusterOptions = {
  readonly portBase: number;
  /** The built Go client. */
  readonly client: string;
  /** etcd's program. Undefined: the store. */
  readonly etcd: string | undefined;
};

/** The client's answer to a command: see client/main.go. */
type Reply = { readonly error?: string; readonly wrong?: string; readonly checked: number };

/** A member that joins gets a snapshot, as it would in a cluster of any age. */
const commonFlags = ["--snapshot-count=100", "--snapshot-catchup-entries=50"];
/** What kubeadm sets on etcd, and what `keelson init` sets on the store. */
const etcdFlags = ["--feature-gates=InitialCorruptCheck=true"];
const storeFlags = ["--archive"];

export class JudgedCluster {
  readonly store: StoreCluster;
  readonly restarter: Restarter;
  /** The first wrong answer that the client has reported. */
  wrong: string | undefined;
  checkedAnswers = 0;
  readonly #client: ChildProcessByStdio<Writable, Readable, null>;
  readonly #replies: AsyncIterator<string, undefined>;

  private constructor(store: StoreCluster, client: string) {
    this.store = store;
    this.restarter = new Restarter(store);
    this.#client = spawn(client, store.endpoints, { stdio: ["pipe", "pipe", "inherit"] });
    this.#replies = createInterface({ input: this.#client.stdout })[Symbol.asyncIterator]();
  }

  /** Resolves when the data is in the members' files. */
  static async start({ portBase, client, etcd }: ClusterOptions): Promise<JudgedCluster> {
    const store = await StoreCluster.start(
      {
        portBase,
        members: 3,
        proxied: false,
        namespaces: false,
        tlsMs: undefined,
        disks: undefined,
        skewedClock: false,
        fromOther: false,
        flags: [...commonFlags, ...(etcd === undefined ? storeFlags : etcdFlags)],
        ...(etcd !== undefined && { etcd }),
      },
      () => undefined,
    );
    const cluster = new JudgedCluster(store, client);
    const problem = (await cluster.ask("load")) ?? cluster.wrong;
    if (problem !== undefined) {
      await cluster.stop();
      throw new Error(`a cluster without damage has failed: ${problem}`);
    }
    if (etcd === undefined) await sleep(commitMs);
    return cluster;
  }

  /** Resolves with the reason if the command could not be completed. */
  async ask(command: "load" | "compact" | "audit" | "report"): Promise<string | undefined> {
    this.#client.stdin.write(`${command}\n`);
    const { value: line } = await this.#replies.next();
    if (line === undefined) throw new Error("the Go client has ended");
    const reply = JSON.parse(line) as Reply;
    this.wrong = reply.wrong;
    this.checkedAnswers += reply.checked;
    return reply.error;
  }

  async stop(): Promise<void> {
    await endProcess(this.#client, "SIGKILL", 0);
    await this.restarter.close();
    await this.store.stop();
  }
}
