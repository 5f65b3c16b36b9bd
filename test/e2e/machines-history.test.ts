// Proves on a cluster made by `keelson init`, with real containers, that a kubeconfig on a worker is enough to find a
// mistake and to undo it, and that the application answers afterwards.
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { adminKubeconfig, Lab, outputOf } from "../fixtures/machines/lab.ts";
import { eventually } from "./local-cluster.ts";
import { whyNoMachine } from "./offline-machine.ts";

const kubeconfig = "/etc/kubernetes/copied.conf";

const definition = `---
{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: widgets.example.com},
 spec: {group: example.com, scope: Namespaced, names: {plural: widgets, kind: Widget}, versions: [{name: v1, served: true,
 storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]}}`;

const shop = `---
{apiVersion: v1, kind: Namespace, metadata: {name: shop}}
---
{apiVersion: v1, kind: Secret, metadata: {name: db, namespace: shop}, stringData: {PASSWORD: hunter2}}
---
{apiVersion: v1, kind: Service, metadata: {name: web, namespace: shop}, spec: {selector: {app: web}, ports: [{port: 80}]}}
---
{apiVersion: example.com/v1, kind: Widget, metadata: {name: blue, namespace: shop}, spec: {size: 3}}
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: web, namespace: shop}, spec: {selector: {matchLabels: {app: web}},
 template: {metadata: {labels: {app: web}}, spec: {terminationGracePeriodSeconds: 1,
 containers: [{name: web, image: "keelson.local/web:1", envFrom: [{secretRef: {name: db}}]}]}}}}
`;

describe.skipIf(whyNoMachine() !== undefined)("the history of a cluster on machines", () => {
  let lab: Lab;
  const kubectl = (...words: string[]): Promise<string> => lab.kubectl("cp-1", "-n", "shop", ...words);
  const keelson = async (...words: string[]): Promise<string> =>
    outputOf(await lab.keelson("worker-1", ...words, "--kubeconfig", kubeconfig), words);
  const lastRevision = async (): Promise<string> =>
    String(JSON.parse(await keelson("log", "--json", "--limit=1")).changes[0].revision);

  async function expectAnswers(): Promise<void> {
    await kubectl("rollout", "status", "deploy/web", "--timeout=120s");
    const call = ["exec", "deploy/web", "--", "sh", "-c", 'timeout 2 wget -q -O- http://web.shop && echo " $PASSWORD"'];
    expect(await eventually("an answer", () => kubectl(...call), 60_000)).toMatch(/^web-[^]* hunter2$/m);
  }

  beforeAll(async () => {
    lab = new Lab();
    await lab.act("up", "1", "1");
    await lab.run("worker-1", ["tee", kubeconfig], (await lab.run("cp-1", ["cat", adminKubeconfig])).out);
    await lab.apply("cp-1", definition);
    await kubectl("wait", "--for=condition=Established", "crd/widgets.example.com");
    await lab.apply("cp-1", shop);
    await kubectl("create", "rolebinding", "ada", "--clusterrole=edit", "--user=ada");
    await expectAnswers();
  }, 400_000);
  afterAll(() => lab.close());

  test("why names who set a wrong image, blame shows the line, and undo repairs it", async () => {
    await kubectl("--as=ada", "set", "image", "deploy/web", "web=keelson.local/web:2");
    const why = () => keelson("why", "deploy/web", "-n", "shop");
    await expect
      .poll(why, { timeout: 90_000 })
      .toMatch(/keelson.local\/web:2.*\n(?: .*\n)* +(?:cause|suspect) +ada \(kubectl\) on deployment\/web/);
    expect(await keelson("blame", "deploy/web", "-n", "shop")).toMatch(
      /ada \(kubectl\).* image: keelson.local\/web:2 {2}# was keelson.local\/web:1/,
    );
    await keelson("undo", await lastRevision(), "--yes");
    await expectAnswers();
  }, 300_000);

  test("undo brings back a deleted namespace", async () => {
    await kubectl("delete", "namespace", "shop");
    await keelson("undo", await lastRevision(), "--yes");
    await expectAnswers();
    expect(await kubectl("get", "widget/blue", "-o=jsonpath={.spec.size}")).toBe("3");
  }, 300_000);
});
