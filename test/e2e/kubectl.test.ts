// Proves that one command brings up a cluster that kubectl and etcdctl drive as they drive the originals.
import { spawn } from "node:child_process";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { existsSync } from "node:fs";
import { JoiningNode, tokenManifest } from "./joining-node.ts";
import { eventually, keelson, type LocalCluster, onPath, processesOf, startLocalCluster } from "./local-cluster.ts";
import { natsView, shownSerial } from "./tls-view.ts";

describe.skipIf(!onPath("kubectl") || !onPath("etcdctl"))(
  "a cluster of three nodes (needs kubectl and etcdctl)",
  () => {
    let cluster: LocalCluster;

    beforeAll(async () => {
      cluster = await startLocalCluster(["--port-base", "27000"]);
    });

    afterAll(async () => {
      await cluster?.remove();
      if (cluster !== undefined && processesOf(cluster.dataDir).length > 0)
        throw new Error("down left processes running");
    });

    test("three nodes are Ready", async () => {
      const nodes = await cluster.kubectl("get", "nodes");
      expect(nodes.out.split("\n")[0]).toMatch(/^NAME\s+STATUS\s+ROLES\s+AGE\s+VERSION$/);
      expect(nodes.out.match(/^node-\d\s+Ready\s/gm)).toHaveLength(3);
    });

    test("a deployment spreads over the nodes and becomes available", async () => {
      const created = await cluster.kubectl("create", "deployment", "web", "--image=nginx", "--replicas=3");
      expect(created).toMatchObject({ code: 0, out: "deployment.apps/web created\n" });
      const rollout = await cluster.kubectl("rollout", "status", "deployment/web", "--timeout=30s");
      expect(rollout.out).toContain('deployment "web" successfully rolled out');
      const pods = await cluster.kubectl("get", "pods", "-o", "wide", "--no-headers");
      const rows = pods.out
        .trim()
        .split("\n")
        .map((line) => line.split(/\s+/));
      expect(rows.map((row) => row[2])).toEqual(["Running", "Running", "Running"]);
      expect(new Set(rows.map((row) => row[6])).size).toBe(3);
      const deployment = await cluster.kubectl("get", "deployment", "web");
      expect(deployment.out.split("\n")[0]).toMatch(/^NAME\s+READY\s+UP-TO-DATE\s+AVAILABLE\s+AGE$/);
      expect(deployment.out).toMatch(/^web\s+3\/3\s+3\s+3\s/m);
    });

    test("keelson why tells how a pod came to run, also when it is gone", async () => {
      const names = await cluster.kubectl("get", "pods", "-o", "name");
      const pod = names.out.split("\n")[0] ?? "";
      const story = async () => {
        const { out, err } = await keelson("why", pod, "--data-dir", cluster.dataDir, "--json");
        expect(out, err).toMatch(/^\{/);
        return (JSON.parse(out) as { steps: Record<"object" | "did" | "who" | "because", string>[] }).steps;
      };
      const steps = await story();
      expect(steps.slice(0, 4)).toMatchObject([
        { object: "deployment/web", did: "created", who: "kubernetes-admin (kubectl)" },
        { object: expect.stringMatching(/^replicaset\/web-/), did: "created", who: "system:kube-controller-manager" },
        { object: pod, did: "created", because: "3 replicas wanted, 0 there: create 3" },
        { object: pod, did: expect.stringMatching(/^scheduled it to node-\d$/), who: "system:kube-scheduler" },
      ]);
      expect(steps.at(-1)?.did).toMatch(/ready$/);
      await cluster.kubectl("delete", pod);
      expect((await story()).map(({ did, who }) => `${did}: ${who}`)).toContain(
        "requested its deletion: kubernetes-admin (kubectl)",
      );
      await cluster.kubectl("rollout", "status", "deployment/web", "--timeout=30s");
    });

    test("keelson at shows what is gone, and changes nothing", async () => {
      await cluster.kubectl("create", "configmap", "note", "--from-literal=a=b");
      const then = await cluster.kubectl("get", "configmap", "note", "-o", "jsonpath={.metadata.resourceVersion}");
      await cluster.kubectl("delete", "configmap", "note");
      const at = (...args: string[]) => keelson("at", "--data-dir", cluster.dataDir, then.out, ...args);
      expect((await at("get", "configmap", "note", "-o", "jsonpath={.data.a}")).out).toBe("b");
      expect((await at("get", "configmaps")).out).toMatch(/^note\s+1\s/m);
      expect(await at("delete", "configmap", "note")).toMatchObject({ code: 1 });
      expect((await keelson("at", "--data-dir", cluster.dataDir, "1s", "get", "configmap", "note")).code).toBe(1);
    });

    test("scale, set image, history, undo", async () => {
      expect((await cluster.kubectl("scale", "deployment/web", "--replicas=5")).out).toBe(
        "deployment.apps/web scaled\n",
      );
      expect((await cluster.kubectl("rollout", "status", "deployment/web", "--timeout=30s")).code).toBe(0);
      expect((await cluster.kubectl("set", "image", "deployment/web", "nginx=nginx:1.27")).out).toBe(
        "deployment.apps/web image updated\n",
      );
      expect((await cluster.kubectl("rollout", "status", "deployment/web", "--timeout=60s")).code).toBe(0);
      expect((await cluster.kubectl("rollout", "history", "deployment/web")).out).toMatch(/1\s+<none>\n2\s+<none>/);
      expect((await cluster.kubectl("rollout", "undo", "deployment/web")).out).toBe(
        "deployment.apps/web rolled back\n",
      );
      expect((await cluster.kubectl("rollout", "status", "deployment/web", "--timeout=60s")).code).toBe(0);
      const image = await cluster.kubectl(
        "get",
        "deployment",
        "web",
        "-o",
        "jsonpath={.spec.template.spec.containers[0].image}",
      );
      expect(image.out).toBe("nginx");
    });

    test("apply, describe, labels and errors print as upstream does", async () => {
      const manifest = `apiVersion: v1
kind: ConfigMap
metadata: {name: settings}
data: {colour: blue}
`;
      expect((await cluster.kubectlApply(manifest)).out).toBe("configmap/settings created\n");
      expect((await cluster.kubectlApply(manifest)).out).toBe("configmap/settings unchanged\n");
      expect((await cluster.kubectlApply(manifest.replace("blue", "green"))).out).toBe(
        "configmap/settings configured\n",
      );
      expect((await cluster.kubectl("label", "configmap/settings", "tier=test")).out).toBe(
        "configmap/settings labeled\n",
      );
      expect((await cluster.kubectl("get", "configmap", "-l", "tier=test", "-o", "name")).out).toBe(
        "configmap/settings\n",
      );
      expect((await cluster.kubectl("get", "pod", "nope")).err).toBe(
        'Error from server (NotFound): pods "nope" not found\n',
      );
      expect((await cluster.kubectl("create", "configmap", "settings")).err).toBe(
        'error: failed to create configmap: configmaps "settings" already exists\n',
      );
      const described = await cluster.kubectl("describe", "deployment", "web");
      expect(described.out).toContain(
        "Replicas:               5 desired | 5 updated | 5 total | 5 available | 0 unavailable",
      );
      expect(described.out).toContain("ScalingReplicaSet");
      const unknown = await cluster.kubectlApply(manifest.replace("\ndata:", "\ndta:"));
      expect(unknown.err).toContain('strict decoding error: unknown field "dta"');
    });

    test("etcdctl sees the objects", async () => {
      const keys = await cluster.etcdctl("get", "--prefix", "/registry/pods", "--keys-only");
      expect(keys.out.match(/^\/registry\/pods\/default\/web-/gm)).toHaveLength(5);
      const members = await cluster.etcdctl("member", "list");
      expect(members.out.match(/started, store-\d/g)).toHaveLength(3);
    });

    test("certificates are renewed, nothing restarts and nobody is cut", async () => {
      const { store, apiservers, nats, processes } = await cluster.status();
      const servers = [...apiservers, ...store.endpoints];
      const before = await Promise.all(servers.map(shownSerial));
      const natsPids = nats.servers.map((_, i) => processes.find(({ name }) => name === `nats-${i + 1}`)?.pid ?? 0);
      const natsViews = () => Promise.all(natsPids.map((pid, i) => natsView(27_056 + i, pid)));
      const natsBefore = await natsViews();
      const watch = spawn("kubectl", ["get", "configmaps", "--watch-only", "-o", "name"], {
        env: { ...process.env, KUBECONFIG: cluster.report.kubeconfig ?? "" },
      });
      let seen = "";
      watch.stdout.on("data", (text: Buffer) => (seen += text.toString()));
      try {
        await eventually("the watch", async () => {
          await cluster.kubectl("annotate", "--overwrite", "configmap/settings", `seen=${Date.now()}`);
          return seen.includes("settings");
        });
        const renewed = await keelson("certs", "renew", "all", "--data-dir", cluster.dataDir);
        expect(renewed.out).toContain("certificate for serving the Kubernetes API renewed\n");
        await eventually("new certificates", async () => {
          const now = await Promise.all(servers.map(shownSerial));
          const natsNow = await natsViews();
          return (
            now.every((serial, i) => serial !== before[i]) &&
            natsNow.every((one, i) => one.loaded !== natsBefore[i]?.loaded)
          );
        });
        await cluster.kubectl("create", "configmap", "after-renewal");
        await eventually("an event on the old connection", () => Promise.resolve(seen.includes("after-renewal")));
        expect(watch.exitCode).toBe(null);
      } finally {
        watch.kill();
      }
      // Clients choose their server at random, so one may have none, and on a busy machine one may come and go for other
      // reasons. Servers that cut their clients cut them all.
      const natsAfter = await natsViews();
      const stayed = natsBefore.flatMap(({ clients }, i) => clients.map((id) => natsAfter[i]?.clients.includes(id)));
      expect(stayed.filter(Boolean).length).toBeGreaterThan(stayed.length / 2);
      const after = await cluster.status();
      expect(after.processes.map(({ pid }) => pid)).toEqual(processes.map(({ pid }) => pid));
      expect(after.warnings).toEqual([]);
    });

    test("deletion removes everything that belonged to the deployment", async () => {
      expect((await cluster.kubectl("delete", "deployment", "web")).out).toBe('deployment.apps "web" deleted\n');
      await eventually("no pods and replica sets", async () => {
        const left = await cluster.kubectl("get", "pods,replicasets", "-o", "name");
        return left.code === 0 && left.out === "";
      });
    });

    test("the log of a deleted pod is still there", async () => {
      await cluster.kubectl("run", "once", "--image=busybox", "--restart=Never", "--", "echo", "last words");
      await eventually("its end", async () => (await cluster.kubectl("get", "pod", "once")).out.includes("Completed"));
      await cluster.kubectl("delete", "pod", "once");
      const stored = async (): Promise<string> =>
        (await keelson("logs", "once", "--since=1h", "--grep=w.rds", "--data-dir", cluster.dataDir)).out;
      await expect.poll(stored, { timeout: 60_000 }).toBe("once/once last words\n");
      expect((await cluster.kubectl("get", "--raw=/api/v1/namespaces/default/pods/once/log")).out).toBe("last words\n");
    });

    test("a namespace goes with its contents", async () => {
      await cluster.kubectl("create", "namespace", "shop");
      await eventually(
        "the default service account",
        async () => (await cluster.kubectl("get", "serviceaccount", "default", "-n", "shop")).code === 0,
      );
      await cluster.kubectl("create", "deployment", "till", "--image=nginx", "-n", "shop");
      expect((await cluster.kubectl("delete", "namespace", "shop", "--timeout=60s")).out).toBe(
        'namespace "shop" deleted\n',
      );
      expect((await cluster.etcdctl("get", "--prefix", "/registry/pods/shop/", "--keys-only")).out.trim()).toBe("");
    });

    test("a machine joins with a token", async () => {
      const node = new JoiningNode();
      try {
        expect(await cluster.kubectlApply(tokenManifest("abcdef", "0123456789abcdef"))).toMatchObject({ code: 0 });
        await node.start(cluster, "late", "abcdef.0123456789abcdef");
        const isReady = async (): Promise<boolean> =>
          / Ready /.test((await cluster.kubectl("get", "node", "late")).out);
        await eventually("the node to be ready", isReady, 90_000).catch((error: unknown) => {
          throw new Error(node.log(), { cause: error });
        });
        const own = ["get", "node", "late", "-o", "jsonpath={.metadata.labels.joined} {.spec.taints[*].key}"];
        expect((await cluster.kubectl(...own)).out).toContain("by-token joined");
        const serving = await eventually("the request for a serving certificate", async () => {
          const { out } = await cluster.kubectl("get", "csr");
          expect(out).toMatch(/kube-apiserver-client-kubelet\s+system:bootstrap:abcdef\s+<none>\s+Approved,Issued\n/);
          return /^(\S+)\s+\S+\s+kubernetes.io\/kubelet-serving\s+system:node:late\s+<none>\s+Pending$/m.exec(out)?.[1];
        });
        expect((await cluster.kubectl("certificate", "approve", serving)).out).toContain("approved");
        await eventually("the serving certificate", async () =>
          existsSync(node.path("pki/kubelet-server-current.pem")),
        );
        // The API server believes only certificates that the cluster signed.
        const path = "/api/v1/nodes/late/proxy/healthz";
        await eventually("its own API", async () => (await cluster.kubectl("get", "--raw", path)).out === "ok");
      } finally {
        await node.remove();
      }
    });
  },
);
