// ConfigMaps and Secrets as files in a pod, by themselves and in projected volumes: content, modes, owners, updates.
import assert from "node:assert/strict";
import type { V1KeyToPath, V1PodSecurityContext, V1Volume } from "@kubernetes/client-node";
import type { Tests } from "../framework/suite.ts";
import { agnhost, type Plain, shell, type TestContext } from "../framework/test-context.ts";

type Choice = { readonly items?: V1KeyToPath[]; readonly defaultMode?: number; readonly optional?: boolean };

/** One of the four ways to get data into files. */
type Source = {
  readonly path: "configmaps" | "secrets";
  readonly volume: (name: string, choice?: Choice) => Plain<V1Volume>;
};

const configMap: Source = {
  path: "configmaps",
  volume: (name, choice) => ({ name, configMap: { name, ...choice } }),
};
const secret: Source = {
  path: "secrets",
  volume: (secretName, choice) => ({ name: secretName, secret: { secretName, ...choice } }),
};

function projected(source: Source): Source {
  const volume: Source["volume"] = (name, { defaultMode, ...choice } = {}) => ({
    name,
    projected: {
      sources: [source === secret ? { secret: { name, ...choice } } : { configMap: { name, ...choice } }],
      ...(defaultMode !== undefined && { defaultMode }),
    },
  });
  return { path: source.path, volume };
}

const content = { "data-1": "value-1", "data-2": "value-2", "data-3": "value-3" };
const mapped: Choice = { items: [{ key: "data-2", path: "path/to/data-2" }] };
const mappedWithMode: Choice = { items: [{ key: "data-2", path: "path/to/data-2", mode: 0o400 }] };
const nonRoot: V1PodSecurityContext = { runAsUser: 1000 };

async function store({ create }: TestContext, { path }: Source, name: string, data: Readonly<Record<string, string>>) {
  // Secrets take plain text as stringData.
  await create(path, { metadata: { name }, ...(path === "secrets" ? { stringData: data } : { data }) });
}

/** A pod reads one file of the volume: what is in it, and with which mode. */
async function isConsumable(
  context: TestContext,
  source: Source,
  expected: { readonly file?: string; readonly mode?: string; readonly user?: V1PodSecurityContext },
  choice?: Choice,
): Promise<void> {
  const { file = "data-1", mode = "-rw-r--r--", user } = expected;
  await store(context, source, "data", content);
  const path = `/etc/data/${file}`;
  const volumeMounts = [{ name: "data", mountPath: "/etc/data", readOnly: true }];
  const { agnhost: output } = await context.run({
    containers: [agnhost(context, ["mounttest", `--file_content=${path}`, `--file_mode=${path}`], { volumeMounts })],
    volumes: [source.volume("data", choice)],
    ...(user && { securityContext: user }),
  });
  const value = file.endsWith("data-2") ? "value-2" : "value-1";
  assert.equal(output, `mode of file "${path}": ${mode}\ncontent of file "${path}": ${value}\n`);
}

async function inTwoVolumes(context: TestContext, source: Source): Promise<void> {
  await store(context, source, "data", content);
  const folders = ["one", "two"];
  const { agnhost: output } = await context.run({
    containers: [
      agnhost(context, ["mounttest", "--file_content=/etc/one/data-1", "--file_mode=/etc/two/data-1"], {
        volumeMounts: folders.map((name) => ({ name, mountPath: `/etc/${name}`, readOnly: true })),
      }),
    ],
    volumes: folders.map((name) => ({ ...source.volume("data"), name })),
  });
  assert.equal(output, 'mode of file "/etc/two/data-1": -rw-r--r--\ncontent of file "/etc/one/data-1": value-1\n');
}

/** A running pod sees a change without being started again. */
async function isUpdated(context: TestContext, source: Source): Promise<void> {
  await store(context, source, "data", { "data-1": "value-1" });
  await watchFiles(context, [source.volume("data")], ["/etc/data/data-1"]);
  await context.eventually("the first value", async () => (await context.log("reader")).includes("value-1"));
  await context.patch(`${source.path}/data`, {
    [source.path === "secrets" ? "stringData" : "data"]: { "data-1": "new" },
  });
  await context.eventually("the new value", async () => (await context.log("reader")).includes('data-1": new\n'));
}

/** Optional sources can be deleted, changed and created while the pod runs. */
async function isUpdatedWhereOptional(context: TestContext, source: Source): Promise<void> {
  await store(context, source, "deleted", { "data-1": "value-1" });
  await store(context, source, "updated", { "data-1": "value-1" });
  const names = ["deleted", "updated", "created"];
  await watchFiles(
    context,
    names.map((name) => source.volume(name, { optional: true })),
    ["/etc/deleted/data-1", "/etc/updated/data-3", "/etc/created/data-1"],
  );
  const saying = (text: string): Promise<unknown> =>
    context.eventually(`the pod to say ${text}`, async () => (await context.log("reader")).includes(text));
  await saying('file "/etc/deleted/data-1": value-1');
  await saying("Error reading file /etc/updated/data-3");
  await saying("Error reading file /etc/created/data-1");

  await context.remove(`${source.path}/deleted`);
  await context.patch(`${source.path}/updated`, {
    [source.path === "secrets" ? "stringData" : "data"]: { "data-3": "value-3" },
  });
  await store(context, source, "created", { "data-1": "value-1" });
  await saying('file "/etc/updated/data-3": value-3');
  await saying('file "/etc/created/data-1": value-1');
  await saying("Error reading file /etc/deleted/data-1");
}

/** Starts the pod `reader`, which prints the files again and again. */
async function watchFiles(context: TestContext, volumes: Plain<V1Volume>[], files: readonly string[]): Promise<void> {
  const volumeMounts = volumes.map(({ name }) => ({ name, mountPath: `/etc/${name}`, readOnly: true }));
  const readers = files.map(
    (file) => `/agnhost mounttest --break_on_expected_content=false --retry_time=300 --file_content_in_loop=${file} &`,
  );
  const script = `${readers.join("\n")}\ntrap 'exit 0' TERM; wait`;
  await context.pod({ containers: [shell(context, script, { volumeMounts })], volumes }, { name: "reader" });
  await context.podUntil("reader", "the reader to run", ({ status }) => status?.phase === "Running");
}

function testsOf(title: string, source: Source): Tests {
  const isSecret = source.path === "secrets";
  const itemMode = isSecret ? "Item Mode" : "Item mode";
  const several = `should be consumable in multiple volumes in ${isSecret ? "a" : "the same"} pod`;
  const bodies: Tests = {
    "should be consumable from pods in volume": (context) => isConsumable(context, source, {}),
    "should be consumable from pods in volume with defaultMode set [LinuxOnly]": (context) =>
      isConsumable(context, source, { mode: "-r--------" }, { defaultMode: 0o400 }),
    "should be consumable from pods in volume with mappings": (context) =>
      isConsumable(context, source, { file: "path/to/data-2" }, mapped),
    [`should be consumable from pods in volume with mappings and ${itemMode} set [LinuxOnly]`]: (context) =>
      isConsumable(context, source, { file: "path/to/data-2", mode: "-r--------" }, mappedWithMode),
    [several]: (context) => inTwoVolumes(context, source),
    "optional updates should be reflected in volume": (context) => isUpdatedWhereOptional(context, source),
    ...(isSecret
      ? {
          "should be consumable from pods in volume as non-root with defaultMode and fsGroup set [LinuxOnly]": (
            context,
          ) =>
            isConsumable(
              context,
              source,
              { mode: "-r--r-----", user: { runAsUser: 1000, fsGroup: 1001 } },
              { defaultMode: 0o440 },
            ),
        }
      : {
          "should be consumable from pods in volume as non-root": (context) =>
            isConsumable(context, source, { user: nonRoot }),
          "should be consumable from pods in volume with mappings as non-root": (context) =>
            isConsumable(context, source, { file: "path/to/data-2", user: nonRoot }, mapped),
          "updates should be reflected in volume": (context) => isUpdated(context, source),
        }),
  };
  return Object.fromEntries(Object.entries(bodies).map(([name, body]) => [`${title} ${name}`, body]));
}

export const tests: Tests = {
  ...testsOf("ConfigMap", configMap),
  ...testsOf("Projected configMap", projected(configMap)),
  ...testsOf("Secrets", secret),
  ...testsOf("Projected secret", projected(secret)),

  "ConfigMap binary data should be reflected in volume": async (context) => {
    const bytes = Buffer.from([0xde, 0xca, 0xfe, 0xba, 0xd0, 0xfe, 0xff]);
    await context.create("configmaps", {
      metadata: { name: "data" },
      data: { "data-1": "value-1" },
      binaryData: { "dump.bin": bytes.toString("base64") },
    });
    const volumeMounts = [{ name: "data", mountPath: "/etc/data", readOnly: true }];
    const { shell: output } = await context.run({
      containers: [shell(context, "cat /etc/data/data-1; echo; xxd -p /etc/data/dump.bin", { volumeMounts })],
      volumes: [configMap.volume("data")],
    });
    assert.equal(output, `value-1\n${bytes.toString("hex")}\n`);
  },

  "Secrets should be able to mount in a volume regardless of a different secret existing with same name in different namespace":
    async (context) => {
      const other = `${context.namespace}-other`;
      await context.create("/api/v1/namespaces", { metadata: { name: other } });
      try {
        await context.create(`/api/v1/namespaces/${other}/secrets`, {
          metadata: { name: "data" },
          stringData: { "data-1": "another value" },
        });
        await isConsumable(context, secret, {});
      } finally {
        await context.remove(`/api/v1/namespaces/${other}`);
      }
    },
};
