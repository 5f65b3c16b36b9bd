// One virtual machine under QEMU's software emulation: its power switch, and a root shell over ssh. The guest's clock counts
// instructions, so it lags while the guest is busy, and slow emulation trips none of the guest's timeouts.
import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { shellWord } from "@keelson/base";
import { eventually, type Ran, runCommand } from "../../e2e/local-cluster.ts";
import { outputOf } from "../../fixtures/machines/lab.ts";
import { mustRun } from "./command.ts";
import type { BaseDisk } from "./disk.ts";
import { guestLinks, type GuestName, whileServing } from "./network.ts";

/** Longest that any one step may take, by the host's clock. */
export const stepLimitMs = 20 * 60_000;
const pollMs = 8_000;
const memory = "4G";
/** All but the first two are for speed. With randomized addresses, QEMU would translate a program again at each start. */
const kernelArguments =
  "root=/dev/vda console=ttyS0 quiet norandmaps mitigations=off init_on_alloc=0 cryptomgr.notests";

/** As `eventually`, but seldom enough to leave an emulated guest time to work. */
export function patiently<T>(what: string, probe: () => Promise<T | undefined | false>): Promise<T> {
  let isFirst = true;
  const pausingProbe = async (): Promise<T | undefined | false> => {
    if (!isFirst) await sleep(pollMs);
    isFirst = false;
    return probe();
  };
  return eventually(what, pausingProbe, stepLimitMs);
}

export class Guest {
  readonly name: GuestName;
  readonly address: string;
  /** Holds its disk and the output of its console. */
  readonly folder: string;
  readonly #base: BaseDisk;

  constructor(name: GuestName, { folder, base }: { readonly folder: string; readonly base: BaseDisk }) {
    this.name = name;
    this.address = guestLinks[name].address;
    this.folder = join(folder, name);
    this.#base = base;
  }

  /** Boots unless it runs already, the first time from a fresh disk. `clock` sets the hardware clock. */
  async powerOn(clock = new Date()): Promise<void> {
    if (this.#pid() === undefined) await this.#startEmulator(clock);
    await patiently(`ssh on ${this.name}`, async () => (await this.attempt("true")).code === 0);
  }

  /** As an administrator does it: services are stopped in order. */
  async shutDown(): Promise<void> {
    await this.attempt("systemctl poweroff"); // the connection may end before the answer
    await patiently(`${this.name} to power off`, () => Promise.resolve(this.#pid() === undefined));
    await this.#disconnect();
  }

  async cutPower(): Promise<void> {
    const pid = this.#pid();
    if (pid === undefined) return;
    process.kill(pid, "SIGKILL");
    await eventually(`the emulator of ${this.name} to exit`, () => Promise.resolve(this.#pid() === undefined));
    await this.#disconnect();
  }

  /** Runs a bash script, which stops at its first failing command. Never rejects for that. */
  attempt(script: string): Promise<Ran> {
    const ssh = ["ssh", ...this.#sshArguments(), `bash -eo pipefail -c ${shellWord(script)}`];
    return runCommand("timeout", [String(stepLimitMs / 1_000), ...ssh]);
  }

  /** Resolves with the script's output, and rejects when it fails. */
  async run(script: string): Promise<string> {
    return outputOf(await this.attempt(script), [`on ${this.name}:`, script]);
  }

  /** Waits until a command succeeds, for at most `seconds` of the guest's time. */
  async succeedsWithin(seconds: number, command: string): Promise<void> {
    await this.run(`uptime() { cut -d. -f1 /proc/uptime; }; end=$(($(uptime) + ${seconds}))
      until ${command}; do [ "$(uptime)" -lt $end ]; sleep 1; done`);
  }

  async now(): Promise<Date> {
    return new Date(Number(await this.run("date +%s")) * 1_000);
  }

  /** The end of its journal, or nothing when it is off. */
  async recentLog(): Promise<string> {
    if (this.#pid() === undefined) return "";
    return `The journal of ${this.name}:\n${(await this.attempt("journalctl --lines=100 --no-pager")).out}`;
  }

  async upload(file: string, path: string): Promise<void> {
    await whileServing(file, (url) => this.run(`curl --silent --show-error --fail --create-dirs -o ${path} ${url}`));
  }

  async write(path: string, text: string): Promise<void> {
    await mustRun("ssh", [...this.#sshArguments(), `install -D /dev/stdin ${path}`], text);
  }

  /** Makes a port of the host's loopback interface the same port of the guest's, until the guest is powered off. */
  async forwardToHost(port: number): Promise<void> {
    await this.run("true");
    await mustRun("ssh", ["-O", "forward", "-R", `${port}:127.0.0.1:${port}`, ...this.#sshArguments()]);
  }

  async #startEmulator(clock: Date): Promise<void> {
    const disk = join(this.folder, "disk");
    mkdirSync(this.folder, { recursive: true });
    if (!existsSync(disk)) await mustRun("cp", ["--sparse=always", this.#base.image, disk]);
    const options = {
      accel: "tcg",
      icount: "shift=0",
      cpu: "Nehalem",
      m: memory,
      rtc: `base=${clock.toISOString().slice(0, 19)},clock=vm`,
      kernel: this.#base.kernel,
      initrd: this.#base.initrd,
      append: `${kernelArguments} systemd.hostname=${this.name}`,
      // What the guest has written survives the emulator, and what is only in its page cache does not.
      drive: `file=${disk},format=raw,if=virtio,cache=unsafe,discard=unmap`,
      device: "virtio-rng-pci",
      nic: `tap,ifname=${this.name},script=no,model=virtio-net-pci,mac=${guestLinks[this.name].mac}`,
      display: "none",
      chardev: `file,id=console,path=${join(this.folder, "console.log")},append=on`,
      serial: "chardev:console",
      pidfile: join(this.folder, "pid"),
    };
    const words = Object.entries(options).flatMap(([name, value]) => [`-${name}`, value]);
    await mustRun("qemu-system-x86_64", [...words, "-daemonize"]);
  }

  #pid(): number | undefined {
    try {
      const pid = Number(readFileSync(join(this.folder, "pid"), "utf8"));
      return readFileSync(`/proc/${pid}/cmdline`, "utf8").includes(this.folder) ? pid : undefined;
    } catch (error) {
      if (["ENOENT", "ESRCH"].includes((error as NodeJS.ErrnoException).code ?? "")) return undefined;
      throw error;
    }
  }

  /** Commands share one connection, because a login takes an emulated guest seconds. */
  #sshArguments(): readonly string[] {
    const options = {
      BatchMode: "yes",
      ConnectTimeout: 60,
      ControlMaster: "auto",
      ControlPath: join(this.folder, "ssh"),
      ControlPersist: "1h",
      IdentityFile: this.#base.key,
      LogLevel: "error",
      StrictHostKeyChecking: "no",
      UserKnownHostsFile: "/dev/null",
    };
    const words = Object.entries(options).map(([name, value]) => `-o${name}=${value}`);
    return ["-F", "none", ...words, `root@${this.address}`];
  }

  async #disconnect(): Promise<void> {
    await runCommand("ssh", ["-O", "exit", ...this.#sshArguments()]);
  }
}
