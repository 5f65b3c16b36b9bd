// The faults of a lab's machine that fenced failover must survive. A partition parts it only from the other machines, so
// that its pods can still reach whatever is outside the cluster.
import { setTimeout as sleep } from "node:timers/promises";
import { must, type Prng } from "@keelson/base";
import type { Lab } from "../../fixtures/machines/lab.ts";

export type FaultSite = {
  readonly lab: Lab;
  readonly machine: string;
  /** The other machines. */
  readonly others: readonly string[];
  readonly prng: Prng;
};

export type Fault = {
  /** Resolves with the step that ends the fault. */
  readonly inject: (site: FaultSite) => Promise<() => Promise<void>>;
  /** Whether the machine's pods are replaced if the fault lasts. */
  readonly isLoss: boolean;
};

/** In each machine. libfaketime reads the offset of that machine's processes from it, if `clockEnvironment` is set. */
const clockFile = "/run/keelson/clock";

export const clockEnvironment: Readonly<Record<string, string>> = {
  LD_PRELOAD: "/usr/$LIB/faketime/libfaketimeMT.so.1",
  FAKETIME_TIMESTAMP_FILE: clockFile,
  FAKETIME_CACHE_DURATION: "1",
  FAKETIME_DONT_FAKE_MONOTONIC: "1",
};

export const faults = {
  "power cut": {
    isLoss: true,
    inject: async ({ lab, machine }) => {
      // Otherwise its kernel would answer while its processes are killed.
      await setCable(lab, machine, "down");
      const cut = lab.act("cut", machine);
      return async () => {
        await cut;
        await lab.act("boot", machine);
      };
    },
  },
  partition: { isLoss: true, inject: ({ lab, machine }) => partition(lab, [machine]) },
  "pulled cable": {
    isLoss: true,
    inject: async ({ lab, machine }) => {
      await setCable(lab, machine, "down");
      return () => setCable(lab, machine, "up");
    },
  },
  "nothing gets out": { isLoss: true, inject: ({ lab, machine }) => partition(lab, [machine], ["iifname"]) },
  "nothing gets in": { isLoss: true, inject: ({ lab, machine }) => partition(lab, [machine], ["oifname"]) },
  "frozen kubelet": { isLoss: false, inject: freezeKubelet },
  "frozen kubelet and partition": {
    isLoss: true,
    inject: async (site) => {
      const thaw = await freezeKubelet(site);
      const join = await partition(site.lab, [site.machine]);
      return async () => {
        await join();
        // Until the kubelet thaws, only the kernel keeps the old pods quiet.
        await sleep(1_000);
        await thaw();
      };
    },
  },
  "paused machine": {
    isLoss: true,
    inject: async ({ lab, machine }) => {
      await lab.freeze(machine);
      return () => lab.thaw(machine);
    },
  },
  "clock jumps and partition": {
    isLoss: true,
    inject: async ({ lab, machine, others, prng }) => {
      const everyone = [machine, ...others];
      await Promise.all(everyone.map((name) => setClock(lab, name, prng.below(241) - 120)));
      await sleep(1_000 + prng.below(1_000));
      const join = await partition(lab, [machine]);
      await Promise.all(everyone.map((name) => setClock(lab, name, prng.below(241) - 120)));
      return async () => {
        await join();
        await Promise.all(everyone.map((name) => setClock(lab, name, 0)));
      };
    },
  },
  flapping: {
    isLoss: false,
    inject: async ({ lab, machine, prng }) => {
      for (let flaps = 0; flaps < 2; flaps++) {
        const join = await partition(lab, [machine]);
        await sleep(500 + prng.below(5_000));
        await join();
        await sleep(prng.below(1_000));
      }
      return await partition(lab, [machine]);
    },
  },
  // The quorum goes while the control plane may be deciding, and comes back without the machine.
  "lost quorum": {
    isLoss: true,
    inject: async ({ lab, machine, others, prng }) => {
      await partition(lab, [machine]);
      await sleep(prng.below(5_000));
      await partition(lab, [machine, ...others]);
      await sleep(1_000 + prng.below(4_000));
      return await partition(lab, [machine]);
    },
  },
} as const satisfies Readonly<Record<string, Fault>>;

export type FaultName = keyof typeof faults;

async function setCable(lab: Lab, machine: string, state: "up" | "down"): Promise<void> {
  await lab.runOutside(["ip", "link", "set", lab.link(machine), state]);
}

/** Replaces the rules of the machines' switch. What the router itself sends or receives is not forwarded, and passes. */
async function partition(
  lab: Lab,
  machines: readonly string[],
  directions: readonly string[] = ["iifname", "oifname"],
): Promise<() => Promise<void>> {
  const remove = "add table bridge partition\ndelete table bridge partition\n";
  const rules = machines.flatMap((name) => directions.map((direction) => `${direction} ${lab.link(name)} drop;`));
  const table = `table bridge partition { chain cut { type filter hook forward priority 0; ${rules.join(" ")} }; }\n`;
  await lab.runOutside(["nft", "-f", "-"], remove + table);
  return async () => void (await lab.runOutside(["nft", "-f", "-"], remove));
}

async function freezeKubelet({ lab, machine }: FaultSite): Promise<() => Promise<void>> {
  const { processes } = await lab.processes(machine);
  const { pid } = must(
    processes.find(({ name }) => name.includes("kubelet")),
    "the machine has a kubelet",
  );
  process.kill(pid, "SIGSTOP");
  return () => Promise.resolve(void process.kill(pid, "SIGCONT"));
}

async function setClock(lab: Lab, machine: string, seconds: number): Promise<void> {
  const offset = seconds < 0 ? String(seconds) : `+${seconds}`;
  await lab.run(machine, ["sh", "-c", `echo ${offset} >${clockFile}.new && mv ${clockFile}.new ${clockFile}`]);
}
