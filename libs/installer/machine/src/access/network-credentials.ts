// Keeps pod-network.conf and kube-proxy.conf of a worker: it requests their certificates with the kubelet's credential, and
// renews them.
import { existsSync, readFileSync } from "node:fs";
import { writeWhole } from "@keelson/adapters/whole-file";
import { backoffMs } from "@keelson/base";
import type { ApiClient } from "@keelson/control";
import { type KeyPair, renderKubeconfig } from "@keelson/pki";
import { apiOf } from "../api/api-access.ts";
import { frontUrl, readKubeconfig } from "../pki/kubeconfigs.ts";
import { repeat, type StepResult } from "../repeat.ts";
import type { AgentContext, RunningTask } from "../task.ts";
import { NetworkCertificate, type NetworkProcess } from "./network-certificate.ts";

const checkEveryMs = 10_000;
/** While something is awaited, the pause between checks doubles from this up to `checkEveryMs`. */
const pauseMinMs = 100;
/** After this many consecutive checks, about 3 s, a request counts as not approved automatically. */
const autoApprovalChecks = 5;
/** A wrong clock makes every new certificate look due. A new kubelet certificate, as in a CA rotation, ends the wait. */
const renewalGapMs = 10 * 60_000;

type Machine = Pick<AgentContext, "files" | "settings"> & {
  readonly supervisor: Pick<AgentContext["supervisor"], "act" | "states">;
};

export function keepNetworkCredentials(context: AgentContext): RunningTask | undefined {
  // A control plane issues its own certificates.
  if (context.settings.role !== "worker") return undefined;
  const credentials = new NetworkCredentials(context);
  const kubeconfig = context.files.kubeconfig("kubelet");
  return repeat("obtain the credentials of the pod network and the proxy", async (signal) => {
    if (!existsSync(kubeconfig)) return { againMs: pauseMinMs };
    const client = apiOf(kubeconfig);
    try {
      return await credentials.reconcile(client, signal);
    } finally {
      client.close();
    }
  });
}

export class NetworkCredentials {
  readonly #machine: Machine;
  readonly #certificates: ReadonlyMap<NetworkProcess, NetworkCertificate>;
  readonly #issued = new Map<NetworkProcess, { readonly atMs: number; readonly kubeletCertificate: string }>();
  #waits = 0;

  constructor(machine: Machine) {
    const { name } = machine.settings;
    const processes: readonly NetworkProcess[] = ["pod-network", "kube-proxy"];
    this.#machine = machine;
    this.#certificates = new Map(processes.map((process) => [process, new NetworkCertificate(process, name)]));
  }

  /** `client` acts as the kubelet. */
  async reconcile(client: ApiClient, signal: AbortSignal): Promise<StepResult> {
    const pending: NetworkProcess[] = [];
    for (const [process, certificate] of this.#certificates)
      if (!(await this.#keep(process, certificate, { client, signal }))) pending.push(process);
    if (pending.length === 0) {
      this.#waits = 0;
      return { againMs: checkEveryMs };
    }
    const isLate = this.#waits >= autoApprovalChecks;
    const warnings = (isLate ? pending : []).map(
      (process) => `the certificate request of ${process} is pending: see kubectl get csr`,
    );
    return { againMs: backoffMs(++this.#waits, pauseMinMs, checkEveryMs), warnings };
  }

  /** Returns false while a request is pending. */
  async #keep(
    process: NetworkProcess,
    own: NetworkCertificate,
    { client, signal }: { readonly client: ApiClient; readonly signal: AbortSignal },
  ): Promise<boolean> {
    const { files, settings } = this.#machine;
    const path = files.kubeconfig(process);
    const write = (pair: KeyPair): void => {
      const ca = readFileSync(files.pki("ca.crt"), "utf8");
      writeWhole(path, renderKubeconfig({ user: own.user, servers: [frontUrl(settings)], ca, ...pair }));
    };
    const { certificate = "", key = "" } = readKubeconfig(path) ?? {};
    const isUsable = own.isUsable(certificate, Date.now());
    // The trusted CAs or the machine's address may have changed.
    if (isUsable) write({ certificate, key });
    const kubeletCertificate = readKubeconfig(files.kubeconfig("kubelet"))?.certificate ?? "";
    if (!own.isDue(certificate, kubeletCertificate, Date.now())) return true;
    const issued = this.#issued.get(process);
    const isFresh = issued?.kubeletCertificate === kubeletCertificate && performance.now() - issued.atMs < renewalGapMs;
    if (isFresh && certificate !== "") return true;
    const pair = await own.request(client);
    if (pair === undefined || signal.aborted) return false;
    write(pair);
    this.#issued.set(process, { atMs: performance.now(), kubeletCertificate });
    if (certificate !== "" && !isUsable) await this.#restart(process, signal);
    return true;
  }

  /** Open connections keep the identity they were made with. The process's rules stay in the kernel meanwhile. */
  async #restart(process: NetworkProcess, signal: AbortSignal): Promise<void> {
    const { supervisor } = this.#machine;
    if (!supervisor.states().some(({ name, alive, stopped }) => name === process && alive && !stopped)) return;
    await supervisor.act("stop", process);
    if (!signal.aborted) await supervisor.act("start", process);
  }
}
