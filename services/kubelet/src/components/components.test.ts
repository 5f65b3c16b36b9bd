// Proves that host processes are shown as mirror pods that follow their state, and that their logs can be read.
import { type Pod, resources } from "@keelson/api";
import { text, utf8 } from "@keelson/base";
import { createMemoryApi } from "@keelson/memory-api";
import type { HostProcess, LogOptions } from "@keelson/pods";
import type { Clock, Disk, HttpResponse, Programs, Scope } from "@keelson/ports";
import { silentTelemetry } from "@keelson/sim";
import { expect, test } from "vitest";
import { streamComponentLog } from "./component-logs.ts";
import { ComponentPods } from "./component-pods.ts";

const running = { logFile: "log", pid: 7, alive: true, ready: true, stopped: false, restarts: 0 };
const apiserver: HostProcess = { ...running, name: "apiserver-2", kind: "apiserver" };

function diskWith(content: () => string): Disk {
  const file = {
    size: async () => utf8(content()).length,
    read: async (at: number, length: number) => utf8(content()).subarray(at, at + length),
    close: async () => undefined,
  };
  return { exists: async () => true, open: async () => file } as unknown as Disk;
}

test("a node shows its own processes and the shared ones, and writes only what changes", async () => {
  let nowMs = 0;
  const clock = { wallMs: () => (nowMs += 1_000), after: () => undefined } as unknown as Clock;
  const client = createMemoryApi(clock);
  const proxies = ["a", "b"].map((node, i) => ({ ...running, name: `proxy-${i}`, kind: "proxy", node }));
  let processes: readonly HostProcess[] = [apiserver, ...proxies];
  let known: readonly Pod[] = [];
  const directories = new Set<string>();
  const components = new ComponentPods({
    client,
    clock,
    disk: diskWith(() => JSON.stringify({ processes })),
    logger: silentTelemetry.logger,
    nodeName: "a",
    hostIps: ["10.0.0.1"],
    node: () => ({ name: "a", uid: "u" }),
    known: () => known,
    config: { hostProcessesFile: "processes.json" },
    makePodDirectory: (uid) => Promise.resolve(void directories.add(uid)),
  });
  const settle = async (): Promise<readonly string[]> => {
    for (let pass = 0; pass < 5; pass++) {
      await components.sync();
      const listed = await client.list(resources.pods);
      known = listed.ok ? listed.object.items : [];
    }
    const stateOf = ({ status }: Pod) => status?.containerStatuses?.[0]?.state?.waiting?.reason ?? "running";
    return known.map((pod) => `${pod.metadata.name} ${stateOf(pod)}`);
  };
  expect(await settle()).toEqual(["kube-apiserver-2-a running", "kube-proxy-a running"]);
  // Node tools take the name of a mirror pod's directory from this annotation.
  expect([...directories]).toEqual(known.map(({ metadata }) => metadata.annotations?.["kubernetes.io/config.mirror"]));
  expect(components.find("kube-system", "kube-apiserver-2-a")).toEqual(apiserver);
  await settle();
  expect(client.served.get("patch pods")).toBe(2);

  processes = [{ ...apiserver, alive: false, ready: false, lastExit: "exit code 1" }];
  expect(await settle()).toEqual(["kube-apiserver-2-a CrashLoopBackOff"]);
  expect(known[0]?.status?.conditions).toContainEqual(expect.objectContaining({ type: "Ready", status: "False" }));
  await client.delete(resources.pods, "kube-system/kube-apiserver-2-a");
  expect(await settle()).toEqual(["kube-apiserver-2-a CrashLoopBackOff"]);
});

/** `between` runs at each pause of a followed log; the stream ends when none is left. */
async function read(
  world: { disk?: Disk; programs?: Programs },
  options: Partial<LogOptions>,
  between: (() => unknown)[] = [],
) {
  let out = "";
  const response = {
    closed: false,
    head: () => undefined,
    end: () => undefined,
    write: (bytes: Uint8Array) => (out += text(bytes)),
  };
  const sleep = async (): Promise<unknown> => (between.shift() ?? (() => (response.closed = true)))();
  const process = { ...apiserver, journalTag: world.programs && "keelson-apiserver" };
  await streamComponentLog({ ...world, scope: { stopped: false, sleep } as unknown as Scope } as never, {
    process,
    options: options as LogOptions,
    response: response as unknown as HttpResponse,
  });
  return out;
}

test("a log file is read by tail and time, and followed across its rotation", async () => {
  const [first, second] = ['{"time":"2026-01-01T00:00:00.000Z"}\n', 'time="2026-01-02T00:00:00Z" é\n'];
  let content = `${first}${second}stack\n`;
  const disk = diskWith(() => content);
  expect(await read({ disk }, { sinceMs: Date.UTC(2026, 0, 2) })).toBe(`${second}stack\n`);
  expect(await read({ disk }, { tailLines: 1, limitBytes: 3 })).toBe("sta");
  const nats = "[7] 2026/01/05 10:00:00.000001 [INF] ready\n";
  expect(await read({ disk: diskWith(() => first + nats) }, { sinceMs: Date.UTC(2026, 0, 4) })).toBe(nats);
  const steps = [() => (content += "ha"), () => (content += "lf\n"), () => (content = "new\n")];
  expect(await read({ disk }, { tailLines: 0, follow: true }, steps)).toBe("half\nnew\n");
});

test("the journal is followed from its last cursor", async () => {
  const messages: unknown[] = ["old", "last"];
  const programs: Programs = {
    run: async (_command, args) => {
      const valueOf = (flag: string): number =>
        Number(args.find((one) => one.startsWith(flag))?.slice(flag.length) ?? -1);
      const records = messages.map((MESSAGE, at) =>
        JSON.stringify({ MESSAGE, __CURSOR: String(at), __REALTIME_TIMESTAMP: "1000000" }),
      );
      return {
        code: 0,
        stderr: "",
        stdout: records
          .slice(valueOf("--after-cursor=") + 1)
          .slice(-valueOf("--lines="))
          .join("\n"),
      };
    },
  };
  expect(await read({ programs }, { tailLines: 1, timestamps: true })).toBe("1970-01-01T00:00:01.000Z last\n");
  const steps = [() => undefined, () => messages.push("a", [98])];
  expect(await read({ programs }, { tailLines: 0, follow: true }, steps)).toBe("a\nb\n");
});
