// Proves that docs/cluster/migrate.md works as it is written: an etcd and the etcd of a kubeadm cluster move in, and a store moves out, by the
// commands of the page, typed on one machine.
import { spawnSync } from "node:child_process";
import { chmodSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { encodeProtobufObject } from "@keelson/api";
import { expect, test } from "vitest";
import { shellBlocks } from "../static/docs/commands.ts";
import { repository } from "../static/docs/documents.ts";
import { cliMain, onPath, runCommand, temporaryDirectory } from "./local-cluster.ts";
import { whyNoMachine } from "./offline-machine.ts";

const lab = join(import.meta.dirname, "../fixtures/machines/main.ts");
const tools = ["etcd", "etcdctl", "kubectl"].filter((tool) => !onPath(tool));
const missing = whyNoMachine() ?? (tools.length === 0 ? undefined : `needs ${tools.join(", ")}`);

/** What the page takes for granted, before the block in which these words are. */
const given: readonly (readonly [words: string, script: string])[] = [
  [
    "--endpoints 10.0.0.9:2379",
    `ip address add 10.0.0.1/32 dev lo; ip address add 10.0.0.9/32 dev lo
serve 10.0.0.9:2379 etcd --data-dir old --listen-client-urls http://10.0.0.9:2379 --advertise-client-urls http://10.0.0.9:2379
etcdctl --endpoints 10.0.0.9:2379 put first one
etcdctl --endpoints 10.0.0.9:2379 put first two
etcdctl --endpoints 10.0.0.9:2379 user add eve:secret`,
  ],
  [
    "/etc/kubernetes/pki/etcd/",
    `kill $(cat etcd.pid)
keelson init phase certs
pki=/etc/kubernetes/pki/etcd
serve "127.0.0.1:2379 --cacert $pki/ca.crt --cert $pki/server.crt --key $pki/server.key" etcd --data-dir kubeadm \\
  --listen-client-urls https://127.0.0.1:2379 --advertise-client-urls https://127.0.0.1:2379 \\
  --cert-file $pki/server.crt --key-file $pki/server.key --client-cert-auth --trusted-ca-file $pki/ca.crt
etcdctl --endpoints 127.0.0.1:2379 --cacert $pki/ca.crt --cert $pki/server.crt --key $pki/server.key \\
  put /registry/configmaps/default/moved < configmap`,
  ],
  ["keelson restore", `kill $(cat etcd.pid); keelson up --detach; keelson down`],
];

/** What must be so after the block in which these words are. */
const then: readonly (readonly [words: string, script: string, says: string])[] = [
  [
    "keelson-store",
    "etcdctl --endpoints 10.0.0.1:2379 get first; etcdctl --endpoints 10.0.0.1:2379 user list",
    "two\neve",
  ],
  [
    "keelson restore",
    "kubectl --kubeconfig .keelson/kubeconfig get configmap moved -o 'jsonpath={.data.from}'; keelson down",
    "kubeadm",
  ],
  ["etcdutl", "etcdctl --endpoints 127.0.0.1:2379 get first", "first\ntwo"],
];

/** serve ENDPOINT COMMAND …: a program that people would leave running in a terminal; returns when it answers. */
const serve = `serve() {
  at=$1; shift
  nohup "$@" > "$1.log" 2>&1 & echo $! > "$1.pid"
  for _ in $(seq 30); do etcdctl --command-timeout 1s --endpoints $at endpoint status > /dev/null 2>&1 && return; sleep 0.3; done
  cat "$1.log"; return 1
}`;

test.skipIf(missing !== undefined)(
  `the page about moving works (${missing ?? "skipped without root, etcd or kubectl"})`,
  async () => {
    const home = temporaryDirectory("move-manual");
    const env = { KEELSON_MACHINES: join(home, "machines"), KEELSON_RUNTIME: "hollow", ETCDCTL_API: "3" };
    const bin = join(home, "bin");
    mkdirSync(bin);
    const program = (name: string, command: string): void => {
      writeFileSync(join(bin, name), `#!/bin/sh\n${command}\n`);
      chmodSync(join(bin, name), 0o755);
    };
    const small = "--nats-servers=0 --apiservers=1 --schedulers=1 --controller-managers=1 --nodes=0";
    program("keelson", `[ "$1" != up ] || set -- "$@" ${small}\nexec '${process.execPath}' '${cliMain}' "$@"`);
    program("keelson-store", `exec '${process.execPath}' '${join(repository, "services/store/src/main.ts")}' "$@"`);
    // As the page says, etcd 3.4 has one program for both.
    if (!onPath("etcdutl")) program("etcdutl", `exec etcdctl "$@"`);
    const moved = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "moved", namespace: "default" } };
    const stored = encodeProtobufObject("core.v1.ConfigMap", { ...moved, data: { from: "kubeadm" } });
    writeFileSync(join(home, "configmap"), stored ?? "");
    const type = async (text: string): Promise<string> => {
      const script = `set -e\nexport PATH=${bin}:$PATH\ncd ${home}\n${serve}\n${text}`;
      const ran = await runCommand(process.execPath, [lab, "run", "mover", "bash", "-c", script], env);
      expect(ran.code, `${text}\n${ran.out}${ran.err}`).toBe(0);
      return ran.out;
    };
    /** Servers stay in the foreground, so a person would type on in another terminal. */
    const served = (text: string): string =>
      text.replace(/^keelson-store /m, "serve 10.0.0.1:2379 $&").replace(/^etcd /m, "serve 127.0.0.1:2379 $&");
    const seen: string[] = [];
    try {
      expect(await runCommand(process.execPath, [lab, "on", "mover"], env)).toMatchObject({ code: 0 });
      const blocks = shellBlocks().filter(
        ({ place, machines }) => place.startsWith("docs/cluster/migrate.md") && machines.length > 0,
      );
      for (const { text } of blocks) {
        for (const [words, script] of given) if (text.includes(words)) await type(script);
        await type(served(text));
        for (const [words, script, says] of then) {
          if (!text.includes(words)) continue;
          expect(await type(script)).toContain(says);
          seen.push(words);
        }
      }
      expect(seen).toEqual(then.map(([words]) => words));
    } finally {
      spawnSync(process.execPath, [lab, "down"], { env: { ...process.env, ...env } });
    }
  },
  600_000,
);
