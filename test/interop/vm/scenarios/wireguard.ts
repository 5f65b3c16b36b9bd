// Encrypted pod traffic with the kernel's WireGuard, judged by a packet capture on the router.
import assert from "node:assert/strict";
import { capture } from "../../../fixtures/packets/capture.ts";
import { awaitApplication, containerIds, deployment, image } from "../application.ts";
import { type Cluster, installPackage } from "../cluster.ts";
import { type Guest, patiently } from "../guest.ts";
import { leftoversOf, recordHost } from "../leftovers.ts";
import type { Scenario } from "../scenario.ts";

const marker = "readable-on-the-router";
const encrypt = "keelson reconfigure --pod-encryption=wireguard";
/** Earlier scenarios leave pods that have ended. */
const onlyRunning = "--field-selector=status.phase=Running";
/** Many full packets, from a pod whose link still has the MTU of before. */
const bulkBytes = 200_000;

export const wireGuard: Scenario = {
  name: "wireguard",
  summary: "encryption is switched on with pods running, and the router reads no pod traffic from then on",
  async run({ cluster, second, packages, report }) {
    const server = cluster.guest;
    await second.powerOn(await server.now());
    await installPackage(second, packages.current);
    await recordHost(second);
    const join = await server.run("keelson token create --print-join-command");
    await second.run(`${join.trim()} --extra-args=pod-network.mode=vxlan`);
    const nodeSelector = { "kubernetes.io/hostname": second.name };
    await cluster.apply(deployment("remote", 1, { nodeSelector, containers: [{ name: "main", image }] }));
    const containers = await containerIds(cluster);
    const [web = ""] = await cluster.podValues("web", ".status.podIP", onlyRunning);
    const call = (): Promise<string> => inRemotePod(cluster, `timeout 5 wget -qO- 'http://${web}/?${marker}'`);
    const seen = async (when: string, traffic: () => Promise<unknown>): Promise<Seen> => {
      const found = seenIn(await capture(second.name, traffic), web);
      report(`${when}: ${JSON.stringify(found)}`);
      return found;
    };

    await patiently("an answer over VXLAN", call);
    assert.ok((await seen("VXLAN", call)).markers > 0, "without encryption the capture must show the request");

    await rejectsWithoutTool(server);
    for (const guest of [server, second]) await guest.upload("/usr/bin/wg", "/usr/bin/wg");
    await server.run(`chmod +x /usr/bin/wg; ${encrypt}`);
    await second.succeedsWithin(60, `ip route | grep '^unreachable ${web.replace(/\d+$/, "0/")}'`);
    const halfway = await seen("one node encrypts", () => assert.rejects(call));
    assert.deepEqual([halfway.markers, halfway.podAddresses], [0, 0]);

    await second.run(`chmod +x /usr/bin/wg; ${encrypt}`);
    await patiently("an answer over WireGuard", call);
    const encrypted = await seen("both encrypt", async () => {
      assert.match(await call(), /^web-/);
      assert.equal(await downloadBulk(cluster, web), bulkBytes);
    });
    assert.deepEqual([encrypted.markers, encrypted.podAddresses], [0, 0]);
    assert.ok(encrypted.wireGuardPackets > bulkBytes / 1_500, "the capture must show the tunnel's packets");
    assert.deepEqual(await containerIds(cluster), containers);
    await awaitApplication(cluster);

    const afterLoss = await seen("the link is deleted", async () => {
      await second.run(`ip link delete keelson-wg; curl --silent --max-time 1 'http://${web}/?${marker}' || true`);
      await patiently("an answer with a new key", call);
    });
    assert.deepEqual([afterLoss.markers, afterLoss.podAddresses], [0, 0]);

    await cluster.kubectl("delete", "deployment/remote");
    await second.run("keelson reset --force");
    assert.deepEqual(
      (await leftoversOf(second)).filter((line) => /^(link|address|route|nftables):/.test(line)),
      [],
    );
    await cluster.kubectl("delete", "node", second.name, "--ignore-not-found");
    await second.run("rm /usr/bin/wg");
    await second.shutDown();
    await server.succeedsWithin(60, '[ -z "$(wg show keelson-wg peers)" ]');
    await server.run("keelson reconfigure --pod-encryption=none; rm /usr/bin/wg");
    assert.equal(await server.run("ip link show type wireguard"), "");
    await awaitApplication(cluster);
  },
};

type Seen = { readonly markers: number; readonly podAddresses: number; readonly wireGuardPackets: number };

function seenIn(packets: string, podAddress: string): Seen {
  const count = (text: string): number => packets.split(text).length - 1;
  return { markers: count(marker), podAddresses: count(` ${podAddress}.`), wireGuardPackets: count(".51821: UDP") };
}

/** The guests have no wireguard-tools; the scenario gives them the host's `wg` afterwards. */
async function rejectsWithoutTool(guest: Guest): Promise<void> {
  const state = (): Promise<string> =>
    guest.run("cat /etc/keelson/machine.json; systemctl show --property=MainPID keelson");
  const before = await state();
  const { code, err } = await guest.attempt(encrypt);
  assert.equal(code, 1);
  assert.match(err, /\[ERROR WireGuard]: .*apt-get install wireguard-tools/);
  assert.equal(await state(), before);
}

function inRemotePod(cluster: Cluster, script: string): Promise<string> {
  return cluster.kubectl("exec", "deployment/remote", "--", "sh", "-c", script);
}

/** Resolves with the bytes that the remote pod has received from the first web pod, which has the address `from`. */
async function downloadBulk(cluster: Cluster, from: string): Promise<number> {
  const [pod = ""] = await cluster.podValues("web", ".metadata.name", onlyRunning);
  await cluster.kubectl("exec", pod, "--", "sh", "-c", `head -c ${bulkBytes} /dev/zero >/www/bulk`);
  return Number(await inRemotePod(cluster, `timeout 60 wget -qO- http://${from}/bulk | wc -c`));
}
