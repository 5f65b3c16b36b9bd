// Proves that controllers, the scheduler, the kubelet and undo keep every int64 exactly, also two that are the same double, and that
// such a value in a field they compute with stops none of them.
import { expect, onTestFinished, test } from "vitest";
import { eventually, keelson, readLog, smallControlPlane, startLocalCluster } from "./local-cluster.ts";

const [exact, above, largest] = ["9007199254740992", "9007199254740993", "9223372036854775807"];

const pod = (app: string, restartPolicy: string): string => `
    metadata: { labels: { app: ${app} } }
    spec:
      restartPolicy: ${restartPolicy}
      terminationGracePeriodSeconds: ${above}
      containers: [{ name: c, image: pause }]
      tolerations:
        - { key: a, operator: Exists, effect: NoExecute, tolerationSeconds: ${exact} }
        - { key: b, operator: Exists, effect: NoExecute, tolerationSeconds: ${above} }
        - { key: c, operator: Exists, effect: NoExecute, tolerationSeconds: ${largest} }`;

const kinds = ["Deployment", "StatefulSet", "DaemonSet"];
const manifests = [
  ...kinds.map(
    (kind) => `
apiVersion: apps/v1
kind: ${kind}
metadata: { name: ${kind.toLowerCase()} }
spec:
  selector: { matchLabels: { app: ${kind} } }
  template: ${pod(kind, "Always")}`,
  ),
  `
apiVersion: batch/v1
kind: Job
metadata: { name: job }
spec:
  activeDeadlineSeconds: ${above}
  template: ${pod("Job", "Never")}`,
  `
apiVersion: batch/v1
kind: CronJob
metadata: { name: cronjob }
spec:
  schedule: "0 0 1 1 *"
  startingDeadlineSeconds: ${above}
  jobTemplate: { spec: { template: { spec: { restartPolicy: Never, containers: [{ name: c, image: pause }] } } } }`,
];

test("pods have the integers of their templates", async () => {
  const cluster = await startLocalCluster([...smallControlPlane, "--nodes=1", "--runtime=hollow", "--port-base=29600"]);
  onTestFinished(() => cluster.remove());
  const kubectl = async (...words: string[]): Promise<string> => {
    const { code, out, err } = await cluster.kubectl(...words);
    if (code !== 0) throw new Error(err);
    return out;
  };
  expect((await cluster.kubectlApply(manifests.join("\n---"))).code).toBe(0);
  const started = "-o=jsonpath={.items[*].status.containerStatuses[0].containerID}";
  await eventually("four pods", async () => (await kubectl("get", "pods", started)).match(/:\/\//g)?.length === 4);
  await kubectl("taint", "nodes", "--all", "b:NoExecute");

  // A change that no double can tell from the old value is a new revision.
  const patch = `{"spec":{"template":{"spec":{"terminationGracePeriodSeconds":${exact}}}}}`;
  const before = await kubectl("get", "deployment/deployment", "-o=jsonpath={.metadata.resourceVersion}");
  await kubectl("patch", "deployment/deployment", "--patch", patch);
  const integersOf = async (kind: string): Promise<readonly string[]> => {
    const pods = await kubectl("get", "--raw", `/api/v1/namespaces/default/pods?labelSelector=app=${kind}`);
    return [...pods.matchAll(/Seconds":(\d{16,})/g)].map(([, digits = ""]) => digits);
  };
  for (const kind of ["StatefulSet", "DaemonSet", "Job"])
    expect(await integersOf(kind), kind).toEqual([above, exact, above, largest]);
  await expect
    .poll(async () => String(await integersOf("Deployment")), { timeout: 30_000 })
    .toContain(String([exact, exact, above, largest]));

  const undone = await keelson(
    "undo",
    "deployment/deployment",
    `--to=${before}`,
    "--yes",
    `--data-dir=${cluster.dataDir}`,
  );
  expect(undone.code, undone.out + undone.err).toBe(0);
  const deployment = await kubectl("get", "--raw", "/apis/apps/v1/namespaces/default/deployments/deployment");
  expect(deployment).toContain(`"terminationGracePeriodSeconds":${above}`);

  await kubectl("delete", "pod/statefulset-0", "--wait=false");
  await eventually("the pod to be replaced", async () => {
    const status = await kubectl(
      "get",
      "pod/statefulset-0",
      "-o=jsonpath={.metadata.deletionTimestamp}{.status.phase}",
    );
    return status === "Running";
  });
  for (const { name, restarts } of (await cluster.status()).processes) {
    expect(restarts, name).toBe(0);
    expect(readLog(cluster.dataDir, name), name).not.toMatch(/BigInt/);
  }
});
