// What the comparisons share: the cluster, kubectl and keelson on it, and the controllers' processes.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { closeSync, openSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { JsonObject } from "@keelson/api";
import type { Manifest } from "@keelson/plan/testing";
import { mainOf, ownModulesFlag } from "@keelson/supervisor";
import { endProcess } from "../harness/end-process.ts";
import type { Upstream } from "../helm/upstream.ts";

/** One comparison. It matches if it has no problems. */
export type Outcome = { readonly title: string; readonly problems: readonly string[] };

/** How long a controller may take for one step. */
export const stepMsMax = 120_000;
const stopMs = 5_000;

/** Disposing of it stops the programs that it has started. */
export class Environment {
  readonly upstream: Upstream;
  /** The programs' home, which also gets their logs. */
  readonly directory: string;
  readonly #programs = new AsyncDisposableStack();

  constructor(upstream: Upstream, directory: string) {
    this.upstream = upstream;
    this.directory = directory;
  }

  /** Starts a program from PATH. It inherits no other variable, and so no proxy and no credentials. */
  start(program: string, args: readonly string[], variables: Readonly<Record<string, string>> = {}): void {
    const { directory, upstream } = this;
    const env = {
      PATH: process.env["PATH"],
      HOME: directory,
      TMPDIR: directory,
      KUBECONFIG: upstream.kubeconfig,
      ...variables,
    };
    const log = openSync(join(directory, `${program}.log`), "a");
    const child = spawn(program, args, { cwd: directory, env, stdio: ["ignore", log, log] });
    closeSync(log);
    this.#programs.defer(() => endProcess(child, "SIGTERM", stopMs));
  }

  async kubectl(...words: readonly string[]): Promise<string> {
    const { code, output, errors } = await this.upstream.run("kubectl", words);
    assert.equal(code, 0, errors);
    return output;
  }

  /** Returns the JSON that a command of keelson prints. */
  async keelson<Result>(...words: readonly string[]): Promise<Result> {
    const { output, errors } = await this.upstream.run(process.execPath, [
      ownModulesFlag,
      mainOf("cli"),
      ...words,
      "--json",
    ]);
    assert.notEqual(output, "", errors);
    return JSON.parse(output) as Result;
  }

  /** Returns a file with the objects, which the next call overwrites. */
  fileOf(items: readonly Manifest[]): string {
    const file = join(this.directory, "objects.json");
    writeFileSync(file, JSON.stringify({ apiVersion: "v1", kind: "List", items }));
    return file;
  }

  async apply(objects: readonly Manifest[]): Promise<void> {
    await this.kubectl("apply", "-f", this.fileOf(objects));
  }

  /** Lists a resource such as `argoproj.io/v1alpha1/applications` in all namespaces. */
  async list(path: string): Promise<readonly JsonObject[]> {
    const [group = "", version = "", resource = ""] = path.split("/");
    const listed = await this.upstream.client.list({ group, version, resource, kind: "", namespaced: true });
    assert(listed.ok, `${path} can be listed`);
    return listed.object.items as readonly JsonObject[];
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#programs.disposeAsync();
  }
}
