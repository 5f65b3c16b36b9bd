// Proves which files a flag leads to, that installing them can be taken back, and what follows when copies differ.
import {
  lstatSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import type { ExtraArgs, MachineRole } from "../settings/machine-settings.ts";
import { checkCopies, chooseCopies } from "./compare-copies.ts";
import { fileFlags } from "./file-flags.ts";
import { digestOfFile, findFlagFiles, type FlagFile } from "./find-files.ts";
import { installFiles, putBackFiles } from "./install-files.ts";
import { flagFileBytesMax } from "./limits.ts";

type Disk = Readonly<Record<string, string>>;

function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "keelson-flag-files-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

function filesOn(disk: Disk, extraArgs: ExtraArgs): readonly FlagFile[] {
  return findFlagFiles(extraArgs, (path) =>
    disk[path] === undefined ? { reason: "does not exist" } : Buffer.from(disk[path]),
  );
}

function machine(name: string, disk: Disk, extraArgs: ExtraArgs, role: MachineRole = "control-plane") {
  const contents = new Map(Object.entries(disk).map(([path, text]) => [path, Buffer.from(text)]));
  return { name, role, files: filesOn(disk, extraArgs), contents };
}

describe("finding files", () => {
  test("every flag of a control plane that looks like a file has a rule, or a reason to have none", () => {
    const notCarried =
      /^(apiserver\.(log-store-servers-file|runtime-config|default-encryption-config|monitoring-password-file)|store\.(peer-addresses-file|discovery-.*))$/;
    const reference = readFileSync(join(import.meta.dirname, "../../../../../docs/reference/flags.md"), "utf8");
    const named = reference.split(/^## keelson-/m).flatMap((section) => {
      const [process = ""] = section.split("\n", 1);
      if (!["apiserver", "scheduler", "controller-manager", "ingress", "store"].includes(process)) return [];
      const rows = section.matchAll(/^\| `--([a-z-]*(?:file|config|certificate|authority|-key))` \|[^|]*\| (.*)/gm);
      return [...rows].flatMap(([, flag = "", help = ""]) =>
        /^(no effect|not supported)/.test(help) || notCarried.test(`${process}.${flag}`) ? [] : { process, flag },
      );
    });
    expect(named.length).toBeGreaterThan(50);
    expect(named.filter(({ process, flag }) => fileFlags[process]?.[flag] === undefined)).toEqual([]);
  });

  test("fields lead to further files, relative to the file that has them", () => {
    const disk = {
      "/a/authz.yaml":
        "authorizers: [{type: RBAC}, {webhook: {connectionInfo: {kubeConfigFile: /b/hook.conf}}}]\n---\n",
      "/b/hook.conf": `\uFEFF{"clusters": [{"cluster": {"certificate-authority": "../c/ca.crt"}}],\r
        "users": [null, {"user": {"client-key": "own.key", "tokenFile": "unused"}}]}`,
      "/c/ca.crt": "CA",
      "/b/own.key": "key",
    };
    const found = filesOn(disk, { apiserver: { "authorization-config": "/a/authz.yaml" } });
    expect(found.map(({ path, mayDiffer }) => [path, mayDiffer])).toEqual([
      ["/a/authz.yaml", false],
      ["/b/hook.conf", false],
      ["/c/ca.crt", false],
      ["/b/own.key", true],
    ]);
  });

  test("Keelson's and the distribution's files, logs and unparsable contents lead to nothing", () => {
    const extraArgs = {
      apiserver: {
        "oidc-ca-file": "/etc/ssl/certs/ca-certificates.crt",
        "service-account-key-file": "/etc/kubernetes/pki/sa.pub,/etc/kubernetes/pki/old.pub",
        "audit-log-path": "/var/log/audit.log",
      },
      scheduler: { config: "/s.yaml", kubeconfig: "/etc/kubernetes/scheduler.conf" },
      store: { "auth-token": "jwt,pub-key=/k.pub,priv-key=/k.key,ttl=5m" },
    };
    expect(filesOn({ "/s.yaml": "{[" }, extraArgs).map(({ path }) => path)).toEqual([
      "/etc/kubernetes/pki/old.pub",
      "/s.yaml",
      "/k.pub",
      "/k.key",
    ]);
  });

  test("a directory and a file above the limit cannot be read", () => {
    const folder = temporaryFolder();
    writeFileSync(join(folder, "large"), Buffer.alloc(flagFileBytesMax + 1));
    expect(
      findFlagFiles({ apiserver: { "token-auth-file": join(folder, "large"), "oidc-ca-file": folder } }),
    ).toMatchObject([
      { digest: "", reason: "is larger than 1 MiB" },
      { digest: "", reason: "is not a regular file" },
    ]);
  });
});

test("installing keeps what it replaces, and is taken back whole also after it was repeated", () => {
  const [folder, journal] = [temporaryFolder(), join(temporaryFolder(), "journal")];
  const at = (name: string): string => join(folder, name);
  writeFileSync(at("same"), "cluster's");
  writeFileSync(at("target"), "own", { mode: 0o644 });
  symlinkSync(at("target"), at("link"));
  const binary = Buffer.from([0x30, 0x82, 0xff, 0]);
  const contents = new Map([
    [at("same"), Buffer.from("cluster's")],
    [at("link"), Buffer.from("cluster's")],
    [at("new"), binary],
  ]);
  const [replaced = "", ...others] = installFiles(contents, journal);
  expect(others).toEqual([`wrote ${at("new")}`]);
  expect(readFileSync(replaced.split("kept as ")[1] ?? "", "utf8")).toBe("own");
  expect([readFileSync(at("new")), statSync(at("new")).mode & 0o777]).toEqual([binary, 0o600]);
  expect(lstatSync(at("link")).isSymbolicLink()).toBe(true);
  expect(installFiles(contents, journal)).toEqual([]);
  putBackFiles(journal);
  putBackFiles(journal);
  expect(readdirSync(folder)).toEqual(["link", "same", "target"]);
  expect([readFileSync(at("link"), "utf8"), statSync(at("target")).mode & 0o777]).toEqual(["own", 0o644]);
});

describe("copies", () => {
  const flags = { apiserver: { "encryption-provider-config": "/keys", "tls-private-key-file": "/own.key" } };
  const first = machine("cp-1", { "/keys": "A", "/own.key": "1" }, flags);
  const second = machine("cp-2", { "/keys": "A", "/own.key": "2" }, flags);
  const odd = machine("cp-3", { "/keys": "B", "/own.key": "3" }, flags);
  const choose = (disk: Disk, others: Parameters<typeof chooseCopies>[1]) => {
    const digestAt = (path: string): string => (disk[path] === undefined ? "" : digestOfFile(Buffer.from(disk[path])));
    const { contents, obstacles } = chooseCopies(filesOn(disk, flags), others, digestAt);
    return { written: Object.fromEntries([...contents].map(([path, bytes]) => [path, String(bytes)])), obstacles };
  };

  test("a newcomer gets the cluster's key, and keeps what identifies it", () => {
    expect(choose({ "/keys": "B", "/own.key": "3" }, [first, second])).toEqual({
      written: { "/keys": "A" },
      obstacles: [],
    });
    expect(choose({}, [first, second]).written).toEqual({ "/keys": "A", "/own.key": "1" });
  });

  test("a newcomer is turned away if the control planes differ, even if most agree", () => {
    expect(choose({ "/keys": "A" }, [first, second, odd]).obstacles).toEqual([
      expect.stringContaining("differ on cp-1, cp-2 and on cp-3"),
    ]);
  });

  test("with digests alone, only an equal copy will do", () => {
    const { contents: _, ...published } = first;
    expect(choose({ "/keys": "A", "/own.key": "3" }, [published])).toEqual({ written: {}, obstacles: [] });
    expect(choose({ "/keys": "B", "/own.key": "3" }, [published]).obstacles).toEqual([
      expect.stringContaining("copy it"),
    ]);
  });

  test("the odd one of three has the problem, and of two both have it", () => {
    expect(checkCopies(first, [second, odd])).toEqual([]);
    expect(checkCopies(odd, [first, second])).toMatchObject([{ message: expect.stringContaining("on cp-1, cp-2") }]);
    expect([checkCopies(first, [odd]).length, checkCopies(odd, [first]).length]).toEqual([1, 1]);
  });

  test("a missing file and a missing flag are problems, except on a machine that does not run the process", () => {
    const messages = (own: Parameters<typeof checkCopies>[0]) =>
      checkCopies(own, [first, second]).map(({ message }) => message);
    expect(messages(machine("cp-3", { "/keys": "A" }, flags))).toEqual([
      expect.stringMatching(/^\/own.key.*does not exist/),
    ]);
    expect(messages(machine("cp-3", {}, {}))).toEqual([expect.stringContaining("is set on cp-1, cp-2, but not here")]);
    expect(messages(machine("third", {}, {}, "store"))).toEqual([]);
    expect(checkCopies(first, [machine("third", {}, {}, "store")])).toEqual([]);
  });
});
