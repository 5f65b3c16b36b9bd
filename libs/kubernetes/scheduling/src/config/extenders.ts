// Reads `extenders`: HTTP services that filter, score, preempt or bind after the built-in plug-ins.
import { decodeBase64Loose, text } from "@keelson/base";
import { type Fields, rejectDuplicates } from "./fields.ts";

/** PEM text, or the file that has it. */
export type PemSource = { readonly pem: string } | { readonly file: string } | undefined;

export type ExtenderConfig = {
  /** Without a trailing slash. */
  readonly urlPrefix: string;
  readonly filterVerb: string | undefined;
  readonly prioritizeVerb: string | undefined;
  readonly preemptVerb: string | undefined;
  readonly bindVerb: string | undefined;
  readonly weight: number;
  readonly timeoutMs: number;
  /** The extender gets node names instead of Node objects. */
  readonly nodeCacheCapable: boolean;
  /** A failure of the extender does not keep a pod from being scheduled. */
  readonly ignorable: boolean;
  /** Only pods that use one of these are sent; all pods if there are none. */
  readonly managedResources: readonly { readonly name: string; readonly ignoredByScheduler: boolean }[];
  readonly tls: {
    readonly ca: PemSource;
    readonly cert: PemSource;
    readonly key: PemSource;
    readonly insecure: boolean;
    readonly serverName?: string | undefined;
  };
};

const timeoutDefaultMs = 5_000;

/** Ignorable extenders come last, as upstream. */
export function readExtenders(root: Fields): readonly ExtenderConfig[] {
  const extenders = root.objects("extenders").map(readExtender);
  if (extenders.filter(({ bindVerb }) => bindVerb !== undefined).length > 1)
    root.reject("extenders", "only one extender can have a bindVerb");
  return extenders.toSorted((a, b) => Number(a.ignorable) - Number(b.ignorable));
}

function readExtender(item: Fields): ExtenderConfig {
  const urlPrefix = item.requiredText("urlPrefix").replace(/\/+$/, "");
  if (urlPrefix !== "" && !/^https?:\/\/[\w.:[\]-]+(\/\S*)?$/.test(urlPrefix))
    item.reject("urlPrefix", "must be an http or https URL");
  if (item.bool("enableHTTPS") === true && !urlPrefix.startsWith("https:"))
    item.reject("enableHTTPS", "needs an https urlPrefix");
  const [prioritizeVerb, weight = 0] = [item.text("prioritizeVerb"), item.int("weight", 0)];
  if (prioritizeVerb !== undefined && weight === 0) item.reject("weight", "must be positive with a prioritizeVerb");
  const resources = item.objects("managedResources");
  const managedResources = resources.map((resource) => {
    const name = resource.requiredText("name");
    if (!name.includes("/")) resource.reject("name", "must be an extended resource, such as example.com/gpu");
    return { name, ignoredByScheduler: resource.bool("ignoredByScheduler") ?? false };
  });
  const names = managedResources.map(({ name }) => name);
  rejectDuplicates(resources, "name", names);
  return {
    urlPrefix,
    filterVerb: item.text("filterVerb"),
    prioritizeVerb,
    preemptVerb: item.text("preemptVerb"),
    bindVerb: item.text("bindVerb"),
    weight,
    timeoutMs: item.durationMs("httpTimeout") || timeoutDefaultMs,
    nodeCacheCapable: item.bool("nodeCacheCapable") ?? false,
    ignorable: item.bool("ignorable") ?? false,
    managedResources,
    tls: readTls(item.object("tlsConfig")),
  };
}

function readTls(tls: Fields): ExtenderConfig["tls"] {
  const source = (name: string): PemSource => {
    const [data, file] = [tls.text(`${name}Data`), tls.text(`${name}File`)];
    if (data === undefined) return file === undefined ? undefined : { file };
    const bytes = decodeBase64Loose(data);
    return bytes === undefined ? tls.reject(`${name}Data`, "must be base64") : { pem: text(bytes) };
  };
  const [ca, cert, key, insecure = false] = [source("ca"), source("cert"), source("key"), tls.bool("insecure")];
  if ((cert === undefined) !== (key === undefined)) tls.reject("keyFile", "a certificate and its key go together");
  if (insecure && ca !== undefined) tls.reject("insecure", "cannot be combined with a CA");
  return { ca, cert, key, insecure, serverName: tls.text("serverName") };
}
