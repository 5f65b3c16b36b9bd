// Proves that a node's mount namespace can be created from within another one, as in a container, on whichever CPUs the
// two are created.
import { spawnSync } from "node:child_process";
import { cpus } from "node:os";
import { expect, test } from "vitest";
import { runCommand } from "./local-cluster.ts";

const source = import.meta.resolve("../../libs/installer/local/src/machines/mount-namespace.ts");
const usableCpus = [...cpus().keys()]
  .map(String)
  .filter((cpu) => spawnSync("taskset", ["--cpu-list", cpu, "unshare", "--mount", "true"]).status === 0);

/** Creates a namespace at `file`, and enters it. Only /mnt/handle exists. */
function createNested(outerCpu = "0", innerCpu = "0", file = "/mnt/handle") {
  const create = `(await import(${JSON.stringify(source)})).createMountNamespace("${file}")`;
  const script = `mount -t tmpfs handles /mnt; touch /mnt/handle; "$@"; nsenter --mount=${file} true`;
  const inner = ["taskset", "--cpu-list", innerCpu, process.execPath, "--input-type=module", "--eval", create];
  return runCommand("taskset", ["--cpu-list", outerCpu, "unshare", "--mount", "sh", "-ec", script, "sh", ...inner]);
}

test.skipIf(usableCpus.length === 0)("creates a mount namespace on another CPU than the caller's", async () => {
  const [first, last] = [usableCpus[0], usableCpus.at(-1)];
  expect(await createNested(first, last)).toMatchObject({ code: 0, err: "" });
  expect(await createNested(last, first)).toMatchObject({ code: 0, err: "" });
});

test.skipIf(usableCpus.length === 0)("reports why no mount namespace can be created", async () => {
  const { err } = await createNested(usableCpus[0], usableCpus[0], "/mnt/missing");
  expect(err).toMatch(/could not create a mount namespace: unshare: .*\/mnt\/missing/);
});
