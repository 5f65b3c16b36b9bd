// The settings of a pod, and the network addresses in them. The values of Secrets are never seen.
import { type JsonObject, objectAt, objectsAt, stringsAt, textAt } from "@keelson/api";
import type { Field } from "../finding.ts";
import { addressesMax, settingLengthMax } from "../limits.ts";
import { isCredentialName } from "../text.ts";
import type { Cluster } from "./cluster.ts";
import { builtinRef, displayName, type Found, isResource, type ObjectRef } from "./object-ref.ts";
import { containerPath, containersOf } from "./pods.ts";
import { referencesOf } from "./references.ts";
import { templateField, templateOf } from "./workloads.ts";

/** A variable, an argument, or a value of a ConfigMap that a pod uses. */
export type Setting = {
  /** The name of the variable or key. It is empty for an argument. */
  readonly name: string;
  readonly field: Field;
  /** Whether it came with a whole ConfigMap, so that the program may have no use for it. */
  readonly isBulk: boolean;
};

/** A host that a setting names, in lower case. `field.value` is the address alone. */
export type Address = { readonly host: string; readonly port: number | undefined } & Omit<Setting, "name">;

/** The ConfigMap that every pod mounts. */
export const rootCertificates = "kube-root-ca.crt";

/** The settings of a pod or workload. The fields of a pod's settings are those of its workload. */
export function settingsOf(cluster: Cluster, user: Found): readonly Setting[] {
  return cluster.once(user, "settings", () => {
    const pod = templateOf(user);
    const workload = cluster.workloadOf(user);
    const own = containersOf(pod).flatMap((container) => {
      const setting = (name: string, path: string, value: string): Setting => {
        const at = `${containerPath(pod, textAt(container, "name"))}.${path}`;
        const field = templateField(workload, at, expanded(value, container, user.ref.namespace));
        return { name, field, isBulk: false };
      };
      return [
        ...objectsAt(container, "env").map((one) => {
          const name = textAt(one, "name");
          return setting(name, `env[${name}]`, textAt(one, "value"));
        }),
        ...["command", "args"]
          .filter((list) => list in container)
          .map((list) => setting("", list, stringsAt(container, list).join(" "))),
      ];
    });
    return [...own, ...configMapSettings(cluster, pod)].filter(({ field }) => field.value !== "");
  });
}

/** A value with its references such as `$(NAMESPACE)` replaced, where the pod's spec tells their values. */
function expanded(value: string, container: JsonObject, namespace: string): string {
  return value.replace(/\$\((\w+)\)/g, (reference, name: string) => {
    const variable = objectsAt(container, "env").find((one) => textAt(one, "name") === name);
    if (textAt(variable, "valueFrom", "fieldRef", "fieldPath") === "metadata.namespace") return namespace;
    return (isCredentialName(name) ? "" : textAt(variable, "value").slice(0, 253)) || reference;
  });
}

function configMapSettings(cluster: Cluster, pod: JsonObject): readonly Setting[] {
  return referencesOf(pod).flatMap(({ ref, keys, container }) => {
    if (!isResource(ref, "configmaps") || ref.name === rootCertificates) return [];
    const data = objectAt(cluster.get(ref)?.object, "data");
    return (keys.length > 0 ? keys : Object.keys(data)).map((name) => ({
      name,
      field: { ref, path: `data[${name}]`, value: textAt(data, name) },
      isBulk: container === "" || keys.length === 0,
    }));
  });
}

/** A setting's field as it may be shown: without a file's content, and without what may be a credential. */
export function shownField({ name, field }: Setting): Field {
  return isCredentialName(name) || field.value.includes("\n") ? { ...field, value: "" } : field;
}

/** Whether any setting of a pod or workload has this number as a word, as it would if the program listened there. */
export function mentionsPort(cluster: Cluster, user: Found, port: number): boolean {
  const pattern = new RegExp(`(?<![\\w.])${port}(?!\\w)`);
  return settingsOf(cluster, user).some(({ field }) => pattern.test(field.value));
}

const hostPattern = String.raw`[a-z][a-z0-9-]{0,62}(?:\.[a-z0-9-]{1,63}){0,8}`;
const addressPatterns: readonly RegExp[] = [
  // A URL, a name and port, a name in the cluster's domain, a line of a configuration file, and a loop that waits.
  new RegExp(
    String.raw`(?<!unix|file):\/\/\/?(?:[^\s/@]{1,200}@)?(${hostPattern})(?::(\d{1,5}))?(?![\w$({@-]|\.[\w$({]|:\w)`,
    "g",
  ),
  new RegExp(String.raw`(?<![\w./:$-])(${hostPattern}):(\d{2,5})(?![\w.@-])`, "g"),
  new RegExp(String.raw`(?<![\w.$)}-])((?:[a-z0-9-]{1,63}\.){2,3}svc(?:\.[a-z]{1,20}){0,3})(?![\w:-]|\.\w)`, "g"),
  new RegExp(String.raw`host(?:name)?["']?(?: ?[:=] ?| )["']?(${hostPattern})(?=["';,]|\s|$)`, "g"),
  new RegExp(String.raw`\b(?:nc(?: -\w+(?: \d+)?){1,4}|nslookup) (${hostPattern})(?: (\d{2,5}))?(?=[;&]|\s|$)`, "g"),
];
const hostVariable = /(?:host(?:name)?|addr(?:ess)?|server|endpoint|upstream|backend|service|url|uri)s?$/i;
/** Such a setting has a name by which something is known in tokens or certificates, and which need not be called. */
const identity = "(?:issuer|audiences?|sans?|(?:dns|alt|common|server)[_-]?names?)";
const identityVariable = new RegExp(`(?:^|_)${identity}$`, "i");
const identityFlag = new RegExp(String.raw`-${identity}[= ]\S+`, "g");
const wholeHost = new RegExp(`^${hostPattern}$`);
/** A variable such as LOG_HOSTNAME or ENABLE_SERVER is a switch. */
const switchValue = /^(?:true|false|yes|no|on|off|none|null|enabled|disabled|auto)$/;

/** The distinct addresses in the settings of a pod or workload. Whether they are Services is not yet known. */
export function addressesOf(cluster: Cluster, user: Found): readonly Address[] {
  return cluster.once(user, "addresses", () => {
    const settings = settingsOf(cluster, user);
    const addresses = new Map<string, Address>();
    for (const setting of settings) {
      // An image's tag reads like a port, and a list of exceptions from a proxy names no host that is called.
      if (/image|no_proxy/i.test(setting.name) || isCredentialName(setting.name.replace(/auth/i, ""))) continue;
      for (const { host, port = portBeside(setting, settings) } of hostsInSetting(cluster, setting)) {
        const value = port === undefined ? host : `${host}:${port}`;
        if (!addresses.has(value))
          addresses.set(value, { host, port, field: { ...setting.field, value }, isBulk: setting.isBulk });
      }
    }
    const { ref } = cluster.workloadOf(user);
    if (addresses.size > addressesMax)
      cluster.reachLimit(
        ref,
        `only ${addressesMax} of the addresses in the settings of ${displayName(ref)} were followed`,
      );
    return [...addresses.values().take(addressesMax)];
  });
}

type Host = { readonly host: string; readonly port?: number };

function hostsInSetting(cluster: Cluster, { name, field }: Setting): readonly Host[] {
  const text = field.value.slice(0, settingLengthMax);
  if (text.length === settingLengthMax && !text.includes("-----BEGIN "))
    cluster.reachLimit(
      field.ref,
      `${displayName(field.ref)} has a value that is too long to be searched for addresses`,
    );
  if (identityVariable.test(name)) return [];
  if (hostVariable.test(name) && wholeHost.test(text)) return switchValue.test(text) ? [] : [{ host: text }];
  if (!/:|\.svc|host|nc -|nslookup/i.test(text)) return [];
  return cluster.once(hostsInSetting, text, () => {
    const active = text
      .toLowerCase()
      .replace(/^[ \t]*(?:#|\/\/).*/gm, "")
      .replace(identityFlag, "");
    return addressPatterns.flatMap((pattern) =>
      [...active.matchAll(pattern)].map(([, host = "", port]) => (port ? { host, port: Number(port) } : { host })),
    );
  });
}

/** The port in `DB_PORT`, for a host in `DB_HOST`. */
function portBeside({ name }: Setting, settings: readonly Setting[]): number | undefined {
  if (!/.host$/i.test(name)) return undefined;
  const wanted = name.toLowerCase().replace(/host$/, "port");
  return Number(settings.find((one) => one.name.toLowerCase() === wanted)?.field.value) || undefined;
}

/** The last labels of public names. Any other may be a namespace. */
const publicSuffix = /^(?:[a-z]{2}|com|org|net|edu|gov|info|local|internal)$/;

/** The Service that a host name would mean for a pod in this namespace, or undefined if it lies outside the cluster. */
export function serviceNamedBy(cluster: Cluster, host: string, namespace: string): ObjectRef | undefined {
  const labels = host.split(".");
  if (labels.includes("")) return undefined;
  const end = labels.indexOf("svc", 2);
  if (end > 0) return builtinRef("services", labels[end - 1] ?? "", labels[end - 2] ?? "");
  const [first = "", second = ""] = labels;
  if (labels.length === 1) return first === "localhost" ? undefined : builtinRef("services", namespace, first);
  if (labels.length > 2) return undefined;
  // A pod of a StatefulSet is named below its headless Service.
  const headless = builtinRef("services", namespace, second);
  if (/-\d+$/.test(first) && cluster.get(headless) !== undefined) return headless;
  const isNamespace = cluster.peek(builtinRef("namespaces", "", second)) !== undefined;
  const other = builtinRef("services", second, first);
  return isNamespace || cluster.wasKnown(other) || (!publicSuffix.test(second) && cluster.get(other))
    ? other
    : undefined;
}
