// Logs, exec, attach, cp and port-forward, through kubectl, with fast and slow readers.
import { idle, image, shell } from "../../manifests.ts";
import { statusOf } from "../../pod-state.ts";
import type { Context, Scenario } from "../../scenario.ts";
import {
  createPod,
  Journal,
  logLines,
  orError,
  prints,
  running,
  scenario,
  type Setup,
  untilSet,
  waiting,
} from "./steps.ts";

/** `k` is kubectl in the scenario's namespace, over WebSockets; `spdy` is the same over SPDY. */
const prelude = `k() { kubectl -n $NS "$@"; }; spdy() { KUBECTL_REMOTE_COMMAND_WEBSOCKETS=false KUBECTL_PORT_FORWARD_WEBSOCKETS=false k "$@"; }; cd $(mktemp -d -p /mnt)`;
const onHost = (t: Context, script: string) => t.onHost(`${prelude}; ${script}`);
const slowly = "{ sleep 15; tail -n 1; }";

/** Observes a script that runs on the host, against a ready pod. */
function client(name: string, script: string, setup: Setup & { readonly main?: string } = {}): Scenario {
  return scenario(name, setup, async (t) => {
    await createPod(t, setup.main, setup);
    await t.ready("p");
    t.observe("client", await onHost(t, script));
  });
}

async function printed(t: Context, script: string): Promise<void> {
  await createPod(t, script, { spec: { restartPolicy: "Never" } });
  await t.finished("p");
}

export const scenarios: readonly Scenario[] = [
  scenario("log options", {}, async (t) => {
    await printed(t, "echo one; echo; echo three é; printf four");
    const queries = [
      {},
      { tailLines: 2 },
      { tailLines: 0 },
      { tailLines: 99 },
      { limitBytes: 6 },
      { timestamps: true },
      { timestamps: true, tailLines: 1, limitBytes: 4 },
      { sinceSeconds: 3_000 },
      { sinceTime: "2100-01-01T00:00:00Z" },
      { follow: true },
      { previous: true },
      { container: "absent" },
    ];
    for (const query of queries) {
      const log = await orError(t.logs("p", query));
      t.observe(JSON.stringify(query), "limitBytes" in query && "timestamps" in query ? log.length : log);
    }
  }),
  scenario("a log line longer than the runtime's limit", {}, async (t) => {
    await printed(t, "echo first; head -c 40000 /dev/zero | tr '\\0' x; echo; echo last");
    const lengths = async (query: Parameters<typeof logLines>[1]) =>
      (await logLines(t, query)).map((line) => line.replace(/^\S+Z /, "T").length);
    t.observe("all", await lengths({}));
    t.observe("timestamps", await lengths({ timestamps: true }));
    t.observe("tail", await lengths({ tailLines: 2 }));
  }),
  scenario("a log keeps bytes that are not text", { slow: true }, async (t) => {
    await printed(t, "printf 'a\\0b\\377\\r\\nc\\rd\\n\\033[0m\\n'");
    t.observe("bytes", (await onHost(t, "k logs p | od -An -tx1")).out);
  }),
  scenario("logs of containers that have not started", {}, async (t) => {
    await t.pod("p", { initContainers: [shell("init"), shell("later", "true")] });
    await running(t, "init");
    for (const query of [{ container: "main" }, { container: "later" }, { container: "main", previous: true }])
      t.observe(JSON.stringify(query), await orError(t.logs("p", query)));
  }),
  scenario("previous logs of a restarted container", {}, async (t) => {
    await new Journal(t).pod({
      containers: [shell("main", `[ -e /j/ran ] || { touch /j/ran; echo first; exit 1; }; echo second; ${idle}`)],
    });
    await running(t, "main", 1);
    t.observe("logs", [await t.logs("p", { previous: true }), await t.eventually("the log", () => t.logs("p"))]);
  }),
  scenario("previous logs of an init container that backs off are those of its last run", { slow: true }, async (t) => {
    const journal = new Journal(t);
    await journal.pod({ initContainers: [shell("init", "echo run >> /j/log; wc -l < /j/log; exit 1")] });
    await waiting(t, "CrashLoopBackOff", "init");
    const isLast = async (query: object) =>
      Number(await t.logs("p", { container: "init", ...query })) === journal.lines().length;
    t.observe(
      "both",
      await t.eventually("the last run's log", async () => (await isLast({})) && (await isLast({ previous: true }))),
    );
  }),
  scenario("following a log ends with the container's last line", {}, async (t) => {
    const journal = new Journal(t);
    await journal.pod({
      restartPolicy: "Never",
      // Less than 4 KiB: at the exit, containerd 1.6 may drop what it has not yet read from the container.
      containers: [shell("main", `echo first; ${untilSet("go")}; seq 500`)],
    });
    await t.ready("p");
    const lines: string[] = [];
    for await (const line of await t.api.lines(`${t.path("Pod", "p")}/log?follow=true`)) {
      if (lines.push(line) === 1) journal.set("go");
    }
    t.observe("lines", [lines.length, lines.at(-1)]);
  }),
  scenario("a slow reader of a log gets all of it", { slow: true }, async (t) => {
    await createPod(t, `seq -w 60000 | sed 's/.*/&&&&&&&&/'; echo end; ${idle}`);
    await t.eventually("the last line", async () => (await t.logs("p", { tailLines: 1 })) === "end\n");
    t.observe("client", await onHost(t, "k logs p | { sleep 15; wc -l; }"));
  }),
  scenario("a container's log is linked where log collectors look", {}, async (t) => {
    await createPod(t, idle, { spec: { nodeName: "node-1" } });
    await t.ready("p");
    const links =
      'for link in /var/log/containers/p_${NS}_*; do test -e $link && echo $link $(readlink $link | sed "s/_[^_]*\\/main/_UID\\/main/"); done';
    t.observe("link", await t.eventually("the link", async () => (await t.onNode("node-1", links)).out));
  }),
  ...["k", "spdy"].flatMap((tool) => {
    const over = tool === "k" ? "over WebSockets" : "over SPDY";
    return [
      client(
        `exec ${over} carries input, both outputs and the exit code`,
        `echo in | ${tool} exec -i p -- sh -c 'cat; echo err >&2; exit 7'`,
      ),
      client(
        `a slow reader of exec ${over} gets all output`,
        `${tool} exec p -- seq 400000 2>/dev/null | ${slowly} | grep -c 400000`,
        { slow: true },
      ),
      client(
        `exec ${over} feeds a slow process all input`,
        `head -c 8000000 /dev/zero | ${tool} exec -i p -- sh -c 'sleep 5; wc -c'`,
        { slow: true },
      ),
      client(
        `port-forward ${over} serves several connections, and a large response to a slow reader`,
        `${tool === "spdy" ? "KUBECTL_PORT_FORWARD_WEBSOCKETS=false " : ""}kubectl -n $NS port-forward p :80 > out & pid=$!; until [ -s out ]; do sleep 0.2; done; url=http://127.0.0.1:$(sed -n '1s/.*:\\([0-9]*\\) .*/\\1/p' out); for i in 1 2 3; do busybox wget -qO- $url/; done; busybox wget -qO- $url/big | { sleep 5; wc -c; }; kill $pid`,
        {
          slow: true,
          main: "head -c 6000000 /dev/zero > /www/big; exec serve",
          container: { readinessProbe: { tcpSocket: { port: 80 }, periodSeconds: 1 } },
        },
      ),
    ];
  }),
  client("exec of a command that does not exist", "k exec p -- /absent", { slow: true }),
  client(
    "a reader that closes exec early does not disturb the next",
    "k exec p -- yes | head -n 1; k exec p -- echo next",
    { slow: true },
  ),
  client(
    "cp copies a tree both ways",
    "mkdir -p a/b; seq 300000 > a/b/f; k cp a p:/tmp/a; k cp p:tmp/a back; diff -r a back && echo equal",
    { slow: true },
  ),
  scenario("exec in containers that do not run", { slow: true }, async (t) => {
    await t.pod("p", { initContainers: [shell("done", "true"), shell("init")] });
    await running(t, "init");
    for (const name of ["done", "main"]) t.observe(name, await onHost(t, `k exec p -c ${name} -- true`));
  }),
  scenario("exec ends when its pod is deleted", { slow: true }, async (t) => {
    const journal = new Journal(t);
    await journal.pod({});
    await t.ready("p");
    const session = onHost(t, "k exec p -- sh -c 'echo in >> /j/log; sleep 3600'");
    await journal.logged("in");
    await t.delete("Pod", "p");
    t.observe("client", await session);
  }),
  prints("a container without stdin reads nothing", "readlink /proc/self/fd/0"),
  prints("a container with stdin and a terminal", "tty; echo $TERM", {
    fields: ["Container.stdin", "Container.tty"],
    container: { stdin: true, tty: true },
  }),
  scenario(
    "stdinOnce closes a container's input when the first client leaves",
    { fields: ["Container.stdinOnce"], slow: true },
    async (t) => {
      await createPod(t, "while read line; do echo got $line >&2; echo; done | wc -l > /dev/termination-log", {
        spec: { restartPolicy: "Never" },
        container: { stdin: true, stdinOnce: true },
      });
      await t.ready("p");
      // Input that ends as soon as the client has attached can be lost, also on upstream.
      const untilRead = "for i in $(seq 120); do grep -qs 'got 3' out && break; sleep 1; done";
      await onHost(t, `{ seq 3; ${untilRead}; } | k attach -i p >out 2>&1`);
      t.observe("message", statusOf(await t.finished("p"))?.state?.terminated?.message);
    },
  ),
  client("a slow reader of attach gets all output", `echo go | k attach -q -i p | ${slowly}`, {
    slow: true,
    main: "read line; seq 200000; sleep 20",
    spec: { restartPolicy: "Never" },
    container: { stdin: true, stdinOnce: true },
  }),
  scenario("kubectl run attaches, and returns the exit code", { slow: true }, async (t) => {
    const { code, out } = await onHost(
      t,
      `echo in | k run p -i -q --rm --restart=Never --pod-running-timeout=150s --image=${image} -- sh -c 'cat; exit 4'`,
    );
    t.observe("client", [code, out]);
  }),
];
