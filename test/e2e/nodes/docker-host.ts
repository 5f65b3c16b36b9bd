// A host that runs Docker Engine and cri-dockerd in network, mount and PID namespaces of its own. It has only a loopback
// interface and an empty /run, so it reaches neither a registry nor another Docker. Its processes end with it.
import { type ChildProcess, spawn } from "node:child_process";
import { existsSync, mkdirSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { ensureImages } from "@keelson/images";
import { eventually, onPath, runCommand, temporaryDirectory } from "../local-cluster.ts";
import { whyNoMachine } from "../offline-machine.ts";

const waitMs = 180_000;

const init = `set -e
ip link set lo up
for folder in /run /etc/docker; do [ ! -d $folder ] || mount -t tmpfs tmpfs $folder; done
mount --make-rshared /
touch "$0"
sleep infinity & wait`;

/**
 * cri-dockerd gives sandboxes a negative OOM score, which root in a container may not set. Docker has nothing like
 * containerd's `restrict_oom_score_adj`, so on such a machine this wrapper leaves the score out.
 */
const restrictedRunc = `#!/bin/sh
for word; do
  [ "$previous" != --bundle ] || sed -i 's/"oomScoreAdj":-[0-9]*/"oomScoreAdj":null/' "$word/config.json"
  previous=$word
done
exec runc "$@"`;

/** Undefined if this machine can run one. */
export function whyNoDocker(): string | undefined {
  const missing = ["dockerd", "docker", "cri-dockerd"].filter((program) => !onPath(program));
  return missing.length > 0 ? `needs ${missing.join(", ")}` : whyNoMachine();
}

export class DockerHost {
  readonly directory = temporaryDirectory("docker");
  readonly cgroupRoot = `/${basename(this.directory)}`;
  readonly criEndpoint = "unix:///run/cri-dockerd.sock";
  /** Words before a command that is to run on it. */
  enter: readonly string[] = [];
  #unshare: ChildProcess | undefined;
  #initPid: number | undefined;

  path(name: string): string {
    return join(this.directory, name);
  }

  async boot(): Promise<void> {
    const namespaces = ["--net", "--mount", "--pid"];
    const words = [...namespaces, "--fork", "--kill-child", "--mount-proc", "sh", "-c", init, this.path("booted")];
    const { pid } = (this.#unshare = spawn("unshare", words, { stdio: "ignore" }));
    await eventually("the namespaces", () => Promise.resolve(existsSync(this.path("booted"))));
    this.#initPid = Number(readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8"));
    this.enter = ["nsenter", `--target=${this.#initPid}`, ...namespaces, "--wd", "--"];
  }

  /** Starts both daemons, with the images `pause` and `web`. */
  async startDocker(): Promise<void> {
    const canLowerOomScore = (await runCommand("sh", ["-c", "echo -998 >/proc/self/oom_score_adj"])).code === 0;
    writeFileSync(this.path("restricted-runc"), restrictedRunc, { mode: 0o755 });
    const daemon = {
      runtimes: { restricted: { path: this.path("restricted-runc") } },
      "default-runtime": canLowerOomScore ? "runc" : "restricted",
      "data-root": this.path("data"),
      "exec-root": this.path("exec"),
      "exec-opts": ["native.cgroupdriver=cgroupfs"],
      "cgroup-parent": this.cgroupRoot,
      "log-opts": { "max-size": "100k", "max-file": "2" },
      bridge: "none",
      iptables: false,
    };
    writeFileSync(this.path("daemon.json"), JSON.stringify(daemon));
    this.start("dockerd", ["dockerd", `--config-file=${this.path("daemon.json")}`]);
    await eventually("dockerd", () => this.docker("version"), waitMs);
    for (const { archive } of await ensureImages(this.path("images"))) await this.docker("load", "-i", archive);

    const ipam = { type: "host-local", subnet: "10.244.99.0/24", dataDir: this.path("ipam") };
    const plugins = [{ type: "bridge", bridge: "pods", isGateway: true, ipam }];
    mkdirSync(this.path("cni"));
    writeFileSync(this.path("cni/pods.conflist"), JSON.stringify({ cniVersion: "1.0.0", name: "pods", plugins }));
    this.start("cri-dockerd", [
      "cri-dockerd",
      `--container-runtime-endpoint=${this.criEndpoint}`,
      `--cri-dockerd-root-directory=${this.path("cri-dockerd")}`,
      "--pod-infra-container-image=keelson.local/pause:1",
      "--streaming-bind-addr=127.0.0.1",
      "--cni-bin-dir=/usr/lib/cni,/opt/cni/bin",
      `--cni-conf-dir=${this.path("cni")}`,
      `--cni-cache-dir=${this.path("cni-cache")}`,
    ]);
  }

  /** Starts a daemon, which writes to `NAME.log`. */
  start(name: string, command: readonly string[]): void {
    const log = openSync(this.path(`${name}.log`), "a");
    spawn("nsenter", [...this.enter.slice(1), ...command], { stdio: ["ignore", log, log] });
  }

  async docker(...args: string[]): Promise<string> {
    const words = [...this.enter.slice(1), "docker", "--host=unix:///run/docker.sock", ...args];
    const { code, out, err } = await runCommand("nsenter", words);
    if (code !== 0) throw new Error(`docker ${args.join(" ")}: ${err}`);
    return out;
  }

  async remove(): Promise<void> {
    const unshare = this.#unshare;
    if (unshare?.exitCode === null && this.#initPid !== undefined) {
      // The first process of a PID namespace exits only after all the others.
      const exited = new Promise((resolve) => unshare.once("exit", resolve));
      process.kill(this.#initPid, "SIGKILL");
      await exited;
    }
    const cgroups = `/sys/fs/cgroup${this.cgroupRoot} /sys/fs/cgroup/*${this.cgroupRoot}`;
    await runCommand("sh", ["-c", `find ${cgroups} -depth -type d -delete`]);
    rmSync(this.directory, { recursive: true, force: true });
  }
}
