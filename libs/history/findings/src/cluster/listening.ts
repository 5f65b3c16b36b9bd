// Where a pod listens, as far as its probes and its log tell. Declared ports are only documentation.
import { fieldAt, type JsonObject, numberAt, objectsAt, textAt } from "@keelson/api";
import type { Evidence } from "../finding.ts";
import { parseLines } from "../logs/lines.ts";
import { listeningIn } from "../logs/signs.ts";
import type { Cluster } from "./cluster.ts";
import type { Found } from "./object-ref.ts";
import { settingsOf } from "./settings.ts";

/** A probe that connects to a port. */
export type NetworkProbe = {
  /** The container's field, such as `livenessProbe`. */
  readonly name: string;
  readonly handler: "httpGet" | "tcpSocket" | "grpc";
  /** The port as the probe gives it, by name or number. */
  readonly given: string;
  /** The port's number. It is undefined for a name that the container does not declare. */
  readonly port: number | undefined;
};

/** The probes of a container that connect to a port. */
export function networkProbesOf(container: JsonObject | undefined): readonly NetworkProbe[] {
  return ["startupProbe", "livenessProbe", "readinessProbe"].flatMap((name) => {
    const handler = (["httpGet", "tcpSocket", "grpc"] as const).find((one) => fieldAt(container, name, one));
    if (handler === undefined) return [];
    const given = textAt(container, name, handler, "port");
    const named = objectsAt(container, "ports").find((one) => textAt(one, "name") === given);
    return { name, handler, given, port: Number(given) || numberAt(named, "containerPort") };
  });
}

/** An address on which a pod's log says that it listens, with that line. */
export type Announcement = { readonly host: string; readonly port: number; readonly text: string };

/** The addresses that a pod announces in the logs that were given. */
export function announcementsOf(cluster: Cluster, pod: Found): readonly Announcement[] {
  return cluster.once(pod, "announcements", () =>
    cluster
      .logsOf(pod.ref)
      .flatMap(({ lines }) => parseLines(lines))
      .flatMap(({ text }) => {
        const address = listeningIn(text);
        return address === undefined ? [] : { ...address, text };
      }),
  );
}

/** The loopback address to which a pod binds a port, with the log line or the setting that says so. */
export type Loopback = { readonly host: string; readonly evidence: Evidence };

/** Where a port is open only to the pod itself, as far as its log and settings tell. */
export function loopbackOf(cluster: Cluster, pod: Found, port: number): Loopback | undefined {
  const own = announcementsOf(cluster, pod).filter((one) => one.port === port);
  const [first] = own;
  if (first !== undefined) {
    const isLocal = own.every(({ host }) => /^(?:127\.|\[::1\])/.test(host));
    return isLocal ? { host: first.host, evidence: { source: "log", ref: pod.ref, text: first.text } } : undefined;
  }
  const settings = settingsOf(cluster, pod).filter(({ field }) => field.value.includes(`:${port}`));
  if (settings.length === 0) return undefined;
  const binding = new RegExp(String.raw`(?:bind|listen)[\w.-]{0,30}[= ](127\.0\.0\.1|localhost):${port}(?![\d,])`, "i");
  for (const { name, field } of settings) {
    const [text, host] = binding.exec(`${name}=${field.value}`) ?? [];
    const isOnlyOne = field.value.split(`:${port}`).length === 2;
    if (text !== undefined && host !== undefined && isOnlyOne)
      return { host, evidence: { source: "spec", ref: field.ref, text: `${field.path} has ${text}` } };
  }
  return undefined;
}
