// Runs the `exec` plug-in of a kubeconfig's user, such as an OIDC login, and reads the ExecCredential that it prints.
import { type JsonObject, type JsonValue, listAt, objectAt, textAt } from "@keelson/api";
import { encodeBase64, messageOf, utf8 } from "@keelson/base";
import type { Terminal } from "@keelson/ports";
import { parseYaml } from "@keelson/process/yaml";
import { type Entry, invalid, resolvePath, setting } from "./kubeconfig-files.ts";

export type Credentials = Readonly<Record<"certificate" | "key" | "token", string | undefined>> & {
  /** Set by a plug-in: until when it need not run again. Infinity if it named no time. */
  readonly expiresAtMs?: number;
};

export type PluginCluster = { readonly fields: JsonObject; readonly ca: string | undefined };

/** Throws AppError `kubeconfig.invalid` unless the plug-in yields a credential. */
export function runCredentialPlugin(terminal: Terminal, user: Entry, cluster: PluginCluster): Credentials {
  const invocation = invocationOf(terminal, user, cluster);
  let printed: string;
  try {
    printed = terminal.run(...invocation);
  } catch (error) {
    throw notRun(user, error);
  }
  return credentialsIn(printed, user);
}

/** Like `runCredentialPlugin`, without blocking if the terminal can do that. */
export async function startCredentialPlugin(
  terminal: Terminal,
  user: Entry,
  cluster: PluginCluster,
): Promise<Credentials> {
  if (terminal.start === undefined) return runCredentialPlugin(terminal, user, cluster);
  const printed = await terminal.start(...invocationOf(terminal, user, cluster)).catch((error: unknown) => {
    throw notRun(user, error);
  });
  return credentialsIn(printed, user);
}

function invocationOf(terminal: Terminal, user: Entry, cluster: PluginCluster): Parameters<Terminal["run"]> {
  const exec = objectAt(user.fields, "exec");
  const command = textAt(exec, "command");
  if (exec["interactiveMode"] === "Always" && !terminal.isInteractive) throw failed(user, "it needs a terminal");
  const interactive = terminal.isInteractive && exec["interactiveMode"] !== "Never";
  const spec = { interactive, cluster: exec["provideClusterInfo"] === true ? clusterInfo(cluster) : undefined };
  const env = {
    ...Object.fromEntries(listAt(exec, "env").map((entry) => [textAt(entry, "name"), textAt(entry, "value")])),
    KUBERNETES_EXEC_INFO: JSON.stringify({ apiVersion: exec["apiVersion"], kind: "ExecCredential", spec }),
  };
  const args = listAt(exec, "args").map((word) => textAt(word));
  // A bare name is looked up in PATH.
  return [/[\\/]/.test(command) ? resolvePath(user, command) : command, args, { env, interactive }];
}

function credentialsIn(printed: string, user: Entry): Credentials {
  const status = statusIn(printed);
  const token = setting(status, "token");
  const certificate = setting(status, "clientCertificateData");
  if (token === undefined && certificate === undefined) throw failed(user, "it printed no credential");
  const expiresAtMs = Date.parse(textAt(status, "expirationTimestamp")) || Infinity;
  return { token, certificate, key: setting(status, "clientKeyData"), expiresAtMs };
}

function notRun(user: Entry, error: unknown): Error {
  return failed(user, `${messageOf(error)}\n${textAt(user.fields, "exec", "installHint")}`.trim());
}

function failed(user: Entry, problem: string): Error {
  return invalid(`the credential plug-in ${textAt(user.fields, "exec", "command")} failed: ${problem}`);
}

function clusterInfo({ fields, ca }: PluginCluster): JsonObject {
  const own = listAt(fields, "extensions").find((one) => textAt(one, "name") === "client.authentication.k8s.io/exec");
  return {
    server: fields["server"],
    "tls-server-name": fields["tls-server-name"],
    "insecure-skip-tls-verify": fields["insecure-skip-tls-verify"],
    "proxy-url": fields["proxy-url"],
    "certificate-authority-data": ca === undefined ? undefined : encodeBase64(utf8(ca)),
    config: objectAt(own)["extension"],
  };
}

function statusIn(printed: string): JsonObject {
  try {
    return objectAt(parseYaml(printed) as JsonValue, "status");
  } catch {
    return {}; // the parser's message would quote what may be a credential
  }
}
