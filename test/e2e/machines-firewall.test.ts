// Proves that the port table of docs/reference/ports.md is enough: on machines that drop all other input, and whose FORWARD chain drops
// as Docker's does, a real container is reached by Service, DNS name, node port and Ingress, across the overlay.
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { whyNoContainers } from "@keelson/components";
import { webPort } from "@keelson/images";
import { repository } from "../static/docs/documents.ts";
import { labId, RealMachines } from "../fixtures/machines/real-machines.ts";
import { cliMain, eventually, onPath, runCommand, temporaryDirectory } from "./local-cluster.ts";
import { whyNoMachine } from "./offline-machine.ts";

const program = join(import.meta.dirname, "../fixtures/machines/main.ts");
const hasTools = ["kubectl", "curl", "iptables-nft"].every(onPath);
const missing = whyNoMachine() ?? whyNoContainers() ?? (hasTools ? undefined : "needs kubectl, curl and iptables");
const limitMs = 60_000;

/** From the rows that say who must reach a port. */
function firewallOf(name: string): string {
  const page = readFileSync(join(repository, "docs/reference/ports.md"), "utf8");
  const rules = [...page.matchAll(/^\| ([\d-]+) \| ([A-Z, ]+) \| ([a-z ]+) \| [^|\n]+ \| [^|\n]+ \|$/gm)]
    .filter(([, , , on]) => on === "every machine" || on === "nodes" || name.startsWith("cp-"))
    .flatMap(([, ports, protocols = ""]) =>
      protocols.split(", ").map((one) => `${one.toLowerCase()} dport ${ports} accept`),
    );
  return `table inet host {
    chain input {
      type filter hook input priority filter; policy drop;
      iifname "lo" accept
      ct state established,related accept
      ${rules.join("\n")}
    }
  }\n`;
}

test.skipIf(missing !== undefined)(
  `a firewall built from the manual lets the cluster work (${missing ?? "skipped without root or containerd"})`,
  async () => {
    const home = temporaryDirectory("machines-firewall");
    const folder = join(home, "machines");
    const lab = (...words: readonly string[]) =>
      runCommand(process.execPath, [program, ...words], { KEELSON_MACHINES: folder });
    const machines = new RealMachines(folder);
    const run = async ([command = "", ...words]: readonly string[], input?: string): Promise<string> => {
      const ran = await runCommand(command, words, { KEELSON_RUNTIME: "containerd" }, input);
      if (ran.code !== 0) throw new Error(`${words.join(" ")}\n${ran.out}${ran.err}`);
      return ran.out + ran.err;
    };
    const on = (name: string, line: string, input?: string): Promise<string> =>
      run([...machines.find(name).enter, ...line.split(" ")], input);
    const keelson = (name: string, line: string): Promise<string> => {
      const extra = `kubelet.cgroup-root=/keelson-lab/${labId(folder)}/${name},pod-network.mode=vxlan`;
      return run([...machines.find(name).enter, process.execPath, cliMain, ...line.split(" "), "--extra-args", extra]);
    };
    const kubectl = (line: string): Promise<string> =>
      on("cp-1", `kubectl --kubeconfig /etc/kubernetes/admin.conf ${line}`);
    const curl = "curl -fs --noproxy * --max-time 2";
    const outside = (line: string): Promise<string> =>
      run(["nsenter", `--net=/run/netns/keelson-${labId(folder)}`, "--", ...line.split(" ")]);
    const reaches = (what: string, ask: () => Promise<string>): Promise<unknown> =>
      eventually(what, async () => (await ask()).includes("web-"), limitMs);
    try {
      for (const name of ["cp-1", "worker-1"]) {
        await lab("on", name);
        await on(name, "nft -f -", firewallOf(name));
        await on(name, "iptables-nft -P FORWARD DROP");
      }
      const printed = await keelson("cp-1", "init");
      // Preflight reads the same firewall, and misses no port.
      expect(printed).not.toContain("dport");
      const line = [...printed.matchAll(/keelson (join \S+:\d+ --token \S+ \S+ sha256:\w+)/g)][0]?.[1] ?? "";
      await keelson("worker-1", line);
      await kubectl("create deployment web --image=keelson.local/web:1");
      await kubectl(`create service nodeport web --tcp=80:${webPort} --node-port=30080`);
      await kubectl("create ingress web --rule=/*=web:80");
      const { address } = machines.find("cp-1");
      const clusterIp = await kubectl("get service web -o jsonpath={.spec.clusterIP}");
      await reaches("the Service", () => on("cp-1", `${curl} http://${clusterIp}`));
      await reaches("the DNS name", () =>
        kubectl("exec deployment/web -- timeout 3 wget -q -O - http://web.default.svc.cluster.local"),
      );
      await reaches("the node port", () => outside(`${curl} http://${address}:30080`));
      await reaches("the Ingress", () => outside(`${curl} http://${address}`));
      expect(await on("cp-1", "ip route")).toContain("keelson-vxlan");
    } finally {
      await lab("down");
      rmSync(home, { recursive: true, force: true });
    }
  },
  480_000,
);
