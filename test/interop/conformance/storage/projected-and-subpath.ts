// Projected volumes with several sources, and subPath mounts of single files.
import assert from "node:assert/strict";
import type { V1Volume } from "@kubernetes/client-node";
import type { Tests } from "../framework/suite.ts";
import { agnhost, shell, type TestContext } from "../framework/test-context.ts";

const podName = { path: "podname", fieldRef: { fieldPath: "metadata.name" } };

/** Stores `data` with the file `content`, as a ConfigMap and as a Secret. */
async function storeBoth({ create }: TestContext, content: string): Promise<void> {
  await create("configmaps", { metadata: { name: "data" }, data: { "config-file": content } });
  await create("secrets", { metadata: { name: "data" }, stringData: { "secret-file": content } });
}

async function checkSubPath(
  context: TestContext,
  source: Omit<V1Volume, "name">,
  subPath: string,
  mountPath?: string,
): Promise<void> {
  await storeBoth(context, "subpath-data");
  const path = mountPath ?? "/test-volume";
  const { agnhost: output } = await context.run(
    {
      containers: [
        agnhost(context, ["mounttest", `--file_content=${path}`], {
          volumeMounts: [{ name: "test-volume", mountPath: path, subPath }],
        }),
      ],
      volumes: [{ name: "test-volume", ...source }],
    },
    { name: "subpath-data" },
  );
  assert.equal(output, `content of file "${path}": subpath-data\n`);
}

export const tests: Tests = {
  "Projected combined should project all components that make up the projection API [Projection]": async (context) => {
    await storeBoth(context, "value");
    const output = await context.run(
      {
        containers: [
          shell(context, "cd /all; for file in podname secret config; do cat $file; echo; done", {
            volumeMounts: [{ name: "all", mountPath: "/all" }],
          }),
        ],
        volumes: [
          {
            name: "all",
            projected: {
              sources: [
                { downwardAPI: { items: [podName] } },
                { secret: { name: "data", items: [{ key: "secret-file", path: "secret" }] } },
                { configMap: { name: "data", items: [{ key: "config-file", path: "config" }] } },
              ],
            },
          },
        ],
      },
      { name: "projected" },
    );
    assert.equal(output["shell"], "projected\nvalue\nvalue\n");
  },

  "Subpath Atomic writer volumes should support subpaths with secret pod": (context) =>
    checkSubPath(context, { secret: { secretName: "data" } }, "secret-file"),
  "Subpath Atomic writer volumes should support subpaths with configmap pod": (context) =>
    checkSubPath(context, { configMap: { name: "data" } }, "config-file"),
  "Subpath Atomic writer volumes should support subpaths with configmap pod with mountPath of existing file": (
    context,
  ) => checkSubPath(context, { configMap: { name: "data" } }, "config-file", "/etc/group"),
  "Subpath Atomic writer volumes should support subpaths with downward pod": (context) =>
    checkSubPath(context, { downwardAPI: { items: [{ ...podName, path: "downward/podname" }] } }, "downward/podname"),
  "Subpath Atomic writer volumes should support subpaths with projected pod": (context) =>
    checkSubPath(
      context,
      { projected: { sources: [{ configMap: { name: "data", items: [{ key: "config-file", path: "a/b" }] } }] } },
      "a/b",
    ),
};
