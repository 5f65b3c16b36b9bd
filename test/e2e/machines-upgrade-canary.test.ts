// Puts known values into the Secrets of a cluster with default settings, uses them, backs up, upgrades and reconfigures.
// Proves that no file, log, NATS message or output of a command has one, outside the volumes and the container of its pod.
// KEELSON_RELEASE names another checkout to test, and KEELSON_PACKAGE a Debian package of the tested one.
import { randomBytes } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createCa, issueCertificate } from "@keelson/pki";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { commands } from "../../services/cli/src/catalogue.ts";
import { adminKubeconfig, Lab, outputOf } from "../fixtures/machines/lab.ts";
import { LaterReleases } from "../fixtures/machines/later-releases.ts";
import { searchMachines } from "../fixtures/machines/search.ts";
import { buildPackage } from "../interop/vm/packages.ts";
import { findMarker } from "../judges/secrets/find-marker.ts";
import { type Leak, searchFiles } from "../judges/secrets/search-files.ts";
import { plainEnvironment } from "../runners/suite/bundled-programs.ts";
import { eventually, type Ran } from "./local-cluster.ts";
import { whyNoMachine } from "./offline-machine.ts";

const machines = ["cp-1", "worker-1"];
const limitMs = 1_200_000;
const tapProgram = join(import.meta.dirname, "nats-tap-program.ts");
const newMarker = (): string => randomBytes(15).toString("hex");
const values = {
  replaced: newMarker(),
  deleted: newMarker(),
  file: newMarker(),
  variable: newMarker(),
  registry: newMarker(),
};

/** Asks for a login, refuses it, and prints it. */
const registryProgram = `require("node:http").createServer(({ headers }, response) => {
  if (headers.authorization) process.stdout.write(atob(headers.authorization.slice(6)));
  response.writeHead(401, { "www-authenticate": 'Basic realm="test"' }).end();
}).listen(5000, "127.0.0.1");`;

/** Where a value belongs. The container runtime keeps a container's variables in its specification, as everywhere. */
function isOfItsPod({ path, marker }: Leak): boolean {
  if (marker === values.file)
    return /^worker-1:\/var\/lib\/kubelet\/pods\/[^/]+\/volumes\/kubernetes\.io~secret\//.test(path);
  const ofContainer =
    /^worker-1:.*\/(io\.containerd\.runtime\.v2\.task\/k8s\.io\/\w+\/config\.json|io\.containerd\.metadata\.v1\.bolt\/meta\.db)$/;
  return marker === values.variable && ofContainer.test(path);
}

/** Commands that are not run with generated arguments, and why. */
const notGenerated: readonly (readonly [names: RegExp, reason: string])[] = [
  [/^(init|join|upgrade|backup|backup (verify|list|extract)|export|encryption rotate)$/, "the test runs them itself"],
  [/^(kubectl|at|etcdctl|crictl)$/, "they run another program, which prints what it is asked for"],
  [
    /^(leave|reset|reboot|restore|takeover|down|stop|start|kill|pause|resume|chaos drill|certs (renew|rotate-ca)|machine .*)$/,
    "they interrupt the cluster",
  ],
  [/^notify test$/, "it needs a receiver, and reads no objects"],
  [/^(up|fork|envtest|chaos|chaos operator|node .*|store .*|test-cluster .*|relay .*)$/, "they act on other clusters"],
  [
    /^(image (load|remove|registries)|backup (schedule|continuous)|token (create|delete)|kubeconfig (create|revoke))$/,
    "they change settings, and read no Secret",
  ],
  [
    /^(record( status)?|dashboard|relay|mcp)$/,
    "they run until they are stopped; secret-marker.test.ts and mcp.test.ts search their output",
  ],
];

/** What each command is asked about. One that is not listed runs without arguments. REVISION created the Secret `db`. */
const questions: Readonly<Record<string, readonly string[]>> = {
  status: ["", "--all --json"],
  log: ["--patch", "secret/db --patch --json"],
  show: ["REVISION"],
  blame: ["secret/db"],
  diff: ["start"],
  why: ["", "pod/private --json", "secret/db"],
  logs: ["pod/app"],
  feed: ["--kinds=secrets,pods --follow=false"],
  plan: ["delete secret/db"],
  replay: ["pod/app"],
  undo: ["secret/db --to=REVISION --dry-run"],
  forget: ["secret/db --yes"],
  completion: ["bash"],
};

function secret(name: string, stringData: object, type = "Opaque"): object {
  return { apiVersion: "v1", kind: "Secret", metadata: { name }, type, stringData };
}

function workloads(): readonly object[] {
  const app = {
    name: "main",
    image: "keelson.local/web:1",
    env: [{ name: "PASSWORD", valueFrom: { secretKeyRef: { name: "db", key: "variable" } } }],
    volumeMounts: [{ name: "db", mountPath: "/db" }],
  };
  const volumes = [{ name: "db", secret: { secretName: "db", items: [{ key: "file", path: "file" }] } }];
  const ofRegistry = {
    containers: [{ name: "main", image: "127.0.0.1:5000/private:1" }],
    imagePullSecrets: [{ name: "registry" }],
  };
  const backend = { service: { name: "app", port: { number: 80 } } };
  const rules = [{ host: "app.example", http: { paths: [{ path: "/", pathType: "Prefix", backend }] } }];
  return [
    {
      apiVersion: "v1",
      kind: "Pod",
      metadata: { name: "app", labels: { app: "app" } },
      spec: { containers: [app], volumes },
    },
    { apiVersion: "v1", kind: "Pod", metadata: { name: "private" }, spec: ofRegistry },
    {
      apiVersion: "v1",
      kind: "Service",
      metadata: { name: "app" },
      spec: { selector: { app: "app" }, ports: [{ port: 80 }] },
    },
    {
      apiVersion: "networking.k8s.io/v1",
      kind: "Ingress",
      metadata: { name: "app" },
      spec: { rules, tls: [{ hosts: ["app.example"], secretName: "tls" }] },
    },
  ];
}

describe.skipIf(whyNoMachine() !== undefined)("the values of Secrets on machines with default settings", () => {
  let lab: Lab;
  /** For what the commands write, the tap's messages, and temporary files. */
  let written: string;
  let markers: readonly string[];
  let firstRevision: string;
  const outputs = new Map<string, string>();
  const running: { readonly stop: () => Promise<string> }[] = [];

  async function keelson(name: string, ...words: readonly string[]): Promise<Ran> {
    const ran = await lab.keelson(name, ...words);
    outputs.set(`${name}$ keelson ${words.join(" ")}`, ran.out + ran.err);
    return ran;
  }
  const succeed = async (...words: readonly string[]): Promise<string> =>
    outputOf(await keelson("cp-1", ...words), words);
  const apply = (...items: readonly object[]): Promise<void> =>
    lab.apply("cp-1", JSON.stringify({ apiVersion: "v1", kind: "List", items }));
  const inContainer = (): Promise<string> =>
    lab.kubectl("cp-1", "exec", "app", "--", "sh", "-c", "echo $PASSWORD $(cat /db/file)");

  async function useSecrets(): Promise<void> {
    const ca = await createCa("test");
    const tls = await issueCertificate(ca, { commonName: "app.example", usage: ["server"], dnsNames: ["app.example"] });
    // The private part of a SEC 1 key follows seven bytes that all keys share.
    markers = [...Object.values(values), tls.key.split("\n")[1]?.slice(12, 42) ?? ""];
    writeFileSync(join(lab.folder, "ca.crt"), ca.certificate);
    const registry = lab.start("worker-1", [process.execPath, "-e", registryProgram]);
    running.push(registry);
    const auths = { "127.0.0.1:5000": { username: "ada", password: values.registry } };
    await apply(secret("db", { file: values.replaced }), secret("gone", { password: values.deleted }));
    firstRevision = await lab.kubectl("cp-1", "get", "secret", "db", "-o=jsonpath={.metadata.resourceVersion}");
    await lab.kubectl("cp-1", "delete", "secret", "gone");
    await apply(
      secret("db", { file: values.file, variable: values.variable }),
      secret("registry", { ".dockerconfigjson": JSON.stringify({ auths }) }, "kubernetes.io/dockerconfigjson"),
      secret("tls", { "tls.crt": tls.certificate, "tls.key": tls.key }, "kubernetes.io/tls"),
      ...workloads(),
    );
    await lab.kubectl("cp-1", "wait", "--for=condition=Ready", "pod/app", "--timeout=180s");
    const address = await lab.kubectl(
      "cp-1",
      "get",
      "service",
      "ingress",
      "-n=kube-system",
      "-o=jsonpath={.spec.clusterIP}",
    );
    const curl = [
      "curl",
      "-sSf",
      "--noproxy",
      "*",
      "--cacert",
      join(lab.folder, "ca.crt"),
      "--resolve",
      `app.example:443:${address}`,
    ];
    const isServed = async () => outputOf(await lab.run("cp-1", [...curl, "https://app.example"]), curl) !== "";
    await eventually("an answer over TLS", isServed, 120_000);
    const hasFailed = async () =>
      /ErrImagePull|ImagePullBackOff/.test(await lab.kubectl("cp-1", "get", "pod", "private"));
    await eventually("the refused pull", hasFailed, 120_000);
    expect(await registry.stop()).toContain(`ada:${values.registry}`);
  }

  beforeAll(async () => {
    lab = new Lab();
    written = join(lab.folder, "written");
    mkdirSync(join(written, "tmp"), { recursive: true });
    Object.assign(lab.env, plainEnvironment, { TMPDIR: join(written, "tmp"), KUBECONFIG: adminKubeconfig });
    const base = process.env["KEELSON_PACKAGE"] ?? join(lab.folder, "base.deb");
    if (!existsSync(base)) await buildPackage(base, process.env["KEELSON_RELEASE"]);
    const release = new LaterReleases(join(lab.folder, "releases"), base).build("91.0.0");

    for (const name of machines) await lab.act("on", name);
    const line = /keelson (join .* sha256:\w+)$/m.exec(await succeed("init"))?.[1] ?? "";
    outputOf(await keelson("worker-1", ...line.split(" ")), ["join"]);
    running.push(lab.start("cp-1", [process.execPath, tapProgram, join(written, "nats")]));
    await eventually("the tap's first message", async () => existsSync(join(written, "nats")), 60_000);
    await succeed("tag", "start");
    await useSecrets();

    const backup = join(written, "backup");
    await succeed("backup", backup);
    await succeed("upgrade", "--all", "--min-ready=1s", "--package", release);
    await succeed("reconfigure", "--all", "--min-ready=1s", "--extra-args=apiserver.event-ttl=2h");
    // An earlier release lacks some of these, and must fail this test by what it leaks.
    await keelson("cp-1", "encryption", "rotate");
    await keelson("cp-1", "backup", "verify", backup);
    await keelson("cp-1", "backup", "list", "/var/lib/keelson/backups");
    await keelson("cp-1", "backup", "extract", backup, join(written, "snapshot.db"));
    await succeed("export", "--since=start", "-o", join(written, "export.jsonl.gz"));
  }, limitMs);

  afterAll(async () => {
    await Promise.all(running.map((one) => one.stop()));
    await lab.close();
  }, limitMs);

  test("the container has them", async () => {
    expect(await inContainer()).toBe(`${values.variable} ${values.file}\n`);
  });

  test("no file or log of a machine has one, outside its pod", { timeout: limitMs }, async () => {
    const found = await searchMachines(lab, machines, markers);
    expect(found.filter((leak) => !isOfItsPod(leak))).toEqual([]);
    // The search sees them where they belong.
    expect(new Set(found.map(({ marker }) => marker))).toEqual(new Set([values.file, values.variable]));
  });

  test("no NATS message, backup, snapshot or export has one", () => {
    expect(readFileSync(join(written, "nats"), "latin1")).toContain("/registry/secrets/default/db");
    expect(searchFiles([written], markers)).toEqual([]);
  });

  test("no command prints one", { timeout: limitMs }, async () => {
    const generated = commands
      .map(({ name }) => name)
      .filter((name) => !notGenerated.some(([names]) => names.test(name)));
    // `forget` erases what the others might show.
    for (const name of generated.toSorted((a, b) => Number(a === "forget") - Number(b === "forget")))
      for (const question of questions[name] ?? [""]) {
        const words = `${name} ${question.replace("REVISION", firstRevision)}`.trim().split(" ");
        const { err } = await keelson("cp-1", ...words);
        // A command that fails shows nothing, and so proves nothing.
        expect.soft(err, `give keelson ${name} a question that it can answer`).not.toMatch(/^keelson: /m);
      }
    await keelson("worker-1", "status");
    await succeed("etcdctl", "get", "", "--prefix", "-w", "json");
    outputs.set("kubectl", await lab.kubectl("cp-1", "describe", "pods,secrets,ingresses,events,nodes", "-A"));
    const leaks = [...outputs].flatMap(([command, output]) =>
      markers.flatMap((marker) => {
        const encoding = findMarker(Buffer.from(output), marker);
        return encoding === undefined ? [] : `${command}: ${encoding}`;
      }),
    );
    expect(leaks).toEqual([]);
  });
});
