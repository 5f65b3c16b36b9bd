// `keelson dashboard`: serves the dashboard on loopback for one kubeconfig, or with --public-url for many users.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readTextFile } from "@keelson/adapters/node";
import { AppError } from "@keelson/base";
import type { Dashboard, DashboardOptions } from "@keelson/dashboard";
import { type FlagSpec, flagsHelp, type FlagValues, parseFlags } from "@keelson/process";
import { rejectEmptyFlags } from "../arguments.ts";
import type { Command } from "../command.ts";
import { recordedClusterName } from "../history/cluster-name.ts";
import { clusterFlags, connect, recordingFlags, type Streams } from "../history/history-command.ts";
import { clusterLoader, clusterNameOf } from "../history/kubeconfig.ts";
import { Output, printable } from "../history/output.ts";

const text = (help: string) => ({ kind: "string", default: undefined, help }) as const;

const personalFlags = {
  "data-dir": clusterFlags["data-dir"],
  kubeconfig: clusterFlags.kubeconfig,
  context: clusterFlags.context,
  file: text("show a file of keelson export instead of a cluster"),
  "key-file": text("file with the key that admits a browser, of at least 16 characters; by default a new key"),
  open: { kind: "bool", default: true, help: "open the browser, if this is a terminal" },
} as const satisfies FlagSpec;

const sharedFlags = {
  server: text("shared: the API server's https URL"),
  "certificate-authority": text("shared: file with the API server's CA"),
  "bind-address": text("shared: the address to listen on; by default 127.0.0.1"),
  "tls-cert-file": text("shared: serving certificate; without one, a proxy in front must end TLS"),
  "tls-private-key-file": text("shared: private key of the serving certificate"),
  "oidc-issuer-url": text("shared: the OpenID provider whose ID tokens the API server accepts"),
  "oidc-client-id": text("shared: the client ID; its redirect URI is /callback below --public-url"),
  "oidc-client-secret-file": text("shared: file with the client secret, unless the client is public"),
  "oidc-scopes": text("shared: scopes besides openid, separated by commas; by default email,profile,offline_access"),
  "oidc-ca-file": text("shared: file with the provider's CA"),
} as const satisfies FlagSpec;

const flags = {
  ...personalFlags,
  ...recordingFlags,
  port: { kind: "int", default: 0, min: 0, max: 65_535, help: "the port to listen on; 0 picks a free one" },
  json: clusterFlags.json,
  "public-url": text("share the dashboard at this https URL; every user signs in with their own token"),
  ...sharedFlags,
} as const satisfies FlagSpec;

type Values = FlagValues<typeof flags>;

export const dashboardCommand: Command = {
  name: "dashboard",
  summary: "open the web dashboard",
  help: `keelson dashboard [FLAGS]

Serves the dashboard until Ctrl-C. It acts with the kubeconfig's credentials, for anyone with the key in the printed address.
With --public-url it has no credentials, and each user signs in.

${flagsHelp(flags)}`,
  flags,
  run: async (argv, context) => {
    const parsed = parseFlags(flags, { argv });
    if (!parsed.ok || parsed.positional.length > 0)
      throw usage(parsed.ok ? "keelson dashboard takes no arguments" : parsed.problems.join("; "));
    rejectEmptyFlags(parsed);
    const { values } = parsed;
    const { newKey, serveDashboard } = await import("@keelson/dashboard");
    const publicUrl = values["public-url"];
    if (values.recording === undefined) rejectGiven(values, ["recording-ca-file"], "needs --recording");
    else rejectGiven(values, ["file"], "cannot be combined with --recording");
    const output = new Output(context, { json: values.json, color: "never" });
    const options =
      publicUrl === undefined
        ? await personalOptions(values, { context, output }, newKey)
        : await sharedOptions(values, publicUrl);
    const dashboard = await serveDashboard(options);
    const { access } = options;
    const url = access.mode === "personal" ? `${dashboard.url}/#key=${access.key}` : dashboard.url;
    if (values.json) output.json({ url });
    else {
      output.nameCluster("err");
      context.out(`The dashboard is at ${url}\nCtrl-C stops it.\n`);
    }
    // A local cluster's supervisor starts this command with a channel.
    process.send?.(dashboard.url);
    if (access.mode === "personal" && values.open && !values.json && context.interactive) openBrowser(dashboard);
    await Promise.race(["SIGINT", "SIGTERM", "SIGHUP", "disconnect"].map((event) => once(process, event)));
    await dashboard.close();
    return 0;
  },
};

async function personalOptions(values: Values, streams: Streams, newKey: () => string): Promise<DashboardOptions> {
  rejectGiven(values, Object.keys(sharedFlags), "needs --public-url");
  const key = readOptional(values["key-file"])?.trim() ?? newKey();
  if (!/^[\w-]{16,}$/.test(key)) throw usage("--key-file must hold at least 16 letters, digits, dashes or underscores");
  const source =
    values.recording !== undefined
      ? await recordingSource(values, values.recording, streams)
      : values.file === undefined
        ? liveSource(values, streams)
        : await fileSource(values, streams);
  return { access: { mode: "personal", key, ...source }, host: "127.0.0.1", port: values.port };
}

function liveSource(values: Values, { context: { env }, output }: Streams) {
  const choice = { dataDir: values["data-dir"], kubeconfig: values.kubeconfig, context: values.context };
  output.setCluster(clusterNameOf(choice, env));
  const loadKubeconfig = clusterLoader(choice, env);
  loadKubeconfig(); // a fault in it is reported before the dashboard starts
  return { loadKubeconfig };
}

/** The file's API server lasts as long as this process. */
async function fileSource(values: Values, streams: Streams) {
  const connection = await connect(values, "dashboard", streams);
  const { atMs, oldest } = await connection.get<{ atMs?: number; oldest: { atMs: number } }>("revisions/now");
  const saved = { source: "file", endMs: atMs || oldest.atMs || Date.now() } as const;
  return { loadKubeconfig: () => connection.api.config, saved };
}

/** The recording stays open as long as this process. Without its cluster, it also stands for the present. */
async function recordingSource(values: Values, location: string, { context, output }: Streams) {
  const { reachRecording } = await import("../recording/connect.ts");
  const choice = { dataDir: values["data-dir"], kubeconfig: values.kubeconfig, context: values.context };
  const { load, status, findCluster } = await reachRecording(
    { ...choice, location, caFile: values["recording-ca-file"] },
    context,
  );
  output.setCluster(recordedClusterName(status, location));
  try {
    return { loadKubeconfig: await findCluster(), loadRecording: load };
  } catch (error) {
    const isChosen = Object.values(choice).some((value) => value !== undefined);
    if (!(error instanceof AppError) || (isChosen && !error.retryable)) throw error;
    context.err(
      `warning: ${printable(error.message)}\nThe dashboard shows only the recording, and cannot change anything.\n`,
    );
    return { loadKubeconfig: load, saved: { source: "recording" } as const };
  }
}

async function sharedOptions(values: Values, address: string): Promise<DashboardOptions> {
  rejectGiven(
    values,
    ["data-dir", "kubeconfig", "context", "file", "key-file"],
    "cannot be combined with --public-url: a shared dashboard has no credentials",
  );
  const publicUrl = URL.parse(address);
  const isLoopback = publicUrl?.protocol === "http:" && /^(?:127\.0\.0\.1|localhost)$/.test(publicUrl.hostname);
  if (
    publicUrl === null ||
    publicUrl.href !== `${publicUrl.origin}/` ||
    (publicUrl.protocol !== "https:" && !isLoopback)
  )
    throw usage("--public-url must be an https URL without a path, because users send their tokens to it");
  const { server = "", port, "tls-cert-file": certFile, "tls-private-key-file": keyFile } = values;
  if (URL.parse(server)?.protocol !== "https:") throw usage("--public-url needs --server, an https URL");
  if (port === 0) throw usage("--public-url needs --port");
  if ((certFile === undefined) !== (keyFile === undefined))
    throw usage("--tls-cert-file and --tls-private-key-file must be specified together");
  const { sharedAddress } = await import("../recording/open.ts");
  const recording =
    values.recording === undefined ? undefined : sharedAddress(values.recording, values["recording-ca-file"]);
  return {
    access: { mode: "shared", server, ca: readOptional(values["certificate-authority"]), recording },
    host: values["bind-address"] ?? "127.0.0.1",
    port,
    publicUrl,
    loadTls:
      certFile === undefined ? undefined : () => ({ cert: readTextFile(certFile), key: readTextFile(keyFile ?? "") }),
    oidc: oidcOptions(values),
  };
}

function oidcOptions(values: Values): DashboardOptions["oidc"] {
  const { "oidc-issuer-url": issuer, "oidc-client-id": clientId } = values;
  if (issuer === undefined) {
    rejectGiven(
      values,
      Object.keys(sharedFlags).filter((name) => name.startsWith("oidc-")),
      "needs --oidc-issuer-url",
    );
    return undefined;
  }
  if (URL.parse(issuer)?.protocol !== "https:") throw usage("--oidc-issuer-url must be an https URL");
  if (clientId === undefined) throw usage("--oidc-issuer-url needs --oidc-client-id");
  return {
    issuer,
    clientId,
    clientSecret: readOptional(values["oidc-client-secret-file"])?.trim(),
    scopes: (values["oidc-scopes"] ?? "email,profile,offline_access").split(/[\s,]+/).filter((scope) => scope !== ""),
    ca: readOptional(values["oidc-ca-file"]),
  };
}

/** Other users of the machine can read the browser's command line, so the key in it works only once. */
function openBrowser(dashboard: Dashboard): void {
  const url = `${dashboard.url}/#key=${dashboard.issueOneTimeKey()}`;
  const openers: Partial<Record<NodeJS.Platform, readonly string[]>> = {
    darwin: ["open"],
    win32: [`${process.env["SystemRoot"]}\\System32\\rundll32.exe`, "url.dll,FileProtocolHandler"],
  };
  const [opener = "xdg-open", ...args] = openers[process.platform] ?? [];
  spawn(opener, [...args, url], { stdio: "ignore", detached: true })
    .on("error", () => undefined) // no desktop: the address has been printed
    .unref();
}

function rejectGiven(values: Values, names: readonly string[], problem: string): void {
  const given = names.find((name) => values[name as keyof Values] !== undefined);
  if (given !== undefined) throw usage(`--${given} ${problem}`);
}

function readOptional(path: string | undefined): string | undefined {
  return path === undefined ? undefined : readTextFile(path);
}

function usage(message: string): AppError {
  return new AppError("cli.usage", message);
}
