// Converts a pod spec into CRI sandbox and container configs. Their labels and annotations let a restarted kubelet
// adopt them.
import type { Init } from "@keelson/base";
import type { AppArmorProfile, Container, Pod, SELinuxOptions } from "@keelson/api";
import { criv1 } from "@keelson/wire/external";
import { graceSeconds, mainContainers, initContainers, runsToCompletion, specHash } from "../pod-spec.ts";
import { formatCpuList } from "../resources/cpu-sets.ts";
import { linuxResources, type ContainerCgroupOptions } from "../resources/linux-resources.ts";
import { resourcesText } from "../resources/resize.ts";
import { cgroupParent, type Cgroups } from "./cgroup-parent.ts";
import { noDns, podDns, type DnsSettings, type PodDnsInput } from "./pod-dns.ts";
import { kernelHostname } from "./pod-hostname.ts";
import { appArmorProfile, seccompProfile } from "./security-profiles.ts";
import { dottedSysctl } from "./sysctls.ts";
import { userNamespaceOptions, type IdRange } from "./user-namespace.ts";
import { expandReferences } from "./environment.ts";
import {
  containerHashAnnotation,
  containerLogPath,
  containerNameLabel,
  gracePeriodAnnotation,
  podLogDirectory,
  podNameLabel,
  podNamespaceLabel,
  podUidLabel,
  resourcesAnnotation,
  restartCountAnnotation,
  runsToEndAnnotation,
  terminationMessagePathAnnotation,
  terminationMessagePolicyAnnotation,
} from "./names.ts";

export type SandboxConfigInput = {
  readonly pod: Pod;
  readonly attempt: number;
  /** Empty: no log files. */
  readonly logRoot: string;
  /** If undefined, the runtime chooses the cgroup parent. */
  readonly cgroups?: Cgroups;
  /** The cluster DNS settings. */
  readonly dns: Omit<PodDnsInput, "node">;
  /** The node's DNS settings. If undefined, pods that inherit them get the runtime's default. */
  readonly nodeDns?: DnsSettings;
  /** The host IDs of the pod's user namespace, if it has one. */
  readonly hostIds?: IdRange | undefined;
};

export function sandboxConfig({
  pod,
  attempt,
  logRoot,
  cgroups,
  dns,
  nodeDns = noDns,
  hostIds,
}: SandboxConfigInput): Init<criv1.PodSandboxConfig> {
  const name = pod.metadata?.name ?? "";
  const namespace = pod.metadata?.namespace ?? "";
  const uid = pod.metadata?.uid ?? "";
  const onHost = pod.spec?.hostNetwork === true;
  return {
    metadata: { name, namespace, uid, attempt },
    hostname: onHost ? "" : kernelHostname(pod, dns.domain),
    logDirectory: logRoot === "" ? "" : podLogDirectory(logRoot, { namespace, name, uid }),
    dnsConfig: podDns(pod, { ...dns, node: nodeDns }),
    portMappings: onHost ? [] : portMappings(pod),
    labels: { ...pod.metadata?.labels, [podNameLabel]: name, [podNamespaceLabel]: namespace, [podUidLabel]: uid },
    annotations: { ...pod.metadata?.annotations },
    linux: {
      cgroupParent: cgroups === undefined ? "" : cgroupParent(pod, cgroups),
      securityContext: {
        namespaceOptions: namespaceOptions(pod, hostIds),
        privileged: [...mainContainers(pod), ...initContainers(pod)].some(
          (container) => container.securityContext?.privileged === true,
        ),
        seccomp: { profileType: criv1.ProfileType.RuntimeDefault, localhostRef: "" },
        ...seLinuxOf(pod.spec?.securityContext?.seLinuxOptions),
      },
      sysctls: Object.fromEntries(
        (pod.spec?.securityContext?.sysctls ?? []).map((sysctl) => [dottedSysctl(sysctl.name), sysctl.value]),
      ),
    },
  };
}

function namespaceOptions(pod: Pod, hostIds: IdRange | undefined): Init<criv1.NamespaceOption> {
  const mode = (host: boolean | undefined): number =>
    host === true ? criv1.NamespaceMode.NODE : criv1.NamespaceMode.POD;
  const shared = pod.spec?.shareProcessNamespace === true;
  return {
    ...userNamespaceOptions(hostIds),
    network: mode(pod.spec?.hostNetwork),
    ipc: mode(pod.spec?.hostIPC),
    pid:
      pod.spec?.hostPID === true
        ? criv1.NamespaceMode.NODE
        : shared
          ? criv1.NamespaceMode.POD
          : criv1.NamespaceMode.CONTAINER,
  };
}

function portMappings(pod: Pod): Init<criv1.PortMapping>[] {
  return mainContainers(pod).flatMap((container) =>
    (container.ports ?? [])
      .filter((port) => (port.hostPort ?? 0) > 0)
      .map((port) => ({
        protocol:
          port.protocol === "UDP"
            ? criv1.Protocol.UDP
            : port.protocol === "SCTP"
              ? criv1.Protocol.SCTP
              : criv1.Protocol.TCP,
        containerPort: port.containerPort,
        hostPort: port.hostPort ?? 0,
        hostIp: port.hostIP ?? "",
      })),
  );
}

export type ContainerConfigInput = {
  readonly pod: Pod;
  readonly container: Container;
  readonly attempt: number;
  readonly imageRef: string;
  /** The CPUs that it may run on; by default all. */
  readonly cpus?: readonly number[] | undefined;
  readonly variables: ReadonlyMap<string, string>;
  readonly mounts: readonly Init<criv1.Mount>[];
  readonly devices?: readonly Init<criv1.Device>[] | undefined;
  readonly memoryCapacityBytes: number;
  readonly cgroupOptions?: ContainerCgroupOptions | undefined;
  /** A container without a seccomp profile gets RuntimeDefault, and does not run unconfined. */
  readonly hasSeccompDefault?: boolean | undefined;
  /** ID of the container whose PID namespace this one joins. */
  readonly targetId?: string | undefined;
  /** The image's UID, used if the pod sets no runAsUser. Runtimes reject a group without a user. */
  readonly imageUid?: number | undefined;
  /** In place of `imageUid`, if the image gives its user by name. */
  readonly imageUsername?: string | undefined;
  /** The host IDs of the pod's user namespace, if it has one. */
  readonly hostIds?: IdRange | undefined;
};

/** The ID of an image, which CRI-O gives without its algorithm. Unlike a tag, it cannot have moved since the pull. */
const imageIdPattern = /^sha256:|^[\da-f]{64}$/;

export function containerConfig(input: ContainerConfigInput): Init<criv1.ContainerConfig> {
  const { pod, container, attempt, imageRef, variables } = input;
  const expand = (words: readonly string[] | undefined): string[] =>
    (words ?? []).map((word) => expandReferences(word, variables));
  const image = container.image ?? "";
  return {
    metadata: { name: container.name, attempt },
    image: { image: imageIdPattern.test(imageRef) ? imageRef : image, annotations: {}, userSpecifiedImage: image },
    command: expand(container.command),
    args: expand(container.args),
    workingDir: container.workingDir ?? "",
    envs: [...variables].map(([key, value]) => ({ key, value })),
    mounts: input.mounts,
    devices: input.devices ?? [],
    labels: {
      [podNameLabel]: pod.metadata?.name ?? "",
      [podNamespaceLabel]: pod.metadata?.namespace ?? "",
      [podUidLabel]: pod.metadata?.uid ?? "",
      [containerNameLabel]: container.name,
    },
    annotations: {
      [containerHashAnnotation]: specHash(container),
      [restartCountAnnotation]: String(attempt),
      [terminationMessagePathAnnotation]: container.terminationMessagePath ?? "/dev/termination-log",
      [terminationMessagePolicyAnnotation]: container.terminationMessagePolicy ?? "File",
      [gracePeriodAnnotation]: String(graceSeconds(pod)),
      [resourcesAnnotation]: resourcesText(container, pod),
      ...(runsToCompletion(pod, container) ? { [runsToEndAnnotation]: "true" } : {}),
    },
    logPath: containerLogPath(container.name, attempt),
    stdin: container.stdin === true,
    stdinOnce: container.stdinOnce === true,
    tty: container.tty === true,
    linux: {
      resources: {
        ...linuxResources(container, input.memoryCapacityBytes, pod, input.cgroupOptions),
        ...(input.cpus !== undefined && { cpusetCpus: formatCpuList(input.cpus) }),
      },
      securityContext: securityOf(input),
    },
  };
}

/** Upstream's default masked paths. Runtimes do not add any themselves. */
const maskedPaths = [
  "/proc/asound",
  "/proc/acpi",
  "/proc/interrupts",
  "/proc/kcore",
  "/proc/keys",
  "/proc/latency_stats",
  "/proc/timer_list",
  "/proc/timer_stats",
  "/proc/sched_debug",
  "/proc/scsi",
  "/sys/firmware",
  "/sys/devices/virtual/powercap",
] as const;
const readonlyPaths = ["/proc/bus", "/proc/fs", "/proc/irq", "/proc/sys", "/proc/sysrq-trigger"] as const;

function securityOf({
  pod,
  container,
  imageUid,
  imageUsername = "",
  targetId,
  hostIds,
  hasSeccompDefault,
}: ContainerConfigInput): Init<criv1.LinuxContainerSecurityContext> {
  const own = container.securityContext ?? {};
  const shared = pod.spec?.securityContext ?? {};
  const group = own.runAsGroup ?? shared.runAsGroup;
  const user = own.runAsUser ?? shared.runAsUser ?? imageUid;
  const seesAll = own.privileged === true || own.procMount === "Unmasked";
  return {
    privileged: own.privileged === true,
    readonlyRootfs: own.readOnlyRootFilesystem === true,
    noNewPrivs: own.allowPrivilegeEscalation === false,
    capabilities: {
      addCapabilities: own.capabilities?.add ?? [],
      dropCapabilities: own.capabilities?.drop ?? [],
      addAmbientCapabilities: [],
    },
    namespaceOptions: {
      ...namespaceOptions(pod, hostIds),
      ...(targetId === undefined ? {} : { pid: criv1.NamespaceMode.TARGET, targetId }),
    },
    ...(user === undefined ? {} : { runAsUser: { value: BigInt(user) } }),
    ...(user === undefined && imageUsername !== "" ? { runAsUsername: imageUsername } : {}),
    ...(group === undefined ? {} : { runAsGroup: { value: BigInt(group) } }),
    supplementalGroups: [
      ...(shared.fsGroup === undefined ? [] : [shared.fsGroup]),
      ...(shared.supplementalGroups ?? []),
    ],
    ...(shared.supplementalGroupsPolicy === "Strict"
      ? { supplementalGroupsPolicy: criv1.SupplementalGroupsPolicy.Strict }
      : {}),
    seccomp: seccompOf(
      seccompProfile(pod, container) ?? (hasSeccompDefault === true ? { type: "RuntimeDefault" } : undefined),
    ),
    ...appArmorOf(appArmorProfile(pod, container)),
    ...seLinuxOf(own.seLinuxOptions ?? shared.seLinuxOptions),
    maskedPaths: seesAll ? [] : [...maskedPaths],
    readonlyPaths: seesAll ? [] : [...readonlyPaths],
  };
}

/** Upstream's directory for Localhost seccomp profiles. */
const seccompRoot = "/var/lib/kubelet/seccomp";

function seccompOf(
  profile: { readonly type: string; readonly localhostProfile?: string | undefined } | undefined,
): Init<criv1.SecurityProfile> {
  const { RuntimeDefault, Localhost, Unconfined } = criv1.ProfileType;
  if (profile?.type === "Localhost")
    return { profileType: Localhost, localhostRef: `${seccompRoot}/${profile.localhostProfile ?? ""}` };
  return {
    profileType: (profile?.type ?? "Unconfined") === "Unconfined" ? Unconfined : RuntimeDefault,
    localhostRef: "",
  };
}

/** Sets both fields, since older runtimes read only the string. A node without AppArmor rejects the container. */
function appArmorOf(
  profile: AppArmorProfile | undefined,
): Pick<Init<criv1.LinuxContainerSecurityContext>, "apparmor" | "apparmorProfile"> {
  if (profile === undefined) return {};
  const { type, localhostProfile = "" } = profile;
  const { RuntimeDefault, Localhost, Unconfined } = criv1.ProfileType;
  if (type === "Localhost")
    return {
      apparmor: { profileType: Localhost, localhostRef: localhostProfile },
      apparmorProfile: `localhost/${localhostProfile}`,
    };
  return type !== "Unconfined"
    ? { apparmor: { profileType: RuntimeDefault, localhostRef: "" }, apparmorProfile: "runtime/default" }
    : { apparmor: { profileType: Unconfined, localhostRef: "" }, apparmorProfile: "unconfined" };
}

function seLinuxOf(
  options: SELinuxOptions | undefined,
): Pick<Init<criv1.LinuxContainerSecurityContext>, "selinuxOptions"> {
  if (options === undefined) return {};
  const { level = "", role = "", type = "", user = "" } = options;
  return { selinuxOptions: { level, role, type, user } };
}
