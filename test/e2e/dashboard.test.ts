// Proves the dashboard in a real browser, against a cluster with three store members and a node with real containers.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { ownModulesFlag } from "@keelson/supervisor";
import type { Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from "vitest";
import { accessibilityViolations, chromiumPath, launchBrowser, screenshot, type TestBrowser } from "./browser.ts";
import { checkLogs, checkTerminal, createPair } from "./dashboard-containers.ts";
import { type Kubectl, Tab } from "./dashboard-tab.ts";
import {
  cliMain,
  eventually,
  type LocalCluster,
  smallControlPlane,
  startLocalCluster,
  temporaryDirectory,
} from "./local-cluster.ts";
import { createOfflineMachine, type OfflineMachine, whyNoMachine } from "./offline-machine.ts";

const markup = '<img src=x onerror="document.title=1"><b>bold</b>';

const definition = {
  apiVersion: "apiextensions.k8s.io/v1",
  kind: "CustomResourceDefinition",
  metadata: { name: "widgets.example.com" },
  spec: {
    group: "example.com",
    scope: "Namespaced",
    names: { plural: "widgets", kind: "Widget" },
    versions: [
      {
        name: "v1",
        served: true,
        storage: true,
        schema: { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } },
        additionalPrinterColumns: [{ name: "Colour", type: "string", jsonPath: ".spec.colour" }],
      },
    ],
  },
};

function manifests(image: string): string {
  const script = `trap exit TERM; echo '${markup}'; echo "$HOSTNAME listens on port 8080"; while :; do echo "GET /cart 200"; sleep 5 & wait; done`;
  const workload = (name: string, replicas: number) => ({
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name, namespace: "shop", labels: { app: name }, annotations: { note: markup } },
    spec: {
      replicas,
      selector: { matchLabels: { app: name } },
      template: {
        metadata: { labels: { app: name } },
        spec: {
          containers: [
            {
              name: "app",
              image,
              command: ["sh", "-c", script],
              resources: { requests: { cpu: "10m", memory: "8Mi" } },
            },
          ],
        },
      },
    },
  });
  const binding = (name: string, role: string, subject: object) => ({
    apiVersion: "rbac.authorization.k8s.io/v1",
    kind: "RoleBinding",
    metadata: { name, namespace: "shop" },
    roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: role },
    subjects: [subject],
  });
  const items = [
    { apiVersion: "v1", kind: "Namespace", metadata: { name: "shop" } },
    { apiVersion: "v1", kind: "ServiceAccount", metadata: { name: "viewer", namespace: "shop" } },
    binding("viewer", "view", { kind: "ServiceAccount", name: "viewer", namespace: "shop" }),
    binding("ada", "edit", { kind: "User", name: "ada" }),
    workload("web", 2),
    workload("cart", 1),
    definition,
  ];
  return JSON.stringify({ apiVersion: "v1", kind: "List", items });
}

describe.skipIf(whyNoMachine() !== undefined || chromiumPath() === undefined)(
  "the dashboard (needs root, containerd and chromium)",
  { timeout: 240_000 },
  () => {
    const home = temporaryDirectory("dashboard");
    let machine: OfflineMachine;
    let cluster: LocalCluster;
    let browser: TestBrowser;
    let page: Page;
    let origin: string;
    let shared: ChildProcess | undefined;

    const kubectl = async (...args: string[]): Promise<string> => {
      const { code, out, err } = await cluster.kubectl("-n", "shop", ...args);
      expect(code, err).toBe(0);
      return out.trim();
    };
    const field = (name: string, path: string) => kubectl("get", "deploy", name, "-o", `jsonpath={${path}}`);
    const rolledOut = (name: string) => kubectl("rollout", "status", `deploy/${name}`, "--timeout=200s");
    const podOf = (name: string) =>
      kubectl("get", "pods", "-l", `app=${name}`, "-o", "jsonpath={.items[0].metadata.name}");
    const visit = (path: string) => page.evaluate(`history.pushState(null, "", ${JSON.stringify(path)})`);
    const sees = (text: string | RegExp, on = page) => on.getByText(text).first().waitFor();
    const button = (name: string, on = page) => on.getByRole("button", { name, exact: true });
    const confirm = (name: string) => page.getByRole("dialog").getByRole("button", { name, exact: true }).click();
    const checkView = async (name: string, on = page): Promise<void> => {
      await screenshot(on, name);
      expect.soft(await accessibilityViolations(on), name).toEqual([]);
    };

    beforeAll(async () => {
      // deploy/bootstrap/test-programs.cjs puts VictoriaMetrics here.
      vi.stubEnv(
        "PATH",
        `${process.env["PATH"]}:${join(import.meta.dirname, "../../.cache/metrics-database/usr/bin")}`,
      );
      machine = createOfflineMachine(`keelson-dashboard-${process.pid}`);
      const flags = [
        ...smallControlPlane.filter((flag) => !flag.startsWith("--store-members")),
        "--nodes=1",
        "--runtime=containerd",
        "--disable=dns,ingress",
      ];
      [cluster, browser] = await Promise.all([
        startLocalCluster(flags, join(home, "cluster"), machine.enter),
        launchBrowser(home, machine.enter),
      ]);
      const applied = await cluster.kubectlApply(manifests(cluster.report.sample?.image ?? ""));
      if (applied.code !== 0) throw new Error(applied.err);
      origin = new URL(cluster.report.dashboard ?? "").origin;
      page = await browser.open(cluster.report.dashboard ?? "");
      await Promise.all(["web", "cart"].map(rolledOut));
    }, 400_000);

    afterAll(async () => {
      shared?.kill();
      await browser?.close();
      await cluster?.down();
      machine?.remove();
      rmSync(home, { recursive: true, force: true });
    });

    afterEach(async ({ task }) => {
      if (task.result?.state === "fail") await screenshot(page, `failed-${task.name.slice(0, 20)}`);
      if (browser.errors.length > 0) throw new Error(browser.errors.join("\n"));
    });

    test("finds a broken rollout and who caused it, slides back to before it, and undoes it", async () => {
      await sees("Nothing is wrong");
      const image = await field("web", ".spec.template.spec.containers[0].image");
      const brokenMs = Date.now();
      await kubectl("--as=ada", "set", "image", "deploy/web", "app=127.0.0.1:1/web:2");
      const problem = page.getByRole("list", { name: "Problems" }).getByRole("listitem");
      await problem.getByText("Caused by").waitFor();
      expect(await problem.allInnerTexts()).toEqual([
        expect.stringMatching(/127\.0\.0\.1:1\/web:2[^]*Caused by\s+ada deployment\/web/),
      ]);
      await checkView("overview");

      await visit("/objects/deployments.apps/shop/web");
      await sees("is not rolled out");
      await checkView("summary");
      const slider = page.getByRole("slider");
      const { x = 0, y = 0, width = 0 } = (await slider.boundingBox()) ?? {};
      const { oldest } = JSON.parse(await kubectl("get", "--raw", "/apis/history.keelson.io/v1/revisions/now"));
      const createdMs = Date.parse(await field("web", ".metadata.creationTimestamp")) + 1_000;
      // The slider's end can be two seconds behind, which matters less as the history grows.
      await eventually(
        "the earlier image",
        async () => {
          const fraction = ((createdMs + brokenMs) / 2 - oldest.atMs) / (Date.now() - oldest.atMs);
          await page.mouse.move(x + width - 8, y + 10);
          await page.mouse.down();
          await page.mouse.move(x + 8 + (width - 16) * fraction, y + 10, { steps: 3 });
          await page.mouse.up();
          await page.getByRole("cell", { name: image }).waitFor({ timeout: 5_000 });
          return true;
        },
        90_000,
      );
      await sees("You are viewing the past");
      expect(await button("Delete").count()).toBe(0);
      await checkView("past");

      // The address alone shows the same state.
      expect(page.url()).toMatch(/\?at=\d+$/);
      await page.reload();
      await page.getByRole("cell", { name: image }).waitFor();
      await page.keyboard.press("n");
      await page.keyboard.press("1");
      await problem.getByRole("button", { name: "Undo" }).click();
      await sees(/\+\s+image: keelson/);
      await page.getByLabel("Reason").fill(`wrong tag ${markup}`);
      await checkView("undo");
      await confirm("Undo");
      await sees("Done, as revision");
      await button("Dismiss").click();
      expect(await field("web", ".spec.template.spec.containers[0].image")).toBe(image);
      await sees("Nothing is wrong");
      await sees(`wrong tag ${markup}`);
    });

    test("edits an object after a diff, and keeps what another user changed meanwhile", async () => {
      await visit("/objects/deployments.apps/shop/cart");
      await sees(markup);
      await button("Edit").click();
      const line = page.locator(".cm-line", { hasText: "replicas:" });
      await line.click();
      for (const key of ["End", "x"]) await page.keyboard.press(key);
      await checkView("editor");
      await button("Review changes").click();
      await page.getByRole("dialog").getByRole("alert").waitFor();
      await confirm("Cancel");
      await line.click();
      for (const key of ["End", "Backspace", "Backspace", "2"]) await page.keyboard.press(key);
      await kubectl("--as=ada", "label", "deploy/cart", "team=checkout");
      await button("Review changes").click();
      await sees(/\+\s+replicas: 2/);
      expect(await field("cart", ".spec.replicas")).toBe("1");
      await confirm("Apply");
      await sees("was 1");
      expect([await field("cart", ".spec.replicas"), await field("cart", ".metadata.labels.team")]).toEqual([
        "2",
        "checkout",
      ]);
      await checkView("blame");
      await button("Scale").click();
      await page.getByLabel("Replicas").fill("1");
      await sees("kubectl scale deployments.apps/cart -n shop --replicas=1");
      await confirm("Scale");
      await button("Dismiss").click();
      await eventually(
        "one pod",
        async () => !(await kubectl("get", "pods", "-l", "app=cart", "-o", "name")).includes("\n"),
        120_000,
      );
    });

    test("runs a shell in a pod", async () => {
      const pod = await podOf("cart");
      await visit(`/objects/pods/shop/${pod}/terminal`);
      await page.locator(".xterm-rows", { hasText: /[#$]/ }).waitFor();
      await page.keyboard.type("echo $HOSTNAME says $((6 * 7))\n");
      await page.locator(".xterm-rows", { hasText: `${pod} says 42` }).waitFor();
      await checkView("terminal");
    });

    test("searches a coloured log, pages back, and ends a shell in the default container when the user leaves", async () => {
      const run: Kubectl = async (words, input) => {
        if (input === undefined) return kubectl(...words.split(" "));
        const { metadata } = input as { metadata: object };
        return (await cluster.kubectlApply(JSON.stringify({ ...input, metadata: { ...metadata, namespace: "shop" } })))
          .out;
      };
      await createPair(run, cluster.report.sample?.image ?? "");
      await checkLogs(new Tab(page), run);
      await checkTerminal(new Tab(page), run);
      await kubectl("delete", "pod", "pair");
    });

    test("draws charts from the metrics database", async () => {
      const usage = "/apis/history.keelson.io/v1/usage?object=deployments.apps/web&namespace=shop";
      const isFromDatabase = async (): Promise<boolean> => {
        const range = `&since=${Date.now() - 900_000}&until=${Date.now()}`;
        const { source, series } = JSON.parse(await kubectl("get", "--raw", usage + range));
        return source === "database" && series.length > 0;
      };
      await eventually("samples in the database", isFromDatabase, 180_000);
      await visit("/objects/deployments.apps/shop/web/charts");
      await page
        .locator(".u-series", { hasText: /web-.*\d [KM]iB/ })
        .first()
        .waitFor();
      expect(await page.locator(".page .notice").count()).toBe(0);
      await checkView("charts-from-database");
    });

    test("deletes a pod and still shows its logs, in which markup stays text", async () => {
      const pod = await podOf("cart");
      await visit(`/objects/pods/shop/${pod}`);
      await button("Delete").click();
      await sees(`kubectl delete pods/${pod} -n shop`);
      await confirm("Delete");
      await sees("This is its last version");
      await button("Dismiss").click();
      await page.getByRole("navigation", { name: "Views of the object" }).getByText("Logs").click();
      const log = page.getByRole("log");
      await page.getByLabel("Search the logs").fill("<B>");
      // Until the result of the search arrives, the page is busy and marks the matches among all lines.
      await page.locator('[aria-busy="false"] > [role="log"] mark').waitFor();
      expect(await log.locator(".log-text").allInnerTexts()).toEqual([markup]);
      expect(await page.locator("img, b").count()).toBe(0);
      await checkView("deleted-pod-logs");
    });

    test("shows every other view, light and dark, without a serious accessibility violation", async () => {
      const web = "/objects/deployments.apps/shop/web";
      const widget = { apiVersion: "example.com/v1", kind: "Widget", metadata: { name: "first", namespace: "shop" } };
      await cluster.kubectlApply(JSON.stringify({ ...widget, spec: { colour: "turquoise" } }));
      const views = [
        ["custom-list", "/objects/widgets.example.com", "turquoise"],
        ["custom-object", "/objects/widgets.example.com/shop/first/yaml", "example.com/v1"],
        ["pods", "/objects/pods", "Running"],
        ["timeline", "/timeline", "replicaset/"],
        ["logs", "/logs?namespace=shop", "GET /cart 200"],
        ["causes", `${web}/causes`, "deployment/"],
        ["relatives", `${web}/relatives`, "pod/"],
        ["charts", `${web}/charts`, "Request per pod"],
        ["changes", "/changes", "kubectl set image"],
      ] as const;
      for (const [index, [name, path, text]] of views.entries()) {
        await page.emulateMedia({ colorScheme: index % 2 === 0 ? "light" : "dark" });
        await visit(path);
        await sees(text);
        if (name === "changes") {
          await page.getByRole("listitem").filter({ hasText: text }).getByRole("button").click();
          await sees("What followed");
        }
        await checkView(name);
      }
      await page.keyboard.press("Control+k");
      await page.keyboard.type("deploy");
      await checkView("palette");
      await page.keyboard.press("Enter");
      await page.getByRole("link", { name: "cart" }).waitFor();
      for (const key of ["j", "j", "Enter"]) await page.keyboard.press(key);
      await page.getByRole("heading", { name: "web" }).waitFor();
      expect(page.url()).toBe(origin + web);
    });

    test("summarizes a ConfigMap, a Secret and a Node, and fits them and the changes to a phone", async () => {
      await kubectl("create", "configmap", "settings", `--from-literal=banner=${markup}`);
      await kubectl("create", "secret", "generic", "db", "--from-literal=password=hunter2");
      const node = await kubectl("get", "nodes", "-o", "jsonpath={.items[0].metadata.name}");
      const phone = await browser.open(cluster.report.dashboard ?? "", { viewport: { width: 390, height: 780 } });
      const views = [
        ["configmap", "/objects/configmaps/shop/settings", markup],
        ["secret", "/objects/secrets/shop/db", "7 bytes"],
        ["node", `/objects/nodes/-/${node}`, "kubeletVersion"],
        ["changes", "/changes", "What followed"],
      ] as const;
      // Elements whose contents are wider than they are: a page that scrolls sideways, or a change that is cut off.
      const overflowing = `[...document.querySelectorAll("html, .page, .feed-line > .grow, .waterfall .ellipsis")]
        .filter((element) => element.scrollWidth > element.clientWidth).map((element) => element.textContent)`;
      for (const [name, path, text] of views) {
        await phone.evaluate(`history.pushState(null, "", ${JSON.stringify(path)})`);
        if (name === "changes")
          await phone.getByRole("listitem").filter({ hasText: "kubectl set image" }).getByRole("button").click();
        await sees(text, phone);
        await screenshot(phone, `phone-${name}`);
        expect.soft(await phone.evaluate(overflowing), name).toEqual([]);
        expect(await phone.content()).not.toMatch(/hunter2|aHVudGVyMg/);
      }
      await phone.close();
    });

    test("a shared dashboard shows a read-only user no action, and says when the connection is lost", async () => {
      const flags = [
        "--port=8001",
        "--public-url=http://localhost:8001",
        `--server=${cluster.report.server}`,
        `--certificate-authority=${cluster.dataDir}/pki/cluster-ca.crt`,
      ];
      const [program = "", ...words] = [
        ...machine.enter,
        process.execPath,
        ownModulesFlag,
        cliMain,
        "dashboard",
        ...flags,
      ];
      const child = (shared = spawn(program, words, { stdio: ["ignore", "pipe", "inherit"] }));
      await once(child.stdout, "data");
      const viewer = await browser.open(
        "http://localhost:8001/objects/deployments.apps/shop/web/versions?namespace=shop",
      );
      const signIn = async (token: string): Promise<void> => {
        await viewer.getByLabel("Bearer token").fill(token);
        await button("Sign in", viewer).click();
      };
      await signIn("wrong");
      await sees("were not accepted", viewer);
      await checkView("sign-in", viewer);
      await signIn(await kubectl("create", "token", "viewer"));
      await viewer
        .getByRole("button", { name: /^Details of revision/ })
        .first()
        .click();
      await button("View before", viewer).waitFor();
      expect(await viewer.getByRole("button", { name: /Edit|Scale|Restart|Delete|Undo|Restore/ }).count()).toBe(0);
      for (const name of ["Secrets", "Control plane"]) {
        await viewer.getByRole("link", { name }).click();
        await viewer.getByRole("heading", { name }).waitFor();
        await sees("You do not have permission", viewer);
      }
      child.kill();
      await sees("The connection to the dashboard is lost", viewer);
      await checkView("lost", viewer);
      await viewer.close();
    });

    test("admits no browser without the key", async () => {
      const stranger = await browser.open(`${origin}/#key=0123456789abcdef`);
      await sees("is wrong or has been used", stranger);
      expect(await stranger.getByRole("navigation").count()).toBe(0);
      await stranger.close();
    });

    test("shows the store's leader change after a kill", async () => {
      await visit("/control-plane");
      const leaders = () => page.locator('[data-role="leader"] h3').allInnerTexts();
      const shownLeader = (): Promise<string> =>
        eventually("the page to show the store's leader", async () => {
          const { name } = await cluster.leader("store");
          return (await leaders()).join() === name && name;
        });
      const first = await shownLeader();
      // A killed member is restarted at once, and can win the election again.
      for (let kills = 0; kills < 5 && (await shownLeader()) === first; kills++) await cluster.killHard(first);
      expect(await shownLeader()).not.toBe(first);
      await cluster.run(process.execPath, [ownModulesFlag, cliMain, "stop", first, "--data-dir", cluster.dataDir]);
      await sees("2 of 3 members answer; none may fail");
      await checkView("control-plane");
    });

    test("drains a node, and undoes the cordon", async () => {
      await visit("/objects/nodes/-/node-1");
      await button("Drain").click();
      await sees("kubectl drain node-1 --ignore-daemonsets");
      await page
        .getByRole("region", { name: "Consequences" })
        .getByText(/were unschedulable/)
        .first()
        .waitFor();
      await checkView("drain");
      await confirm("Drain");
      await sees("Done, as revision");
      await visit("/");
      await page
        .locator(".problem", { hasText: /cannot be scheduled.*Caused by.*node-1: cordoned it/s })
        .getByRole("button", { name: "Undo" })
        .click();
      await confirm("Undo");
      await eventually(
        "the node to be schedulable",
        async () => (await kubectl("get", "node", "node-1", "-o", "jsonpath={.spec.unschedulable}")) === "",
      );
    });
  },
);
