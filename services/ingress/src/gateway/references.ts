// Resolves references to Services and Secrets. One into another namespace needs a ReferenceGrant there, which is
// checked first, so that a status does not tell what exists in a namespace that its reader has no access to.
import { objectKey, type ObjectKey, type Service } from "@keelson/api";
import type { RelayTarget, ServerCertificate } from "@keelson/ports";
import type { Backend } from "../routes/route-table.ts";
import {
  type BackendReference,
  type BackendTlsPolicy,
  gatewayGroup,
  type Problem,
  type Reference,
  type ReferenceGrant,
} from "./api.ts";

export type NamedCertificate = { readonly material: ServerCertificate; readonly names: readonly string[] };

export type Referents = {
  readonly grants: (namespace: string) => readonly ReferenceGrant[];
  readonly tlsPolicies: (namespace: string) => readonly BackendTlsPolicy[];
  readonly service: (key: ObjectKey) => Service | undefined;
  /** Undefined unless the Secret exists and holds a certificate with its key. */
  readonly certificate: (key: ObjectKey) => NamedCertificate | undefined;
};

/** The object that holds a reference. */
export type Referrer = { readonly kind: string; readonly namespace: string };

export type ResolvedBackend = Backend & { readonly protocol: NonNullable<RelayTarget["protocol"]> };

/** The protocol for each `appProtocol` of a Service port. */
const protocols = new Map<string, "http" | "https" | "h2c">([
  ["", "http"],
  ["http", "http"],
  ["tcp", "http"],
  ["kubernetes.io/ws", "http"],
  ["https", "https"],
  ["kubernetes.io/wss", "https"],
  ["kubernetes.io/h2c", "h2c"],
  ["http2", "h2c"],
  ["grpc", "h2c"],
]);

export function resolveBackend(ref: BackendReference, from: Referrer, referents: Referents): ResolvedBackend | Problem {
  const { group = "", kind = "Service", namespace = from.namespace, name } = ref;
  if (group !== "" || kind !== "Service")
    return { reason: "InvalidKind", message: `backend ${name} is of kind ${kindName(group, kind)}, not Service` };
  const key = objectKey(namespace, name);
  const problem = (reason: string, what: string): Problem => ({ reason, message: `Service ${key} ${what}` });
  if (!isGranted({ kind, namespace, name }, from, referents)) return problem("RefNotPermitted", needsGrant(from));
  const service = referents.service(key);
  if (service === undefined) return problem("BackendNotFound", "does not exist");
  // It could name a Service of another namespace, and so get around ReferenceGrants (CVE-2021-25740).
  if (service.spec?.type === "ExternalName") return problem("InvalidKind", "has the unsupported type ExternalName");
  const port = service.spec?.ports?.find((one) => one.port === ref.port && (one.protocol ?? "TCP") === "TCP");
  if (port === undefined) return problem("BackendNotFound", `has no TCP port ${ref.port}`);
  const protocol = protocols.get(port.appProtocol?.toLowerCase() ?? "");
  if (protocol === undefined)
    return problem("UnsupportedProtocol", `has the unsupported appProtocol ${port.appProtocol}`);
  const policy = referents
    .tlsPolicies(namespace)
    .find(({ spec }) =>
      spec.targetRefs.some((to) => to.kind === kind && to.name === name && (to.sectionName ?? port.name) === port.name),
    );
  if (policy !== undefined)
    return problem("UnsupportedProtocol", `has BackendTLSPolicy ${policy.metadata.name}; that kind is not supported`);
  const grpc = protocol === "https" ? "grpcs" : "grpc";
  // The name is unique, where TCP and UDP may share a number.
  return { service: key, port: port.name || port.port, protocol: from.kind === "GRPCRoute" ? grpc : protocol };
}

export function resolveCertificate(ref: Reference, from: Referrer, referents: Referents): NamedCertificate | Problem {
  const { group = "", kind = "Secret", namespace = from.namespace, name } = ref;
  const reason = "InvalidCertificateRef";
  if (group !== "" || kind !== "Secret")
    return { reason, message: `certificate ${name} is of kind ${kindName(group, kind)}, not Secret` };
  const key = objectKey(namespace, name);
  if (!isGranted({ kind, namespace, name }, from, referents))
    return { reason: "RefNotPermitted", message: `Secret ${key} ${needsGrant(from)}` };
  const message = `Secret ${key} does not exist, or has no valid certificate in tls.crt with its key in tls.key`;
  return referents.certificate(key) ?? { reason, message };
}

function isGranted(to: Referrer & { readonly name: string }, from: Referrer, { grants }: Referents): boolean {
  if (to.namespace === from.namespace) return true;
  return grants(to.namespace).some(
    ({ spec }) =>
      spec.from.some(
        (one) => one.group === gatewayGroup && one.kind === from.kind && one.namespace === from.namespace,
      ) && spec.to.some((one) => one.group === "" && one.kind === to.kind && (one.name ?? to.name) === to.name),
  );
}

function needsGrant({ kind, namespace }: Referrer): string {
  return `needs a ReferenceGrant for ${kind}s of namespace ${namespace}`;
}

export function kindName(group: string, kind: string): string {
  return group === "" ? kind : `${kind}.${group}`;
}
