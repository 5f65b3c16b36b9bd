// Runs a Compose file without Docker. Each service's command line runs unchanged, from this checkout, in a root directory of
// its own that has its volumes. All share one new network namespace, in which every service's name is 127.0.0.1. Images,
// published ports and restart policies are not exercised.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { must } from "@keelson/base";
import { findNatsServer } from "@keelson/components";
import { compileCache, ownModulesFlag } from "@keelson/supervisor";
import { parse } from "yaml";
import { repository } from "../static/docs/documents.ts";
import { endProcess } from "../harness/end-process.ts";
import { eventually, type Ran, runCommand, temporaryDirectory } from "./local-cluster.ts";

type Service = {
  readonly image: string;
  readonly command: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
  readonly volumes?: readonly string[];
  readonly depends_on?: Readonly<Record<string, { readonly condition: string }>>;
  readonly healthcheck?: { readonly test: readonly string[] };
};

const startLimitMs = 120_000;

/** Builds the root directory. Its mounts exist only in the service's mount namespace. */
const enterRoot = `cd "$PROJECT"; mount -t tmpfs none root
for top in /*/; do case $top in /etc/ | /data/) ;; *) mkdir "root$top"; mount --rbind "$top" "root$top" ;; esac; done
mkdir root/etc; cp hosts /etc/passwd root/etc
for volume in $VOLUMES; do mkdir -p "volumes/\${volume%:*}" "root\${volume#*:}"; mount --bind "volumes/\${volume%:*}" "root\${volume#*:}"; done
exec chroot root "$@"`;

export class ComposeProject {
  readonly #directory = temporaryDirectory("compose");
  readonly #services: Readonly<Record<string, Service>>;
  readonly #processes = new Map<string, ChildProcess>();
  readonly #logs = new Map<string, string>();
  /** Holds the network namespace until its input is closed. */
  readonly #network = spawn("unshare", ["--net", "sh", "-ec", "ip link set lo up; echo; exec cat"]);
  readonly #networkReady = once(this.#network.stdout, "data");

  /** `file` is relative to the repository. */
  constructor(file: string) {
    const text = readFileSync(join(repository, file), "utf8");
    this.#services = (parse(text, { merge: true }) as { services: Record<string, Service> }).services;
    mkdirSync(join(this.#directory, "root"));
    writeFileSync(join(this.#directory, "hosts"), `127.0.0.1 localhost ${Object.keys(this.#services).join(" ")}\n`);
  }

  /** Runs a line that a user would type, and returns its output. Throws if it fails. */
  async type(line: string): Promise<string> {
    await this.#networkReady;
    const words = /^docker compose (?:-f \S+ )?(.*)/.exec(line)?.[1]?.split(" ");
    if (words !== undefined) return this.#compose(words);
    const ran = await this.#run(["sh", "-ec", `cd '${this.#directory}'; ${line}`]);
    if (ran.code !== 0) throw new Error(`${line}: ${ran.err}`);
    return ran.out;
  }

  async remove(): Promise<void> {
    await this.#kill([...this.#processes.keys()]);
    await endProcess(this.#network, "SIGKILL", 1_000);
    rmSync(this.#directory, { recursive: true, force: true });
  }

  async #compose([verb, ...args]: readonly string[]): Promise<string> {
    if (verb === "logs") return args.map((name) => this.#logs.get(name)).join("");
    if (verb === "up") await this.#start(Object.keys(this.#services));
    else if (verb === "start") await this.#start(args);
    else if (verb === "kill") await this.#kill(args);
    else if (verb === "down") await this.#kill([...this.#processes.keys()]);
    else if (verb === "cp") this.#copy(args);
    else throw new Error(`docker compose ${verb} is not emulated`);
    return "";
  }

  /** Starts the services in the given order, which must have each after those that it depends on. */
  async #start(names: readonly string[]): Promise<void> {
    for (const name of names) {
      const { image, command, environment, volumes = [], depends_on: dependencies = {} } = this.#service(name);
      for (const [other, { condition }] of Object.entries(dependencies)) await this.#await(other, condition);
      const program = image.includes("nats:") ? [findNatsServer() ?? "", ...command] : fromCheckout(command);
      const sandbox = ["setpriv", "--pdeathsig=KILL", "unshare", "--mount", "sh", "-ec", enterRoot, "sh"];
      const own = { NODE_COMPILE_CACHE: compileCache, PROJECT: this.#directory, VOLUMES: volumes.join(" ") };
      const env = { ...process.env, ...own, ...environment };
      const child = spawn("nsenter", this.#inNetwork([...sandbox, ...program]), { env });
      for (const output of [child.stdout, child.stderr])
        output
          .setEncoding("utf8")
          .on("data", (text: string) => this.#logs.set(name, (this.#logs.get(name) ?? "") + text));
      this.#processes.set(name, child);
    }
  }

  async #await(name: string, condition: string): Promise<void> {
    const child = must(this.#processes.get(name), "a dependency has been started");
    const check = condition === "service_healthy" ? this.#service(name).healthcheck?.test.slice(1) : undefined;
    const isSettled = async (): Promise<boolean> =>
      child.exitCode !== null || (check !== undefined && (await this.#run(fromCheckout(check))).code === 0);
    await eventually(`${name}: ${condition}`, isSettled, startLimitMs).catch((cause: unknown) => {
      const logs = [...this.#logs].map(([service, log]) => `${service}: ${log.slice(-500)}`);
      throw new Error(logs.join("\n"), { cause });
    });
    if (child.exitCode !== (check === undefined ? 0 : null))
      throw new Error(`${name} has ended:\n${this.#logs.get(name)}`);
  }

  async #kill(names: readonly string[]): Promise<void> {
    for (const name of names)
      await endProcess(must(this.#processes.get(name), "the service has been started"), "SIGKILL", 1_000);
  }

  #copy([source = "", target = ""]: readonly string[]): void {
    const [name = "", path = ""] = source.split(":");
    const mounts = (this.#service(name).volumes ?? []).map((volume) => volume.split(":"));
    const [volume = "", at = ""] = must(
      mounts.find(([, point]) => path.startsWith(`${point}/`)),
      "the file is on a volume",
    );
    copyFileSync(join(this.#directory, "volumes", volume, path.slice(at.length)), join(this.#directory, target));
  }

  #service(name: string): Service {
    return must(this.#services[name], "the file has this service");
  }

  #run(command: readonly string[]): Promise<Ran> {
    return runCommand("nsenter", this.#inNetwork(command));
  }

  #inNetwork(command: readonly string[]): string[] {
    return [`--net=/proc/${this.#network.pid}/ns/net`, ...command];
  }
}

/** Replaces a program of the image with the checkout's. */
function fromCheckout([program = "", ...args]: readonly string[]): string[] {
  if (program === "/bin/node") return [process.execPath, ...args];
  const service = program === "keelson" ? "cli" : program.replace("keelson-", "");
  return [process.execPath, ownModulesFlag, join(repository, "services", service, "src/main.ts"), ...args];
}
