// Validates a Gateway and its listeners. A setting that is not implemented is rejected by name.
import { ipFamily } from "@keelson/api";
import {
  type Gateway,
  type GatewayClass,
  gatewayGroup,
  isProblem,
  type ListenerSpec,
  otherFields,
  type Problem,
  type RouteKindName,
  routeKinds,
} from "./api.ts";
import { kindName, type NamedCertificate, type Referents, resolveCertificate } from "./references.ts";

export type Listener = {
  readonly spec: ListenerSpec;
  /** The kinds of routes that may attach. */
  readonly kinds: readonly RouteKindName[];
  readonly certificates: readonly NamedCertificate[];
  /** For the conditions Accepted, Conflicted and ResolvedRefs. */
  readonly rejected: Problem | undefined;
  readonly conflict: Problem | undefined;
  readonly unresolved: Problem | undefined;
};

const gatewayFields = [
  "addresses",
  "allowedListeners",
  "defaultScope",
  "gatewayClassName",
  "infrastructure",
  "listeners",
  "tls",
];
const listenerFields = ["allowedRoutes", "hostname", "name", "port", "protocol", "tls"];

export function problemOfClass({ spec }: GatewayClass): Problem | undefined {
  if (spec.parametersRef === undefined) return undefined;
  return { reason: "InvalidParameters", message: "spec.parametersRef is not supported" };
}

/** What keeps the whole Gateway from being accepted, whatever its listeners are. */
export function problemOfGateway({ spec }: Gateway, gatewayClass: GatewayClass): Problem | undefined {
  if (problemOfClass(gatewayClass) !== undefined)
    return { reason: "InvalidParameters", message: `GatewayClass ${spec.gatewayClassName} is not accepted` };
  if (spec.infrastructure?.parametersRef !== undefined)
    return { reason: "InvalidParameters", message: "spec.infrastructure.parametersRef is not supported" };
  const { addresses = [] } = spec;
  const isIp = addresses.every(
    ({ type = "IPAddress", value = "" }) => type === "IPAddress" && (value === "" || ipFamily(value) !== undefined),
  );
  if (addresses.length > 1 || !isIp)
    return { reason: "UnsupportedAddress", message: "spec.addresses may have only one address, of type IPAddress" };
  const unsupported = [
    ...otherFields(spec, gatewayFields),
    ...otherFields(spec.tls ?? {}, ["frontend"]).map((field) => `tls.${field}`),
    ...((spec.allowedListeners?.namespaces?.from ?? "None") === "None" ? [] : ["allowedListeners"]),
    ...((spec.defaultScope ?? "None") === "None" ? [] : ["defaultScope"]),
  ];
  return unsupported.length === 0 ? undefined : { reason: "Invalid", message: notSupported("spec", unsupported) };
}

export function listenerOf(spec: ListenerSpec, gateway: Gateway, referents: Referents): Listener {
  if (!isServed(spec)) {
    const message = `protocol ${spec.protocol} is not supported; use HTTP or HTTPS`;
    const rejected = { reason: "UnsupportedProtocol", message };
    return { spec, kinds: [], certificates: [], rejected, conflict: undefined, unresolved: undefined };
  }
  const from = { kind: "Gateway", namespace: gateway.metadata.namespace ?? "" };
  const refs = spec.protocol === "HTTPS" ? (spec.tls?.certificateRefs ?? []) : [];
  const resolved = refs.map((ref) => resolveCertificate(ref, from, referents));
  const missing = { reason: "InvalidCertificateRef", message: "an HTTPS listener needs tls.certificateRefs" };
  const { kinds, problem } = kindsOf(spec);
  const conflict = conflictOf(spec, gateway.spec.listeners);
  return {
    spec,
    kinds,
    certificates: resolved.flatMap((one) => (isProblem(one) ? [] : one)),
    rejected: unsupportedOf(spec, gateway) ?? conflict,
    conflict,
    unresolved: resolved.find(isProblem) ?? (spec.protocol === "HTTPS" && refs.length === 0 ? missing : problem),
  };
}

/** Why an accepted listener serves no requests, if so. */
export function problemOfListener(listener: Listener): Problem | undefined {
  const { spec, kinds, certificates, rejected, unresolved } = listener;
  const isUsable = kinds.length > 0 && (spec.protocol === "HTTP" || certificates.length > 0);
  return rejected ?? (isUsable ? undefined : unresolved);
}

function isServed({ protocol }: ListenerSpec): boolean {
  return protocol === "HTTP" || protocol === "HTTPS";
}

function kindsOf({ allowedRoutes }: ListenerSpec): { kinds: readonly RouteKindName[]; problem: Problem | undefined } {
  const asked = allowedRoutes?.kinds?.map(({ group = gatewayGroup, kind }) => kindName(group, kind)) ?? [];
  if (asked.length === 0) return { kinds: routeKinds, problem: undefined };
  const kinds = routeKinds.filter((kind) => asked.includes(kindName(gatewayGroup, kind)));
  const others = asked.filter((name) => kinds.every((kind) => kindName(gatewayGroup, kind) !== name));
  const problem = { reason: "InvalidRouteKinds", message: `unsupported kinds of routes: ${others.join(", ")}` };
  return { kinds, problem: others.length === 0 ? undefined : problem };
}

function unsupportedOf(spec: ListenerSpec, gateway: Gateway): Problem | undefined {
  const reason = "UnsupportedValue";
  const { mode = "Terminate", options = {} } = spec.tls ?? {};
  const fields = [
    ...otherFields(spec, listenerFields),
    ...otherFields(spec.tls ?? {}, ["certificateRefs", "mode", "options"]).map((field) => `tls.${field}`),
    ...Object.keys(options).map((option) => `tls.options[${option}]`),
    ...(mode === "Terminate" ? [] : [`tls.mode ${mode}`]),
  ];
  if (fields.length > 0) return { reason, message: notSupported("listener", fields) };
  if (spec.protocol === "HTTPS" && gateway.spec.tls?.frontend !== undefined)
    return { reason, message: "spec.tls.frontend is not supported: client certificates cannot be verified" };
  return undefined;
}

function conflictOf(spec: ListenerSpec, all: readonly ListenerSpec[]): Problem | undefined {
  const others = all.filter((other) => other !== spec && other.port === spec.port && isServed(other));
  const byProtocol = others.find(({ protocol }) => protocol !== spec.protocol);
  if (byProtocol !== undefined)
    return { reason: "ProtocolConflict", message: `listener ${byProtocol.name} has another protocol on this port` };
  const byName = others.find(({ hostname }) => hostname === spec.hostname);
  if (byName === undefined) return undefined;
  return { reason: "HostnameConflict", message: `listener ${byName.name} has the same port and hostname` };
}

function notSupported(where: string, fields: readonly string[]): string {
  return `not supported in the ${where}: ${fields.join(", ")}`;
}
