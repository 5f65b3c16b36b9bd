// Volumes that hold API objects: ConfigMaps, Secrets, the downward API and tokens.
import { shell } from "../../manifests.ts";
import { podState } from "../../pod-state.ts";
import type { Context, Scenario } from "../../scenario.ts";
import {
  configMap,
  createPod,
  Journal,
  observeEvent,
  prints,
  reports,
  running,
  scenario,
  secret,
  type Setup,
  sidecar,
  untilSet,
  waiting,
  listing,
  withVolume,
} from "./steps.ts";

const objects = [configMap("map", { a: "1", b: "2" }), secret("secret", { c: "3", d: "4" })];
const map = { configMap: { name: "map" } };
const layout =
  "ls -A /v | sed 's/^\\.\\.2.*/..DATE/'; readlink /v/a; stat -c '%a %u:%g' /v; stat -L -c '%a %u:%g' /v/..data; touch /v/x";
const claims = "cut -d. -f2 $F | tr _- /+ | sed 's/$/==/' | base64 -d 2>/dev/null";
const accountFolder = "/var/run/secrets/kubernetes.io/serviceaccount";
const labels = { path: "labels", fieldRef: { fieldPath: "metadata.labels" } };

/** Changes the pod until `script` prints something new: upstream updates volumes when it syncs a pod, else once a minute. */
async function afterUpdate(t: Context, before: string, script = listing): Promise<readonly string[]> {
  let round = 0;
  const after = await t.eventually("the update", async () => {
    await t.patch("Pod", "p", { metadata: { annotations: { round: String(round++) } } });
    await t.sleep(1);
    // A listing that overlaps the update is neither the old nor the new one.
    const now = await t.sh("p", script);
    return now !== before && now === (await t.sh("p", script)) && [now];
  });
  return after.flatMap((text) => text.split("\n"));
}

function updates(name: string, setup: Setup, change: (t: Context) => Promise<unknown>): Scenario {
  return scenario(name, setup, async (t) => {
    await createPod(t, undefined, setup);
    await t.ready("p");
    const before = await t.sh("p", listing);
    t.observe("before", before.split("\n"));
    await change(t);
    t.observe("after", await afterUpdate(t, before));
  });
}

async function tokenClaims(t: Context, file: string) {
  return JSON.parse(await t.sh("p", `F=${file}; ${claims}; true`)) as {
    aud: string[];
    sub: string;
    exp: number;
    iat: number;
    "kubernetes.io": object;
  };
}

export const scenarios: readonly Scenario[] = [
  prints(
    "a ConfigMap volume",
    `${layout}; ${listing}`,
    withVolume(map, {
      objects,
      fields: ["PodSpec.volumes.name", "Volume.configMap.name", "Container.volumeMounts.name", "VolumeMount.mountPath"],
    }),
  ),
  prints(
    "a ConfigMap volume with items and modes",
    `${listing}; stat -L -c %a /v/deep /v/deep/er`,
    withVolume(
      {
        configMap: {
          name: "map",
          defaultMode: 0o400,
          items: [
            { key: "a", path: "deep/er/a" },
            { key: "b", path: "b", mode: 0o755 },
            { key: "a", path: "again" },
          ],
        },
      },
      {
        objects,
        fields: [
          "ConfigMapVolumeSource.defaultMode",
          "ConfigMapVolumeSource.items.key",
          "KeyToPath.path",
          "KeyToPath.mode",
        ],
      },
    ),
  ),
  prints(
    "binary data, empty values and dot files in a volume",
    "ls -A /v | grep -v '^\\.\\.'; xxd -p /v/bytes; wc -c < /v/empty",
    withVolume(map, { objects: [configMap("map", { empty: "", ".hidden": "h" }, { binaryData: { bytes: "AP+A" } })] }),
  ),
  prints(
    "a Secret volume is a read-only tmpfs",
    `${listing}; stat -f -c %T /v; stat -c %a /v; touch /v/x`,
    withVolume(
      { secret: { secretName: "secret" } },
      { objects, fields: ["Volume.secret.secretName"] },
      { readOnly: false },
    ),
  ),
  prints(
    "a Secret volume with items and a mode",
    listing,
    withVolume(
      { secret: { secretName: "secret", defaultMode: 0o440, items: [{ key: "c", path: "x/c" }] } },
      { objects, fields: ["SecretVolumeSource.defaultMode", "SecretVolumeSource.items"] },
    ),
  ),
  prints(
    "fsGroup makes a Secret readable by the group",
    `${listing}; stat -c '%a %g' /v`,
    withVolume(
      { secret: { secretName: "secret", defaultMode: 0o400 } },
      {
        objects,
        fields: ["PodSecurityContext.fsGroup"],
        spec: { securityContext: { runAsUser: 1000, fsGroup: 2000 } },
      },
    ),
  ),
  prints(
    "fsGroup on a ConfigMap volume with a directory",
    `${listing}; stat -L -c '%a %g' /v /v/d`,
    withVolume(
      { configMap: { name: "map", items: [{ key: "a", path: "d/a", mode: 0o500 }] } },
      { objects, spec: { securityContext: { fsGroup: 2000 } } },
    ),
  ),
  prints(
    "an optional volume skips missing keys",
    listing,
    withVolume(
      {
        configMap: {
          name: "map",
          optional: true,
          items: [
            { key: "absent", path: "x" },
            { key: "a", path: "a" },
          ],
        },
      },
      { objects },
    ),
  ),
  reports("a volume of a missing ConfigMap", "FailedMount", withVolume(map)),
  reports("a volume of a missing Secret", "FailedMount", withVolume({ secret: { secretName: "absent" } })),
  reports(
    "a volume of a missing key of a ConfigMap",
    "FailedMount",
    withVolume({ configMap: { name: "map", items: [{ key: "absent", path: "x" }] } }, { objects }),
  ),
  reports(
    "a volume of a missing key of a Secret",
    "FailedMount",
    withVolume({ secret: { secretName: "secret", items: [{ key: "absent", path: "x" }] } }, { objects }),
  ),
  reports(
    "a projection of a missing Secret",
    "FailedMount",
    withVolume({ projected: { sources: [{ secret: { name: "absent" } }] } }),
  ),
  scenario("a pod starts once the ConfigMap of its volume is created", {}, async (t) => {
    await createPod(t, undefined, withVolume(map));
    await t.event("p", "FailedMount");
    t.observe("waiting", podState(await waiting(t, "ContainerCreating")));
    await t.create(configMap("map", { a: "late" }));
    await t.ready("p");
    t.observe("files", await t.sh("p", listing));
  }),
  prints("a volume that no container mounts need not exist", "echo ran", {
    spec: { volumes: [{ name: "unused", secret: { secretName: "absent" } }] },
  }),
  updates("a ConfigMap volume follows changed, added and removed keys", withVolume(map, { objects }), (t) =>
    t.patch("ConfigMap", "map", { data: { a: "changed", b: null, e: "added" } }),
  ),
  updates(
    "an updated Secret volume keeps its fsGroup and modes",
    withVolume(
      { secret: { secretName: "secret", defaultMode: 0o400 } },
      { objects, slow: true, spec: { securityContext: { fsGroup: 2000 } } },
    ),
    (t) => t.patch("Secret", "secret", { stringData: { c: "changed" } }),
  ),
  updates(
    "an optional ConfigMap appears in a running pod",
    withVolume(
      { configMap: { name: "late", optional: true } },
      { fields: ["ConfigMapVolumeSource.optional"], slow: true },
    ),
    (t) => t.create(configMap("late", { a: "1" })),
  ),
  updates(
    "a deleted optional Secret empties its volume",
    withVolume(
      { secret: { secretName: "secret", optional: true } },
      { objects, fields: ["SecretVolumeSource.optional"], slow: true },
    ),
    (t) => t.delete("Secret", "secret"),
  ),
  updates(
    "a downward API volume follows the labels",
    withVolume({ downwardAPI: { items: [labels] } }, { metadata: { labels: { a: "1", z: "" } } }),
    (t) => t.patch("Pod", "p", { metadata: { labels: { a: null, "example.com/b": "2" } } }),
  ),
  updates(
    "a projected volume follows one of its sources",
    withVolume({ projected: { sources: [map, { secret: { name: "secret" } }] } }, { objects, slow: true }),
    (t) => t.patch("Secret", "secret", { stringData: { d: "changed" } }),
  ),
  scenario("a subPath of a ConfigMap is not updated, until the container restarts", { slow: true }, async (t) => {
    const journal = new Journal(t);
    await t.create(configMap("map", { a: "old" }));
    const volumeMounts = [
      { name: "v", mountPath: "/v" },
      { name: "v", mountPath: "/etc/a", subPath: "a" },
    ];
    await journal.pod({
      volumes: [{ name: "v", ...map }],
      containers: [shell("main", `${untilSet("exit")}; rm /j/exit`, { volumeMounts })],
    });
    await t.ready("p");
    await t.patch("ConfigMap", "map", { data: { a: "new" } });
    await afterUpdate(t, "old", "cat /v/a");
    t.observe("running", await t.sh("p", "cat /etc/a"));
    journal.set("exit");
    await running(t, "main", 1);
    t.observe("restarted", await t.sh("p", "cat /etc/a"));
  }),
  scenario("a container restarts with its files after their ConfigMap was deleted", { slow: true }, async (t) => {
    const journal = new Journal(t);
    await t.create(configMap("map", { a: "kept" }));
    await journal.pod({
      volumes: [{ name: "v", ...map }],
      containers: [
        shell("main", `${untilSet("exit")}; rm /j/exit`, { volumeMounts: [{ name: "v", mountPath: "/v" }] }),
      ],
    });
    await t.ready("p");
    await t.delete("ConfigMap", "map");
    await t.sleep(3);
    journal.set("exit");
    await running(t, "main", 1);
    t.observe("files", await t.sh("p", listing));
  }),
  scenario("a running pod reports that the Secret of its volume was deleted", { slow: true }, async (t) => {
    await createPod(t, undefined, withVolume({ secret: { secretName: "secret" } }, { objects }));
    await t.ready("p");
    await t.delete("Secret", "secret");
    await t.sleep(3);
    await t.patch("Pod", "p", { metadata: { annotations: { sync: "now" } } });
    await observeEvent(t, "FailedMount");
    t.observe("files", await t.sh("p", listing));
  }),
  prints(
    "a downward API volume",
    listing,
    withVolume(
      {
        downwardAPI: {
          defaultMode: 0o444,
          items: [
            labels,
            { path: "name", mode: 0o600, fieldRef: { fieldPath: "metadata.name" } },
            { path: "d/note", fieldRef: { fieldPath: "metadata.annotations['note']" } },
            { path: "cpu", resourceFieldRef: { containerName: "main", resource: "limits.cpu", divisor: "1m" } },
          ],
        },
      },
      {
        fields: [
          "Volume.downwardAPI.defaultMode",
          "DownwardAPIVolumeSource.items.path",
          "DownwardAPIVolumeFile.mode",
          "DownwardAPIVolumeFile.fieldRef",
          "DownwardAPIVolumeFile.resourceFieldRef",
        ],
        metadata: { labels: { b: "2", a: "1" }, annotations: { note: 'say "é"' } },
        container: { resources: { requests: { cpu: "5m" }, limits: { cpu: "750m" } } },
      },
    ),
  ),
  prints(
    "annotations in a downward API volume are quoted",
    "grep ^x /v/all",
    withVolume(
      { downwardAPI: { items: [{ path: "all", fieldRef: { fieldPath: "metadata.annotations" } }] } },
      { metadata: { annotations: { x1: 'a\n"b"\t\\', x2: "é\u0001\u007f\u00a0\u2028😀" } } },
    ),
  ),
  prints(
    "a projected volume",
    listing,
    withVolume(
      {
        projected: {
          defaultMode: 0o440,
          sources: [
            { configMap: { name: "map", items: [{ key: "a", path: "m/a" }] } },
            { secret: { name: "secret", items: [{ key: "c", path: "m/c", mode: 0o400 }] } },
            { downwardAPI: { items: [{ path: "name", fieldRef: { fieldPath: "metadata.name" } }] } },
            { configMap: { name: "absent", optional: true } },
            { secret: { name: "absent", optional: true } },
          ],
        },
      },
      {
        objects,
        fields: [
          "Volume.projected.defaultMode",
          "ProjectedVolumeSource.sources.configMap.name",
          "ConfigMapProjection.items",
          "ConfigMapProjection.optional",
          "VolumeProjection.secret.name",
          "SecretProjection.items",
          "SecretProjection.optional",
          "VolumeProjection.downwardAPI.items",
        ],
      },
    ),
  ),
  prints(
    "the later of two projected sources with the same key wins",
    listing,
    withVolume(
      { projected: { sources: [map, { secret: { name: "same" } }] } },
      { objects: [...objects, secret("same", { a: "secret" })] },
    ),
  ),
  scenario(
    "the service account's token is mounted",
    { fields: ["PodSpec.serviceAccountName", "PodSpec.serviceAccount"] },
    async (t) => {
      await t.create({ kind: "ServiceAccount", metadata: { name: "app" } });
      await t.pod("p", { nodeName: "node-1", serviceAccount: "app" });
      await t.ready("p");
      t.observe("files", await t.sh("p", `cd ${accountFolder}; stat -L -c '%n %a %u:%g' *; cat namespace`));
      const { sub, "kubernetes.io": bound } = await tokenClaims(t, `${accountFolder}/token`);
      t.observe("claims", [sub, Object.keys(bound).toSorted()]);
    },
  ),
  prints("automountServiceAccountToken false", `ls ${accountFolder}`, {
    fields: ["PodSpec.automountServiceAccountToken"],
    spec: { automountServiceAccountToken: false },
  }),
  scenario(
    "a projected token has its audience and lifetime",
    {
      fields: [
        "VolumeProjection.serviceAccountToken.audience",
        "ServiceAccountTokenProjection.expirationSeconds",
        "ServiceAccountTokenProjection.path",
      ],
    },
    async (t) => {
      await createPod(
        t,
        undefined,
        withVolume({
          projected: {
            sources: [{ serviceAccountToken: { audience: "vault", expirationSeconds: 700, path: "t/token" } }],
          },
        }),
      );
      await t.ready("p");
      const { aud, exp, iat } = await tokenClaims(t, "/v/t/token");
      t.observe("claims", [aud, exp - iat]);
    },
  ),
  ...Object.entries({
    "one user": { securityContext: { runAsUser: 1000 } },
    "an fsGroup": { securityContext: { runAsUser: 1000, fsGroup: 2000 } },
    "two users": {
      securityContext: { runAsUser: 1000 },
      initContainers: [shell("side", undefined, { ...sidecar, securityContext: { runAsUser: 1001 } })],
    },
  }).map(([name, spec]) =>
    prints(`the token's mode and owner in a pod with ${name}`, `cd ${accountFolder}; stat -L -c '%n %a %u:%g' *`, {
      spec,
    }),
  ),
];
