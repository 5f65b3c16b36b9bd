// Finds and reads the user's kubeconfig as kubectl does: several files, a context, and credential plug-ins.
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter, dirname, join, resolve } from "node:path";
import { readTextFile } from "@keelson/adapters/node";
import { type JsonObject, type JsonValue, parseYaml } from "@keelson/api";
import { AppError, messageOf } from "@keelson/base";
import { type ClientConfig, parseKubeconfig } from "@keelson/control";
import { fieldAt, listAt, objectAt, textAt, withField, withoutFields } from "@keelson/history";
import { layoutOf, usualDataDir } from "@keelson/supervisor";

type Env = Readonly<Record<string, string | undefined>>;

export type KubeconfigChoice = {
  readonly dataDir: string | undefined;
  readonly kubeconfig: string | undefined;
  readonly context: string | undefined;
};

export function loadKubeconfig(choice: KubeconfigChoice, env: Env): ClientConfig {
  const files = pathsOf(choice, env).map((path) => ({ path, config: readConfig(path) }));
  // Of entries with the same name, the first file's counts.
  const entries = (list: string, field: string): readonly (readonly [string, JsonObject])[] =>
    files.flatMap(({ path, config }) =>
      listAt(config, list).map(
        (entry) => [textAt(entry, "name"), withAbsolutePaths(objectAt(entry, field), path)] as const,
      ),
    );
  const named = (list: string, field: string, name: string): JsonObject => {
    const found = entries(list, field).find(([own]) => own === name)?.[1];
    if (found === undefined) throw new AppError("kubeconfig.invalid", `kubeconfig: ${field} "${name}" is not defined`);
    return found;
  };
  const current = files.map(({ config }) => textAt(config, "current-context")).find((name) => name !== "");
  const context = named("contexts", "context", choice.context ?? current ?? "");
  const cluster = named("clusters", "cluster", textAt(context, "cluster"));
  const user =
    textAt(context, "user") === "" ? {} : withPluginCredentials(named("users", "user", textAt(context, "user")), env);
  const one = {
    contexts: [{ name: "c", context: { cluster: "c", user: "u", namespace: textAt(context, "namespace") } }],
    clusters: [{ name: "c", cluster }],
    users: [{ name: "u", user }],
  };
  const config = parseKubeconfig(JSON.stringify(one), readTextFile);
  return { ...config, proxy: config.proxy ?? "environment" };
}

function pathsOf({ dataDir, kubeconfig }: KubeconfigChoice, env: Env): readonly string[] {
  if (dataDir !== undefined) return [layoutOf(resolve(dataDir)).adminKubeconfig];
  if (kubeconfig !== undefined) return [kubeconfig];
  const listed = (env["KUBECONFIG"] ?? "").split(delimiter).filter((path) => path !== "");
  const defaults = [layoutOf(resolve(usualDataDir)).adminKubeconfig, join(env["HOME"] ?? homedir(), ".kube/config")];
  const candidates = listed.length > 0 ? listed : defaults;
  const found = candidates.filter((path) => existsSync(path)).slice(0, listed.length || 1);
  if (found.length > 0) return found;
  throw new AppError("cli.usage", `no kubeconfig at ${candidates.join(" or ")}: use --kubeconfig or --data-dir`);
}

function readConfig(path: string): JsonValue {
  const parsed = parseYaml(readTextFile(path));
  if (!parsed.ok) throw new AppError("kubeconfig.invalid", `${path}: ${parsed.message}`);
  return parsed.value as JsonValue;
}

/** Paths in a kubeconfig are relative to its file. */
function withAbsolutePaths(entry: JsonObject, file: string): JsonObject {
  const paths = [["certificate-authority"], ["client-certificate"], ["client-key"], ["tokenFile"]];
  if (textAt(entry, "exec", "command").includes("/")) paths.push(["exec", "command"]);
  return paths.reduce((object: JsonObject, path) => {
    const value = textAt(object, ...path);
    return value === "" ? object : withField(object, path, resolve(dirname(file), value));
  }, entry);
}

/** Runs the user's `exec` plug-in, such as an OIDC login, and puts the credentials that it prints in its place. */
function withPluginCredentials(user: JsonObject, env: Env): JsonObject {
  const exec = fieldAt(user, "exec");
  if (exec === undefined || exec === null) return withoutFields(user, [["exec"]]);
  const command = textAt(exec, "command");
  const interactive = process.stdin.isTTY === true && textAt(exec, "interactiveMode") !== "Never";
  const info = { apiVersion: textAt(exec, "apiVersion"), kind: "ExecCredential", spec: { interactive } };
  const own = listAt(exec, "env").map((entry) => [textAt(entry, "name"), textAt(entry, "value")] as const);
  const ran = spawnSync(
    command,
    listAt(exec, "args").map((word) => textAt(word)),
    {
      env: { ...env, ...Object.fromEntries(own), KUBERNETES_EXEC_INFO: JSON.stringify(info) },
      stdio: [interactive ? "inherit" : "ignore", "pipe", "inherit"],
      encoding: "utf8",
    },
  );
  const printed = ran.status === 0 ? parseYaml(ran.stdout) : undefined;
  const status = objectAt(printed?.ok === true ? (printed.value as JsonValue) : undefined, "status");
  if (Object.keys(status).length === 0) {
    const problem = ran.error === undefined ? `exit code ${ran.status}, no credential` : messageOf(ran.error);
    throw new AppError("kubeconfig.invalid", `kubeconfig: the credential plug-in ${command} failed: ${problem}`);
  }
  const base64 = (field: string): string => Buffer.from(textAt(status, field)).toString("base64");
  return {
    ...withoutFields(user, [["exec"]]),
    token: textAt(status, "token"),
    "client-certificate-data": base64("clientCertificateData"),
    "client-key-data": base64("clientKeyData"),
  };
}
