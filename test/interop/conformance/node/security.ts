// Container security contexts: users and privileges.
import assert from "node:assert/strict";
import type { V1SecurityContext } from "@kubernetes/client-node";
import type { Tests } from "../framework/suite.ts";
import { shell, type TestContext } from "../framework/test-context.ts";

async function outputAs(
  context: TestContext,
  script: string,
  securityContext: V1SecurityContext,
): Promise<string | undefined> {
  return (await context.run({ containers: [shell(context, script, { securityContext })] }))["shell"];
}

const identity = { runAsUser: 1001, runAsGroup: 2002 };

export const tests: Tests = {
  "Security Context When creating a container with runAsUser should run the container with uid 65534 [LinuxOnly]":
    async (context) => assert.equal(await outputAs(context, "id -u", { runAsUser: 65534 }), "65534\n"),

  "Security Context should support container.SecurityContext.RunAsUser And container.SecurityContext.RunAsGroup [LinuxOnly]":
    async (context) => assert.match((await outputAs(context, "id", identity)) ?? "", /^uid=1001 gid=2002/),

  "Security Context should support pod.Spec.SecurityContext.RunAsUser And pod.Spec.SecurityContext.RunAsGroup [LinuxOnly]":
    async (context) => {
      const output = await context.run({ containers: [shell(context, "id")], securityContext: identity });
      assert.match(output["shell"] ?? "", /^uid=1001 gid=2002/);
    },

  "Security Context When creating a pod with privileged should run the container as unprivileged when false [LinuxOnly]":
    async (context) => {
      const output = await outputAs(context, "ip link add dummy0 type dummy 2>&1 || true", { privileged: false });
      assert.match(output ?? "", /Operation not permitted/);
    },

  "Security Context When creating a pod with readOnlyRootFilesystem should run the container with writable rootfs when readOnlyRootFilesystem=false":
    async (context) => {
      const script = "echo written > /checkfile; cat /checkfile";
      assert.equal(await outputAs(context, script, { readOnlyRootFilesystem: false }), "written\n");
    },

  "Security Context when creating containers with AllowPrivilegeEscalation should not allow privilege escalation when false [LinuxOnly]":
    async (context) => {
      // The program belongs to root and has the set-user-ID bit; its exit code is the user id that it got, modulo 256.
      const script = "/effective-uid; echo $?";
      const asked = { runAsUser: 1000, allowPrivilegeEscalation: false };
      assert.equal(await outputAs(context, script, asked), `${1000 % 256}\n`);
      assert.equal(await outputAs(context, script, { ...asked, allowPrivilegeEscalation: true }), "0\n");
    },

  "Sysctls [LinuxOnly] should support sysctls [Environment:NotInUserNS]": async (context) => {
    const output = await context.run({
      containers: [shell(context, "cat /proc/sys/kernel/shm_rmid_forced")],
      securityContext: { sysctls: [{ name: "kernel.shm_rmid_forced", value: "1" }] },
    });
    assert.equal(output["shell"], "1\n");
  },
};
