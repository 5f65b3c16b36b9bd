// Pulling images, and changing a running pod's image.
import { registryLogin } from "../../harness/registry.ts";
import { idle, image, pulled, sh, shell } from "../../manifests.ts";
import { podState, stateText, statusOf } from "../../pod-state.ts";
import type { Context, Scenario } from "../../scenario.ts";
import {
  createPod,
  Journal,
  journaled,
  observeEvent,
  orError,
  prints,
  reports,
  running,
  scenario,
  secret,
  waiting,
  waits,
} from "./steps.ts";

const login = (name: string, registry: string, entry: object = registryLogin) =>
  secret(
    name,
    { ".dockerconfigjson": JSON.stringify({ auths: { [registry]: entry } }) },
    { type: "kubernetes.io/dockerconfigjson" },
  );
const secrets = (...names: readonly string[]) => ({ imagePullSecrets: names.map((name) => ({ name })) });
const privateImage = (name: string) => ({ image: pulled("private", `${name}:1`), imagePullPolicy: "Always" });
const setImage = (t: Context, to: string) =>
  t.patch("Pod", "p", { spec: { containers: [{ name: "main", image: to }] } });

/** The Events about pulls, without durations and sizes. */
async function pullEvents(t: Context, pod: string): Promise<readonly string[]> {
  await t.event(pod, "Pulled");
  await t.event(pod, "Started");
  const pulls = t.events(pod).filter(({ reason }) => reason.startsWith("Pull"));
  return pulls.map(({ message }) => message.replace(/ in .*/, "")).toSorted();
}

export const scenarios: readonly Scenario[] = [
  scenario(
    "pull policies decide whether a present image is pulled",
    { fields: ["Container.imagePullPolicy"] },
    async (t) => {
      for (const [name, imagePullPolicy] of Object.entries({
        first: "IfNotPresent",
        present: "IfNotPresent",
        always: "Always",
      })) {
        await t.pod(name, {
          nodeName: "node-1",
          restartPolicy: "Never",
          containers: [shell("main", "true", { image: pulled("public", "policies:policies"), imagePullPolicy })],
        });
        t.observe(name, await pullEvents(t, name));
      }
    },
  ),
  scenario("the status names a pulled image and its digest", {}, async (t) => {
    await createPod(t, idle, { container: { image: pulled("public", "named:named") } });
    const { image: name, imageID } = statusOf(await t.ready("p")) ?? {};
    t.observe("status", [name, imageID]);
  }),
  scenario("an image without a tag is pulled as latest", {}, async (t) => {
    await createPod(t, idle, { container: { image: pulled("public", "untagged") } });
    t.observe("image", statusOf(await t.ready("p"))?.image);
    t.observe("tag", await t.sh("p", "cat /tag"));
  }),
  scenario("an image is pulled by digest", { slow: true }, async (t) => {
    await createPod(t, idle, { spec: { nodeName: "node-1" }, container: { image: pulled("public", "digest:digest") } });
    const byDigest = statusOf(await t.ready("p"))?.imageID ?? "";
    await t.pod("q", { nodeName: "node-2", containers: [shell("main", idle, { image: byDigest })] });
    const { image: name, imageID } = statusOf(await t.ready("q")) ?? {};
    t.observe("status", [name, imageID]);
  }),
  waits("an absent image with pull policy Never", "ErrImageNeverPull", {
    container: { image: pulled("public", "never:1"), imagePullPolicy: "Never" },
  }),
  waits("an image name with capitals", "InvalidImageName", { container: { image: "registry.test/Public/App:1" } }),
  waits("an image name with an unexpanded variable", "InvalidImageName", {
    container: { image: "registry.test/public/app:${TAG}" },
  }),
  waits("an image name with a URL scheme", "InvalidImageName", {
    slow: true,
    container: { image: "https://registry.test/public/app:1" },
  }),
  scenario("an image that does not exist", { slow: true }, async (t) => {
    await createPod(t, idle, { container: { image: pulled("missing", "app:1") } });
    await observeEvent(t, "Failed", /^Failed to pull/);
    const pod = await waiting(t, "ImagePullBackOff");
    t.observe("state", podState(pod));
    t.observe("message", statusOf(pod)?.state?.waiting?.message);
    await observeEvent(t, "BackOff");
    t.observe("logs", String(await orError(t.logs("p"))).replace(/: (image can't|trying and).*/, ""));
  }),
  scenario("correcting an image's name starts the container", {}, async (t) => {
    await createPod(t, idle, { container: { image: pulled("missing", "app:2") } });
    await t.event("p", "Failed");
    await setImage(t, image);
    t.observe("state", podState(await t.ready("p")));
  }),
  scenario("one container's missing image does not hold back the other", {}, async (t) => {
    await t.pod("p", { containers: [shell("broken", idle, { image: pulled("missing", "app:3") }), shell("main")] });
    t.observe("phase", (await running(t)).status?.phase);
  }),
  scenario("containers start in order, even if the first image is slow", { slow: true }, async (t) => {
    const journal = new Journal(t);
    const waited = { lifecycle: { postStart: { exec: sh("until grep -q first /j/log; do sleep 0.5; done") } } };
    await journal.pod({
      containers: [
        shell("first", journaled("first"), { image: pulled("slow", "order:1"), ...waited }),
        shell("second", journaled("second")),
      ],
    });
    await t.eventually("both", () => journal.lines().length === 2);
    t.observe("journal", journal.lines());
  }),
  prints("a private image is pulled with a Secret", "cat /tag", {
    fields: ["PodSpec.imagePullSecrets.name"],
    objects: [login("login", "registry.test")],
    spec: secrets("login"),
    container: privateImage("a"),
  }),
  prints("pull secrets are tried in turn", "cat /tag", {
    objects: [
      login("wrong", "registry.test", { username: "reader", password: "wrong" }),
      login("right", "https://registry.test/v1/", {
        auth: btoa(`${registryLogin.username}:${registryLogin.password}`),
      }),
    ],
    spec: secrets("absent", "wrong", "right"),
    container: privateImage("b"),
  }),
  prints("a pull secret of the old type, with a wildcard and a path", "cat /tag", {
    objects: [
      secret(
        "old",
        { ".dockercfg": JSON.stringify({ "*.test/private": registryLogin }) },
        { type: "kubernetes.io/dockercfg" },
      ),
    ],
    spec: secrets("old"),
    container: privateImage("c"),
  }),
  scenario("a pull secret for another registry is not sent", {}, async (t) => {
    await createPod(t, idle, {
      objects: [login("other", "other.test")],
      spec: secrets("other"),
      container: privateImage("d"),
    });
    t.observe("denied", /authoriz|401/.test((await t.event("p", "Failed", /^Failed to pull/)).message));
  }),
  reports("a missing pull secret is reported", "FailedToRetrieveImagePullSecret", {
    spec: secrets("absent", "lost"),
    container: privateImage("d"),
  }),
  scenario("a pull succeeds once its Secret is created", { slow: true }, async (t) => {
    await createPod(t, idle, { spec: secrets("late"), container: privateImage("e") });
    await t.event("p", "Failed");
    await t.create(login("late", "registry.test"));
    t.observe("state", podState(await t.ready("p")));
  }),
  ...["Always", "Never"].map((restartPolicy) =>
    scenario(
      `changing the image in a pod with restart policy ${restartPolicy}`,
      { slow: restartPolicy === "Never" },
      async (t) => {
        const journal = new Journal(t);
        const lifecycle = { preStop: { exec: sh("echo preStop >> /j/log") } };
        await journal.pod({
          restartPolicy,
          terminationGracePeriodSeconds: 60,
          containers: [shell("main", journaled("main"), { lifecycle }), shell("other")],
        });
        await journal.logged("main starts");
        await t.ready("p");
        await setImage(t, pulled("public", "changed:changed"));
        const pod = await running(t, "main", 1);
        t.observe("state", [podState(pod), statusOf(pod)?.image, pod.status?.observedGeneration]);
        await journal.logged("main starts", 2);
        t.observe("journal", journal.lines());
        await observeEvent(t, "Killing");
      },
    ),
  ),
  scenario("changing a running container's image to one that does not exist", { slow: true }, async (t) => {
    await t.pod("p", { terminationGracePeriodSeconds: 60 });
    await t.ready("p");
    await setImage(t, pulled("missing", "app:4"));
    const pod = await waiting(t, "ImagePullBackOff");
    t.observe("state", [podState(pod), statusOf(pod)?.image]);
  }),
  scenario("a new image ends a crash loop", { slow: true }, async (t) => {
    await createPod(t, `test -e /tag || exit 1; ${idle}`);
    await waiting(t, "CrashLoopBackOff");
    await setImage(t, pulled("public", "app:1"));
    t.observe(
      "last state",
      stateText(
        statusOf(await t.until("Pod", "p", (pod) => statusOf(pod)?.ready && statusOf(pod)?.image !== image))?.lastState,
      ),
    );
  }),
];
