// Directories as volumes (emptyDir, hostPath, claims, images), and how volumes are mounted.
import { chmodSync, chownSync, mkdirSync, writeFileSync } from "node:fs";
import { idle, pulled, shell } from "../../manifests.ts";
import { statusOf } from "../../pod-state.ts";
import type { Context, Scenario } from "../../scenario.ts";
import {
  configMap,
  createPod,
  deleted,
  Journal,
  logLines,
  prints,
  reports,
  running,
  scenario,
  type Setup,
  waits,
  withVolume,
} from "./steps.ts";

const emptyDir = { emptyDir: {} };
const facts = "stat -c '%a %u:%g' /v";
const size = "df -k /v | awk 'NR == 2 {print $2}'";
const inVolume = (script: string) => ({
  initContainers: [shell("init", script, { volumeMounts: [{ name: "v", mountPath: "/v" }] })],
});
const configError = "CreateContainerConfigError";

/** Binds the claim `data` to a local volume in a new directory, whose path it returns. */
export async function localClaim(t: Context): Promise<string> {
  const path = `/mnt/${t.namespace}-volume`;
  mkdirSync(path);
  const both = { accessModes: ["ReadWriteOnce"], storageClassName: "" };
  const onNode = { matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In", values: ["node-1"] }] };
  const claimRef = { namespace: t.namespace, name: "data" };
  const volume = {
    ...both,
    capacity: { storage: "1Mi" },
    local: { path },
    claimRef,
    nodeAffinity: { required: { nodeSelectorTerms: [onNode] } },
  };
  await t.create({ kind: "PersistentVolume", metadata: { name: t.namespace }, spec: volume });
  await t.create({
    kind: "PersistentVolumeClaim",
    metadata: { name: "data" },
    spec: { ...both, volumeName: t.namespace, resources: { requests: { storage: "1Mi" } } },
  });
  await t.until("PersistentVolumeClaim", "data", ({ status }) => status?.phase === "Bound");
  return path;
}

export const claim = { persistentVolumeClaim: { claimName: "data" } };

async function observeOutput(t: Context, script: string, setup: Setup): Promise<void> {
  await createPod(t, `exec 2>&1; ${script}`, { ...setup, spec: { ...setup.spec, restartPolicy: "Never" } });
  await t.finished("p");
  t.observe("output", await logLines(t, { container: "main" }));
}

export const scenarios: readonly Scenario[] = [
  prints(
    "an emptyDir passes files from an init container",
    `${facts}; cat /v/file`,
    withVolume(emptyDir, { fields: ["Volume.emptyDir"], spec: inVolume("echo passed > /v/file") }),
  ),
  prints(
    "an emptyDir with fsGroup",
    `${facts}; touch /v/f; stat -c '%a %u:%g' /v/f`,
    withVolume(emptyDir, { spec: { securityContext: { runAsUser: 1000, fsGroup: 2000 } } }),
  ),
  prints(
    "an emptyDir in memory is as large as its sizeLimit",
    `${facts}; stat -f -c %T /v; ${size}; dd if=/dev/zero of=/v/f bs=1M count=3 2>&1 | head -n 1`,
    withVolume(
      { emptyDir: { medium: "Memory", sizeLimit: "2Mi" } },
      { fields: ["EmptyDirVolumeSource.medium", "EmptyDirVolumeSource.sizeLimit"] },
    ),
  ),
  prints(
    "an emptyDir in memory is as large as the pod's memory limit",
    size,
    withVolume({ emptyDir: { medium: "Memory" } }, { container: { resources: { limits: { memory: "64Mi" } } } }),
  ),
  scenario(
    "an emptyDir keeps its files and modes across a container restart, the root file system does not",
    {},
    async (t) => {
      const first = "touch /tmp/layer /v/ran; chmod 700 /v; exit 1";
      await createPod(t, `[ -e /v/ran ] || { ${first}; }; ${idle}`, withVolume(emptyDir));
      await running(t, "main", 1);
      t.observe("files", await t.sh("p", `ls /v /tmp; ${facts}`));
    },
  ),
  scenario("a deleted pod's directory is removed from the node", { slow: true }, async (t) => {
    await createPod(
      t,
      undefined,
      withVolume({ emptyDir: { medium: "Memory" } }, { spec: { nodeName: "node-1" } }, { subPath: "a" }),
    );
    const uid = (await t.ready("p")).metadata?.uid;
    const left = async () =>
      (await t.onNode("node-1", `ls -d /var/lib/kubelet/pods/${uid}; grep -o -m1 ${uid} /proc/mounts`)).out;
    t.observe("running", await left());
    await deleted(t);
    t.observe("removed", await t.eventually("the removal", async () => (await left()) === ""));
  }),
  prints(
    "a read-only mount",
    "touch /v/x",
    withVolume(emptyDir, { fields: ["VolumeMount.readOnly"] }, { readOnly: true }),
  ),
  prints(
    "a subPath is created with the volume's mode and group",
    `${facts}; ls /v`,
    withVolume(
      emptyDir,
      { fields: ["VolumeMount.subPath"], spec: { securityContext: { fsGroup: 2000 } } },
      { subPath: "a/b" },
    ),
  ),
  prints(
    "a subPath follows a link within the volume",
    "cat /v/file",
    withVolume(
      emptyDir,
      { spec: inVolume("mkdir /v/real; echo inside > /v/real/file; ln -s real /v/link") },
      { subPath: "link" },
    ),
  ),
  waits(
    "a subPath does not follow a link out of the volume",
    configError,
    withVolume(emptyDir, { spec: inVolume("ln -s /mnt /v/link") }, { subPath: "link" }),
  ),
  prints(
    "subPathExpr expands variables",
    "cat /v/file",
    withVolume(
      emptyDir,
      {
        fields: ["VolumeMount.subPathExpr"],
        spec: inVolume("mkdir -p /v/logs/p; echo mine > /v/logs/p/file"),
        container: { env: [{ name: "NAME", valueFrom: { fieldRef: { fieldPath: "metadata.name" } } }] },
      },
      { subPathExpr: "logs/$(NAME)" },
    ),
  ),
  waits("subPathExpr with undefined variables", configError, withVolume(emptyDir, {}, { subPathExpr: "$(B)/$(A)" })),
  waits(
    "subPathExpr with an empty variable",
    configError,
    withVolume(emptyDir, { container: { env: [{ name: "A", value: "" }] } }, { subPathExpr: "$(A)" }),
  ),
  waits(
    "subPathExpr that expands to a parent directory",
    configError,
    withVolume(emptyDir, { container: { env: [{ name: "A", value: "../x" }] } }, { subPathExpr: "$(A)" }),
  ),
  prints(
    "a subPath that names a missing key of a ConfigMap",
    "stat -c %F /v",
    withVolume({ configMap: { name: "map" } }, { objects: [configMap("map", { a: "1" })] }, { subPath: "absent" }),
  ),
  prints("volumes mount inside each other in any order", "cat /v/inner/a; touch /v/x && echo writable", {
    objects: [configMap("map", { a: "inner\n" })],
    spec: {
      volumes: [
        { name: "inner", configMap: { name: "map" } },
        { name: "outer", ...emptyDir },
      ],
    },
    container: {
      volumeMounts: [
        { name: "inner", mountPath: "/v/inner" },
        { name: "outer", mountPath: "v" },
      ],
    },
  }),
  scenario("the status lists a container's mounts", { fields: ["VolumeMount.recursiveReadOnly"] }, async (t) => {
    const volumeMounts = [
      { name: "v", mountPath: "/a" },
      { name: "v", mountPath: "/b", readOnly: true, recursiveReadOnly: "IfPossible" },
    ];
    await createPod(t, undefined, {
      spec: { automountServiceAccountToken: false, volumes: [{ name: "v", ...emptyDir }] },
      container: { volumeMounts },
    });
    t.observe("mounts", statusOf(await t.ready("p"))?.volumeMounts);
  }),
  waits(
    "recursiveReadOnly Enabled does not run where the runtime lacks it",
    configError,
    withVolume(emptyDir, {}, { readOnly: true, recursiveReadOnly: "Enabled" }),
  ),
  prints(
    "a hostPath of type DirectoryOrCreate ignores fsGroup",
    facts,
    withVolume(
      { hostPath: { path: "/mnt/created/directory", type: "DirectoryOrCreate" } },
      { fields: ["Volume.hostPath.path", "HostPathVolumeSource.type"], spec: { securityContext: { fsGroup: 2000 } } },
    ),
  ),
  prints(
    "a hostPath of type FileOrCreate",
    "stat -c '%F %a' /v",
    withVolume({ hostPath: { path: "/mnt/created-file", type: "FileOrCreate" } }),
  ),
  prints(
    "a hostPath of type CharDevice",
    "stat -c %F /v",
    withVolume({ hostPath: { path: "/dev/null", type: "CharDevice" } }, { slow: true }),
  ),
  reports(
    "a hostPath of type Directory that is missing",
    "FailedMount",
    withVolume({ hostPath: { path: "/mnt/absent", type: "Directory" } }),
  ),
  reports(
    "a hostPath of type File that is a directory",
    "FailedMount",
    withVolume({ hostPath: { path: "/mnt", type: "File" } }),
  ),
  reports(
    "a hostPath of type FileOrCreate in a missing directory",
    "FailedMount",
    withVolume({ hostPath: { path: "/mnt/absent/file", type: "FileOrCreate" } }),
  ),
  scenario(
    "mounts of the node reach only containers with HostToContainer",
    { fields: ["VolumeMount.mountPropagation"] },
    async (t) => {
      const { directory } = new Journal(t);
      const volumeMounts = [
        { name: "v", mountPath: "/private" },
        { name: "v", mountPath: "/follows", mountPropagation: "HostToContainer" },
      ];
      await createPod(t, undefined, {
        spec: { nodeName: "node-1", volumes: [{ name: "v", hostPath: { path: directory } }] },
        container: { volumeMounts },
      });
      await t.ready("p");
      await t.onNode("node-1", `cd ${directory} && mkdir m && mount -t tmpfs m m && touch m/file`);
      t.atEnd(() => t.onNode("node-1", `umount ${directory}/m`));
      t.observe("files", await t.sh("p", "find /private /follows -type f"));
    },
  ),
  scenario("a Bidirectional mount reaches the node", { slow: true }, async (t) => {
    const { directory } = new Journal(t);
    const setup = { spec: { nodeName: "node-1" }, container: { securityContext: { privileged: true } } };
    await createPod(
      t,
      undefined,
      withVolume({ hostPath: { path: directory } }, setup, { mountPropagation: "Bidirectional" }),
    );
    await t.ready("p");
    await t.sh("p", "mkdir /v/m && mount -t tmpfs m /v/m && touch /v/m/file");
    t.observe("on the node", (await t.onNode("node-1", `ls ${directory}/m; umount ${directory}/m`)).out);
  }),
  scenario(
    "a read-only claim ignores fsGroup",
    { fields: ["Volume.persistentVolumeClaim.claimName", "PersistentVolumeClaimVolumeSource.readOnly"] },
    async (t) => {
      await localClaim(t);
      await observeOutput(
        t,
        `${facts}; touch /v/x`,
        withVolume(
          { persistentVolumeClaim: { claimName: "data", readOnly: true } },
          { spec: { securityContext: { fsGroup: 2000 } } },
        ),
      );
    },
  ),
  ...["Always", "OnRootMismatch"].map((fsGroupChangePolicy) =>
    scenario(
      `fsGroupChangePolicy ${fsGroupChangePolicy} on a volume whose root is right`,
      { fields: ["PodSecurityContext.fsGroupChangePolicy"] },
      async (t) => {
        const path = await localClaim(t);
        writeFileSync(`${path}/file`, "", { mode: 0o600 });
        chownSync(path, 0, 2000);
        chmodSync(path, 0o2770);
        await observeOutput(
          t,
          "stat -c '%a %g' /v /v/file",
          withVolume(claim, { spec: { securityContext: { fsGroup: 2000, fsGroupChangePolicy } } }),
        );
      },
    ),
  ),
  scenario("fsGroup is not applied again when a container restarts", { slow: true }, async (t) => {
    await localClaim(t);
    const script = `[ -e /v/key ] || { touch /v/key; chmod 600 /v/key; exit 1; }; ${idle}`;
    await createPod(t, script, withVolume(claim, { spec: { securityContext: { fsGroup: 2000 } } }));
    await running(t, "main", 1);
    t.observe("mode", await t.sh("p", "stat -c '%a %g' /v/key"));
  }),
  scenario("fsGroup does not follow links out of a volume", { slow: true }, async (t) => {
    const path = await localClaim(t);
    const journal = new Journal(t);
    journal.set("outside");
    await t.onHost(`ln -s ${journal.directory}/outside ${path}/link`);
    await observeOutput(t, facts, withVolume(claim, { spec: { securityContext: { fsGroup: 2000 } } }));
    t.observe("outside", (await t.onHost(`stat -c '%a %g' ${journal.directory}/outside`)).out);
  }),
  scenario(
    "an image volume where the runtime cannot mount one",
    { fields: ["Volume.image.reference", "ImageVolumeSource.pullPolicy"] },
    async (t) => {
      await createPod(
        t,
        undefined,
        withVolume({ image: { reference: pulled("public", "volume:1"), pullPolicy: "Always" } }),
      );
      const pod = await t.until(
        "Pod",
        "p",
        (one) => statusOf(one)?.state?.running ?? statusOf(one)?.state?.waiting?.message,
      );
      t.observe("reason", statusOf(pod)?.state?.waiting?.reason);
      t.observe("message", statusOf(pod)?.state?.waiting?.message);
    },
  ),
];
