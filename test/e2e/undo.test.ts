// Proves undo as users run it, on a cluster of real processes: with the real Helm, with a provisioner on upstream's library
// (test/fixtures/provisioner), and with the consent that a plan needs before it destroys data, on the command line and in the dashboard.
import { spawn } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ownModulesFlag } from "@keelson/supervisor";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { accessibilityViolations, chromiumPath, launchBrowser, screenshot } from "./browser.ts";
import {
  cliMain,
  eventually,
  type LocalCluster,
  onPath,
  type Ran,
  runCommand,
  smallControlPlane,
  startLocalCluster,
  temporaryDirectory,
} from "./local-cluster.ts";

const template = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: web, image: "{{ .Values.image }}"}]}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: "{{ .Values.settings }}"}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: hook
  annotations: {helm.sh/hook: "pre-install,pre-upgrade"}
data: {image: "{{ .Values.image }}"}
`;
const database = `---
{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db}, spec: {selector: {matchLabels: {app: db}},
 persistentVolumeClaimRetentionPolicy: {whenScaled: Delete},
 template: {metadata: {labels: {app: db}}, spec: {containers: [{name: db, image: "db:1"}]}},
 volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]}}
`;

const externalVolume = `---
{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: folders}, provisioner: example.com/folders}
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: external},
 spec: {storageClassName: folders, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
---
{apiVersion: v1, kind: Pod, metadata: {name: writer}, spec: {containers: [{name: c, image: "c:1"}],
 volumes: [{name: data, persistentVolumeClaim: {claimName: external}}]}}
`;

describe.skipIf(!onPath("kubectl"))("undo (needs kubectl)", { timeout: 400_000 }, () => {
  const home = temporaryDirectory("undo");
  let cluster: LocalCluster;

  const run = (program: string, ...args: string[]): Promise<Ran> =>
    runCommand(program, args, { KUBECONFIG: cluster.report.kubeconfig ?? "", HOME: home });
  const succeeds = async (running: Promise<Ran>): Promise<string> => {
    const { code, out, err } = await running;
    expect(code, out + err).toBe(0);
    return out;
  };
  const keelson = (...args: string[]): Promise<Ran> => run(process.execPath, ownModulesFlag, cliMain, ...args);
  const kubectl = (...args: string[]): Promise<string> => succeeds(cluster.kubectl(...args));
  const changes = async (): Promise<readonly { revision: number; commandId: number; who: string }[]> =>
    JSON.parse(await succeeds(keelson("log", "--json"))).changes;
  const lastRevision = async (): Promise<string> => String((await changes())[0]?.revision);

  beforeAll(async () => {
    cluster = await startLocalCluster([...smallControlPlane, "--nodes=1", "--runtime=hollow", "--port-base=27600"]);
  }, 400_000);

  afterAll(async () => {
    await cluster?.down();
    rmSync(home, { recursive: true, force: true });
  });

  test.skipIf(!onPath("helm"))("takes back a bad upgrade of Helm whole, and the next upgrade works", async () => {
    const chart = join(home, "chart");
    mkdirSync(join(chart, "templates"), { recursive: true });
    writeFileSync(join(chart, "Chart.yaml"), "apiVersion: v2\nname: web\nversion: 1.0.0\n");
    writeFileSync(join(chart, "templates", "all.yaml"), template);
    const helm = (...args: string[]): Promise<string> => succeeds(run("helm", ...args, "-n", "shop"));
    const upgrade = (values: string): Promise<string> =>
      helm("upgrade", "--install", "--create-namespace", "web", chart, "--set", values);
    const history = async (): Promise<string[]> =>
      (JSON.parse(await helm("history", "web", "-o=json")) as { status: string }[]).map(({ status }) => status);
    const fields = "{range .items[*]}{.metadata.name} {.data.image} {..containers[*].image} {..manager}{'\\n'}{end}";
    const state = async (): Promise<string> =>
      (await kubectl("get", "deploy,cm", "-n", "shop", `-o=jsonpath=${fields}`)).replaceAll(
        " keelson-controller-manager",
        "",
      );

    await upgrade("image=web:1,settings=old");
    const good = await state();
    await upgrade("image=nonexistent:2,settings=new");
    const byHelm = (await changes()).filter(({ who }) => who.endsWith("(Helm)"));
    expect(new Set(byHelm.map(({ commandId }) => commandId)).size).toBe(2);
    expect(await succeeds(keelson("undo", await lastRevision(), "--yes"))).toContain("Done.");
    expect(await state()).toBe(good);
    expect(await history()).toEqual(["deployed"]);

    await upgrade("image=web:3,settings=third");
    expect(await history()).toEqual(["superseded", "deployed"]);
    const third = await state();
    expect(third).toMatch(/^(?![^]*\nold )web +web:3[^]*\nthird /);

    await helm("uninstall", "web");
    await succeeds(keelson("undo", await lastRevision(), "--yes"));
    expect(await state()).toBe(third);
    expect(await history()).toEqual(["superseded", "deployed"]);
  });

  test("shows what follows from its writes, and undoes without that where it cannot be simulated", async () => {
    await kubectl("create", "deployment", "front", "--image=front:1");
    await kubectl("expose", "deployment", "front", "--port=80");
    await kubectl("rollout", "status", "deployment/front", "--timeout=120s");
    const creation = String(
      JSON.parse(await succeeds(keelson("log", "deploy/front", "--json"))).changes.at(-1).revision,
    );
    expect(await succeeds(keelson("undo", creation, "--dry-run"))).toMatch(
      /delete deployment\/front[^]*\nLasting outage: service\/front/,
    );

    const unconfirmed = await keelson("undo", creation);
    expect(unconfirmed.code, "without a terminal and without --yes").toBe(1);
    expect(unconfirmed.err).toMatch(
      /nothing was changed: .*"Apply this plan to .*https:\/\/127\.0\.0\.1:\d+.*pass --yes/,
    );
    const inJson = await keelson("undo", creation, "--json");
    expect(inJson.code).toBe(1);
    expect(JSON.parse(inJson.out)).toMatchObject({ isApplied: false, cluster: { context: "keelson" } });
    await kubectl("get", "deployment/front");

    await kubectl("create", "role", "maps", "--verb=*", "--resource=configmaps");
    await kubectl("create", "rolebinding", "maps", "--role=maps", "--user=bob");
    await kubectl("create", "configmap", "bobs", "--as=bob");
    const revision = await lastRevision();
    expect(await succeeds(keelson("undo", revision, "--as=bob", "--dry-run"))).toContain("\nNot known: ");
    expect(await succeeds(keelson("undo", revision, "--as=bob", "--yes"))).toMatch(
      /Done\. .* keelson undo \d+ --as bob\n/,
    );
  });

  test("replaces a Deployment again that kubectl has replaced with another selector", async () => {
    const file = join(home, "replaced.json");
    const withSelector = (app: string): string => {
      const labels = { app };
      const podTemplate = { metadata: { labels }, spec: { containers: [{ name: "c", image: "c:1" }] } };
      const spec = { selector: { matchLabels: labels }, template: podTemplate };
      writeFileSync(
        file,
        JSON.stringify({ apiVersion: "apps/v1", kind: "Deployment", metadata: { name: "api" }, spec }),
      );
      return file;
    };
    await kubectl("apply", "-f", withSelector("right"));
    await kubectl("replace", "--force", "-f", withSelector("wrong"));
    const revision = await lastRevision();
    const preview = await succeeds(keelson("undo", revision, "--dry-run"));
    expect(preview).toContain("replace deployment/api -n default: spec.selector cannot be changed");
    expect(preview).not.toMatch(/Rejected|could not be simulated/);
    expect(await succeeds(keelson("undo", revision, "--yes"))).toContain("Done.");
    expect(
      await kubectl("get", "deploy/api", "-o=jsonpath={.spec.selector.matchLabels.app} {.status.readyReplicas}"),
    ).toBe("right 1");
  });

  test("names the pod that has read a Secret, and prints none of its values", async () => {
    const values = ["first-marker", "second-marker"];
    await kubectl("create", "secret", "generic", "key", `--from-literal=key=${values[0]}`);
    await kubectl("patch", "secret/key", "-p", JSON.stringify({ stringData: { key: values[1] } }));
    const revision = await lastRevision();
    const containers = [{ name: "c", image: "c:1", envFrom: [{ secretRef: { name: "key" } }] }];
    await kubectl("run", "reader", "--image=c:1", `--overrides=${JSON.stringify({ spec: { containers } })}`);
    await kubectl("wait", "--for=condition=Ready", "pod/reader", "--timeout=120s");
    const outputs: string[] = [];
    for (const flags of [["--dry-run"], ["--dry-run", "--json"], ["--dry-run", "-o", "yaml"], ["--yes"]])
      outputs.push(await succeeds(keelson("undo", revision, ...flags)));
    for (const value of [...values, ...values.map(btoa)]) expect(outputs.join("")).not.toContain(value);
    expect(outputs[0]).not.toContain("Nothing changes");
    expect(outputs.at(-1)).toMatch(/note: pod\/reader: .* it must restart\n[^]*Applied, but pods keep/);
  });

  test.skipIf(!onPath("go"))(
    "keeps the data of a claim in use from a provisioner on upstream's library (needs Go)",
    { timeout: 1_200_000 },
    async () => {
      const program = join(home, "provisioner");
      const source = join(import.meta.dirname, "../fixtures/provisioner");
      await succeeds(runCommand("go", ["build", "-C", source, "-o", program, "."], { CGO_ENABLED: "0" }));
      const flags = [`--kubeconfig=${cluster.report.kubeconfig}`, `--root=${join(home, "volumes")}`];
      const provisioner = spawn(program, flags, { stdio: "ignore" });
      onTestFinished(() => void provisioner.kill("SIGKILL"));
      await succeeds(cluster.kubectlApply(externalVolume));
      await kubectl("wait", "--for=condition=Ready", "pod/writer", "--timeout=120s");
      const volume = await kubectl("get", "pvc/external", "-o=jsonpath={.spec.volumeName}");
      const file = join(home, "volumes", volume, "file");
      writeFileSync(file, "precious");
      const state = "-o=jsonpath={.status.phase} {.spec.persistentVolumeReclaimPolicy}{.metadata.deletionTimestamp}";
      for (let round = 0; round < 5; round++) {
        await kubectl("delete", "pvc/external", "--wait=false");
        expect(await succeeds(keelson("undo", await lastRevision(), "--yes"))).toContain("Done.");
        expect([readFileSync(file, "utf8"), await kubectl("get", "pv", volume, state)]).toEqual([
          "precious",
          "Bound Delete",
        ]);
      }
      // The provisioner was at work all along.
      await kubectl("delete", "pod/writer", "pvc/external");
      await eventually("the data to be deleted", async () => !existsSync(file), 90_000);
    },
  );

  test.skipIf(chromiumPath() === undefined)("erases a volume only after the user has agreed to that", async () => {
    await succeeds(cluster.kubectlApply(database));
    await kubectl("scale", "statefulset/db", "--replicas=2");
    await kubectl("rollout", "status", "statefulset/db", "--timeout=120s");
    const revision = await lastRevision();
    const refused = await keelson("undo", revision, "--yes", "--force");
    expect(refused).toMatchObject({
      code: 1,
      out: expect.stringContaining("destroys: persistentvolumeclaim/data-db-1"),
    });
    expect(await kubectl("get", "statefulset/db", "-o=jsonpath={.spec.replicas}")).toBe("2");

    const browser = await launchBrowser(home);
    try {
      const page = await browser.open(cluster.report.dashboard ?? "");
      await page.getByRole("link", { name: "Changes" }).first().click();
      await page.getByRole("button", { name: `Details of revision ${revision}` }).click();
      await page.getByRole("button", { name: "Undo" }).first().click();
      const dialog = page.getByRole("dialog");
      await dialog.getByText("persistentvolumeclaim/data-db-1").waitFor();
      const submit = dialog.getByRole("button", { name: "Undo", exact: true });
      expect(await submit.isDisabled()).toBe(true);
      expect(await accessibilityViolations(page)).toEqual([]);
      await screenshot(page, "undo-destroys");
      await page.setViewportSize({ width: 390, height: 820 });
      await dialog.getByLabel("Delete this data").check();
      await screenshot(page, "undo-destroys-390");
      await submit.click();
      await eventually(
        "the claim to go",
        async () => !(await kubectl("get", "pvc", "-o=name")).includes("db-1"),
        90_000,
      );
      expect(browser.errors).toEqual([]);
    } finally {
      await browser.close();
    }
  });
});
