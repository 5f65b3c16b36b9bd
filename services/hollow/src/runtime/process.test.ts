// Tests what a user sees of `kubectl exec`, `attach` and `cp` in a simulated container, in stepped time.
import { concatBytes, tar, text, utf8 } from "@keelson/base";
import { criv1 } from "@keelson/wire/external";
import { expect, it } from "vitest";
import { fileBytesPerContainerMax } from "../limits.ts";
import { Terminal } from "../streams/terminal.ts";
import { HollowRuntime } from "./hollow-runtime.ts";
import type { ProcessClient } from "./process.ts";

function start(config: Parameters<typeof criv1.ContainerConfig.encode>[0] = {}, annotations = {}) {
  let ids = 0;
  const runtime = new HollowRuntime({ podCidr: "10.0.0.0/24", stopDelayMs: 0, newId: () => `id-${ids++}` });
  const sandboxConfig = criv1.PodSandboxConfig.encode({ hostname: "web", annotations, logDirectory: "/logs" });
  const sandbox = runtime.runPodSandbox(criv1.PodSandboxConfig.decode(sandboxConfig), 0);
  const encoded = criv1.ContainerConfig.encode({ image: { image: "nginx" }, logPath: "0.log", ...config });
  const container = runtime.createContainer(sandbox.id, criv1.ContainerConfig.decode(encoded), 0);
  runtime.startContainer(container.id, 0);
  const exec = (cmd: readonly string[], input?: Uint8Array) => {
    const client = new RecordingClient();
    const process = runtime.startExec({ containerId: container.id, cmd, tty: false }, client, 0);
    if (input !== undefined) process.input(input, 0);
    process.input(undefined, 0);
    runtime.advance(0);
    return client;
  };
  return { runtime, container, exec };
}

class RecordingClient implements ProcessClient {
  readonly hasInput = true;
  readonly chunks = { stdout: [] as Uint8Array[], stderr: [] as Uint8Array[] };
  code: number | undefined;
  isSlow = false;

  get seen(): { out: string; err: string; code: number | undefined } {
    return { out: text(concatBytes(this.chunks.stdout)), err: text(concatBytes(this.chunks.stderr)), code: this.code };
  }

  write(stream: "stdout" | "stderr", bytes: Uint8Array): void {
    this.chunks[stream].push(bytes);
  }

  isBackedUp(): boolean {
    return this.isSlow;
  }

  exit(code: number): void {
    this.code = code;
  }
}

it("exec runs what can be simulated, and returns its exit code", () => {
  const { exec } = start({ envs: [{ key: "COLOR", value: "blue" }] });
  expect(exec(["printenv", "COLOR"]).seen).toEqual({ out: "blue\n", err: "", code: 0 });
  expect(exec(["bash", "-e", "-c", "echo $HOSTNAME > /a; echo b >> /a; cat a; exit 3"]).seen).toEqual({
    out: "web\nb\n",
    err: "",
    code: 3,
  });
  expect(exec(["sh"], utf8("for i in 1 2\ndo echo $i\ndone\nls /")).seen.out).toBe("1\n2\na\ntmp\n");
});

it.each([
  ["psql"],
  ["curl", "web"],
  ["ps"],
  ["sh", "run.sh"],
  ["sh", "-c", "env | grep A"],
  ["sh", "-c", "echo $(id)"],
])("exec of %s fails, and says why and how to get real containers", (...cmd) => {
  const { out, err, code } = start().exec(cmd).seen;
  expect([out, code]).toEqual(["", 126]);
  expect(err).toMatch(/^keelson: .+ did not run, because this container is simulated; .+--runtime containerd`\n$/);
});

it("exec takes time, waits for a slow client, and is killed with its container", () => {
  const { runtime, container, exec } = start();
  const client = exec(["sh", "-c", "while true; do sleep 1; echo tick; done"]);
  runtime.advance(1_500);
  client.isSlow = true;
  runtime.advance(60_000);
  runtime.stopContainer(container.id, 0, 60_000);
  expect(client.seen).toEqual({ out: "tick\n", err: "", code: 137 });
});

const archiveOf = (path: string, contents: Uint8Array): Uint8Array =>
  concatBytes(tar([{ path, mode: 0o644, body: { kind: "file", pieces: [contents] } }]));

it("cp returns the bytes that were copied in", () => {
  const { exec } = start();
  const archive = archiveOf(
    "data/ü.bin",
    Uint8Array.from({ length: 1_000 }, (_, i) => i),
  );
  expect(exec(["test", "-d", "/data"]).code).toBe(1);
  expect(exec(["tar", "-xmf", "-", "-C", "/"], archive).code).toBe(0);
  expect(exec(["test", "-d", "/data"]).code).toBe(0);
  expect(concatBytes(exec(["tar", "cf", "-", "/data/ü.bin"]).chunks.stdout)).toEqual(archive);
  expect(exec(["tar", "cf", "-", "/etc/hosts"]).seen.err).toContain("only the files that were written to it");
});

it("cp of too much, or of a broken archive, fails and changes nothing", () => {
  const { container, exec } = start();
  const large = archiveOf("large", new Uint8Array(fileBytesPerContainerMax + 1));
  for (const archive of [large, archiveOf("cut", utf8("text")).subarray(0, 513)])
    expect(exec(["tar", "-xmf", "-"], archive).seen).toMatchObject({ code: 2, err: expect.stringContaining("16 MiB") });
  expect(container.world.files.size).toBe(0);
});

it("attach types into the shell of a container, which ends with `exit`", () => {
  const { runtime, container } = start({ image: { image: "busybox" }, stdin: true, tty: true });
  const client = new RecordingClient();
  container.process?.clients.add(client);
  for (const event of new Terminal().type(utf8("echo hü\x7fi\rexit 4\r"))) {
    if (event.kind === "line") container.process?.input(event.bytes, 1);
    runtime.advance(1);
  }
  expect(client.seen).toEqual({ out: "hi\n", err: "/ # ", code: 0 });
  expect(container.exitCode).toBe(4);
});

it.each([[["grpc_health_probe"]], [["sh", "/tests/run.sh"]], [["sh", "-c", "curl -s web | grep version"]], [[]]])(
  "the Helm test %j ends, and its log says that nothing ran",
  (command) => {
    const annotations = { "keelson.dev/runs-to-end": "true" };
    const { runtime, container } = start({ command, annotations }, { "helm.sh/hook": "test" });
    runtime.advance(1_000);
    expect(container.reason).toBe("Completed");
    expect(runtime.takeLogs().map((line) => line.text)).toEqual([expect.stringContaining("did not run")]);
  },
);
