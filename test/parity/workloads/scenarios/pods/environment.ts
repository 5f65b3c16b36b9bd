// What a container's process is started with: command, working directory and environment.
import type { EnvVar } from "@keelson/api";
import { image, pulled, shell } from "../../manifests.ts";
import { podState } from "../../pod-state.ts";
import type { Scenario } from "../../scenario.ts";
import {
  configMap,
  createPod,
  Journal,
  logLines,
  observeEvent,
  prints,
  running,
  scenario,
  secret,
  untilSet,
  waiting,
  waits,
} from "./steps.ts";

const own = "env | grep ^X | sort";
const field = (name: string, fieldPath: string): EnvVar => ({
  name,
  valueFrom: { fieldRef: { apiVersion: "v1", fieldPath } },
});
const resource = (
  name: string,
  resourceFieldRef: { resource: string; divisor?: string; containerName?: string },
): EnvVar => ({ name, valueFrom: { resourceFieldRef } });
const fromMap = (name: string, key: string, optional = false): EnvVar => ({
  name: "X",
  valueFrom: { configMapKeyRef: { name, key, optional } },
});
const fromSecret = (name: string, key: string, optional = false): EnvVar => ({
  name: "XS",
  valueFrom: { secretKeyRef: { name, key, optional } },
});
const fromFile = (name: string, key: string, optional = false): EnvVar => ({
  name,
  valueFrom: { fileKeyRef: { volumeName: "v", path: "app.env", key, optional } },
});
const objects = [configMap("map", { a: "1", b: "two words" }), secret("secret", { a: "hidden", c: "3" })];
const service = (name: string, spec: object = {}) => ({
  kind: "Service",
  metadata: { name },
  spec: {
    ports: [
      { name: "web", port: 80 },
      { name: "dns-udp", port: 53, protocol: "UDP" },
    ],
    ...spec,
  },
});
const envFile = (text: string) => ({
  volumes: [{ name: "v", emptyDir: {} }],
  initContainers: [
    shell("init", 'printf %s "$TEXT" > /v/app.env', {
      env: [{ name: "TEXT", value: text }],
      volumeMounts: [{ name: "v", mountPath: "/v" }],
    }),
  ],
});
const configError = "CreateContainerConfigError";

export const scenarios: readonly Scenario[] = [
  scenario(
    "command and args replace the image's entrypoint and cmd",
    { fields: ["Container.command", "Container.args"] },
    async (t) => {
      const forms = {
        neither: {},
        args: { args: ["args"] },
        command: { command: ["echo", "command"] },
        both: { command: ["echo", "command"], args: ["args"] },
      };
      const containers = Object.entries(forms).map(([name, form]) => ({
        name,
        image: pulled("public", "app:entrypoint"),
        ...form,
      }));
      await t.pod("p", { restartPolicy: "Never", containers });
      await t.finished("p");
      for (const { name } of containers) t.observe(name, await logLines(t, { container: name }));
    },
  ),
  scenario("variable references in args", {}, async (t) => {
    const args = [
      "$(A)",
      "$$(A)",
      "$$$(A)",
      "$(UNKNOWN)",
      "$(A",
      "$A",
      "$$",
      "$()",
      "$(A)$(A)",
      "$($(A))",
      "$(KUBERNETES_SERVICE_PORT)",
      "",
      "é $",
    ];
    await t.pod("p", {
      restartPolicy: "Never",
      containers: [
        {
          name: "main",
          image,
          command: ["printf", "[%s]\\n"],
          args,
          env: [
            { name: "A", value: "$(B) x" },
            { name: "B", value: "b" },
          ],
        },
      ],
    });
    await t.finished("p");
    t.observe("output", await logLines(t));
  }),
  prints("a working directory that does not exist is created", "pwd", {
    fields: ["Container.workingDir"],
    container: { workingDir: "/made/here" },
  }),
  prints("the image's environment and working directory apply unless overridden", "pwd; echo $FROM_IMAGE $OVERRIDDEN", {
    container: { image: pulled("public", "app:environment"), env: [{ name: "OVERRIDDEN", value: "pod" }] },
  }),
  prints("the environment of a plain container", "env | sort", { spec: { enableServiceLinks: false } }),
  prints("variables refer only to earlier ones, and the last duplicate wins", own, {
    fields: ["Container.env.name", "Container.env.value"],
    container: {
      env: [
        { name: "X1", value: "$(X2)" },
        { name: "X2", value: "a" },
        { name: "X3", value: "$(X2)" },
        { name: "X2", value: "$(X2)b" },
        { name: "X4" },
        { name: "X5", value: "line\nbreak=é" },
      ],
    },
  }),
  prints("variable names may have any printable character", "tr '\\0' '\\n' < /proc/1/environ | grep X | sort", {
    container: {
      env: [
        { name: "X.a-b", value: "1" },
        { name: "1X y", value: "2" },
      ],
    },
  }),
  prints("the downward API in variables", `${own}; [ "$XPOD" = "$(hostname -i)" ] && echo the address is the pod\\'s`, {
    fields: ["EnvVar.valueFrom.fieldRef.fieldPath", "ObjectFieldSelector.apiVersion"],
    metadata: { labels: { app: "a" }, annotations: { "example.com/note": "$(XNAME)" } },
    spec: { nodeName: "node-2" },
    container: {
      env: Object.entries({
        XNAME: "metadata.name",
        XNS: "metadata.namespace",
        XUID: "metadata.uid",
        XLABEL: "metadata.labels['app']",
        XNOTE: "metadata.annotations['example.com/note']",
        XNONE: "metadata.labels['constructor']",
        XNODE: "spec.nodeName",
        XSA: "spec.serviceAccountName",
        XHOST: "status.hostIP",
        XHOSTS: "status.hostIPs",
        XPOD: "status.podIP",
        XPODS: "status.podIPs",
      }).map(([name, path]) => field(name, path)),
    },
  }),
  prints("requests and limits in variables are rounded up to the divisor", own, {
    fields: ["EnvVarSource.resourceFieldRef.resource", "ResourceFieldSelector.divisor"],
    container: {
      resources: {
        requests: { cpu: "15m", memory: "10M", "ephemeral-storage": "1Mi" },
        limits: { cpu: "1250m", memory: "64Mi" },
      },
      env: [
        resource("X1", { resource: "limits.cpu" }),
        resource("X2", { resource: "requests.cpu", divisor: "1m" }),
        resource("X3", { resource: "requests.memory", divisor: "1Mi" }),
        resource("X4", { resource: "limits.memory" }),
        resource("X5", { resource: "requests.ephemeral-storage", divisor: "1Ki" }),
      ],
    },
  }),
  prints("a variable holds the limit of an init container", own, {
    fields: ["ResourceFieldSelector.containerName"],
    spec: { initContainers: [shell("init", "true", { resources: { limits: { memory: "48Mi" } } })] },
    container: { env: [resource("X", { resource: "limits.memory", containerName: "init" })] },
  }),
  prints(
    "a missing limit is the node's allocatable, a missing request is 0",
    '[ "$X1" = "$(nproc)" ] && echo all cores; [ "$X2" -gt 500 ] && echo much memory; echo $X3',
    {
      container: {
        env: [
          resource("X1", { resource: "limits.cpu" }),
          resource("X2", { resource: "limits.memory", divisor: "1Mi" }),
          resource("X3", { resource: "requests.cpu" }),
        ],
      },
    },
  ),
  prints("a missing limit is the pod's limit", own, {
    spec: { resources: { limits: { memory: "80Mi", cpu: "500m" }, requests: { cpu: "10m" } } },
    container: {
      env: [resource("X1", { resource: "limits.memory" }), resource("X2", { resource: "limits.cpu", divisor: "1m" })],
    },
  }),
  waits("a variable names a container that does not exist", configError, {
    container: { env: [resource("X", { resource: "limits.cpu", containerName: "absent" })] },
  }),
  prints("variables from keys of a ConfigMap and a Secret", own, {
    fields: [
      "EnvVarSource.configMapKeyRef.name",
      "ConfigMapKeySelector.key",
      "EnvVarSource.secretKeyRef.name",
      "SecretKeySelector.key",
    ],
    objects,
    container: { env: [fromMap("map", "b"), fromSecret("secret", "a")] },
  }),
  prints("optional references to missing objects and keys set nothing", `${own}; echo end`, {
    fields: [
      "ConfigMapKeySelector.optional",
      "SecretKeySelector.optional",
      "ConfigMapEnvSource.optional",
      "SecretEnvSource.optional",
    ],
    objects,
    container: {
      env: [
        fromMap("absent", "a", true),
        fromMap("map", "absent", true),
        fromSecret("absent", "a", true),
        fromSecret("secret", "toString", true),
      ],
      envFrom: [
        { configMapRef: { name: "absent", optional: true } },
        { secretRef: { name: "absent", optional: true } },
      ],
    },
  }),
  prints("later envFrom sources and env override earlier ones", own, {
    fields: ["Container.envFrom.prefix", "EnvFromSource.configMapRef.name", "EnvFromSource.secretRef.name"],
    objects,
    container: {
      envFrom: [
        { prefix: "X", configMapRef: { name: "map" } },
        { prefix: "X", secretRef: { name: "secret" } },
      ],
      env: [{ name: "Xc", value: "$(Xb)!" }],
    },
  }),
  prints("envFrom leaves out binaryData and does not expand values", own, {
    objects: [configMap("map", { Xa: "$(Xb)", Xb: "b" }, { binaryData: { Xbinary: "AAEC" } })],
    container: { envFrom: [{ configMapRef: { name: "map" } }] },
  }),
  waits("a variable from a missing ConfigMap", configError, { container: { env: [fromMap("absent", "a")] } }),
  waits("a variable from a missing key of a ConfigMap", configError, {
    objects,
    container: { env: [fromMap("map", "absent")] },
  }),
  waits("a variable from a missing key of a Secret", configError, {
    objects,
    container: { env: [fromSecret("secret", "absent")] },
  }),
  waits("envFrom a missing Secret", configError, { container: { envFrom: [{ secretRef: { name: "absent" } }] } }),
  scenario("a container starts once its missing Secret is created", { slow: true }, async (t) => {
    await createPod(t, undefined, { container: { env: [fromSecret("late", "a")] } });
    await waiting(t, configError);
    await observeEvent(t, "Failed");
    await t.create(secret("late", { a: "here" }));
    t.observe("state", podState(await t.ready("p")));
    t.observe("variable", await t.sh("p", own));
  }),
  scenario("one container's missing Secret does not hold back the other", {}, async (t) => {
    await t.pod("p", { containers: [shell("main", undefined, { env: [fromSecret("absent", "a")] }), shell("other")] });
    await running(t, "other");
    t.observe("state", podState(await waiting(t, configError)));
  }),
  scenario("a restarted container gets the current ConfigMap and labels", { slow: true }, async (t) => {
    const journal = new Journal(t);
    await t.create(configMap("map", { a: "old" }));
    const script = `echo $X $XL >> /j/log; ${untilSet("exit")}; rm /j/exit`;
    await journal.pod(
      { containers: [shell("main", script, { env: [fromMap("map", "a"), field("XL", "metadata.labels['l']")] })] },
      { labels: { l: "old" } },
    );
    await journal.logged("old old");
    await t.patch("ConfigMap", "map", { data: { a: "new" } });
    await t.patch("Pod", "p", { metadata: { labels: { l: "new" } } });
    await t.sleep(5);
    journal.set("exit");
    await t.eventually("the second run", () => journal.lines().length === 2);
    t.observe("journal", journal.lines());
  }),
  ...[true, false].map((enableServiceLinks) =>
    scenario(
      `Service variables with enableServiceLinks ${enableServiceLinks}`,
      { fields: ["PodSpec.enableServiceLinks"] },
      async (t) => {
        for (const one of [service("x-web"), service("x-headless", { clusterIP: "None" })]) await t.create(one);
        await t.sleep(3);
        await createPod(t, `${own}; echo $KUBERNETES_SERVICE_HOST`, {
          spec: { enableServiceLinks, restartPolicy: "Never" },
          container: { env: [{ name: "X_WEB_PORT", value: "own" }] },
        });
        await t.finished("p");
        t.observe("output", await logLines(t));
      },
    ),
  ),
  prints("variables from a file that an init container wrote", own, {
    fields: [
      "EnvVarSource.fileKeyRef.volumeName",
      "FileKeySelector.path",
      "FileKeySelector.key",
      "FileKeySelector.optional",
    ],
    spec: envFile("# comment\n\nA='one two'\nB='x=y'\n"),
    container: { env: [fromFile("XA", "A"), fromFile("XB", "B"), fromFile("XC", "C", true)] },
  }),
  waits("a variable from a missing key of a file", configError, {
    spec: envFile("A='1'\n"),
    container: { env: [fromFile("X", "B")] },
  }),
];
