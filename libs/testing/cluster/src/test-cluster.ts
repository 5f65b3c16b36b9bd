// The handle of a test cluster, for the process that started it and for any other that has its kubeconfig.
import { existsSync, readFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { makeIgnoredDirectory } from "@keelson/adapters/ignored-directory";
import { AppError, checkOptions, messageOf } from "@keelson/base";
import { accessFile, type ClusterAccess, type ClusterOptions, type ResetResult, startTag } from "./contract.ts";
import { callControl } from "./control-client.ts";
import { type Host, launchHost, runKeelson } from "./launch.ts";

export type SavedHistoryOptions = {
  /** A tag or a revision. Default: the end of the last reset, or the start. */
  readonly since?: string | number | undefined;
};

/** The argument of an `afterEach` hook of vitest (`task`) or node:test (`name`, `passed`). */
export type TestContext = {
  readonly task?: { readonly name: string; readonly result?: { readonly state: string } | undefined };
  readonly name?: string;
  readonly passed?: boolean;
};

const historyDirectoryDefault = "keelson-history";
const fileNameLengthMax = 60;

/** Starts a cluster on free loopback ports. It ends with `stop`, or with this process, however that ends. */
export async function startCluster(options: ClusterOptions = {}): Promise<TestCluster> {
  const host = await launchHost(options);
  return new TestCluster(accessOf(host.kubeconfig), host);
}

/** A test cluster that another process started, such as a global setup or `keelson test-cluster run`. */
export function connectCluster(kubeconfig: string | undefined = process.env["KUBECONFIG"]): TestCluster {
  if (kubeconfig === undefined || kubeconfig === "")
    throw new AppError("test-cluster.not-running", "no test cluster is named: set KUBECONFIG to its kubeconfig");
  return new TestCluster(accessOf(kubeconfig));
}

export class TestCluster {
  /** The path of the administrator's kubeconfig. */
  readonly kubeconfig: string;
  /** The API server's URL. */
  readonly server: string;
  /** The certificate that verifies the server, in PEM. */
  readonly ca: string;
  /** The administrator's bearer token. */
  readonly token: string;
  /** The process of the API server and controllers. */
  readonly pid: number;
  /** The log of all components. It is removed with the cluster. */
  readonly logFile: string;
  readonly #access: ClusterAccess;
  readonly #host: Host | undefined;
  #stopped: Promise<unknown> | undefined;

  /** Use `startCluster` or `connectCluster`. */
  constructor(access: ClusterAccess, host?: Host) {
    this.kubeconfig = access.kubeconfig;
    this.server = access.server;
    this.ca = access.ca;
    this.token = access.token;
    this.pid = access.pid;
    this.logFile = access.logFile;
    this.#access = access;
    this.#host = host;
  }

  get kubeconfigText(): string {
    return readFileSync(this.kubeconfig, "utf8");
  }

  /** Names the present state. A name can be given only once. */
  async tag(name: string): Promise<{ readonly revision: number }> {
    if (name === undefined || typeof name === "object") throw new TypeError("tag needs a name, as a string");
    return callControl(this.#access, `tag?name=${encodeURIComponent(name)}`);
  }

  /** Makes every object equal to what it was at the tag, past finalizers and admission. Open watches see each change. */
  async reset(tag: string = startTag): Promise<ResetResult> {
    if (typeof tag === "object" || tag === "") throw new TypeError("reset takes the name of a tag, as a string");
    return callControl(this.#access, `reset?name=${encodeURIComponent(tag)}`);
  }

  /** Writes a file that `keelson dashboard --file` and the history commands open. Returns its absolute path. */
  async saveHistory(file: string, options: SavedHistoryOptions = {}): Promise<string> {
    checkOptions("saveHistory", options, { known: ["since"], whenEmpty: { since: "it begins at the last reset" } });
    const path = resolve(file);
    const since = options.since ?? (await callControl<ResetResult>(this.#access, "last-reset")).revision;
    makeIgnoredDirectory(dirname(path), { mode: 0o777 });
    await runKeelson(["export", `--kubeconfig=${this.kubeconfig}`, `--since=${since}`, `--output=${path}`]);
    return path;
  }

  /**
   * For an `afterEach` hook of vitest or node:test: if the test has failed or timed out, saves the history in
   * `$KEELSON_HISTORY_DIR` or `keelson-history`, and prints and returns the file's path.
   */
  async saveIfFailed({ task, name, passed }: TestContext): Promise<string | undefined> {
    if (task === undefined && passed === undefined) {
      const problem = "saveIfFailed needs the argument of an afterEach hook of vitest or node:test";
      throw new AppError("test-cluster.failed", `${problem}; with other runners use saveOnFailure`);
    }
    const hasFailed = task === undefined ? passed === false : task.result?.state === "fail";
    return hasFailed ? this.#saveFailure(task?.name ?? name ?? "") : undefined;
  }

  /** For any runner: runs `test`, and if it throws, saves the history as `saveIfFailed` does and throws the same error. */
  async saveOnFailure<Result>(name: string, test: () => Result | Promise<Result>): Promise<Result> {
    try {
      return await test();
    } catch (error) {
      await this.#saveFailure(name);
      throw error;
    }
  }

  /** Ends the cluster's processes and removes its files. */
  async stop(): Promise<void> {
    await (this.#stopped ??= this.#host?.stop() ?? callControl(this.#access, "stop"));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  /** Never throws, because that would hide the test's own failure. */
  async #saveFailure(name: string): Promise<string | undefined> {
    try {
      const path = await this.saveHistory(historyFileOf(name, this.pid));
      process.stderr.write(`The cluster's history is saved. Open it with: keelson dashboard --file ${path}\n`);
      return path;
    } catch (error) {
      process.stderr.write(`The cluster's history could not be saved: ${messageOf(error)}\n`);
      return undefined;
    }
  }
}

/** Tests of the same name get different files, also in clusters that run side by side. */
export function historyFileOf(testName: string, pid: number): string {
  const directory = process.env["KEELSON_HISTORY_DIR"] || historyDirectoryDefault;
  const words = testName.match(/[\p{L}\p{N}]+/gu) ?? ["test"];
  const stem = `${Array.from(words.join("-")).slice(0, fileNameLengthMax).join("")}-${pid}`;
  for (let number = 1; ; number++) {
    const file = join(directory, `${stem}${number === 1 ? "" : `-${number}`}.jsonl.gz`);
    if (!existsSync(file)) return file;
  }
}

function accessOf(kubeconfig: string): ClusterAccess {
  const file = join(dirname(resolve(kubeconfig)), accessFile);
  try {
    const access = JSON.parse(readFileSync(file, "utf8")) as ClusterAccess;
    if (typeof access.token !== "string" || !existsSync(kubeconfig)) throw new Error(`${file} is another program's`);
    return access;
  } catch (cause) {
    throw new AppError("test-cluster.not-running", `${kubeconfig} is not the kubeconfig of a running test cluster`, {
      cause,
    });
  }
}
