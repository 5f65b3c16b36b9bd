// Proves that a loaded image runs on every machine, also on one that joins later, and that one registries file gives pods a
// private registry with its own CA, and a mirror that only an HTTP proxy can reach.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { findProgram } from "@keelson/supervisor";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { Lab, outputOf } from "../fixtures/machines/lab.ts";
import { eventually } from "./local-cluster.ts";
import { whyNoMachine } from "./offline-machine.ts";

const [user, password] = ["ada", "open sesame"];
const passwordHash = "$2b$04$FzZOI351DaSUW.AGKJ.DFuKB8qsSYoSqg7pcgZPBaLTwFC3XSqyoC";

/** Sends every request to the registry on port 5001, whatever its host. */
const proxyProgram = `const http = require("node:http");
http.createServer((request, response) => {
  process.stdout.write(request.url + " ");
  const options = { host: "127.0.0.1", port: 5001, path: new URL(request.url).pathname, method: request.method, headers: request.headers };
  request.pipe(http.request(options, (answer) => answer.pipe(response.writeHead(answer.statusCode, answer.headers))));
}).listen(3128, "127.0.0.1");`;

describe.skipIf(whyNoMachine() !== undefined || findProgram("docker-registry") === undefined)(
  "images on machines",
  () => {
    let lab: Lab;
    const servers: { readonly stop: () => Promise<string> }[] = [];
    const file = (name: string): string => join(lab.folder, name);
    const run = async (...words: string[]): Promise<string> => outputOf(await lab.run("cp-1", words), words);
    const ctr = (...words: string[]): Promise<string> =>
      run("ctr", "-a", "/run/keelson/containerd/containerd.sock", "-n", "k8s.io", "images", ...words);
    const image = async (...words: string[]): Promise<string> =>
      outputOf(await lab.keelson("cp-1", "image", ...words), words);
    const startPod = (name: string, reference: string, nodeName: string): Promise<string> =>
      lab.kubectl("cp-1", "run", name, `--image=${reference}`, `--overrides=${JSON.stringify({ spec: { nodeName } })}`);
    const runPod = async (name: string, reference: string, nodeName = "cp-1"): Promise<void> => {
      await startPod(name, reference, nodeName);
      const isReady = await lab
        .kubectl("cp-1", "wait", `pod/${name}`, "--for=condition=Ready", "--timeout=50s")
        .then(Boolean, () => false);
      expect(isReady, await lab.kubectl("cp-1", "events", `--for=pod/${name}`)).toBe(true);
    };
    /** Gives the web image another name for the time of `use`. */
    const withName = async (name: string, use: () => Promise<unknown>): Promise<void> => {
      await ctr("tag", "keelson.local/web:1", name);
      await use().finally(() => ctr("remove", name));
    };
    const serveRegistry = (port: number, more: { readonly auth?: object; readonly tls?: object } = {}): void => {
      const http = { addr: `127.0.0.1:${port}`, tls: more.tls };
      const config = { version: "0.1", log: { level: "error" }, storage: { inmemory: {} }, http, auth: more.auth };
      writeFileSync(file(`${port}.yaml`), JSON.stringify(config));
      servers.push(lab.start("cp-1", ["docker-registry", "serve", file(`${port}.yaml`)]));
    };

    beforeAll(async () => {
      lab = new Lab();
      lab.env["CONTAINERD_HTTP_PROXY"] = "http://127.0.0.1:3128";
      await lab.act("up", "1", "0");
    }, 300_000);
    afterAll(async () => {
      await Promise.all(servers.map((server) => server.stop()));
      await lab.close();
    });

    test("an archive runs on the control plane, and on a worker that joins later", async () => {
      await withName("example.test/mine:1", () => ctr("export", file("mine.tar"), "example.test/mine:1"));
      await run("gzip", file("mine.tar"));
      expect(await image("load", file("mine.tar.gz"))).toBe("loaded example.test/mine:1 (1 node)\n");
      await runPod("first", "example.test/mine:1");
      await lab.act("join", "worker-1", "cp-1");
      await expect
        .poll(() => image("list"), { timeout: 60_000, interval: 2_000 })
        .toMatch(/example\.test\/mine:1 .* 2\/2/);
      await runPod("later", "example.test/mine:1", "worker-1");
    }, 300_000);

    test("a registries file opens a private registry, and a mirror behind a proxy", async () => {
      const [certificate, key] = [file("registry.crt"), file("registry.key")];
      const subject = ["-subj", "/CN=registry", "-addext", "subjectAltName=IP:127.0.0.1"];
      await run(
        "openssl",
        "req",
        "-x509",
        "-newkey",
        "rsa:2048",
        "-nodes",
        "-out",
        certificate,
        "-keyout",
        key,
        ...subject,
      );
      writeFileSync(file("htpasswd"), `${user}:${passwordHash}\n`);
      serveRegistry(5000, { tls: { certificate, key }, auth: { htpasswd: { realm: "test", path: file("htpasswd") } } });
      serveRegistry(5001);
      const proxy = lab.start("cp-1", [process.execPath, "-e", proxyProgram]);
      servers.push(proxy);
      const push = (name: string, ...flags: string[]): Promise<void> =>
        withName(name, () => eventually("the registry", () => ctr("push", ...flags, name)));
      // Without this file, ctr speaks plain HTTP to a loopback address.
      mkdirSync(file("hosts/_default"), { recursive: true });
      writeFileSync(
        file("hosts/_default/hosts.toml"),
        `server = "https://127.0.0.1:5000"\nca = "${certificate}"\n[host]\n`,
      );
      await push("127.0.0.1:5000/private:1", "--hosts-dir", file("hosts"), "--user", `${user}:${password}`);
      await push("127.0.0.1:5001/public:1", "--plain-http");
      await startPod("refused", "127.0.0.1:5000/private:1", "cp-1");
      await expect
        .poll(() => lab.kubectl("cp-1", "events", "--for=pod/refused"), { timeout: 60_000 })
        .toContain("Failed to pull");

      const registries = {
        mirrors: { "example.test": { endpoint: ["http://mirror.test"] } },
        configs: { "127.0.0.1:5000": { auth: { username: user, password }, tls: { ca_file: "registry.crt" } } },
      };
      writeFileSync(file("registries.yaml"), JSON.stringify(registries));
      const shown = await image("registries", file("registries.yaml"));
      expect(shown).toContain("applied (2 nodes)");
      expect(shown).not.toContain(password);
      await runPod("private", "127.0.0.1:5000/private:1");
      await runPod("mirrored", "example.test/public:1");
      expect(await proxy.stop()).toContain("http://mirror.test/v2/public/manifests/1");
      expect(await lab.kubectl("cp-1", "get", "pod/first", "--no-headers")).toMatch(/1\/1 +Running +0 /);
    }, 300_000);

    test("both can be taken back", async () => {
      expect(await image("remove", "example.test/mine:1")).toBe("removed example.test/mine:1\n");
      expect(await image("registries", "--clear")).toContain("applied (2 nodes)");
      expect(await run("cat", "/var/lib/keelson/data/containerd.toml")).not.toContain(password);
      await expect.poll(() => ctr("list"), { timeout: 30_000 }).not.toContain("keelson.dev/archive");
    }, 120_000);
  },
);
