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
  const exec = objectAt(user.fields, "exec");
  const command = textAt(exec, "command");
  const failed = (problem: string): Error => invalid(`the credential plug-in ${command} failed: ${problem}`);
  if (exec["interactiveMode"] === "Always" && !terminal.isInteractive) throw failed("it needs a terminal");
  const interactive = terminal.isInteractive && exec["interactiveMode"] !== "Never";
  const spec = { interactive, cluster: exec["provideClusterInfo"] === true ? clusterInfo(cluster) : undefined };
  const env = {
    ...Object.fromEntries(listAt(exec, "env").map((entry) => [textAt(entry, "name"), textAt(entry, "value")])),
    KUBERNETES_EXEC_INFO: JSON.stringify({ apiVersion: exec["apiVersion"], kind: "ExecCredential", spec }),
  };
  const args = listAt(exec, "args").map((word) => textAt(word));
  let printed: string;
  try {
    // A bare name is looked up in PATH.
    printed = terminal.run(command.includes("/") ? resolvePath(user, command) : command, args, { env, interactive });
  } catch (error) {
    throw failed(`${messageOf(error)}\n${textAt(exec, "installHint")}`.trim());
  }
  const status = statusIn(printed);
  const token = setting(status, "token");
  const certificate = setting(status, "clientCertificateData");
  if (token === undefined && certificate === undefined) throw failed("it printed no credential");
  const expiresAtMs = Date.parse(textAt(status, "expirationTimestamp")) || Infinity;
  return { token, certificate, key: setting(status, "clientKeyData"), expiresAtMs };
}

function clusterInfo({ fields, ca }: PluginCluster): JsonObject {
  const own = listAt(fields, "extensions").find((one) => textAt(one, "name") === "client.authentication.k8s.io/exec");
  return {
    server: fields["server"],
    "tls-server-name": fields["tls-server-name"],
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
