// The controls of the "baseline" level, which prevents known privilege escalations. Values and messages follow
// upstream. `minor` is the policy version that the namespace selects.
import type { Container } from "@keelson/api";
import { type Control, isInUserNamespace } from "./control.ts";
import { containersOf, nameContainers, plural, quoted, setters, sorted } from "./subject.ts";

const armorPrefix = "container.apparmor.security.beta.kubernetes.io/";

const defaultCapabilities: ReadonlySet<string> = new Set([
  "AUDIT_WRITE",
  "CHOWN",
  "DAC_OVERRIDE",
  "FOWNER",
  "FSETID",
  "KILL",
  "MKNOD",
  "NET_BIND_SERVICE",
  "SETFCAP",
  "SETGID",
  "SETPCAP",
  "SETUID",
  "SYS_CHROOT",
]);

/** Safe sysctls, with the policy version in which each was allowed. */
const safeSysctls: Readonly<Record<string, number>> = {
  "kernel.shm_rmid_forced": 0,
  "net.ipv4.ip_local_port_range": 0,
  "net.ipv4.ip_unprivileged_port_start": 0,
  "net.ipv4.ping_group_range": 0,
  "net.ipv4.tcp_syncookies": 0,
  "net.ipv4.ip_local_reserved_ports": 27,
  "net.ipv4.tcp_fin_timeout": 29,
  "net.ipv4.tcp_keepalive_intvl": 29,
  "net.ipv4.tcp_keepalive_probes": 29,
  "net.ipv4.tcp_keepalive_time": 29,
  "net.ipv4.tcp_rmem": 32,
  "net.ipv4.tcp_wmem": 32,
  "net.ipv4.tcp_notsent_lowat": 37,
  "net.ipv4.tcp_slow_start_after_idle": 37,
};

export function isSafeProfile(type: string | undefined): boolean {
  return type === "RuntimeDefault" || type === "Localhost";
}

/** Sorted by ID, which is the order in which violations are reported. */
export const baselineControls: readonly Control[] = [
  {
    id: "appArmorProfile",
    check: (pod) => {
      const { text, contexts } = setters(
        pod,
        ({ appArmorProfile: profile }) => profile !== undefined && !isSafeProfile(profile.type),
      );
      const annotations = Object.entries(pod.metadata.annotations ?? {})
        .filter(([key, value]) => key.startsWith(armorPrefix) && !/^(?:$|runtime\/default$|localhost\/)/.test(value))
        .map(([key, value]) => `${key}=${JSON.stringify(value)}`)
        .sort();
      const values = [...sorted(contexts.map(({ appArmorProfile }) => appArmorProfile?.type ?? "")), ...annotations];
      if (values.length === 0) return undefined;
      const who = [text, annotations.length === 0 ? "" : plural(annotations.length, "annotation")].filter(
        (part) => part !== "",
      );
      return {
        reason: plural(values.length, "forbidden AppArmor profile"),
        detail: `${who.join(" and ")} must not set AppArmor profile type to ${quoted(values)}`,
      };
    },
  },
  {
    id: "capabilities_baseline",
    check: (pod) => {
      const forbidden = ({ securityContext }: Container): readonly string[] =>
        (securityContext?.capabilities?.add ?? []).filter((name) => !defaultCapabilities.has(name));
      const bad = containersOf(pod).filter((container) => forbidden(container).length > 0);
      if (bad.length === 0) return undefined;
      const names = quoted(sorted(bad.flatMap(forbidden)));
      return {
        reason: "non-default capabilities",
        detail: `${nameContainers(bad)} must not include ${names} in securityContext.capabilities.add`,
      };
    },
  },
  {
    id: "hostNamespaces",
    check: ({ spec }) => {
      const shared = (["hostNetwork", "hostPID", "hostIPC"] as const).filter((name) => spec[name] === true);
      return shared.length === 0
        ? undefined
        : { reason: "host namespaces", detail: shared.map((name) => `${name}=true`).join(", ") };
    },
  },
  {
    id: "hostPathVolumes",
    check: ({ spec }) => {
      const bad = (spec.volumes ?? []).filter(({ hostPath }) => hostPath !== undefined).map(({ name }) => name);
      return bad.length === 0
        ? undefined
        : { reason: "hostPath volumes", detail: `${plural(bad.length, "volume")} ${quoted(bad)}` };
    },
  },
  {
    id: "hostPorts",
    check: (pod) => {
      const used = ({ ports = [] }: Container): readonly number[] =>
        ports.map(({ hostPort = 0 }) => hostPort).filter((port) => port !== 0);
      const bad = containersOf(pod).filter((container) => used(container).length > 0);
      if (bad.length === 0) return undefined;
      const ports = sorted(bad.flatMap(used).map(String));
      const uses = plural(bad.length, "uses", "use");
      return {
        reason: "hostPort",
        detail: `${nameContainers(bad)} ${uses} ${plural(ports.length, "hostPort")} ${ports.join(", ")}`,
      };
    },
  },
  {
    id: "hostProbesAndHostLifecycle",
    since: 34,
    check: (pod) => {
      const hosts = ({ livenessProbe, readinessProbe, startupProbe, lifecycle }: Container): readonly string[] =>
        [livenessProbe, readinessProbe, startupProbe, lifecycle?.postStart, lifecycle?.preStop]
          .flatMap((probe) => [probe?.httpGet?.host ?? "", probe?.tcpSocket?.host ?? ""])
          .filter((host) => host !== "");
      const bad = containersOf(pod).filter((container) => hosts(container).length > 0);
      if (bad.length === 0) return undefined;
      const names = sorted(bad.flatMap(hosts));
      const containers = sorted(bad.map(({ name }) => name));
      const who = `${plural(containers.length, "container")} ${quoted(containers)} ${plural(containers.length, "uses", "use")}`;
      return {
        reason: "probe or lifecycle host",
        detail: `${who} ${plural(names.length, "probe or lifecycle host")} ${quoted(names)}`,
      };
    },
  },
  {
    id: "privileged",
    check: (pod) => {
      const bad = containersOf(pod).filter(({ securityContext }) => securityContext?.privileged === true);
      return bad.length === 0
        ? undefined
        : { reason: "privileged", detail: `${nameContainers(bad)} must not set securityContext.privileged=true` };
    },
  },
  {
    id: "procMount",
    check: (pod, minor) => (minor >= 35 && isInUserNamespace(pod) ? undefined : unmaskedProc.check(pod, minor)),
  },
  {
    id: "seLinuxOptions",
    check: (pod, minor) => {
      const types = [
        "",
        "container_t",
        "container_init_t",
        "container_kvm_t",
        ...(minor >= 31 ? ["container_engine_t"] : []),
      ];
      const { text, contexts } = setters(
        pod,
        ({ seLinuxOptions: options }) =>
          options !== undefined &&
          (!types.includes(options.type ?? "") || (options.user ?? "") !== "" || (options.role ?? "") !== ""),
      );
      if (contexts.length === 0) return undefined;
      const options = contexts.map(({ seLinuxOptions }) => seLinuxOptions ?? {});
      const bad = sorted(options.map(({ type = "" }) => type).filter((type) => !types.includes(type)));
      const what = [
        ...(bad.length === 0 ? [] : [`${plural(bad.length, "type")} ${quoted(bad)}`]),
        ...(options.some(({ user = "" }) => user !== "") ? ["user may not be set"] : []),
        ...(options.some(({ role = "" }) => role !== "") ? ["role may not be set"] : []),
      ];
      return {
        reason: "seLinuxOptions",
        detail: `${text} set forbidden securityContext.seLinuxOptions: ${what.join("; ")}`,
      };
    },
  },
  {
    id: "seccompProfile_baseline",
    check: (pod) => {
      const { text, contexts } = setters(
        pod,
        ({ seccompProfile: profile }) => profile !== undefined && !isSafeProfile(profile.type),
      );
      if (contexts.length === 0) return undefined;
      const types = quoted(sorted(contexts.map(({ seccompProfile }) => seccompProfile?.type ?? "")));
      return {
        reason: "seccompProfile",
        detail: `${text} must not set securityContext.seccompProfile.type to ${types}`,
      };
    },
  },
  {
    id: "sysctls",
    check: ({ spec }, minor) => {
      const isSafe = (name: string): boolean => Object.hasOwn(safeSysctls, name) && (safeSysctls[name] ?? 0) <= minor;
      const bad = (spec.securityContext?.sysctls ?? []).map(({ name }) => name).filter((name) => !isSafe(name));
      return bad.length === 0 ? undefined : { reason: "forbidden sysctls", detail: bad.join(", ") };
    },
  },
  {
    id: "windowsHostProcess",
    check: (pod) => {
      const { text, contexts } = setters(pod, ({ windowsOptions }) => windowsOptions?.hostProcess === true);
      return contexts.length === 0
        ? undefined
        : { reason: "hostProcess", detail: `${text} must not set securityContext.windowsOptions.hostProcess=true` };
    },
  },
];

/** Both levels forbid it; "restricted" does so even in a user namespace. */
export const unmaskedProc: Control = {
  id: "procMount_restricted",
  since: 35,
  replaces: ["procMount"],
  check: (pod) => {
    const mountOf = ({ securityContext }: Container): string => securityContext?.procMount ?? "Default";
    const bad = containersOf(pod).filter((container) => mountOf(container) !== "Default");
    if (bad.length === 0) return undefined;
    const types = quoted(sorted(bad.map(mountOf)));
    return { reason: "procMount", detail: `${nameContainers(bad)} must not set securityContext.procMount to ${types}` };
  },
};
