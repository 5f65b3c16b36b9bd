// What a container finds in its environment and on its command line: values of ConfigMaps, Secrets, the pod, and Services.
import assert from "node:assert/strict";
import type { V1EnvVar, V1Node, V1Pod, V1ResourceRequirements } from "@kubernetes/client-node";
import type { Tests } from "../framework/suite.ts";
import { shell, type TestContext } from "../framework/test-context.ts";

const printEnvironment = "env | sort";

/** The environment of a container, as the shell's `env` prints it. */
async function environmentOf(
  context: TestContext,
  env: V1EnvVar[],
  more: { readonly resources?: V1ResourceRequirements } = {},
  metadata?: V1Pod["metadata"],
): Promise<readonly string[]> {
  const { shell: output = "" } = await context.run(
    { containers: [shell(context, printEnvironment, { env, ...more })] },
    metadata,
  );
  return output.split("\n");
}

function checkHas(lines: readonly string[], expected: readonly string[]): void {
  assert.deepEqual(
    expected.filter((line) => !lines.includes(line)),
    [],
    `missing in ${lines.join(" ")}`,
  );
}

function fieldVariable(name: string, fieldPath: string): V1EnvVar {
  return { name, valueFrom: { fieldRef: { fieldPath } } };
}

function resourceVariable(name: string, resource: string): V1EnvVar {
  return { name, valueFrom: { resourceFieldRef: { resource } } };
}

const limitVariables = [resourceVariable("CPU_LIMIT", "limits.cpu"), resourceVariable("MEMORY_LIMIT", "limits.memory")];

function addressesOf({ status }: V1Node): string[] {
  return (status?.addresses ?? []).filter(({ type }) => type === "InternalIP").map(({ address }) => address);
}

/** The same data as one variable, and as a whole environment with a prefix. */
function dataTests(title: string, path: "configmaps" | "secrets", one: string): Tests {
  const store = ({ create }: TestContext): Promise<unknown> =>
    create(path, {
      metadata: { name: "data" },
      [path === "secrets" ? "stringData" : "data"]: { data_1: "value-1", data_2: "value-2" },
    });
  const reference = { name: "data", key: "data_1" };
  return {
    [`${title} ${one}`]: async (context) => {
      await store(context);
      const valueFrom = path === "secrets" ? { secretKeyRef: reference } : { configMapKeyRef: reference };
      checkHas(await environmentOf(context, [{ name: "DATA_1", valueFrom }]), ["DATA_1=value-1"]);
    },
    [`${title} should be consumable via the environment`]: async (context) => {
      await store(context);
      const source = path === "secrets" ? { secretRef: { name: "data" } } : { configMapRef: { name: "data" } };
      const { shell: output = "" } = await context.run({
        containers: [shell(context, printEnvironment, { envFrom: [source, { prefix: "p_", ...source }] })],
      });
      checkHas(output.split("\n"), ["data_1=value-1", "data_2=value-2", "p_data_1=value-1", "p_data_2=value-2"]);
    },
  };
}

export const tests: Tests = {
  ...dataTests("ConfigMap", "configmaps", "should be consumable via environment variable"),
  ...dataTests("Secrets", "secrets", "should be consumable from pods in env vars"),

  "Downward API should provide pod name, namespace and IP address as env vars": async (context) => {
    const lines = await environmentOf(
      context,
      [
        fieldVariable("POD_NAME", "metadata.name"),
        fieldVariable("POD_NAMESPACE", "metadata.namespace"),
        fieldVariable("POD_IP", "status.podIP"),
      ],
      {},
      { name: "downward" },
    );
    checkHas(lines, ["POD_NAME=downward", `POD_NAMESPACE=${context.namespace}`]);
    assert.match(lines.join("\n"), /^POD_IP=(\d+\.){3}\d+$/m);
  },

  "Downward API should provide host IP as an env var": async (context) => {
    const lines = await environmentOf(context, [fieldVariable("HOST_IP", "status.hostIP")]);
    const hosts = context.nodes.flatMap(addressesOf).map((address) => `HOST_IP=${address}`);
    assert.ok(
      hosts.some((line) => lines.includes(line)),
      `none of ${hosts.join(" ")} in ${lines.join(" ")}`,
    );
  },

  "Downward API should provide hostIPs as an env var": async (context) => {
    const lines = await environmentOf(context, [fieldVariable("HOST_IPS", "status.hostIPs")]);
    const hosts = context.nodes.map((node) => `HOST_IPS=${addressesOf(node).join(",")}`);
    assert.ok(
      hosts.some((line) => lines.includes(line)),
      `none of ${hosts.join(" ")} in ${lines.join(" ")}`,
    );
  },

  "Downward API should provide pod UID as env vars": async (context) => {
    const lines = await environmentOf(context, [fieldVariable("POD_UID", "metadata.uid")], {}, { name: "downward" });
    const { metadata } = await context.read<V1Pod>("pods/downward");
    checkHas(lines, [`POD_UID=${metadata?.uid}`]);
  },

  "Downward API should provide container's limits.cpu/memory and requests.cpu/memory as env vars": async (context) => {
    const requests = [
      resourceVariable("CPU_REQUEST", "requests.cpu"),
      resourceVariable("MEMORY_REQUEST", "requests.memory"),
    ];
    const resources = { requests: { cpu: "250m", memory: "32Mi" }, limits: { cpu: "1250m", memory: "64Mi" } };
    const lines = await environmentOf(context, [...limitVariables, ...requests], { resources });
    checkHas(lines, ["CPU_LIMIT=2", "MEMORY_LIMIT=67108864", "CPU_REQUEST=1", "MEMORY_REQUEST=33554432"]);
  },

  "Downward API should provide default limits.cpu/memory from node allocatable": async (context) => {
    const lines = await environmentOf(context, limitVariables);
    assert.match(lines.join("\n"), /^CPU_LIMIT=[1-9]\d*$/m);
    assert.match(lines.join("\n"), /^MEMORY_LIMIT=[1-9]\d*$/m);
  },

  "Pods should contain environment variables for services": async (context) => {
    const port = { port: 8765, targetPort: 8080 };
    await context.create("services", {
      metadata: { name: "foo-service" },
      spec: { ports: [port], selector: { a: "b" } },
    });
    const lines = await context.eventually("the node to know the service", async () => {
      const seen = await environmentOf(context, []);
      return seen.some((line) => line.startsWith("FOO_SERVICE_")) && seen;
    });
    checkHas(lines, ["FOO_SERVICE_SERVICE_PORT=8765", "FOO_SERVICE_PORT_8765_TCP_PORT=8765"]);
    assert.match(lines.join("\n"), /^FOO_SERVICE_PORT=tcp:\/\/(\d+\.){3}\d+:8765$/m);
  },

  "Variable Expansion should allow composing env vars into new env vars": async (context) => {
    const lines = await environmentOf(context, [
      { name: "FOO", value: "foo-value" },
      { name: "BAR", value: "bar-value" },
      { name: "FOOBAR", value: "$(FOO);;$(BAR)" },
    ]);
    checkHas(lines, ["FOO=foo-value", "BAR=bar-value", "FOOBAR=foo-value;;bar-value"]);
  },

  "Variable Expansion should allow substituting values in a container's command": async (context) => {
    const env = [{ name: "TEST_VAR", value: "test-value" }];
    // The shell would print its own value, so the output shows that the kubelet expanded the reference.
    const { shell: output } = await context.run({
      containers: [shell(context, 'TEST_VAR=wrong; echo "$(TEST_VAR)"', { env })],
    });
    assert.equal(output, "test-value\n");
  },

  "Variable Expansion should allow substituting values in a container's args": async (context) => {
    const env = [{ name: "TEST_VAR", value: "test-value" }];
    const args = ['TEST_VAR=wrong; echo "$(TEST_VAR)"'];
    const { shell: output } = await context.run({
      containers: [{ ...shell(context, "", { env }), command: ["sh", "-c"], args }],
    });
    assert.equal(output, "test-value\n");
  },
};
