// Security contexts, as the container's process sees them.
import { mkdirSync, writeFileSync } from "node:fs";
import type { SecurityContext } from "@keelson/api";
import { pulled, sh, shell } from "../../manifests.ts";
import { podState, statusOf } from "../../pod-state.ts";
import type { Context, Scenario } from "../../scenario.ts";
import {
  createPod,
  execProbe,
  Journal,
  logLines,
  prints,
  scenario,
  type Setup,
  sidecar,
  waiting,
  waits,
} from "./steps.ts";

const ids = "id -u; id -g; id -G";
const status = (name: string): string => `grep ^${name}: /proc/self/status`;
const own = (securityContext: SecurityContext, tag?: string) => ({
  securityContext,
  ...(tag !== undefined && { image: pulled("public", `app:${tag}`) }),
});
const configError = "CreateContainerConfigError";
const masks =
  "awk '{print $2}' /proc/mounts | grep -E '^/proc/(sys|keys|timer_list|acpi|irq|interrupts)$|^/sys/firmware$' | sort";

/** Observes the status of a pod that the kubelet does not admit. */
function rejected(name: string, setup: Setup): Scenario {
  return scenario(name, setup, async (t) => {
    await createPod(t, undefined, { ...setup, spec: { nodeName: "node-1", ...setup.spec } });
    const { phase, reason = "", message, containerStatuses } = (await t.finished("p")).status ?? {};
    t.observe("status", { phase, reason, message: withoutAmounts(message), containerStatuses });
    const event = await t.event("p", reason);
    t.observe("Event", [event.type, withoutAmounts(event.message)]);
  });
}

/** They depend on the machine and on the other pods. */
function withoutAmounts(message = ""): string {
  return message.replace(/used: \d+, capacity: \d+/, "…");
}

async function installSeccompProfile(t: Context): Promise<string> {
  const profile = {
    defaultAction: "SCMP_ACT_ALLOW",
    syscalls: [{ names: ["mkdir", "mkdirat"], action: "SCMP_ACT_ERRNO" }],
  };
  mkdirSync(`/mnt/${t.namespace}`);
  writeFileSync(`/mnt/${t.namespace}/profile.json`, JSON.stringify(profile));
  await t.onNode("node-1", "mkdir -p /var/lib/kubelet/seccomp && cp -r /mnt/$NS /var/lib/kubelet/seccomp/");
  return `${t.namespace}/profile.json`;
}

export const scenarios: readonly Scenario[] = [
  prints(
    "the default user, capabilities and confinement",
    `${ids}; ${["CapEff", "CapBnd", "NoNewPrivs", "Seccomp"].map(status).join("; ")}; umask`,
  ),
  prints("the pod's user and groups", ids, {
    fields: [
      "PodSpec.securityContext.runAsUser",
      "PodSecurityContext.runAsGroup",
      "PodSecurityContext.supplementalGroups",
    ],
    spec: { securityContext: { runAsUser: 1234, runAsGroup: 2345, supplementalGroups: [7, 8], fsGroup: 9 } },
  }),
  prints("a container's user and group override the pod's", ids, {
    fields: ["Container.securityContext.runAsUser", "SecurityContext.runAsGroup"],
    spec: { securityContext: { runAsUser: 1234, runAsGroup: 2345 } },
    container: own({ runAsUser: 0, runAsGroup: 5 }),
  }),
  prints("the largest user ID", ids, { container: own({ runAsUser: 2_147_483_647 }), slow: true }),
  prints("runAsUser takes the groups that the image gives that user", ids, {
    container: own({ runAsUser: 1000 }, "1"),
  }),
  prints("runAsGroup alone keeps root", ids, { container: own({ runAsGroup: 7 }) }),
  prints("runAsGroup alone keeps the image's numeric user", ids, { container: own({ runAsGroup: 0 }, "user-number") }),
  prints("runAsGroup alone keeps the image's named user", ids, { container: own({ runAsGroup: 7 }, "user-name") }),
  prints("the image's user and group", ids, { container: own({}, "user-and-group") }),
  prints("the image's user with the pod's supplemental groups", ids, {
    container: own({}, "user-number"),
    spec: { securityContext: { supplementalGroups: [7] } },
  }),
  prints("runAsNonRoot accepts an image with a numeric user", ids, {
    container: own({ runAsNonRoot: true }, "user-number"),
  }),
  waits("runAsNonRoot rejects an image that runs as root", configError, {
    fields: ["PodSecurityContext.runAsNonRoot"],
    spec: { securityContext: { runAsNonRoot: true } },
  }),
  waits("runAsNonRoot rejects an image with a named user", configError, {
    fields: ["SecurityContext.runAsNonRoot"],
    container: own({ runAsNonRoot: true }, "user-name"),
  }),
  waits("runAsNonRoot rejects runAsUser 0", configError, {
    spec: { securityContext: { runAsNonRoot: true, runAsUser: 1000 } },
    container: own({ runAsUser: 0 }),
  }),
  prints("a container may opt out of the pod's runAsNonRoot", ids, {
    spec: { securityContext: { runAsNonRoot: true } },
    container: own({ runAsNonRoot: false }),
  }),
  scenario("runAsNonRoot holds for init containers", {}, async (t) => {
    await t.pod("p", { securityContext: { runAsNonRoot: true }, initContainers: [shell("init", "true")] });
    t.observe("state", podState(await waiting(t, configError, "init")));
  }),
  scenario("runAsNonRoot holds when the image is changed to one that runs as root", { slow: true }, async (t) => {
    await createPod(t, undefined, { container: own({ runAsNonRoot: true }, "user-number") });
    await t.ready("p");
    await t.patch("Pod", "p", { spec: { containers: [{ name: "main", image: pulled("public", "app:1") }] } });
    t.observe("state", podState(await waiting(t, configError)));
  }),
  scenario("init containers, sidecars, hooks, probes and exec run as the pod's user", {}, async (t) => {
    const journal = new Journal(t);
    const log = (who: string): string => `echo ${who} $(id -u) $(id -G) >> /j/log`;
    await journal.pod({
      securityContext: { runAsUser: 1234, runAsGroup: 5, supplementalGroups: [6] },
      initContainers: [
        shell("init", log("init")),
        shell("side", undefined, { ...sidecar, startupProbe: execProbe(log("probe")) }),
      ],
      containers: [shell("main", undefined, { lifecycle: { postStart: { exec: sh(log("hook")) } } })],
    });
    await t.ready("p");
    await t.sh("p", log("exec"));
    t.observe("journal", journal.lines());
  }),
  prints("capabilities are added and dropped", status("CapEff"), {
    fields: ["SecurityContext.capabilities.add", "Capabilities.drop"],
    container: own({ capabilities: { add: ["NET_ADMIN"], drop: ["CHOWN", "net_raw"] } }),
  }),
  prints("all capabilities are dropped but one", `${status("CapEff")}; ${status("CapBnd")}`, {
    container: own({ capabilities: { add: ["NET_BIND_SERVICE"], drop: ["ALL"] } }),
  }),
  prints("a non-root user does not get added capabilities", `${status("CapEff")}; ${status("CapAmb")}`, {
    container: own({ runAsUser: 1000, capabilities: { add: ["NET_ADMIN"] } }),
  }),
  prints("allowPrivilegeEscalation false sets no_new_privs", status("NoNewPrivs"), {
    fields: ["SecurityContext.allowPrivilegeEscalation"],
    container: own({ allowPrivilegeEscalation: false }),
  }),
  prints(
    "a read-only root file system leaves volumes writable",
    "touch /x; touch /v/x && echo volume; echo >> /etc/hosts && echo hosts; echo > /dev/termination-log && echo message",
    {
      fields: ["SecurityContext.readOnlyRootFilesystem"],
      spec: { volumes: [{ name: "v", emptyDir: {} }] },
      container: { ...own({ readOnlyRootFilesystem: true }), volumeMounts: [{ name: "v", mountPath: "/v" }] },
    },
  ),
  prints("paths of /proc and /sys are masked by default", masks, {
    fields: ["SecurityContext.procMount"],
    container: own({ procMount: "Default" }),
  }),
  prints("a privileged container has no masks and may mount", `${masks}; mount -t tmpfs t /tmp && echo mounted`, {
    fields: ["SecurityContext.privileged"],
    container: own({ privileged: true }),
  }),
  prints("a privileged init container does not make the others privileged", "mount -t tmpfs t /tmp", {
    spec: { initContainers: [shell("init", "mount -t tmpfs t /tmp", own({ privileged: true }))] },
  }),
  prints("the pod's RuntimeDefault seccomp profile", `${status("Seccomp")}; unshare -U true`, {
    fields: ["PodSecurityContext.seccompProfile.type"],
    spec: { securityContext: { seccompProfile: { type: "RuntimeDefault" } } },
  }),
  prints("a container's Unconfined overrides the pod's seccomp profile", status("Seccomp"), {
    fields: ["SecurityContext.seccompProfile"],
    spec: { securityContext: { seccompProfile: { type: "RuntimeDefault" } } },
    container: own({ seccompProfile: { type: "Unconfined" } }),
  }),
  scenario(
    "a Localhost seccomp profile denies a system call",
    { fields: ["SeccompProfile.localhostProfile"] },
    async (t) => {
      const localhostProfile = await installSeccompProfile(t);
      await createPod(t, "mkdir /tmp/x 2>&1", {
        spec: { nodeName: "node-1", restartPolicy: "Never" },
        container: own({ seccompProfile: { type: "Localhost", localhostProfile } }),
      });
      await t.finished("p");
      t.observe("output", await logLines(t));
    },
  ),
  waits("a missing Localhost seccomp profile of a container", "CreateContainerError", {
    container: own({ seccompProfile: { type: "Localhost", localhostProfile: "absent.json" } }),
  }),
  scenario("a missing Localhost seccomp profile of the pod", {}, async (t) => {
    await t.pod("p", { securityContext: { seccompProfile: { type: "Localhost", localhostProfile: "absent.json" } } });
    t.observe("state", podState(await waiting(t, "CreateContainerError")));
  }),
  // The scenarios for AppArmor and SELinux are recorded on a kernel that has neither.
  rejected("a pod with an AppArmor profile is rejected on a node without AppArmor", {
    fields: ["PodSecurityContext.appArmorProfile.type"],
    spec: { securityContext: { appArmorProfile: { type: "RuntimeDefault" } } },
  }),
  rejected("a container with a Localhost AppArmor profile is rejected on a node without AppArmor", {
    fields: ["SecurityContext.appArmorProfile.localhostProfile"],
    container: own({ appArmorProfile: { type: "Localhost", localhostProfile: "strict" } }),
  }),
  rejected("the AppArmor annotation is enforced like the field", {
    metadata: { annotations: { "container.apparmor.security.beta.kubernetes.io/main": "localhost/strict" } },
  }),
  prints("an Unconfined AppArmor profile runs on a node without AppArmor", "echo ran", {
    container: own({ appArmorProfile: { type: "Unconfined" } }),
  }),
  scenario(
    "SELinux options reach the runtime, the container's before the pod's",
    {
      fields: [
        "PodSecurityContext.seLinuxOptions.level",
        "SecurityContext.seLinuxOptions.user",
        "SELinuxOptions.role",
        "SELinuxOptions.type",
      ],
    },
    async (t) => {
      const seLinuxOptions = { user: "system_u", role: "system_r", type: "spc_t", level: "s0:c3,c4" };
      await t.pod("p", {
        nodeName: "node-1",
        securityContext: { seLinuxOptions: { level: "s0:c1,c2" } },
        containers: [shell("main", undefined, own({ seLinuxOptions })), shell("other")],
      });
      const pod = await t.ready("p");
      for (const name of ["main", "other"]) {
        const { out } = await t.onNode(
          "node-1",
          `ctr -n k8s.io containers info ${statusOf(pod, name)?.containerID?.split("//")[1]}`,
        );
        const { Extensions } = JSON.parse(out) as { Extensions: Record<string, { value: string }> };
        const metadata = atob(Extensions["io.cri-containerd.container.metadata"]?.value ?? "");
        t.observe(name, /"selinux_options":(\{.*?\})/.exec(metadata)?.[1]);
      }
    },
  ),
  prints("windowsOptions have no effect on Linux", ids, {
    spec: { securityContext: { windowsOptions: { runAsUserName: "ContainerUser" } } },
  }),
  rejected("a Windows pod is rejected on a Linux node", {
    fields: ["PodSpec.os.name"],
    spec: { os: { name: "windows" } },
  }),
  prints(
    "safe sysctls are set, with dots or slashes",
    "cat /proc/sys/net/ipv4/ip_local_port_range /proc/sys/kernel/shm_rmid_forced /proc/sys/net/ipv4/tcp_keepalive_time",
    {
      fields: ["PodSecurityContext.sysctls.name", "Sysctl.value"],
      spec: {
        securityContext: {
          sysctls: [
            { name: "net.ipv4.ip_local_port_range", value: "2000 3000" },
            { name: "kernel/shm_rmid_forced", value: "1" },
            { name: "net.ipv4.tcp_keepalive_time", value: "77" },
          ],
        },
      },
    },
  ),
  rejected("an unsafe sysctl is rejected", {
    spec: { securityContext: { sysctls: [{ name: "kernel.msgmax", value: "65536" }] } },
  }),
  scenario("a sysctl with an invalid value keeps the sandbox from starting", { slow: true }, async (t) => {
    await t.pod("p", { securityContext: { sysctls: [{ name: "net.ipv4.tcp_syncookies", value: "many" }] } });
    t.observe("Event", (await t.event("p", "FailedCreatePodSandBox")).message.includes("tcp_syncookies"));
    t.observe("state", podState(await waiting(t, "ContainerCreating")));
  }),
  scenario(
    "supplementalGroupsPolicy Strict does not run where the runtime lacks it",
    { fields: ["PodSecurityContext.supplementalGroupsPolicy"] },
    async (t) => {
      await t.pod("p", { nodeName: "node-1", securityContext: { supplementalGroupsPolicy: "Strict" } });
      const pod = await t.until(
        "Pod",
        "p",
        (one) => one.status?.phase === "Failed" || statusOf(one)?.state?.waiting?.reason === configError,
      );
      t.observe("status", [pod.status?.phase, pod.status?.reason, pod.status?.message]);
    },
  ),
  rejected("a pod that requests more CPU than the node has is rejected", {
    container: { resources: { requests: { cpu: "4000" } } },
  }),
  rejected("a pod whose node selector does not match its node is rejected", {
    spec: { nodeSelector: { absent: "label" } },
  }),
  rejected("a pod that requests a resource that the node lacks is rejected", {
    container: { resources: { limits: { "hugepages-1Gi": "1000Gi", memory: "10Mi" } } },
  }),
];
