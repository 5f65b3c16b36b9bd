// The agent task that runs the tracker of the cluster's problems on a control plane.
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { createNodeHttpClient } from "@keelson/adapters/http";
import { createNodeClock, tryReadText } from "@keelson/adapters/node";
import type { Node } from "@keelson/api";
import {
  logFile,
  type NotificationSettings,
  ProblemTracker,
  saveText,
  type TrackerRole,
} from "@keelson/components/problems";
import { hasQuorum, type MachineFacts, type Observation, type ProblemLog } from "@keelson/findings/problems";
import { apiAt, installerKubeconfig } from "../api/api-access.ts";
import { hostOf } from "../api/server-addresses.ts";
import { loadKnownPeers } from "../data-directory/known-peers.ts";
import { kubeconfigAt } from "../kubeconfig-cache.ts";
import { ownAddress } from "../listeners.ts";
import type { Problem } from "../problem.ts";
import { notReadyOf } from "../status/machine-report.ts";
import type { AgentContext, RunningTask } from "../task.ts";
import { blackoutMsMin, firstQuorumMs } from "./limits.ts";
import { machineFactsOf } from "./machine-facts.ts";
import { NodeWatch } from "./node-watch.ts";
import { openSettings } from "./notification-settings.ts";
import { observeMachines } from "./observe.ts";
import { StoreSharing } from "./store-sharing.ts";
import { type Voter, VoterWatch } from "./voter-watch.ts";

export function trackProblems(context: AgentContext): RunningTask | undefined {
  return context.settings.role === "control-plane" ? new TrackerTask(context) : undefined;
}

class TrackerTask implements RunningTask {
  readonly tracker: ProblemTracker;
  readonly #context: AgentContext;
  readonly #voters: VoterWatch;
  readonly #sharing: StoreSharing;
  readonly #startedMs = performance.now();
  /** For how long the store had written nothing when the agent started. Undefined for a new member. */
  readonly #silentMs: number | undefined;
  #hasSeenQuorum = false;
  #nodeWatch: NodeWatch | undefined;
  #facts: { readonly nodes: readonly Node[]; readonly machines: readonly MachineFacts[] } | undefined;
  #sealedSettings: string;
  #settings: { readonly sealed: string; readonly opened: NotificationSettings } | undefined;

  constructor(context: AgentContext) {
    const { files, settings } = context;
    // With this copy, a machine that starts without a quorum can still send notifications.
    const settingsFile = files.layout.data("notifications.sealed");
    this.#context = context;
    this.#sealedSettings = tryReadText(settingsFile) ?? "";
    this.#silentMs = sinceLastWrite(join(files.layout.data("store"), "wal"));
    const guess = { own: settings, others: rememberedMembers(context), downMs: this.#silentMs ?? 0 };
    this.#voters = new VoterWatch(files, guess);
    this.#sharing = new StoreSharing({
      files,
      name: settings.name,
      memberAddress: () => this.#memberAddress(),
      isStandIn: () => this.#isStandIn(),
      hasWrongClock: () => context.problems().some(({ check }) => check === "Clock"),
      onSettings: (sealed) => {
        if (sealed !== this.#sealedSettings) saveText(settingsFile, sealed);
        this.#sealedSettings = sealed;
      },
    });
    this.tracker = new ProblemTracker({
      ...logFile(files.layout.data("problems.json")),
      clock: createNodeClock(),
      http: createNodeHttpClient(),
      observer: settings.name,
      observe: (log, role) => this.#observe(log, role),
      settings: () => this.#openedSettings(),
      sharing: this.#sharing,
    });
  }

  readonly problems = (): readonly Problem[] => {
    if (this.#sealedSettings === "" || this.#openedSettings() !== undefined) return [];
    const message = "the settings of keelson notify were sealed with keys that this machine lacks, so it sends nothing";
    return [{ check: "NotifySettings", message, remedy: "Set them again with keelson notify." }];
  };

  readonly stop = (): void => {
    this.tracker.stop();
    this.#voters.stop();
    this.#nodeWatch?.stop();
    this.#sharing.close();
  };

  /** In a CA rotation the value is sealed again before this machine has the new key. The last settings hold until then. */
  #openedSettings(): NotificationSettings | undefined {
    const sealed = this.#sealedSettings;
    if (sealed === "") this.#settings = undefined;
    else if (sealed !== this.#settings?.sealed) {
      const opened = openSettings(this.#context.files, sealed);
      if (opened !== undefined) this.#settings = { sealed, opened };
    }
    return this.#settings?.opened;
  }

  #observe(log: ProblemLog, role: TrackerRole): Observation | undefined {
    const voters = this.#voters.voters();
    if (voters === undefined) return undefined;
    this.#hasSeenQuorum ||= hasQuorum(voters);
    const isNew = !this.#hasSeenQuorum && this.#silentMs === undefined;
    if (isNew && performance.now() - this.#startedMs < firstQuorumMs) return undefined;
    const machines = this.#machines(role !== "follower" && hasQuorum(voters));
    const knowledge = { voters, own: this.#ownFacts(), machines, nodesFailure: this.#nodeWatch?.failure };
    const observation = observeMachines(knowledge, log);
    if (role === "follower") return { ...observation, unknown: [] };
    if (!this.#isAfterBlackout(voters)) return observation;
    // The quorum may be back before the hold has passed, and the outage must be logged and sent all the same.
    const conditions = observation.conditions.map((one) => (one.check === "Quorum" ? { ...one, holdMs: 0 } : one));
    return { ...observation, conditions };
  }

  #isAfterBlackout(voters: readonly Voter[]): boolean {
    const mayBeBusy = voters.some(({ state, name }) => state === "stalled" && name !== this.#context.settings.name);
    return !this.#hasSeenQuorum && (this.#silentMs ?? 0) > blackoutMsMin && !mayBeBusy;
  }

  /** Only a machine that keeps the log follows the Nodes. */
  #machines(areNeeded: boolean): readonly MachineFacts[] | undefined {
    const { files, settings } = this.#context;
    if (areNeeded) {
      // Its own API server first: a watch on another machine would hang if that lost its power.
      const own = `https://${ownAddress(settings.address)}:${settings.apiPort}`;
      this.#nodeWatch ??= new NodeWatch(() => {
        const { servers, ca = "", certificate, key } = kubeconfigAt(installerKubeconfig(files));
        return apiAt([own, ...servers], { ca, certificate, key });
      });
    } else {
      this.#nodeWatch?.stop();
      this.#nodeWatch = undefined;
    }
    const nodes = this.#nodeWatch?.nodes();
    if (nodes !== this.#facts?.nodes) this.#facts = nodes && { nodes, machines: machineFactsOf(nodes, Date.now()) };
    return this.#facts?.machines;
  }

  #ownFacts(): MachineFacts {
    const { settings, supervisor, problems } = this.#context;
    const report = { notReady: notReadyOf(supervisor.states()), problems: problems() };
    return { name: settings.name, isWorker: false, state: "ready", isFenced: false, report };
  }

  #memberAddress(): string | undefined {
    const up = (this.#voters.voters() ?? []).filter(({ state }) => state === "up");
    return (up.find(({ address }) => address === this.#context.settings.address) ?? up[0])?.address;
  }

  /** The first by name of the control planes that are up. Those that can reach each other agree on it. */
  #isStandIn(): boolean {
    const { settings, apiServers } = this.#context;
    const controlPlanes = new Set(apiServers().map(hostOf));
    return !(this.#voters.voters() ?? []).some(
      ({ name, address, state }) =>
        name < settings.name && controlPlanes.has(address) && state !== "unreachable" && state !== "stalled",
    );
  }
}

/** Names by address. A machine that has not recorded the members yet knows only the addresses of the API servers. */
function rememberedMembers({ files, settings, apiServers }: AgentContext): ReadonlyMap<string, string> {
  const members = Object.entries(loadKnownPeers(files, settings)?.members ?? {});
  if (members.length === 0) return new Map(apiServers().map((server) => [hostOf(server), hostOf(server)]));
  return new Map(members.map(([name, url]) => [URL.parse(url)?.hostname ?? "", name]));
}

/** A running cluster renews its Leases every few seconds, so this says when it stopped. Undefined without a WAL. */
function sinceLastWrite(walDirectory: string): number | undefined {
  try {
    const times = readdirSync(walDirectory).map((name) => statSync(join(walDirectory, name)).mtimeMs);
    return times.length === 0 ? undefined : Math.max(0, Date.now() - Math.max(...times));
  } catch {
    return undefined; // the member has never run
  }
}
