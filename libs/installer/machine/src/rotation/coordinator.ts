// Drives a CA rotation from one control-plane machine: reads the state, asks `planRotation`, writes the result. It keeps nothing
// in memory, so it can be interrupted at any moment and continued on any control-plane machine.
import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { createNatsUserKey } from "@keelson/adapters/nkey";
import { keyOf, resources } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { ApiClient } from "@keelson/control";
import {
  createNextKeys,
  encryptTo,
  envelopeKeyId,
  fingerprintOf,
  nextCa,
  phaseDescriptions,
  planRotation,
  requireRotatable,
  type RotationAction,
  type RotationMachine,
  type RotationOptions,
  tokenGraceNotice,
  whyNotSkip,
} from "@keelson/pki";
import { etcdserverpb } from "@keelson/wire";
import { refused, withAdmin } from "../api/api-access.ts";
import { sharedSecretName } from "../api/shared-secrets.ts";
import type { MachineFiles } from "../files.ts";
import { machinePki, natsUsers, readCa } from "../pki/shared-keys.ts";
import { loadSettings } from "../settings/machine-settings.ts";
import { isStandbyMember } from "../store/membership.ts";
import { storeCall } from "../store/store-access.ts";
import { readStoreMachines } from "../store/store-machines.ts";
import { machineCertificates } from "./all-certificates.ts";
import { approveEnvelope, clearKeyExchange, openNextKeys, readRecipients, withOwnMember } from "./key-exchange.ts";
import { rotatingMachines } from "./rotating-machines.ts";
import {
  allowNodesToRead,
  listReports,
  readOwnState,
  readRotation,
  type Rotation,
  writeRotation,
} from "./shared-state.ts";

const pollMs = 1_000;
const tokenPollMs = 15_000;
/** A wait is reported once it has lasted this long. */
const quietMs = 20_000;
const namedMachinesMax = 10;

export type MachineRotationOptions = RotationOptions & {
  /** Machines not to wait for. */
  readonly skip: readonly string[];
  /** How long to wait without progress. */
  readonly timeoutMs: number;
};

type Coordinator = MachineRotationOptions & { readonly files: MachineFiles; readonly name: string };

/** What one round found. */
type Round =
  | { readonly kind: "finished"; readonly skipped: readonly string[] }
  | { readonly kind: "progress" }
  | { readonly kind: "tokens" | "stalled"; readonly text: string };

/**
 * Starts a rotation, or continues the one that is unfinished. Returns the machines that were skipped. Throws AppError
 * `machine.not-ready` after `timeoutMs` without progress.
 */
export async function rotateMachineCas(
  files: MachineFiles,
  options: MachineRotationOptions,
): Promise<readonly string[]> {
  const settings = loadSettings(files.settings);
  if (settings.role === "store") throw new AppError("machine.not-control-plane", "run this on a control-plane machine");
  requireRotatable({ pki: machinePki(files), certificates: () => machineCertificates(files, settings) });
  const coordinator = { ...options, files, name: settings.name };
  await withAdmin(files, (client) => begin(client, coordinator));
  let progressAtMs = performance.now();
  let said = "";
  for (;;) {
    const round = await tryRound(coordinator);
    if (round.kind === "finished") return round.skipped;
    if (round.kind !== "stalled") progressAtMs = performance.now();
    if (round.kind === "progress") continue;
    const stalledMs = performance.now() - progressAtMs;
    if (stalledMs > options.timeoutMs) {
      const advice = "run the command again to continue, with --skip NAME for a machine that is lost";
      throw new AppError("machine.not-ready", `the CA rotation is still ${round.text}; ${advice}`);
    }
    if (round.text !== said && (round.kind === "tokens" || stalledMs > quietMs)) options.say((said = round.text));
    await sleep(round.kind === "tokens" ? tokenPollMs : pollMs);
  }
}

async function begin(client: ApiClient, { files, name, skip, say }: Coordinator): Promise<void> {
  const stored = await readRotation(client);
  const oldCa = fingerprintOf(readCa(files, "cluster").certificate);
  const known = stored?.rotation;
  const isUnfinished =
    known !== undefined &&
    known.phase !== "done" &&
    [known.oldCa, known.newCa === undefined ? "" : fingerprintOf(known.newCa)].includes(oldCa);
  const before: Rotation = isUnfinished
    ? known
    : { id: randomBytes(8).toString("hex"), phase: "prepare", oldCa, skipped: [], recipients: {}, envelopes: {} };
  const machines = await allMachines(client, files, before.id);
  const skipped = [...new Set([...before.skipped, ...skip])];
  const unknown = skip.find(
    (one) => !before.skipped.includes(one) && !machines.some((machine) => machine.name === one),
  );
  const problem = unknown === undefined ? whyNotSkip(skipped, machines, name) : `there is no node ${unknown}`;
  if (problem !== undefined) throw new AppError("cli.usage", `--skip: ${problem}`);
  await allowNodesToRead(client);
  if (!(await writeRotation(client, { ...before, skipped }, stored)))
    throw new AppError("machine.not-now", "another keelson certs rotate-ca is running: wait for it");
  await withOwnMember(files, (channel) => clearKeyExchange(channel, { except: before.id }));
  if (isUnfinished) say("continuing the unfinished rotation");
  say(`[${before.phase}] ${phaseDescriptions[before.phase]}`);
}

async function allMachines(client: ApiClient, files: MachineFiles, id: string): Promise<readonly RotationMachine[]> {
  // The Nodes come first: a machine writes its key to the store before it reports that it has prepared.
  const nodes = await listReports(client);
  return withOwnMember(files, async (channel) => {
    const { members } = await channel.unary(etcdserverpb.Cluster.MemberList, { linearizable: true }, storeCall);
    const storeOnly = await readStoreMachines(channel);
    const standbys = members.filter(isStandbyMember).map(({ name }) => name);
    const machines = rotatingMachines({
      nodes,
      members: members.map(({ name }) => name),
      storeOnly: storeOnly.map(({ name, request }) => ({ name, report: request?.rotation })),
      recipients: await readRecipients(channel, id),
    });
    return machines.map((machine) => ({ ...machine, isStandby: standbys.includes(machine.name) }));
  });
}

/** Each round has a new client, since the rotation replaces its certificate and restarts the API servers. */
async function tryRound(coordinator: Coordinator): Promise<Round> {
  try {
    return await withAdmin(coordinator.files, (client) => runRound(client, coordinator));
  } catch (error) {
    if (!(error instanceof AppError) || error.code === "machine.not-now") throw error;
    return { kind: "stalled", text: `retrying: ${error.message}` };
  }
}

async function runRound(client: ApiClient, coordinator: Coordinator): Promise<Round> {
  const { tokenGraceMs, say } = coordinator;
  const stored = await readRotation(client);
  if (stored === undefined)
    throw new AppError("machine.not-now", "the CA rotation was cancelled: its ConfigMap is gone");
  const { rotation } = stored;
  const action = planRotation(rotation, await allMachines(client, coordinator.files, rotation.id), {
    nowMs: Date.now(),
    tokenGraceMs,
  });
  const commit = async (change: Partial<Rotation>, ...lines: readonly string[]): Promise<Round> => {
    if (await writeRotation(client, { ...rotation, ...change }, stored)) lines.forEach((line) => say(line));
    return { kind: "progress" };
  };
  switch (action.kind) {
    case "finished":
      return { kind: "finished", skipped: rotation.skipped };
    case "wait":
      return { kind: "stalled", text: describeWait(action) };
    case "wait-for-tokens":
      return { kind: "tokens", text: tokenGraceNotice(action.untilMs) };
    case "restart":
      return commit({ restarting: action.machine }, `restarting the servers of ${action.machine}`);
    case "send-keys": {
      const lines = Object.entries(action.recipients).map(
        ([machine, key]) => `encrypted the new keys to ${machine} (key ${envelopeKeyId(key)})`,
      );
      return commit(await sendKeys(rotation, action.recipients, coordinator), ...lines);
    }
    case "advance": {
      const { phase } = action;
      if (phase === "trust" && rotation.recipients[coordinator.name] === undefined)
        return { kind: "stalled", text: `waiting for the Node ${coordinator.name}` };
      await deleteUploadedKeys(client);
      // Until the old credentials are rejected, their holder can create further tokens.
      if (["drop", "retire-token-key", "done"].includes(phase)) await deleteJoinTokens(client);
      const change = {
        phase,
        ...(phase === "reissue" ? { signingSinceMs: Date.now() } : {}),
        ...(phase === "done" ? { envelopes: {} } : {}),
      };
      return commit(change, `[${phase}] ${phaseDescriptions[phase]}`);
    }
  }
}

/** The keys are created once. For a machine that comes later they are read from this machine's own envelope. */
async function sendKeys(
  rotation: Rotation,
  recipients: Rotation["recipients"],
  { files, name }: Coordinator,
): Promise<Partial<Rotation>> {
  const pki = machinePki(files);
  const seeds = Object.fromEntries(natsUsers.map((user) => [user, createNatsUserKey().seed]));
  const keys = await (rotation.newCa === undefined
    ? createNextKeys(pki, seeds, Date.now())
    : withOwnMember(files, (channel) => openNextKeys(channel, rotation, { machine: name, own: readOwnState(files) })));
  const envelopes = { ...rotation.envelopes };
  for (const [machine, key] of Object.entries(recipients)) {
    const envelope = await encryptTo(key, JSON.stringify(keys));
    await withOwnMember(files, (channel) => approveEnvelope(channel, rotation.id, envelope));
    envelopes[machine] = envelope;
  }
  const newCa = nextCa(keys, pki.ca("cluster")).certificate;
  return { newCa, envelopes, recipients: { ...rotation.recipients, ...recipients } };
}

/** A control-plane machine that joined with them would get keys of an earlier phase. */
async function deleteUploadedKeys(client: ApiClient): Promise<void> {
  const deleted = await client.delete(resources.secrets, `kube-system/${sharedSecretName}`);
  if (!deleted.ok && deleted.status.code !== 404) throw refused(`to delete ${sharedSecretName}`, deleted.status);
}

/** A leaked join token would otherwise get a node certificate from the new CA. */
async function deleteJoinTokens(client: ApiClient): Promise<void> {
  const selection = { namespace: "kube-system", fieldSelector: "type=bootstrap.kubernetes.io/token" };
  const tokens = await client.list(resources.secrets, selection);
  if (!tokens.ok) throw refused("the list of join tokens", tokens.status);
  for (const token of tokens.object.items) {
    const deleted = await client.delete(resources.secrets, keyOf(token));
    if (!deleted.ok && deleted.status.code !== 404) throw refused(`to delete ${keyOf(token)}`, deleted.status);
  }
}

/** The problem text comes from a node, so it is quoted. */
function describeWait({ machines }: Extract<RotationAction, { kind: "wait" }>): string {
  const named = machines
    .slice(0, namedMachinesMax)
    .map(({ name, problem }) => (problem === undefined ? name : `${name} (${JSON.stringify(problem)})`));
  const more = machines.length - named.length;
  return `waiting for ${named.join(", ")}${more > 0 ? ` and ${more} more` : ""}`;
}
