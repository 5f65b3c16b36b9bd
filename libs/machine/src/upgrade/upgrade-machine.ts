// `keelson upgrade`: this machine goes on with the release that is installed now. One machine at a time, and only while all others
// are well, so that the cluster never notices.
import { hostname } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { productVersion } from "@keelson/adapters/node";
import { type Lease, resources } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { ApiClient } from "@keelson/control";
import { askControl, type ClusterReport } from "@keelson/supervisor";
import { apiOf, eventually, refused } from "../api/api-access.ts";
import { otherHostsOf, serversIn } from "../api/server-addresses.ts";
import type { MachineFiles } from "../files.ts";
import { restartService } from "../host/service.ts";
import { storeAccess } from "../join/join-cluster.ts";
import { loadSettings, type MachineSettings } from "../settings/machine-settings.ts";
import { whoIsAway } from "../store/membership.ts";

const readyLimitMs = 300_000;
const pollMs = 250;
/** A machine that died while it was upgraded does not block the others for longer. */
const turnSeconds = 900;
const turn = { name: "keelson-upgrade", namespace: "kube-system" };

export type Say = (text: string) => void;

/** Throws AppError `machine.not-now` with what is in the way. */
export async function upgradeMachine(files: MachineFiles, say: Say): Promise<void> {
  const settings = loadSettings(files.settings);
  if (settings.role === "worker") {
    await restart(files, say);
    return;
  }
  const client = apiOf(files.kubeconfig("admin"));
  try {
    await requireOthersWell(files, settings, client);
    await takeTurn(client);
    try {
      await restart(files, say);
    } finally {
      await client.delete(resources.leases, `${turn.namespace}/${turn.name}`);
    }
  } finally {
    client.close();
  }
}

/** Throws AppError `machine.not-now`. */
async function requireOthersWell(files: MachineFiles, settings: MachineSettings, client: ApiClient): Promise<void> {
  const endpoints = await client.get(resources.endpoints, "default/kubernetes");
  if (!endpoints.ok) throw refused("the list of API servers", endpoints.status);
  const hosts = [settings.address, ...otherHostsOf(serversIn(endpoints.object), settings.address)];
  const away = await whoIsAway(storeAccess(files, hosts));
  if (away.length > 0) throw notNow(`${away.join(", ")} of the store do not answer; start them first`);
}

/** Of several that are told to upgrade at the same moment one begins. */
async function takeTurn(client: ApiClient): Promise<void> {
  const lease: Lease = {
    apiVersion: "coordination.k8s.io/v1",
    kind: "Lease",
    metadata: turn,
    spec: {
      holderIdentity: hostname(),
      leaseDurationSeconds: turnSeconds,
      acquireTime: new Date().toISOString().replace("Z", "000Z"),
    },
  };
  for (;;) {
    const made = await client.create(resources.leases, lease);
    if (made.ok) return;
    if (made.status.reason !== "AlreadyExists") throw refused("a Lease for the upgrade", made.status);
    const held = await client.get(resources.leases, `${turn.namespace}/${turn.name}`);
    if (!held.ok) continue; // it has just been given back
    const { holderIdentity = "another machine", acquireTime = "" } = held.object.spec ?? {};
    const isOver = Date.now() > Date.parse(acquireTime) + turnSeconds * 1_000;
    if (!isOver) throw notNow(`${holderIdentity} is being upgraded; one machine at a time`);
    const resourceVersion = held.object.metadata?.resourceVersion;
    await client.delete(resources.leases, `${turn.namespace}/${turn.name}`, { resourceVersion });
  }
}

async function restart(files: MachineFiles, say: Say): Promise<void> {
  say(`restarts with version ${productVersion}; containers go on`);
  await restartService(files);
  const { controlSocket } = files.layout;
  await eventually("processes that are all ready", readyLimitMs, async () => {
    const report = (await askControl(controlSocket, "GET", "/cluster")) as ClusterReport;
    await sleep(pollMs);
    return report.processes.every(({ ready }) => ready) ? true : undefined;
  });
  say("everything is ready; go on with the next machine");
}

function notNow(why: string): AppError {
  return new AppError("machine.not-now", why);
}
