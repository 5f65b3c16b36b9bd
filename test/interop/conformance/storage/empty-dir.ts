// emptyDir volumes, on disk and in memory: modes, owners, and containers that share one.
import assert from "node:assert/strict";
import type { Tests } from "../framework/suite.ts";
import { agnhost, shell, type TestContext, waits } from "../framework/test-context.ts";

type Medium = "default" | "tmpfs";

const media = ["default", "tmpfs"] as const;
const users = ["root", "non-root"] as const;
const modes = { "0644": "-rw-r--r--", "0666": "-rw-rw-rw-", "0777": "-rwxrwxrwx" } as const;
/** The file system type of tmpfs in statfs(2). */
const TMPFS_MAGIC = 0x01021994;

/** Runs mounttest with the volume at /test-volume and returns its lines. */
async function inVolume(
  context: TestContext,
  medium: Medium,
  user: (typeof users)[number],
  args: string[],
): Promise<string[]> {
  const { agnhost: output = "" } = await context.run({
    containers: [
      agnhost(context, ["mounttest", ...args], { volumeMounts: [{ name: "test-volume", mountPath: "/test-volume" }] }),
    ],
    volumes: [{ name: "test-volume", emptyDir: medium === "tmpfs" ? { medium: "Memory" } : {} }],
    ...(user === "non-root" && { securityContext: { runAsUser: 1001 } }),
  });
  return output.split("\n").filter((line) => line !== "");
}

function checkMedium(line: string | undefined, medium: Medium): void {
  assert.equal(line === `mount type of "/test-volume": ${TMPFS_MAGIC}`, medium === "tmpfs", line);
}

const newFiles: Tests = Object.fromEntries(
  users.flatMap((user) =>
    Object.entries(modes).flatMap(([mode, printed]) =>
      media.map((medium): [string, Tests[string]] => [
        `EmptyDir volumes should support (${user},${mode},${medium}) [LinuxOnly]`,
        async (context) => {
          const path = "/test-volume/test-file";
          const flags = ["--fs_type=/test-volume", `--new_file_${mode}=${path}`, `--file_perm=${path}`];
          const [type, ...lines] = await inVolume(context, medium, user, flags);
          checkMedium(type, medium);
          assert.deepEqual(lines, [
            `content of file "${path}": mount-tester new file`,
            `perms of file "${path}": ${printed}`,
          ]);
        },
      ]),
    ),
  ),
);

const folderModes: Tests = Object.fromEntries(
  media.map((medium) => [
    `EmptyDir volumes volume on ${medium === "tmpfs" ? "tmpfs" : "default medium"} should have the correct mode [LinuxOnly]`,
    async (context) => {
      const [type, mode] = await inVolume(context, medium, "root", [
        "--fs_type=/test-volume",
        "--file_perm=/test-volume",
      ]);
      checkMedium(type, medium);
      assert.equal(mode, 'perms of file "/test-volume": -rwxrwxrwx');
    },
  ]),
);

export const tests: Tests = {
  ...newFiles,
  ...folderModes,

  "EmptyDir volumes pod should support shared volumes between containers": async (context) => {
    const volumeMounts = [{ name: "shared", mountPath: "/shared" }];
    const { metadata } = await context.pod({
      containers: [
        shell(context, waits, { name: "reader", volumeMounts }),
        shell(context, `echo 'Hello from the writer' > /shared/data; ${waits}`, {
          name: "writer",
          volumeMounts,
        }),
      ],
      volumes: [{ name: "shared", emptyDir: {} }],
    });
    const name = metadata?.name as string;
    await context.podUntil(name, "the pod to run", ({ status }) => status?.phase === "Running");
    const seen = await context.eventually("the file to be written", () =>
      context.exec(name, ["cat", "/shared/data"], "reader"),
    );
    assert.equal(seen, "Hello from the writer\n");
  },

  "EmptyDir wrapper volumes should not conflict": async (context) => {
    await context.create("secrets", { metadata: { name: "data" }, stringData: { "data-1": "value-1" } });
    await context.create("configmaps", { metadata: { name: "data" }, data: { "data-1": "value-1" } });
    const output = await context.run({
      containers: [
        shell(context, "cat /etc/secret/data-1 /etc/config/data-1", {
          volumeMounts: [
            { name: "secret", mountPath: "/etc/secret" },
            { name: "config", mountPath: "/etc/config" },
          ],
        }),
      ],
      volumes: [
        { name: "secret", secret: { secretName: "data" } },
        { name: "config", configMap: { name: "data" } },
      ],
    });
    assert.equal(output["shell"], "value-1value-1");
  },

  "EmptyDir wrapper volumes should not cause race condition when used for configmaps [Serial]": async (context) => {
    const names = Array.from({ length: 50 }, (_, i) => `map-${i}`);
    for (const name of names) await context.create("configmaps", { metadata: { name }, data: { "data-1": name } });
    const pods = Array.from({ length: 5 }, async () => {
      const output = await context.run({
        containers: [
          shell(context, "cat /etc/*/data-1 | wc -c", {
            volumeMounts: names.map((name) => ({ name, mountPath: `/etc/${name}` })),
          }),
        ],
        volumes: names.map((name) => ({ name, configMap: { name } })),
      });
      assert.equal(output["shell"]?.trim(), String(names.join("").length));
    });
    await Promise.all(pods);
  },
};
