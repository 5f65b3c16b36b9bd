// kubectl's commands, each with what it prints and what the API server has afterwards.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { get, type RequestOptions } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { V1Pod, V1Service } from "@kubernetes/client-node";
import type { Data } from "../framework/api-operations.ts";
import { ready } from "../framework/serving.ts";
import type { Tests } from "../framework/suite.ts";
import { kubectl, type TestContext } from "../framework/test-context.ts";
import {
  waitForServiceAccount,
  collections,
  labels,
  pods,
  replicated,
  type Stored,
  template,
} from "../framework/workloads.ts";

function run(context: TestContext, ...args: string[]): Promise<string> {
  return kubectl(context.kubeconfig, ["-n", context.namespace, ...args]);
}

/** `kubectl run`, until the pod is ready. */
async function startPod(context: TestContext): Promise<void> {
  await waitForServiceAccount(context);
  await run(context, "run", "web", `--image=${context.image}`, "--restart=Never");
  await ready(context, "web");
}

/** A controller with one pod that says that it serves on a port. */
async function startController(context: TestContext): Promise<string> {
  const container = { ports: [{ name: "primary", containerPort: 6379 }] };
  await context.create(collections.replicationControllers, {
    metadata: { name: "primary", labels },
    spec: { replicas: 1, selector: labels, template: template(context, { container }) },
  });
  const [pod] = await pods(context, 1);
  await context.eventually("the pod to be counted", async () => {
    const { status } = await context.read<Stored>(`${collections.replicationControllers}/primary`);
    return status?.replicas === 1;
  });
  return pod?.metadata?.name as string;
}

async function withFolder<T>(use: (folder: string) => Promise<T>): Promise<T> {
  const folder = mkdtempSync(join(tmpdir(), "keelson-conformance-"));
  try {
    return await use(folder);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** Writes the object to a temporary file, and calls `use` with its path. */
function withFile<T>(object: object, use: (path: string) => Promise<T>): Promise<T> {
  return withFolder((folder) => {
    const path = join(folder, "object.json");
    writeFileSync(path, JSON.stringify(object));
    return use(path);
  });
}

/** Starts `kubectl proxy` and reads the API versions through the address in its first line of output. */
async function versionsThroughProxy(
  context: TestContext,
  flags: readonly string[],
  whereIs: (line: string) => RequestOptions,
): Promise<readonly string[]> {
  const proxy = spawn("kubectl", ["--kubeconfig", context.kubeconfig, "proxy", ...flags]);
  try {
    const line = await new Promise<string>((resolve, reject) => {
      proxy.stdout.once("data", (text: Buffer) => resolve(text.toString()));
      proxy.once("exit", (code) => reject(new Error(`kubectl proxy ended with ${code}`)));
    });
    const text = await new Promise<string>((resolve, reject) => {
      const sent = get({ ...whereIs(line), path: "/api/" }, (response) => {
        const chunks: Buffer[] = [];
        response.on("data", (chunk: Buffer) => chunks.push(chunk));
        response.on("end", () => resolve(Buffer.concat(chunks).toString()));
      });
      sent.on("error", reject);
    });
    return (JSON.parse(text) as { versions: string[] }).versions;
  } finally {
    proxy.kill();
  }
}

export const tests: Tests = {
  "Kubectl client Kubectl api-versions should check if v1 is in available api versions": async (context) =>
    assert.ok((await run(context, "api-versions")).split("\n").includes("v1")),

  "Kubectl client Kubectl cluster-info should check if Kubernetes control plane services is included in cluster-info":
    async (context) => assert.match(await run(context, "cluster-info"), /Kubernetes control plane.* is running at/),

  "Kubectl client Kubectl version should check is all data is printed": async (context) => {
    const output = await run(context, "version");
    assert.match(output, /Client Version: \S+/);
    assert.match(output, /Server Version: \S+/);
  },

  "Kubectl client Kubectl describe should check if kubectl describe prints relevant information for rc and pods":
    async (context) => {
      const pod = await startController(context);
      await context.create("services", {
        metadata: { name: "primary" },
        spec: { selector: labels, ports: [{ port: 6379 }] },
      });
      const node = (await context.read<V1Pod>(`pods/${pod}`)).spec?.nodeName as string;
      const says = async (what: readonly string[], lines: readonly RegExp[]): Promise<void> => {
        const output = await run(context, "describe", ...what);
        for (const line of lines) assert.match(output, line);
      };
      const own = [/Name:\s+primary/, new RegExp(`Namespace:\\s+${context.namespace}`), /Selector:\s+app=web/];
      await says(
        ["pod", pod],
        [
          /Name:\s+primary-/,
          /Labels:\s+app=web/,
          /Status:\s+Running/,
          /IP:\s+\S+/,
          /Controlled By:\s+ReplicationController\/primary/,
          /Image:\s+\S+/,
          /State:\s+Running/,
        ],
      );
      await says(
        ["rc", "primary"],
        [
          ...own,
          /Replicas:\s+1 current \/ 1 desired/,
          /Pods Status:\s+1 Running \/ 0 Waiting/,
          /Pod Template:/,
          /Events:/,
        ],
      );
      await says(
        ["service", "primary"],
        [...own, /Type:\s+ClusterIP/, /IP:\s+\S+/, /Port:\s+\S+\s+6379\/TCP/, /Endpoints:/],
      );
      await says(
        ["node", node],
        [
          /Labels:/,
          /CreationTimestamp:/,
          /Conditions:/,
          /Type\s+Status\s+LastHeartbeatTime/,
          /Addresses:/,
          /Capacity:/,
          /Version:/,
          /Kubelet Version:/,
          /Non-terminated Pods:/,
        ],
      );
      await says(
        ["namespace", context.namespace],
        [new RegExp(`Name:\\s+${context.namespace}`), /Labels:/, /Status:\s+Active/],
      );
    },

  "Kubectl client Kubectl expose should create services for rc": async (context) => {
    await startController(context);
    const leadsOn = async (name: string, port: number): Promise<void> => {
      const { spec } = await context.read<V1Service>(`services/${name}`);
      assert.deepEqual([spec?.ports?.[0]?.port, spec?.ports?.[0]?.targetPort], [port, 6379]);
      await context.eventually(`an endpoint of ${name}`, async () => {
        const { subsets } = await context.read<{ subsets?: { ports: { port: number }[] }[] }>(`endpoints/${name}`);
        return subsets?.[0]?.ports[0]?.port === 6379;
      });
    };
    await run(context, "expose", "rc", "primary", "--name=rm2", "--port=1234", "--target-port=6379");
    await leadsOn("rm2", 1234);
    await run(context, "expose", "service", "rm2", "--name=rm3", "--port=2345", "--target-port=6379");
    await leadsOn("rm3", 2345);
  },

  "Kubectl client Kubectl label should update the label on a resource": async (context) => {
    await startPod(context);
    const shown = (): Promise<string> => run(context, "get", "pod", "web", "-L", "testing-label");
    await run(context, "label", "pods", "web", "testing-label=testing-label-value");
    assert.match(await shown(), /testing-label-value/);
    await run(context, "label", "pods", "web", "testing-label-");
    assert.doesNotMatch(await shown(), /testing-label-value/);
  },

  "Kubectl client Kubectl patch should add annotations for pods in rc": async (context) => {
    const pod = await startController(context);
    await run(context, "patch", "pod", pod, "-p", '{"metadata":{"annotations":{"x":"y"}}}');
    for (const { metadata } of await pods(context, 1)) assert.equal(metadata?.annotations?.["x"], "y");
  },

  "Kubectl client Kubectl run pod should create a pod from an image when restart is Never": async (context) => {
    await startPod(context);
    const { spec } = await context.read<V1Pod>("pods/web");
    assert.deepEqual(
      spec?.containers.map(({ image }) => image),
      [context.image],
    );
    assert.equal(spec.restartPolicy, "Never");
  },

  "Kubectl client Kubectl replace should update a single-container pod's image": async (context) => {
    await startPod(context);
    const pod = JSON.parse(await run(context, "get", "pod", "web", "-o", "json")) as Data<V1Pod>;
    const other = "keelson.local/web:1";
    const containers = pod.spec?.containers.map((container) => ({ ...container, image: other }));
    await withFile({ ...pod, spec: { ...pod.spec, containers } }, (file) => run(context, "replace", "-f", file));
    assert.equal((await context.read<V1Pod>("pods/web")).spec?.containers[0]?.image, other);
  },

  "Kubectl client Kubectl server-side dry-run should check if kubectl can dry-run update Pods": async (context) => {
    await startPod(context);
    const patch = { spec: { containers: [{ name: "web", image: "keelson.local/web:1" }] } };
    const answer = await run(
      context,
      "patch",
      "pod",
      "web",
      "-p",
      JSON.stringify(patch),
      "--dry-run=server",
      "-o",
      "json",
    );
    assert.equal((JSON.parse(answer) as V1Pod).spec?.containers[0]?.image, "keelson.local/web:1");
    assert.equal((await context.read<V1Pod>("pods/web")).spec?.containers[0]?.image, context.image);
  },

  "Kubectl client Kubectl diff should check if kubectl diff finds a difference for Deployments": async (context) => {
    const deployment = (image: string) => ({
      apiVersion: "apps/v1",
      kind: "Deployment",
      metadata: { name: "web", namespace: context.namespace },
      spec: replicated(context, 1, { container: { image } }),
    });
    await context.create(collections.deployments, deployment(context.image));
    const other = "keelson.local/web:1";
    await withFile(deployment(other), async (file) => {
      // kubectl diff prints the difference and exits with 1.
      const difference = await run(context, "diff", "-f", file).catch((error: Error) => {
        const { code, stdout } = error.cause as { readonly code?: number; readonly stdout?: string };
        assert.equal(code, 1, error.message);
        return stdout ?? "";
      });
      assert.match(difference, new RegExp(`^-\\s+(- )?image: ${context.image}$`, "m"));
      assert.match(difference, new RegExp(`^\\+\\s+(- )?image: ${other}$`, "m"));
    });
  },

  "Kubectl client Proxy server should support proxy with --port 0": async (context) => {
    const versions = await versionsThroughProxy(context, ["--port=0"], (line) => {
      const [, host, port] = /Starting to serve on (.+):(\d+)/.exec(line) ?? [];
      return { host, port };
    });
    assert.ok(versions.length > 0);
  },

  "Kubectl client Proxy server should support --unix-socket=/path": (context) =>
    withFolder(async (folder) => {
      const socketPath = join(folder, "test");
      const versions = await versionsThroughProxy(context, [`--unix-socket=${socketPath}`], () => ({ socketPath }));
      assert.ok(versions.length > 0);
    }),
};
