// Proves the history commands as users run them, with nothing but a kubeconfig, on a cluster of real processes.
import { copyFileSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { ownModulesFlag } from "@keelson/supervisor";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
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

const shop = `
{apiVersion: v1, kind: Namespace, metadata: {name: shop}}
---
{apiVersion: v1, kind: Secret, metadata: {name: db, namespace: shop}, stringData: {password: hunter2}}
---
{apiVersion: v1, kind: Service, metadata: {name: web, namespace: shop}, spec: {selector: {app: web}, ports: [{port: 80}]}}
---
{apiVersion: example.com/v1, kind: Widget, metadata: {name: blue, namespace: shop}, spec: {serial: 1700000000123456789}}
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: web, namespace: shop}, spec: {replicas: 2, selector: {matchLabels: {app: web}},
 template: {metadata: {labels: {app: web}}, spec: {containers: [{name: web, image: "web:1", envFrom: [{secretRef: {name: db}}]}]}}}}
`;
const definition = `
{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: widgets.example.com}, spec: {group: example.com,
 scope: Namespaced, names: {plural: widgets, kind: Widget}, versions: [{name: v1, served: true, storage: true,
 schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]}}
`;

describe.skipIf(!onPath("kubectl") || !onPath("etcdctl"))(
  "the history of a cluster (needs kubectl and etcdctl)",
  () => {
    const home = temporaryDirectory("history");
    const [kubeconfig, forkDir, file] = [join(home, "config"), join(home, "fork"), join(home, "incident.gz")];
    let cluster: LocalCluster;

    const attempt = (...args: string[]): Promise<Ran> =>
      runCommand(process.execPath, [ownModulesFlag, cliMain, ...args], { KUBECONFIG: kubeconfig, HOME: home });
    const succeeds = async (running: Promise<Ran>): Promise<string> => {
      const { code, out, err } = await running;
      expect(code, out + err).toBe(0);
      return out;
    };
    const keelson = (...args: string[]): Promise<string> => succeeds(attempt(...args));
    const kubectl = (...args: string[]): Promise<string> => succeeds(cluster.kubectl("-n", "shop", ...args));
    // Without the marker, kubectl reads a manifest that starts with a brace as JSON.
    const apply = (manifest: string): Promise<string> => succeeds(cluster.kubectlApply(`---\n${manifest}`));
    const lastRevision = async (): Promise<string> =>
      String(JSON.parse(await keelson("log", "--json", "--limit=1")).changes[0].revision);
    const explained = (object: string, words: string): Promise<string> =>
      eventually(
        words,
        async () => {
          const out = await keelson("why", object, "-n", "shop");
          return out.includes(words) && out;
        },
        60_000,
      );
    const rolledOut = () => kubectl("rollout", "status", "deploy/web", "--timeout=90s");

    beforeAll(async () => {
      cluster = await startLocalCluster([...smallControlPlane, "--nodes=2", "--runtime=hollow", "--port-base=21200"]);
      copyFileSync(cluster.report.kubeconfig ?? "", kubeconfig);
      await apply(definition);
      await kubectl("wait", "--for=condition=Established", "crd/widgets.example.com");
      await apply(shop);
      await kubectl("create", "rolebinding", "ada", "--clusterrole=admin", "--user=ada");
      await rolledOut();
      await keelson("tag", "good");
    });

    afterAll(async () => {
      await attempt("down", "--data-dir", forkDir);
      await cluster?.remove();
      rmSync(home, { recursive: true, force: true });
    });

    test("why names who set a wrong image, blame shows the line, and undo repairs it", async () => {
      await kubectl("--as=ada", "set", "image", "deploy/web", "web=nonexistent:2");
      const revision = await lastRevision();
      await kubectl("scale", "deploy/web", "--replicas=3");
      const why = await explained("deploy/web", "ada (kubectl) on deployment/web");
      expect(why).toMatch(/^deployment\/web.* nonexistent:2/m);
      expect(why).toContain(
        `ada (kubectl) on deployment/web: changed containers[web].image from web:1 to nonexistent:2 (revision ${revision}`,
      );
      expect(why).toContain(`keelson undo ${revision}\n`);
      expect(why).not.toContain("system:kube-controller-manager");
      expect(await keelson("why", "deploy/web", "-n", "shop", "--controllers")).toContain(
        "system:kube-controller-manager",
      );
      const everywhere = await attempt("why", "--exit-code", "--json");
      expect(everywhere.code).toBe(2);
      expect(JSON.parse(everywhere.out).problems).toMatchObject([
        { owner: { namespace: "shop", name: "web" }, history: { change: { revision: Number(revision) } } },
      ]);
      expect(await keelson("blame", "deploy/web", "-n", "shop")).toMatch(
        new RegExp(`^${revision} +ada \\(kubectl\\) .* image: nonexistent:2  # was web:1$`, "m"),
      );
      expect(await keelson("show", revision)).toMatch(
        /-\s+image: web:1\n\+\s+image: nonexistent:2\n[^]*What followed:[^]*replicaset\/web-\w+ +created[^]*pod\/web-\S+ +created/,
      );
      expect(await keelson("events", "--grep", "NONEXISTENT")).toMatch(/Warning .* shop +pod\/web-/);

      expect(await keelson("undo", revision, "--dry-run")).toMatch(/\+\s+image: web:1/);
      const spec = () =>
        kubectl("get", "deploy/web", "-o=jsonpath={.spec.replicas} {.spec.template.spec.containers[0].image}");
      expect(await spec()).toBe("3 nonexistent:2");
      await keelson("undo", revision, "--yes", "--as=ada");
      expect(await spec()).toBe("3 web:1");
      await rolledOut();
      expect(await explained("deploy/web", "is healthy")).toMatch(/^deployment\/web is healthy\.\nChecked /);
      expect(await keelson("log", "--limit=1")).toMatch(
        new RegExp(`ada \\(keelson\\) .* because: undo of ${revision}`),
      );
      expect(await keelson("diff", "good", "deploy/web", "-n", "shop")).toMatch(
        /^- {2}replicas: 2\n\+ {2}replicas: 3$/m,
      );
    });

    test("why follows a stuck rollout down to a quota and to a claim", async () => {
      await kubectl("--as=grace", "--as-group=system:masters", "create", "quota", "small", "--hard=pods=3");
      await kubectl("scale", "deploy/web", "--replicas=4");
      expect(await explained("deploy/web", "resourcequota/small")).toMatch(
        /^(?:\d\. )?resourcequota\/small .*\n(?: .*\n)* .*grace \(kubectl\) on /m,
      );
      await kubectl("delete", "quota", "small");
      await apply(`{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data, namespace: shop},
        spec: {storageClassName: fats, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}`);
      await kubectl(
        "patch",
        "deploy/web",
        "-p",
        '{"spec":{"template":{"spec":{"volumes":[{"name":"d","persistentVolumeClaim":{"claimName":"data"}}]}}}}',
      );
      expect(await explained("deploy/web", "storageclass/fats")).toMatch(
        /^(?:\d\. )?storageclass\/fats does not exist.*\n(?: .*\n)*.*persistentvolumeclaim\/data is not bound.*\n(?: .*\n)* +cause +kubernetes-admin/m,
      );
      await keelson("undo", "namespace/shop", "--to=good", "--yes");
      await rolledOut();
      expect(await keelson("diff", "good", "deployments", "--json")).not.toContain("spec.");
    });

    test("an undo that is rejected half-way changes nothing", async () => {
      await kubectl("create", "configmap", "first");
      await kubectl("create", "configmap", "second");
      await kubectl("delete", "configmap", "first", "second");
      const revision = await lastRevision();
      await kubectl("create", "quota", "maps", "--hard=configmaps=2");
      await kubectl("wait", "quota/maps", "--for=jsonpath={.status.used.configmaps}=1");
      const failed = await attempt("undo", revision, "--yes");
      expect(failed).toMatchObject({
        code: 1,
        err: expect.stringMatching(/exceeded quota.*the earlier steps were taken back/),
      });
      expect(await kubectl("get", "configmaps", "-o=name")).toBe("configmap/kube-root-ca.crt\n");
      await kubectl("delete", "quota", "maps");
    });

    test("undo brings back a deleted namespace with all that it held", async () => {
      const contents = () =>
        kubectl(
          "get",
          "deploy,svc,secret,widget,rolebinding",
          "-o=jsonpath={range .items[*]}{.metadata.name} {.spec} {.data}{end}",
        );
      const before = await contents();
      expect(before).toContain("1700000000123456789");
      await kubectl("delete", "namespace", "shop");
      expect(await keelson("why", "secret/db", "-n", "shop")).toMatch(
        /kubernetes-admin \(kubectl\) +namespace\/shop +requested its deletion/,
      );
      expect(await keelson("undo", await lastRevision(), "--yes", "--json")).not.toContain(btoa("hunter2"));
      await rolledOut();
      expect(await contents()).toBe(before);
    });

    test("a user who is limited to one namespace sees nothing of another with any command", async () => {
      await succeeds(cluster.kubectl("create", "deployment", "payroll", "--image=web:1"));
      const revision = await lastRevision();
      const own = join(home, "own.gz");
      const commands = [
        ["log", "--all", "--limit=0", "-p"],
        ["show", revision],
        ["why", revision],
        ["undo", revision],
        ["diff", "good", "--all"],
        ["events", "--limit=0"],
        ["tag", "mine"],
        ["replay", "pod/any"],
        ["export", "--since", revision, "-o", own],
        ["at", "now", "get", "deployments", "-A"],
      ];
      for (const [name = "", ...args] of commands) {
        const { out, err } = await attempt(name, "--as=ada", ...args);
        expect(out + err, name).not.toContain("payroll");
      }
      expect(gunzipSync(readFileSync(own)).toString()).toMatch(/^(?![^]*payroll)[^]*"namespace":"shop"/);
      for (const name of ["why", "blame", "log"])
        expect((await attempt(name, "--as=ada", "deploy/payroll")).err).toContain("you may not get");
      expect((await attempt("forget", "--as=ada", "secret/db", "-n", "shop", "--yes")).err).toContain("forbidden");
    });

    test("a new editor or viewer reads nothing that was removed before", async () => {
      await kubectl("create", "secret", "generic", "gone", "--from-literal=password=swordfish");
      const stored = await lastRevision();
      await kubectl("delete", "secret", "gone");
      await kubectl("create", "deployment", "api", "--image=web:1", "--replicas=0");
      await kubectl("set", "env", "deploy/api", "PASSWORD=marlin");
      await kubectl("set", "env", "deploy/api", "PASSWORD-");
      await kubectl(
        "run",
        "talker",
        "--image=web:1",
        "--env=WORD=tarpon",
        "--command",
        "--",
        "sh",
        "-c",
        "env; sleep 600",
      );
      await eventually("a stored line", async () =>
        (await keelson("logs", "pod/talker", "-n", "shop")).includes("tarpon"),
      );
      await kubectl("delete", "pod", "talker", "--now");
      await kubectl("create", "rolebinding", "eve", "--clusterrole=edit", "--user=eve");
      await kubectl("create", "rolebinding", "vic", "--clusterrole=view", "--user=vic");
      const secrets = `/api/v1/namespaces/shop/secrets?resourceVersion=${stored}`;
      const seenBy = async (...as: string[]): Promise<readonly string[]> => {
        const runs = [
          await cluster.kubectl("get", "--raw", `${secrets}&resourceVersionMatch=Exact`, ...as),
          await cluster.kubectl("get", "--raw", `${secrets}&watch=true&timeoutSeconds=1`, ...as),
          await attempt("log", "secret/gone", "-n", "shop", "-p", "--show-secrets", ...as),
          await attempt("log", "deploy/api", "-n", "shop", "-p", ...as),
          await cluster.kubectl("logs", "talker", "-n", "shop", ...as),
          await attempt("logs", "pod/talker", "-n", "shop", ...as),
        ];
        return runs.map(({ out, err }) => out + err);
      };
      const values = [btoa("swordfish"), btoa("swordfish"), btoa("swordfish"), "marlin", "tarpon", "tarpon"];
      for (const user of ["eve", "vic"])
        for (const [index, output] of (await seenBy(`--as=${user}`)).entries()) {
          expect(output).not.toContain(values[index]);
          expect(output).toMatch(/withheld|NotFound|Forbidden|may not get/);
        }
      await kubectl("create", "rolebinding", "past", "--clusterrole=system:past-reader", "--user=eve");
      expect(await seenBy("--as=eve")).toEqual(values.map((value) => expect.stringContaining(value)));
    });

    test("text from writers stays text", async () => {
      const text = "one\n999  forged\u001b[2J\u202e";
      await kubectl("annotate", "widget/blue", `kubernetes.io/change-cause=${text}`);
      for (const args of [
        ["log", "--limit=1"],
        ["log", "-p", "--limit=1"],
        ["blame", "widget/blue"],
        ["why", "widget/blue", "--json"],
      ]) {
        const out = await keelson(...args, "-n", "shop");
        expect(out).toContain("forged\\u001b[2J\\u202e");
        expect(out).not.toMatch(/^999/m);
      }
    });

    test("replay shows each node's filters and scores", async () => {
      await kubectl("cordon", "node-1");
      await kubectl("run", "late", "--image=web:1");
      await kubectl("wait", "--for=condition=PodScheduled", "pod/late");
      await kubectl("uncordon", "node-1");
      expect(await keelson("replay", "pod/late", "-n", "shop")).toMatch(
        /node-2 +\d+ .*fits\nnode-1 .*NodeUnschedulable[^]*bound the pod to node-2/,
      );
      const { nodes } = JSON.parse(await keelson("replay", "pod/late", "-n", "shop", "--at=now", "--json"));
      expect(nodes).toMatchObject([{ rejections: [] }, { rejections: [] }]);
    });

    test("an export opens without the cluster, and holds no Secret", async () => {
      await keelson("export", "--since=good", "-o", file);
      const contents = gunzipSync(readFileSync(file)).toString();
      expect(contents).not.toMatch(new RegExp(`hunter2|${btoa("hunter2")}`));
      const { changes } = JSON.parse(await keelson("log", "--file", file, "--by=ada", "--json"));
      const at = String(changes.at(-1).revision);
      expect(await keelson("at", "--file", file, at, "-n", "shop", "get", "deploy/web", "-o=wide")).toContain(
        "nonexistent:2",
      );
      writeFileSync(file, `\ufeff${contents.replaceAll("\n", "\r\n")}`);
      expect(await keelson("why", "--file", file, at)).toContain("What followed");
      writeFileSync(file, contents.slice(0, -20));
      expect((await attempt("log", "--file", file)).err).toMatch(/is damaged in line \d+/);
    });

    test("a fork runs on by itself, without the original's webhooks, addresses and credentials", async () => {
      await apply(`{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration, metadata: {name: gate},
        webhooks: [{name: gate.example.com, sideEffects: None, admissionReviewVersions: [v1], clientConfig: {url: "https://127.0.0.1:1"},
        rules: [{apiGroups: [apps], apiVersions: [v1], operations: [UPDATE], resources: [deployments/scale]}]}]}`);
      const fork = JSON.parse(await keelson("fork", forkDir, "--port-base=21400", "--json"));
      const inFork = (...args: string[]) =>
        runCommand("kubectl", ["-n", "shop", ...args], { KUBECONFIG: fork.kubeconfig });
      await succeeds(inFork("scale", "deploy/web", "--replicas=5"));
      await succeeds(inFork("rollout", "status", "deploy/web", "--timeout=90s"));
      expect(await succeeds(inFork("get", "pods", "-l=app=web", "-o=jsonpath={.items[*].status.podIP}"))).toMatch(
        /^(?:240\.\S+ ?){5}$/,
      );
      expect(
        (await inFork("--server", cluster.report.server ?? "", "--insecure-skip-tls-verify", "get", "pods")).code,
      ).toBe(1);
      expect(await keelson("diff", "now", "--against", forkDir, "-n", "shop", "--stat")).toMatch(
        /deployment\/web -n shop .*spec\.replicas/,
      );
    });

    test("at serves a custom resource whose definition is gone", async () => {
      await kubectl("delete", "crd", "widgets.example.com");
      expect(await keelson("at", "good", "get", "widgets", "-A", "-o=jsonpath={.items[0].spec.serial}")).toBe(
        "1700000000123456789",
      );
    });

    test("forget erases a Secret's earlier values from the store, and nothing else", async () => {
      await kubectl("patch", "secret", "db", "-p", '{"stringData":{"password":"new"},"metadata":{"annotations":null}}');
      const { tags } = JSON.parse(await keelson("tag", "--json"));
      const stored = () => succeeds(cluster.etcdctl("get", "/registry/secrets/shop/db", `--rev=${tags[0].revision}`));
      expect(await stored()).toContain("k8s:enc:");
      await keelson("forget", "secret/db", "-n", "shop", "--yes");
      expect(await stored()).toContain("forgotten");
      const watch = `/api/v1/namespaces/shop/secrets?watch=true&timeoutSeconds=1&resourceVersion=${tags[0].revision}`;
      expect(await kubectl("get", "--raw", watch)).toMatch(/^\{"type":"ERROR".*"code":410/);
      const log = await keelson("log", "secret/db", "-n", "shop", "-p", "--show-secrets");
      expect(log).toContain(btoa("new"));
      expect(log).not.toContain(btoa("hunter2"));
      expect((await attempt("undo", "secret/db", "-n", "shop", "--to=good")).out).toContain(
        "erased with keelson forget",
      );
      const past = await attempt("at", "good", "get", "deploy,secret", "-n", "shop");
      expect(past.out).toMatch(/^(?![^]*secret\/db)[^]*web/);
      expect(past.err).toContain("left out of the list: the contents of secret/db");
    });
  },
);
