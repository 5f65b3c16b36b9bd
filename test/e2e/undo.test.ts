// Proves undo as users run it, on a cluster of real processes: with the real Helm, and with the consent that a plan needs
// before it destroys data, on the command line and in the dashboard.
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ownModulesFlag } from "@keelson/supervisor";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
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
