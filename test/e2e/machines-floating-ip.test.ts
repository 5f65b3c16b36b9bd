// Proves with three control planes and a client outside them that the floating IP has one holder, and that it moves when the
// holder stops, loses its API server, its agent, its network or its power. Prints how long the client had no answer.
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { expect, test } from "vitest";
import type { MachineSettings } from "@keelson/machine";
import { labId, RealMachines } from "../fixtures/machines/real-machines.ts";
import { cliMain, eventually, onPath, type Ran, runCommand, temporaryDirectory } from "./local-cluster.ts";
import { whyNoMachine } from "./offline-machine.ts";

const program = join(import.meta.dirname, "../fixtures/machines/main.ts");
const missing = whyNoMachine() ?? (onPath("curl") && onPath("busybox") ? undefined : "needs curl and busybox");
const names = ["cp-1", "cp-2", "cp-3"];
const floatingIp = "172.30.0.200";
const limitMs = 90_000;

test.skipIf(missing !== undefined)(
  `the floating IP follows a healthy control plane (${missing ?? "skipped without root"})`,
  async () => {
    const home = temporaryDirectory("floating-ip");
    const folder = join(home, "machines");
    const lab = async (...words: readonly string[]): Promise<void> => {
      const ran = await runCommand(process.execPath, [program, ...words], {
        KEELSON_MACHINES: folder,
        KEELSON_RUNTIME: "hollow",
      });
      expect(ran.code, ran.err).toBe(0);
    };
    const on = (name: string, ...words: readonly string[]): Promise<Ran> => {
      const [command = "", ...before] = new RealMachines(folder).find(name).enter;
      return runCommand(command, [...before, ...words]);
    };
    const keelson = (name: string, ...words: readonly string[]): Promise<Ran> =>
      on(name, process.execPath, cliMain, ...words);
    const holders = async (): Promise<readonly string[]> => {
      const shown = await Promise.all(names.map((name) => on(name, "ip", "-4", "address", "show")));
      return names.filter((_, i) => shown[i]?.out.includes(`inet ${floatingIp}/`));
    };
    const settle = async (): Promise<string> => {
      const isWhole = async (): Promise<boolean> =>
        (await keelson("cp-1", "status", "--all")).out.match(/(leader|follower) +all ready/g)?.length === 3;
      await eventually("three ready control planes", isWhole, limitMs);
      return eventually("a holder", async () => (await holders())[0], limitMs);
    };
    const reboot = async (name: string): Promise<void> => {
      await lab("cut", name);
      await lab("boot", name);
    };
    const killAgent = async (name: string): Promise<void> => {
      const { processes } = JSON.parse((await keelson(name, "status", "--json")).out) as {
        processes: { pid: number }[];
      };
      const agent = /^PPid:\s+(\d+)/m.exec(readFileSync(`/proc/${processes[0]?.pid}/status`, "utf8"))?.[1];
      expect(readFileSync(`/proc/${agent}/cmdline`, "utf8")).toContain("\0machine\0run");
      process.kill(Number(agent), "SIGKILL");
    };
    type Step = (name: string) => Promise<unknown>;
    const faults: readonly (readonly [title: string, cause: Step, repair: Step])[] = [
      [
        "API server hangs",
        (name) => keelson(name, "pause", "apiserver"),
        (name) => keelson(name, "resume", "apiserver"),
      ],
      ["partition", (name) => lab("unplug", name), (name) => lab("plug", name)],
      ["clean stop", (name) => keelson(name, "down"), reboot],
      ["agent killed", killAgent, reboot],
      ["power cut", (name) => lab("cut", name), () => Promise.resolve()],
    ];
    const client = new OutsideClient(`/run/netns/keelson-${labId(folder)}`);
    try {
      await lab("up", "3", "0");
      for (const name of names) {
        const path = join(folder, name, "etc/keelson/machine.json");
        const settings = JSON.parse(readFileSync(path, "utf8")) as MachineSettings;
        writeFileSync(path, JSON.stringify({ ...settings, cluster: { ...settings.cluster, floatingIp } }));
        await reboot(name);
      }
      client.start();
      for (const [title, cause, repair] of faults) {
        const holder = await settle();
        await client.nextAnswer();
        client.longestGapMs = 0;
        await cause(holder);
        const now = await eventually(
          "another holder",
          async () => {
            const found = await holders();
            return found.some((name) => name !== holder) && found;
          },
          limitMs,
        );
        // Read again: the machines were not all asked at the same instant.
        expect(await holders(), `${title}: ${now.join()}`).toHaveLength(1);
        // The client's ARP entry is fresh, so only the announcement can redirect it this soon.
        await client.nextAnswer(10_000);
        process.stdout.write(`${title}: no answer for ${(client.longestGapMs / 1_000).toFixed(1)} s\n`);
        await repair(holder);
      }
    } finally {
      await client.stop();
      await lab("down");
      rmSync(home, { recursive: true, force: true });
    }
  },
  480_000,
);

/** Asks the floating IP ten times a second from the network namespace that holds the machines' bridge. */
class OutsideClient {
  longestGapMs = 0;
  readonly #namespace: string;
  #answeredMs = performance.now();
  #isStopped = false;
  #running: Promise<void> | undefined;

  constructor(namespace: string) {
    this.#namespace = namespace;
  }

  start(): void {
    this.#running = this.#ask();
  }

  /** Of a request that was sent after this call. */
  async nextAnswer(withinMs = limitMs): Promise<void> {
    for (let i = 0; i < 2; i++) {
      const before = this.#answeredMs;
      await eventually("an answer at the floating IP", () => Promise.resolve(this.#answeredMs > before), withinMs);
    }
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
  }

  async #ask(): Promise<void> {
    const curl = ["curl", "-fsk", "--noproxy", "*", "--max-time", "0.5", `https://${floatingIp}:6443/readyz`];
    for (; !this.#isStopped; await sleep(100)) {
      if ((await runCommand("nsenter", [`--net=${this.#namespace}`, "--", ...curl])).code !== 0) continue;
      this.longestGapMs = Math.max(this.longestGapMs, performance.now() - this.#answeredMs);
      this.#answeredMs = performance.now();
    }
  }
}
