// Proves `keelson plan` as a pull request runs it, on a cluster of real processes: with the real helm and kubectl, with the
// rights that the manual lists, and with a chart that tries to give Secrets away.
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Report } from "@keelson/plan/report";
import { ownModulesFlag } from "@keelson/supervisor";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import {
  cliMain,
  type LocalCluster,
  onPath,
  type Ran,
  runCommand,
  smallControlPlane,
  startLocalCluster,
  temporaryDirectory,
} from "./local-cluster.ts";

const [oldChart, newChart] = ["old", "new"].map((name) => join(import.meta.dirname, "../helm/charts/shop", name)) as [
  string,
  string,
];

describe.skipIf(!onPath("kubectl") || !onPath("helm"))("plan (needs kubectl and helm)", { timeout: 400_000 }, () => {
  const home = temporaryDirectory("plan");
  let cluster: LocalCluster;

  const run = (program: string, args: readonly string[], input?: string): Promise<Ran> =>
    runCommand(program, args, { KUBECONFIG: cluster.report.kubeconfig ?? "", HOME: home }, input);
  const succeeds = async (running: Promise<Ran>): Promise<string> => {
    const { code, out, err } = await running;
    expect(code, out + err).toBe(0);
    return out;
  };
  const plan = (args: readonly string[], input?: string): Promise<Ran> =>
    run(process.execPath, [ownModulesFlag, cliMain, "plan", "--runs=1", ...args], input);
  const reportOf = async (args: readonly string[], input?: string): Promise<Report & { readonly code: number }> => {
    const { code, out, err } = await plan([...args, "-o", "json"], input);
    expect(out, err).not.toBe("");
    return { ...(JSON.parse(out) as Report), code };
  };
  const remarksOf = ({ notSimulated }: Report): string => notSimulated.map(({ message }) => message).join("\n");
  const state = (): Promise<string> =>
    succeeds(
      cluster.kubectl("get", "secrets,configmaps,pvc,crds", "-A", "-o=jsonpath={.items[*].metadata.resourceVersion}"),
    );
  const upgrade = ["helm", "upgrade", "shop", newChart, "-n", "shop"];

  beforeAll(async () => {
    cluster = await startLocalCluster([...smallControlPlane, "--nodes=1", "--runtime=hollow", "--port-base=27600"]);
  }, 400_000);

  afterAll(async () => {
    await cluster?.down();
    rmSync(home, { recursive: true, force: true });
  });

  test("an install with definitions and their objects passes, and changes nothing", async () => {
    const before = await state();
    const install = ["upgrade", "--install", "shop", oldChart, "-n", "shop", "--create-namespace"];
    const report = await reportOf(["helm", ...install, "--dry-run=none", "-f", "-"], "unused: 1");
    expect(report).toMatchObject({ code: 0, rejected: [] });
    expect(report.objects.map(({ object }) => object.kind)).toEqual(
      expect.arrayContaining(["CustomResourceDefinition", "Widget"]),
    );
    expect(await state()).toBe(before);
    await succeeds(run("helm", [...install, "--no-hooks"]));
    const mounting = {
      containers: [{ name: "main", image: "app:1" }],
      volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }],
    };
    const pod = { apiVersion: "v1", kind: "Pod", metadata: { name: "binder", namespace: "shop" }, spec: mounting };
    await succeeds(cluster.kubectlApply(JSON.stringify(pod)));
    await succeeds(
      cluster.kubectl("wait", "pvc/data", "-n", "shop", "--for=jsonpath={.status.phase}=Bound", "--timeout=120s"),
    );
    await succeeds(cluster.kubectl("delete", "pod/binder", "-n", "shop"));
    expect((await plan(["helm", "install", "shop", oldChart, "-n", "shop"])).err).toContain("exists already");
  });

  test("an upgrade that drops a claim loses data, and restarts only what changes", async () => {
    const report = await reportOf(upgrade);
    expect(report).toMatchObject({
      code: 2,
      grade: "data-lost",
      volumes: [{ object: { name: "data" }, fate: "destroyed" }],
    });
    expect(report.pods.map(({ object }) => object.name)).toEqual(["web"]);
    expect(remarksOf(report)).toContain("generates token of secret/session again");
    expect(remarksOf(report)).not.toContain("secret/db");
    expect(remarksOf(report)).toContain("leaves behind persistentvolumeclaim/archive");
    expect(await reportOf(["helm", "uninstall", "shop", "-n", "shop", "--fail-on=data-lost"])).toMatchObject({
      code: 2,
      grade: "data-lost",
    });
  });

  test("the same upgrade as plain input fails the gate, and names the claim", async () => {
    const rendered = await succeeds(run("helm", ["template", "shop", newChart, "-n", "shop", "--no-hooks"]));
    const report = await reportOf(["-f", "-", "-n", "shop"], rendered.replace(/^ +tier: back\n/m, ""));
    expect(report.code).toBe(3);
    expect(remarksOf(report)).toMatch(/removals are not seen.*persistentvolumeclaim\/data/);
    const dryRun = await succeeds(run("helm", [...upgrade.slice(1), "--dry-run=server"]));
    expect(await plan(["-f", "-"], dryRun)).toMatchObject({
      code: 1,
      err: expect.stringContaining("use keelson plan helm upgrade"),
    });
  });

  test("-k, -l and --prune delete what kubectl deletes, and --fail-on sets the gate", async () => {
    const folder = join(home, "kustomize");
    const settings = (name: string, team: string) =>
      `---\n{apiVersion: v1, kind: ConfigMap, metadata: {name: ${name}, labels: {team: ${team}}}}\n`;
    await succeeds(cluster.kubectlApply(settings("one", "a") + settings("two", "a") + settings("three", "b")));
    mkdirSync(folder);
    writeFileSync(join(folder, "all.yaml"), settings("one", "a") + settings("four", "b"));
    writeFileSync(join(folder, "kustomization.yaml"), "resources: [all.yaml]");
    const flags = ["-k", folder, "-l", "team=a", "--prune"];
    const { objects } = await reportOf(flags);
    expect(objects.map(({ object, action }) => `${object.name} ${action}`)).toEqual(["two deleted"]);
    expect(await succeeds(cluster.kubectl("apply", ...flags))).toBe("configmap/one unchanged\nconfigmap/two pruned\n");
    const removal = ["delete", "pvc", "--all", "-n", "shop"];
    expect((await plan([...removal, "--fail-on=data-lost"])).code).toBe(2);
    expect((await plan([...removal, "--server-side"])).err).toContain("does not take --server-side");
  });

  test("the rights in the manual are enough for a comment, and allow no write", async () => {
    const manual = readFileSync(join(import.meta.dirname, "../../docs/workloads/plan-in-ci.md"), "utf8");
    await succeeds(cluster.kubectlApply(/```yaml\n(apiVersion: rbac[^]*?)```/.exec(manual)?.[1] ?? ""));
    const before = await state();
    const { code, out, err } = await plan([...upgrade, "--kube-as-user=keelson-plan", "-o", "markdown"]);
    expect(code, err).toBe(2);
    expect(out).toMatch(/^### [^]*`persistentvolumeclaim\/data -n shop`[^]*\+ spec.template.*web:2\.0\.0/);
    expect(await state()).toBe(before);
    const rights = await succeeds(cluster.kubectl("auth", "can-i", "--list", "-n", "shop", "--as=keelson-plan"));
    expect(rights).not.toMatch(/patch|update|delete/);
  });

  test("a chart cannot put a Secret into the output, however it encodes it", async () => {
    await succeeds(cluster.kubectl("create", "secret", "generic", "bank", "--from-literal=pin=opensesame"));
    const chart = join(home, "leaky");
    cpSync(oldChart, chart, { recursive: true });
    const stolen = '{{ $pin := (lookup "v1" "Secret" "default" "bank").data.pin | b64dec | replace "e" "-e-" }}';
    const leaks = [
      "\n{apiVersion: v1, kind: ConfigMap, metadata: {name: x{{ $pin }}x}}",
      "\n{apiVersion: v1, kind: Secret, metadata: {name: s, labels: {a: '!{{ $pin }}'}}, stringData: { {{ $pin }}: a }}",
      "{{ fail $pin }}",
      '{{ if hasPrefix "op" $pin }}{{ fail $pin }}{{ end }}',
    ];
    for (const leak of leaks) {
      writeFileSync(join(chart, "templates/leak.yaml"), `${stolen}\n---${leak}`);
      const { out, err } = await plan(["helm", "upgrade", "shop", chart, "-n", "shop", "-o", "json"]);
      expect(out + err).toMatch(/plan-d-e-coy|may hold them/);
      expect(out + err).not.toContain("ns-e-sam");
    }
  });

  test("a rollback brings back what the upgrade has dropped", async () => {
    await succeeds(run("helm", [...upgrade.slice(1), "--no-hooks"]));
    const { objects } = await reportOf(["helm", "rollback", "shop", "-n", "shop", "--no-hooks"]);
    expect(objects).toContainEqual(
      expect.objectContaining({ action: "created", object: expect.objectContaining({ name: "data" }) }),
    );
    expect((await plan(["helm", "rollback", "shop", "9", "-n", "shop"])).err).toContain("release has no 9 version");
  });
});
