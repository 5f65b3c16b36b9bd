// Downward API volumes: a pod's name, labels, annotations and resources as files.
import assert from "node:assert/strict";
import type { V1DownwardAPIVolumeFile, V1ResourceRequirements, V1Volume } from "@kubernetes/client-node";
import type { Tests } from "../framework/suite.ts";
import { agnhost, type Plain, type TestContext } from "../framework/test-context.ts";

type Volume = (items: V1DownwardAPIVolumeFile[], defaultMode?: number) => V1Volume;

const plain: Volume = (items, defaultMode) => ({
  name: "podinfo",
  downwardAPI: { items, ...(defaultMode !== undefined && { defaultMode }) },
});
const projected: Volume = (items, defaultMode) => ({
  name: "podinfo",
  projected: { sources: [{ downwardAPI: { items } }], ...(defaultMode !== undefined && { defaultMode }) },
});

const name: Plain<V1DownwardAPIVolumeFile> = { path: "podname", fieldRef: { fieldPath: "metadata.name" } };
const volumeMounts = [{ name: "podinfo", mountPath: "/etc/podinfo" }];
const resources: V1ResourceRequirements = {
  requests: { cpu: "250m", memory: "32Mi" },
  limits: { cpu: "1250m", memory: "64Mi" },
};

/** The content of the file that shows one resource of the container. */
async function resourceFile(
  context: TestContext,
  volume: Volume,
  resource: string,
  own?: V1ResourceRequirements,
): Promise<string> {
  const item = { path: "resource", resourceFieldRef: { containerName: "agnhost", resource } };
  const { agnhost: output = "" } = await context.run({
    containers: [
      agnhost(context, ["mounttest", "--file_content=/etc/podinfo/resource"], {
        volumeMounts,
        ...(own && { resources: own }),
      }),
    ],
    volumes: [volume([item])],
  });
  return /content of file "\/etc\/podinfo\/resource": (.*)\n/.exec(output)?.[1] ?? output;
}

/** A container without a limit sees the node's allocatable. */
async function checkAllocatable(context: TestContext, volume: Volume, resource: "cpu" | "memory"): Promise<void> {
  const seen = await resourceFile(context, volume, `limits.${resource}`);
  const given = context.nodes.map(({ status }) => amount(status?.allocatable?.[resource] ?? ""));
  assert.ok(given.includes(Number(seen)), `${seen} is none of ${given.join(", ")}`);
}

/** Cores rounded up, or bytes. */
function amount(quantity: string): number {
  const [, number, unit = ""] = /^(\d+)(m|Ki|Mi|Gi)?$/.exec(quantity) ?? [];
  if (unit === "m") return Math.ceil(Number(number) / 1000);
  return Number(number) * 1024 ** ["", "Ki", "Mi", "Gi"].indexOf(unit);
}

async function checkMode(context: TestContext, volume: V1Volume, mode: string): Promise<void> {
  const { agnhost: output } = await context.run({
    containers: [agnhost(context, ["mounttest", "--file_mode=/etc/podinfo/podname"], { volumeMounts })],
    volumes: [volume],
  });
  assert.equal(output, `mode of file "/etc/podinfo/podname": ${mode}\n`);
}

async function checkUpdates(context: TestContext, volume: Volume, field: "labels" | "annotations"): Promise<void> {
  const flags = [
    "--break_on_expected_content=false",
    "--retry_time=300",
    `--file_content_in_loop=/etc/podinfo/${field}`,
  ];
  await context.pod(
    {
      containers: [agnhost(context, ["mounttest", ...flags], { volumeMounts })],
      volumes: [volume([{ path: field, fieldRef: { fieldPath: `metadata.${field}` } }])],
    },
    { name: "watcher", [field]: { key1: "value1", key2: "value2" } },
  );
  await context.podUntil("watcher", "the pod to run", ({ status }) => status?.phase === "Running");
  await context.eventually("both values", async () =>
    (await context.log("watcher")).includes('key1="value1"\nkey2="value2"'),
  );
  await context.patch("pods/watcher", { metadata: { [field]: { key3: "value3" } } });
  await context.eventually("the third value", async () => (await context.log("watcher")).includes('key3="value3"'));
}

function testsOf(title: string, volume: Volume): Tests {
  const bodies: Tests = {
    "should provide podname only": async (context) => {
      const { agnhost: output } = await context.run(
        {
          containers: [agnhost(context, ["mounttest", "--file_content=/etc/podinfo/podname"], { volumeMounts })],
          volumes: [volume([name])],
        },
        { name: "named" },
      );
      assert.equal(output, 'content of file "/etc/podinfo/podname": named\n');
    },
    "should set DefaultMode on files [LinuxOnly]": (context) => checkMode(context, volume([name], 0o400), "-r--------"),
    "should set mode on item file [LinuxOnly]": (context) =>
      checkMode(context, volume([{ ...name, mode: 0o400 }]), "-r--------"),
    "should update labels on modification": (context) => checkUpdates(context, volume, "labels"),
    "should update annotations on modification": (context) => checkUpdates(context, volume, "annotations"),
    // Cores are rounded up, memory is in bytes.
    "should provide container's cpu limit": async (context) =>
      assert.equal(await resourceFile(context, volume, "limits.cpu", resources), "2"),
    "should provide container's memory limit": async (context) =>
      assert.equal(await resourceFile(context, volume, "limits.memory", resources), "67108864"),
    "should provide container's cpu request": async (context) =>
      assert.equal(await resourceFile(context, volume, "requests.cpu", resources), "1"),
    "should provide container's memory request": async (context) =>
      assert.equal(await resourceFile(context, volume, "requests.memory", resources), "33554432"),
    "should provide node allocatable (cpu) as default cpu limit if the limit is not set": (context) =>
      checkAllocatable(context, volume, "cpu"),
    "should provide node allocatable (memory) as default memory limit if the limit is not set": (context) =>
      checkAllocatable(context, volume, "memory"),
  };
  return Object.fromEntries(Object.entries(bodies).map(([test, body]) => [`${title} ${test}`, body]));
}

export const tests: Tests = {
  ...testsOf("Downward API volume", plain),
  ...testsOf("Projected downwardAPI", projected),
};
