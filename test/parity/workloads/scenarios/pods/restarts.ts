// Pods across a restart of the kubelet, of the container runtime, and of the whole node.
import type { Pod } from "@keelson/api";
import { idle, image, sh, shell } from "../../manifests.ts";
import { containerState, isReady, podState, stateText, statusOf } from "../../pod-state.ts";
import type { Context, Restart, Scenario } from "../../scenario.ts";
import { claim, localClaim } from "./mounts.ts";
import {
  configMap,
  createPod,
  deleted,
  execProbe,
  Journal,
  journaled,
  lastState,
  running,
  secret,
  sidecar,
  untilSet,
  listing,
  withVolume,
} from "./steps.ts";

const patient = { terminationGracePeriodSeconds: 100 };
const step = (name: string, script = "true") => shell(name, `echo ${name} >> /j/log; ${script}`);

/** Restarting nodes takes long, so CI restarts only the kubelet. */
function across(restarts: Restart, name: string, run: Scenario["run"]): Scenario {
  return { name: `${restarts} restart: ${name}`, restarts, slow: restarts !== "kubelet", run };
}

/** Waits until the kubelet has reported the pod since its restart, and has had time to act. */
async function synced(t: Context) {
  const { metadata } = await t.patch("Pod", "p", {
    spec: {
      tolerations: [...((await t.get("Pod", "p")).spec?.tolerations ?? []), { key: "sync", operator: "Exists" }],
    },
  });
  await t.until("Pod", "p", ({ status }) => status?.observedGeneration === metadata?.generation);
  await t.sleep(4);
  return t.get("Pod", "p");
}

/** Runs a static pod on node-1, and returns its mirror pod's name. */
async function staticPod(t: Context, spec: object): Promise<string> {
  const file = "/etc/kubernetes/manifests/$NS.json";
  const pod = {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "static", namespace: t.namespace },
    spec: { terminationGracePeriodSeconds: 1, ...spec },
  };
  await t.onNode(
    "node-1",
    `mkdir -p /etc/kubernetes/manifests; echo ${btoa(JSON.stringify(pod))} | base64 -d > /etc/kubernetes/$NS; mv /etc/kubernetes/$NS ${file}`,
  );
  t.atEnd(() => t.onNode("node-1", `rm -f ${file}`));
  return "static-node-1";
}

export const scenarios: readonly Scenario[] = [
  ...(["kubelet", "runtime", "node"] as const).flatMap((what) => [
    across(what, "a running pod with an init container and a sidecar", async (t) => {
      const journal = new Journal(t);
      await journal.pod({ initContainers: [step("init"), shell("side", idle, sidecar)] });
      await t.ready("p");
      await t.restart();
      await synced(t);
      const pod = await t.ready("p");
      t.observe(
        "containers",
        [pod.status?.initContainerStatuses?.slice(1), pod.status?.containerStatuses].flatMap((list = []) =>
          list.map(containerState),
        ),
      );
      t.observe("journal", journal.lines());
      t.observe("exec", await t.eventually("exec", () => t.sh("p", "echo up")));
    }),
    across(what, "a finished pod does not run again", async (t) => {
      const journal = new Journal(t);
      await journal.pod({ restartPolicy: "OnFailure", containers: [step("main", "echo kept")] });
      await t.finished("p");
      await t.restart();
      await t.sleep(8);
      t.observe("state", [stateText(statusOf(await t.get("Pod", "p"))?.state), journal.lines(), await t.logs("p")]);
    }),
    across(what, "a pod that is created meanwhile starts", async (t) => {
      await t.restart(() => t.pod("p", { nodeName: "node-1" }));
      t.observe("state", podState(await t.ready("p")));
    }),
  ]),
  ...(["kubelet", "runtime"] as const).flatMap((what) => [
    across(what, "a container that exits meanwhile is reported", async (t) => {
      const journal = new Journal(t);
      await journal.pod({
        restartPolicy: "Never",
        containers: [
          shell("main", `${untilSet("exit")}; printf why > /dev/termination-log; echo exits >> /j/log; exit 3`),
        ],
      });
      await t.ready("p");
      await t.restart(() => {
        journal.set("exit");
        return journal.logged("exits");
      });
      const pod = await t.finished("p");
      t.observe("state", [stateText(statusOf(pod)?.state), statusOf(pod)?.state?.terminated?.message]);
    }),
    across(what, "a pod that is deleted meanwhile is stopped gracefully", async (t) => {
      const journal = new Journal(t);
      await journal.pod({ terminationGracePeriodSeconds: 170, containers: [shell("main", journaled("main"))] });
      await t.ready("p");
      await t.restart(() => t.delete("Pod", "p"));
      t.observe("state", [(await lastState(t)).status?.phase, journal.lines()]);
    }),
  ]),
  across("kubelet", "probes keep their results", async (t) => {
    const journal = new Journal(t);
    const probes = {
      startupProbe: execProbe("test ! -e /j/started", { failureThreshold: 1 }),
      readinessProbe: execProbe("true", { successThreshold: 3, periodSeconds: 2 }),
    };
    await journal.pod({ containers: [shell("main", idle, probes)] });
    await t.ready("p");
    journal.set("started");
    const since = t.history("Pod").length;
    await t.restart();
    t.observe("restarts", statusOf(await synced(t))?.restartCount);
    t.observe(
      "stayed ready",
      t
        .history("Pod")
        .slice(since)
        .every(({ object }) => isReady(object)),
    );
  }),
  across("kubelet", "an unready pod stays unready, and a liveness probe still works", async (t) => {
    const journal = new Journal(t);
    const probes = {
      readinessProbe: execProbe("false", { periodSeconds: 5 }),
      livenessProbe: execProbe("! rm /j/broken", { failureThreshold: 1, periodSeconds: 3 }),
    };
    await journal.pod({ containers: [shell("main", idle, probes)] });
    await running(t);
    await t.restart();
    journal.set("broken");
    await running(t, "main", 1);
    t.observe(
      "ever ready",
      t.history("Pod").some(({ object }) => isReady(object)),
    );
  }),
  across("kubelet", "initialization continues where it was", async (t) => {
    const journal = new Journal(t);
    await journal.pod({
      initContainers: [step("first"), step("second", untilSet("go")), step("third")],
      containers: [step("main", idle)],
    });
    await running(t, "second");
    await t.restart(async () => journal.set("go"));
    await journal.logged("main");
    t.observe("journal", journal.lines());
  }),
  across("kubelet", "a pod that is force-deleted meanwhile gets SIGTERM", async (t) => {
    const journal = new Journal(t);
    await journal.pod({ ...patient, containers: [shell("main", journaled("main"))] });
    await t.ready("p");
    await t.restart(() => deleted(t, { gracePeriodSeconds: 0 }));
    await journal.logged("main got TERM");
    t.observe("journal", journal.lines().slice(0, 2));
  }),
  across("kubelet", "a terminating pod finishes terminating", async (t) => {
    const journal = new Journal(t);
    await journal.pod({
      terminationGracePeriodSeconds: 900,
      containers: [shell("main", `trap 'echo got TERM >> /j/log' TERM; echo starts >> /j/log; ${untilSet("exit")}`)],
    });
    await journal.logged("starts");
    await t.delete("Pod", "p");
    await journal.logged("got TERM");
    await t.restart();
    await t.sleep(4);
    journal.set("exit");
    t.observe("exit", stateText(statusOf(await lastState(t))?.state));
  }),
  across("kubelet", "volumes are kept, and follow changes made meanwhile", async (t) => {
    await t.create(configMap("map", { a: "old" }));
    const volumes = [
      { name: "v", configMap: { name: "map" } },
      { name: "m", emptyDir: { medium: "Memory" } },
    ];
    await createPod(t, idle, {
      spec: { volumes },
      container: {
        volumeMounts: [
          { name: "v", mountPath: "/v" },
          { name: "m", mountPath: "/m", subPath: "sub" },
        ],
      },
    });
    await t.ready("p");
    await t.sh("p", "echo kept > /m/file");
    await t.restart(() => t.patch("ConfigMap", "map", { data: { a: "new" } }));
    t.observe("files", await t.eventually("the update", () => t.sh("p", "grep new /v/a && cat /m/file")));
  }),
  across("kubelet", "a Secret that is deleted meanwhile stays in its volume", async (t) => {
    await createPod(
      t,
      idle,
      withVolume({ secret: { secretName: "secret" } }, { objects: [secret("secret", { a: "kept" })] }),
    );
    await t.ready("p");
    await t.restart(() => t.delete("Secret", "secret"));
    await t.event("p", "FailedMount");
    t.observe("files", await t.sh("p", listing));
  }),
  across("kubelet", "fsGroup is not applied again to a mounted claim", async (t) => {
    await localClaim(t);
    await createPod(
      t,
      idle,
      withVolume(claim, { spec: { securityContext: { fsGroup: 2000, fsGroupChangePolicy: "OnRootMismatch" } } }),
    );
    await t.ready("p");
    await t.sh("p", "touch /v/key; chmod 600 /v/key");
    await t.restart();
    await synced(t);
    t.observe("mode", await t.sh("p", "stat -c %a /v/key"));
  }),
  across("kubelet", "a resized container keeps its size", async (t) => {
    const sized = (memory: string) => ({ requests: { memory: "16Mi" }, limits: { memory } });
    await createPod(t, idle, { container: { resources: sized("64Mi") } });
    await t.ready("p");
    await t.patch("Pod", "p/resize", { spec: { containers: [{ name: "main", resources: sized("96Mi") }] } });
    await t.until("Pod", "p", (pod) => statusOf(pod)?.resources?.limits?.["memory"] === "96Mi");
    const since = t.history("Pod").length;
    await t.restart();
    await synced(t);
    t.observe("limits", [
      ...new Set(
        t
          .history("Pod")
          .slice(since)
          .map(({ object }) => statusOf(object)?.resources?.limits?.["memory"]),
      ),
    ]);
  }),
  across("kubelet", "a pod keeps its start time and its conditions' transition times", async (t) => {
    await t.pod("p");
    const times = ({ status }: Pod) =>
      JSON.stringify([
        status?.startTime,
        status?.podIP,
        status?.conditions?.find(({ type }) => type === "Initialized")?.lastTransitionTime,
      ]);
    const before = times(await t.ready("p"));
    await t.restart();
    t.observe("unchanged", times(await synced(t)) === before);
  }),
  across("kubelet", "a static pod's startup probe does not run again", async (t) => {
    const journal = new Journal(t);
    const name = await staticPod(
      t,
      journal.mountedIn({
        containers: [shell("main", idle, { startupProbe: execProbe("test ! -e /j/started", { failureThreshold: 1 }) })],
      }),
    );
    await t.ready(name);
    journal.set("started");
    await t.restart();
    await t.sleep(10);
    t.observe("restarts", statusOf(await t.get("Pod", name))?.restartCount);
  }),
  across("node", "a Never pod fails", async (t) => {
    await t.pod("p", { restartPolicy: "Never" });
    await t.ready("p");
    await t.restart();
    const pod = await t.finished("p");
    t.observe("state", [pod.status?.phase, stateText(statusOf(pod)?.state)]);
  }),
  across("node", "a Never pod that was initializing fails", async (t) => {
    const journal = new Journal(t);
    await journal.pod({ restartPolicy: "Never", initContainers: [step("init", idle)] });
    await running(t, "init");
    await t.restart();
    await t.finished("p");
    await t.sleep(4);
    t.observe("state", [(await t.get("Pod", "p")).status?.phase, journal.lines()]);
  }),
  across("node", "an OnFailure pod restarts only its unfinished container", async (t) => {
    const journal = new Journal(t);
    await journal.pod({ restartPolicy: "OnFailure", containers: [step("done"), shell("main")] });
    await t.until("Pod", "p", (pod) => statusOf(pod, "done")?.state?.terminated && statusOf(pod)?.ready);
    await t.restart();
    t.observe("state", podState(await running(t, "main", 1)));
    t.observe("journal", journal.lines());
  }),
  across("node", "an emptyDir on disk survives, one in memory does not, a Secret returns", async (t) => {
    await t.create(secret("secret", { a: "1" }));
    const volumes = [
      { name: "disk", emptyDir: {} },
      { name: "memory", emptyDir: { medium: "Memory" } },
      { name: "secret", secret: { secretName: "secret" } },
    ];
    await createPod(t, `echo started; ${idle}`, {
      spec: { volumes },
      container: { volumeMounts: volumes.map(({ name }) => ({ name, mountPath: `/v/${name}` })) },
    });
    await t.ready("p");
    await t.sh("p", "touch /v/disk/file /v/memory/file");
    await t.restart();
    await running(t, "main", 1);
    t.observe("files", await t.sh("p", "ls /v/*/*"));
    t.observe("previous log", await t.logs("p", { previous: true }));
  }),
  across("node", "a claim that is being deleted is mounted again", async (t) => {
    await localClaim(t);
    await createPod(t, idle, withVolume(claim));
    await t.ready("p");
    await t.sh("p", "echo kept > /v/file");
    await t.delete("PersistentVolumeClaim", "data");
    await t.restart();
    const again = running(t, "main", 1).then(() => t.sh("p", "cat /v/file"));
    t.observe(
      "file",
      await Promise.race([again, t.event("p", "FailedMount", /deleted/).then(({ message }) => message)]),
    );
  }),
  across("node", "a host port answers again", async (t) => {
    await t.pod("p", {
      nodeName: "node-1",
      containers: [{ name: "main", image, ports: [{ containerPort: 80, hostPort: 18_201 }] }],
    });
    await t.ready("p");
    await t.restart();
    const get = `timeout 5 busybox wget -qO- http://${t.nodes[0].address}:18201/`;
    t.observe("answer", await t.eventually("an answer", async () => (await t.onNode("node-1", get)).out));
  }),
  across(
    "node",
    "containers get no SIGTERM, and a sidecar's hook and probe hold back the container again",
    async (t) => {
      const journal = new Journal(t);
      const lifecycle = { postStart: { exec: sh("sleep 2; echo hook >> /j/log") } };
      await journal.pod({
        initContainers: [
          shell("side", idle, { ...sidecar, lifecycle, startupProbe: execProbe("echo probe >> /j/log") }),
        ],
        containers: [shell("main", journaled("main"))],
      });
      await journal.logged("main starts");
      await t.ready("p");
      await t.restart();
      await journal.logged("main starts", 2);
      t.observe("journal", journal.lines());
    },
  ),
  across("node", "a terminating pod is not started again", async (t) => {
    const journal = new Journal(t);
    await journal.pod({
      terminationGracePeriodSeconds: 900,
      containers: [shell("main", journaled("main", "sleep 3600"))],
    });
    await journal.logged("main starts");
    await t.delete("Pod", "p");
    await journal.logged("main got TERM");
    await t.restart();
    t.observe("state", [(await lastState(t)).status?.phase, journal.lines()]);
  }),
  {
    name: "a changed static pod starts after its previous version has stopped",
    slow: true,
    run: async (t) => {
      const journal = new Journal(t);
      const version = (name: string) =>
        journal.mountedIn({ ...patient, containers: [shell(name, journaled(name, "sleep 6"))] });
      await staticPod(t, version("old"));
      await journal.logged("old starts");
      await staticPod(t, version("new"));
      await journal.logged("new starts");
      t.observe("journal", journal.lines());
    },
  },
  {
    name: "a static pod has a mirror pod, which returns when deleted and goes with the file",
    slow: true,
    run: async (t) => {
      const name = await staticPod(t, { containers: [shell("main")] });
      const { metadata } = await t.ready(name);
      t.observe("mirror", [Object.keys(metadata?.annotations ?? {}).toSorted(), metadata?.ownerReferences]);
      t.observe("exec", await t.sh(name, "hostname"));
      await t.delete("Pod", name, { gracePeriodSeconds: 0 });
      t.observe(
        "again",
        podState(await t.until("Pod", name, (pod) => pod.metadata?.uid !== metadata?.uid && isReady(pod))),
      );
      await t.onNode("node-1", "rm /etc/kubernetes/manifests/$NS.json");
      await t.gone("Pod", name);
    },
  },
];
