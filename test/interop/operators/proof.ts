// The scenario that every operator must pass, step by step, with two replicas running.
import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createCa, issueCertificate } from "@keelson/pki";
import { parse, stringify } from "yaml";
import { eventually, runCommand } from "../../e2e/local-cluster.ts";
import { freePorts } from "../../harness/free-ports.ts";

export type Step = readonly [what: string, run: () => Promise<void>];

export type Proof = { readonly steps: readonly Step[]; readonly stop: () => void };

const waitMs = 120_000;
const image = "keelson.local/web:1";
const copies = ["first", "second"] as const;
type Copy = (typeof copies)[number];

type Kubeconfig = {
  readonly clusters: readonly object[];
  readonly contexts: readonly { readonly context: { readonly cluster: string } }[];
};

/** `command` is run with `--port` and `--certificates`, and finds its cluster by KUBECONFIG. */
export function proveOperator(kubeconfig: () => string, directory: string, command: readonly string[]): Proof {
  const running = new Map<Copy, ChildProcess>();
  let firstLeader = "";

  const run = (args: readonly string[], input?: string) =>
    runCommand("kubectl", args, { KUBECONFIG: kubeconfig() }, input);
  const kubectl = async (...args: readonly string[]): Promise<string> => {
    const { code, out, err } = await run(args);
    if (code !== 0) throw new Error(`kubectl ${args.join(" ")}: ${err}`);
    return out.trim();
  };
  const apply = async (manifest: string, ...flags: readonly string[]): Promise<void> => {
    const { code, err } = await run(["apply", "-f", "-", ...flags], manifest);
    if (code !== 0) throw new Error(err);
  };
  const field = (resource: string, path: string): Promise<string> =>
    kubectl("get", resource, "-o", `jsonpath={${path}}`);
  const becomes = (resource: string, path: string, value: string): Promise<unknown> =>
    eventually(`${resource} to have ${value} at ${path}`, async () => (await field(resource, path)) === value, waitMs);
  const site = (version: string, name: string, spec: object): string =>
    JSON.stringify({ apiVersion: `web.example.com/${version}`, kind: "Site", metadata: { name }, spec });
  const leader = async (): Promise<string> => {
    const lease = ["-n", "site-system", "get", "lease", "site-operator", "-o", "jsonpath={.spec.holderIdentity}"];
    return (await run(lease)).out;
  };

  /** The operator runs with its service account's permissions, not the test's. */
  const writeKubeconfig = async (): Promise<string> => {
    const admin = parse(readFileSync(kubeconfig(), "utf8")) as Kubeconfig;
    const token = await kubectl("create", "token", "site-operator", "-n", "site-system", "--duration=2h");
    const path = join(directory, "kubeconfig");
    const context = { ...admin.contexts[0]?.context, user: "operator" };
    const own = { contexts: [{ name: "operator", context }], users: [{ name: "operator", user: { token } }] };
    writeFileSync(path, stringify({ ...admin, ...own, "current-context": "operator" }));
    return path;
  };

  const start = async (): Promise<void> => {
    const certificates = join(directory, "certificates");
    mkdirSync(certificates, { recursive: true });
    const ca = await createCa("site-operator");
    const service = "site-operator.site-system.svc";
    const leaf = await issueCertificate(ca, { commonName: service, dnsNames: [service], usage: ["server"] });
    writeFileSync(join(certificates, "tls.crt"), leaf.certificate);
    writeFileSync(join(certificates, "tls.key"), leaf.key);
    const ports = await freePorts(copies.length);
    // The second replica serves the webhooks, since the first will be killed.
    const values = { PORT: String(ports[1]), CA_BUNDLE: Buffer.from(ca.certificate).toString("base64") };
    const manifest = readFileSync(join(import.meta.dirname, "site.yaml"), "utf8");
    await apply(manifest.replaceAll(/PORT|CA_BUNDLE/g, (name) => values[name as keyof typeof values]));
    await kubectl("wait", "--for=condition=Established", "crd/sites.web.example.com", "--timeout=60s");

    const env = { ...process.env, KUBECONFIG: await writeKubeconfig() };
    const [program, ...words] = command as [string, ...string[]];
    for (const [index, copy] of copies.entries()) {
      const args = [...words, `--port=${ports[index]}`, `--certificates=${certificates}`];
      running.set(copy, spawn(program, args, { env, stdio: ["ignore", "inherit", "inherit"] }));
      firstLeader = await eventually(
        "a replica to become the leader",
        async () => (await leader()) || undefined,
        waitMs,
      );
    }
    const probe = site("v1", "probe", { image });
    const answers = () => apply(probe, "--dry-run=server").then(() => true);
    await eventually("the webhooks to answer", answers, waitMs);
  };

  const steps: readonly Step[] = [
    ["two replicas start, and one becomes the leader", start],
    [
      "a Site is defaulted, and an invalid one is rejected",
      async () => {
        await apply(site("v1", "web", { image }));
        assert.equal(await field("site/web", ".spec.replicas"), "2");
        await assert.rejects(apply(site("v1", "huge", { image, replicas: 11 })), /denied the request.*at most 10/);
        await assert.rejects(apply(site("v1alpha1", "huge", { image, count: 11 })), /at most 10/);
      },
    ],
    [
      "each version converts to the other",
      async () => {
        await apply(site("v1alpha1", "old", { image, count: 1 }));
        assert.equal(await field("sites.v1.web.example.com/old", ".spec.replicas"), "1");
        assert.equal(await field("sites.v1alpha1.web.example.com/web", ".spec.count"), "2");
        assert.equal(await field("sites.v1alpha1.web.example.com", ".items[*].spec.count"), "1 2");
      },
    ],
    [
      "a Site gets a running Deployment, a status and an event",
      async () => {
        await kubectl("wait", "--for=condition=Ready", "site/web", "site/old", `--timeout=${waitMs / 1000}s`);
        assert.equal(await field("site/web", ".status.readyReplicas"), "2");
        assert.equal(await field("deployment/web", ".status.availableReplicas"), "2");
        assert.equal(await field("deployment/web", ".metadata.ownerReferences[0].kind"), "Site");
        const events = [
          "get",
          "events",
          "--field-selector=involvedObject.kind=Site,involvedObject.name=web",
          "-o",
          "name",
        ];
        await eventually("an event", async () => (await kubectl(...events)) !== "", waitMs);
      },
    ],
    [
      "changes to the Deployment are reverted, and a deleted one is recreated",
      async () => {
        await kubectl("scale", "deployment/web", "--replicas=5");
        await becomes("deployment/web", ".spec.replicas", "2");
        const uid = await field("deployment/web", ".metadata.uid");
        await kubectl("delete", "deployment/web");
        const again = async () => (await run(["get", "deployment/web", "-o", "jsonpath={.metadata.uid}"])).out;
        await eventually("another Deployment", async () => !["", uid].includes(await again()), waitMs);
      },
    ],
    [
      "the leader is killed, and the other replica takes over",
      async () => {
        running.get("first")?.kill("SIGKILL");
        await kubectl("patch", "site/web", "--type=merge", "-p", '{"spec":{"replicas":3}}');
        await becomes("deployment/web", ".spec.replicas", "3");
        assert.notEqual(await leader(), firstLeader);
        await becomes("site/web", ".status.readyReplicas", "3");
      },
    ],
    [
      "a deleted Site is finalized, and its dependents are deleted",
      async () => {
        const index = () => kubectl("-n", "site-system", "get", "configmap/site-index", "-o", "jsonpath={.data}");
        assert.match(await index(), /default\.web/);
        await kubectl("delete", "site/web", "site/old", `--timeout=${waitMs / 1000}s`);
        assert.doesNotMatch(await index(), /default\./);
        const left = () => kubectl("get", "deployments,replicasets,pods", "-o", "name");
        await eventually("nothing to be left", async () => (await left()) === "", waitMs);
        for (const kind of ["mutating", "validating"])
          await kubectl("delete", `${kind}webhookconfiguration/site-operator`);
        await kubectl("delete", "crd/sites.web.example.com", `--timeout=${waitMs / 1000}s`);
        await kubectl("delete", "clusterrolebinding/site-operator", "clusterrole/site-operator");
        await kubectl("delete", "namespace/site-system", `--timeout=${waitMs / 1000}s`);
      },
    ],
  ];
  return { steps, stop: () => running.forEach((copy) => copy.kill("SIGKILL")) };
}
