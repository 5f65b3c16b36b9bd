// Proves that the operator cannot find the user's own cluster by the usual ways.
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { environmentFor, expandCommand, rejectOtherCluster } from "./environment.ts";

test("the home directory has everything of the user's but the kubeconfig, and a pod's variables are gone", () => {
  const root = mkdtempSync(join(tmpdir(), "keelson-environment-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const [own, home] = [join(root, "own"), join(root, "home")];
  for (const name of [".kube", ".cache"]) mkdirSync(join(own, name), { recursive: true });
  writeFileSync(join(own, ".kube/config"), "production");
  const env = {
    HOME: own,
    KUBECONFIG: "production",
    KUBERNETES_SERVICE_HOST: "production",
    KUBERNETES_MASTER: "production",
    LEVEL: "debug",
  };
  const result = environmentFor("test", { home, env });
  expect(Object.values(result)).not.toContain("production");
  expect(result).toMatchObject({ HOME: home, KUBECONFIG: join(home, ".kube/config"), LEVEL: "debug" });
  expect(readdirSync(home)).toEqual([".cache", ".kube"]);
  expect([home, own].map((directory) => readFileSync(join(directory, ".kube/config"), "utf8"))).toEqual([
    "test",
    "production",
  ]);
});

test.each([
  "--kubeconfig=/home/ada/.kube/config",
  "-kubeconfig config",
  "--master https://example.com",
  "env KUBECONFIG=config operator",
])("%s is rejected", (line) => expect(() => rejectOtherCluster(line.split(" "))).toThrow("could name a real cluster"));

test("a flag may name the test cluster, and other parentheses stay as they are", () => {
  const command = ["operator", "--kubeconfig=$(KUBECONFIG)", "--master-count=3", "$(date)"];
  rejectOtherCluster(command);
  expect(expandCommand(command, { KUBECONFIG: "test" })).toEqual([
    "operator",
    "--kubeconfig=test",
    "--master-count=3",
    "$(date)",
  ]);
});
