// The pages with which a Kubernetes component describes itself: /statusz, /flagz and /configz, in the forms of upstream
// 1.37. The server that shows them authorizes its clients.
import { formatDuration, kubernetesGitVersion } from "@keelson/base";
import type { Clock } from "@keelson/ports";
import type { FlagSpec } from "./flags.ts";

/** What a component knows once it has parsed its flags. */
export type ComponentDescription = {
  /** Upstream's name, such as `kube-scheduler`. */
  readonly component: string;
  /** From `flagTexts`. */
  readonly flags: Readonly<Record<string, string>>;
  /** The document of /configz, such as `{kubeletconfig: {…}}`. Without it, the component has no such page. */
  readonly configz?: object | undefined;
};

export type ZPageRequest = {
  readonly path: string;
  /** The Accept header. */
  readonly accept?: string | undefined;
  /** The other paths of the server, which /statusz lists. */
  readonly otherPaths: readonly string[];
};

export type ZPage = {
  readonly status: number;
  readonly headers: { readonly "content-type": string; readonly warning?: string };
  readonly body: string;
};

/** Returns undefined for any other path. */
export type ZPages = (request: ZPageRequest) => ZPage | undefined;

const plainText = "text/plain; charset=utf-8";
const binaryVersion = kubernetesGitVersion.replace(/^v/, "");
const emulationVersion = binaryVersion.split(".", 2).join(".");

/** A port that authenticates no client shows the pages only to clients on loopback. */
export function isLoopbackClient(remoteAddress: string | undefined): boolean {
  return /^(::1$|(::ffff:)?127\.)/.test(remoteAddress ?? "");
}

/** The component counts as started when this is called. */
export function createZPages({ component, flags, configz }: ComponentDescription, clock: Clock): ZPages {
  const startTime = new Date(clock.wallMs()).toISOString().replace(/\.\d+Z$/, "Z");
  const startedMs = clock.monoMs();
  const ownPaths = ["/flagz", ...(configz === undefined ? [] : ["/configz"])];
  return ({ path, accept = "", otherPaths }) => {
    if (path === "/configz" && configz !== undefined)
      return { status: 200, headers: { "content-type": "application/json" }, body: JSON.stringify(configz) };
    if (path === "/flagz") {
      const lines = Object.keys(flags)
        .sort()
        .map((name) => `${name}=${flags[name]}`);
      return negotiatedPage({ component, kind: "Flagz", fields: { flags }, lines }, accept);
    }
    if (path !== "/statusz") return undefined;
    const uptimeSeconds = Math.floor((clock.monoMs() - startedMs) / 1000);
    const paths = [...ownPaths, ...otherPaths].sort();
    const fields = { startTime, uptimeSeconds, goVersion: "", binaryVersion, emulationVersion, paths };
    const lines = [
      `Started: ${startTime}`,
      `Up: ${formatUptime(uptimeSeconds)}`,
      `Binary version: ${binaryVersion}`,
      `Emulation version: ${emulationVersion}`,
      `Paths: ${paths.join(" ")}`,
    ];
    return negotiatedPage({ component, kind: "Statusz", fields, lines }, accept);
  };
}

/** The value of every flag, given or default, as Go's pflag prints it. Credentials in URLs are left out. */
export function flagTexts(spec: FlagSpec, values: Readonly<Record<string, unknown>>): Record<string, string> {
  const texts: Record<string, string> = {};
  for (const [name, flag] of Object.entries(spec)) {
    const value = values[name] as string | number | boolean | readonly string[] | undefined;
    if (typeof value === "object") texts[name] = `[${value.map(withoutCredentials).join(",")}]`;
    else if (flag.kind === "duration") texts[name] = formatDuration(Number(value));
    else texts[name] = withoutCredentials(String(value ?? ""));
  }
  return texts;
}

/** NATS also takes `user:password@host` and `token@host` without a scheme. An image's digest is not a host. */
function withoutCredentials(value: string): string {
  return value.replace(/^(\w+:\/\/)?.+@(?!sha\d+:)/s, "$1CLASSIFIED@");
}

type Content = {
  readonly component: string;
  readonly kind: "Flagz" | "Statusz";
  readonly fields: object;
  readonly lines: readonly string[];
};

/** Plain text, unless the client asks for JSON or YAML and names the kind and its version. */
function negotiatedPage(content: Content, accept: string): ZPage {
  for (const range of accept.split(",")) {
    const [type = "", ...parameters] = range.split(";").map((part) => part.trim());
    if (["", "*/*", "text/*", "text/plain"].includes(type)) return textPage(content);
    const version = ["v1beta1", "v1alpha1"].find((known) => parameters.includes(`v=${known}`));
    const namesKind = parameters.includes("g=config.k8s.io") && parameters.includes(`as=${content.kind}`);
    if (version !== undefined && namesKind && (type === "application/json" || type === "application/yaml"))
      return structuredPage(content, type, version);
  }
  const structured = `application/json;g=config.k8s.io;v=v1beta1;as=${content.kind}`;
  const message = `only the following media types are accepted: text/plain, ${structured}, and the same as application/yaml`;
  const status = { kind: "Status", apiVersion: "v1", status: "Failure", message, reason: "NotAcceptable", code: 406 };
  return { status: 406, headers: { "content-type": "application/json" }, body: JSON.stringify(status) };
}

function textPage({ component, kind, lines }: Content): ZPage {
  const warning = "Warning: this page is for debugging, and its format may change.";
  const body = ["", `${component} ${kind.toLowerCase()}`, warning, "", ...lines, ""].join("\n");
  return { status: 200, headers: { "content-type": plainText }, body };
}

function structuredPage({ component, kind, fields }: Content, type: string, version: string): ZPage {
  const document = { kind, apiVersion: `config.k8s.io/${version}`, metadata: { name: component }, ...fields };
  const yamlLines = Object.entries(document).map(([name, value]) => `${name}: ${JSON.stringify(value)}`);
  const body = `${type === "application/json" ? JSON.stringify(document) : yamlLines.join("\n")}\n`;
  const warning = `299 - "config.k8s.io/${version} ${kind} is deprecated; use v1beta1"`;
  return { status: 200, headers: { "content-type": type, ...(version === "v1alpha1" && { warning }) }, body };
}

function formatUptime(seconds: number): string {
  const twoDigits = (count: number): string => String(Math.floor(count) % 60).padStart(2, "0");
  return `${Math.floor(seconds / 3600)} hr ${twoDigits(seconds / 60)} min ${twoDigits(seconds)} sec`;
}
