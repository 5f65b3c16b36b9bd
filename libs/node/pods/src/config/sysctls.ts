// Decides which sysctls a pod may set: upstream's safe set, and those allowed by --allowed-unsafe-sysctls. Messages are
// upstream's.
import type { Pod } from "@keelson/api";
import type { Verdict } from "../memory.ts";

/** Namespaced, and without influence on other pods. */
const safeSysctls: readonly string[] = [
  "kernel.shm_rmid_forced",
  "net.ipv4.ip_local_port_range",
  "net.ipv4.ip_local_reserved_ports",
  "net.ipv4.ip_unprivileged_port_start",
  "net.ipv4.ping_group_range",
  "net.ipv4.tcp_fin_timeout",
  "net.ipv4.tcp_keepalive_intvl",
  "net.ipv4.tcp_keepalive_probes",
  "net.ipv4.tcp_keepalive_time",
  "net.ipv4.tcp_notsent_lowat",
  "net.ipv4.tcp_rmem",
  "net.ipv4.tcp_slow_start_after_idle",
  "net.ipv4.tcp_syncookies",
  "net.ipv4.tcp_wmem",
];

/** The name with dots as separators. If its first separator is a slash, dots and slashes swap roles (sysctl.d(5)). */
export function dottedSysctl(name: string): string {
  if (/[./]/.exec(name)?.[0] !== "/") return name;
  return name.replace(/[./]/g, (separator) => (separator === "/" ? "." : "/"));
}

/** Why a name, or a prefix followed by `*`, cannot be allowed; undefined if it can. */
export function sysctlPatternProblem(pattern: string): string | undefined {
  if (!/^[a-z0-9_./-]*\*?$/.test(pattern)) return `"${pattern}" is not a sysctl name, or a prefix followed by *`;
  return namespaceOf(dottedSysctl(pattern)) === undefined ? `"${pattern}" is not known to be namespaced` : undefined;
}

/** The rejection of a pod that sets a forbidden sysctl; undefined if it sets none. */
export function sysctlVerdict({ spec }: Pod, allowedUnsafe: readonly string[]): Verdict | undefined {
  const patterns = [...safeSysctls, ...allowedUnsafe.map(dottedSysctl)];
  const isShared = { net: spec?.hostNetwork === true, ipc: spec?.hostIPC === true };
  for (const sysctl of spec?.securityContext?.sysctls ?? []) {
    const name = dottedSysctl(sysctl.name);
    const namespace = namespaceOf(name);
    const isAllowed = patterns.some((one) => (one.endsWith("*") ? name.startsWith(one.slice(0, -1)) : name === one));
    if (!isAllowed || namespace === undefined) return forbidden(`"${name}" not allowlisted`);
    if (isShared[namespace]) return forbidden(`"${name}" not allowed with host ${namespace} enabled`);
  }
  return undefined;
}

function namespaceOf(name: string): "net" | "ipc" | undefined {
  if (name.startsWith("net.")) return "net";
  return /^(kernel\.(shm|msg|sem$)|fs\.mqueue\.)/.test(name) ? "ipc" : undefined;
}

function forbidden(why: string): Verdict {
  const told = `forbidden sysctl: ${why}`;
  return { reason: "SysctlForbidden", message: `Pod was rejected: ${told}`, told };
}
