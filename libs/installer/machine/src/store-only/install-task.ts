// A store-only machine's certificate work: it publishes the key that deliveries are encrypted to, installs them, and reports
// the phases of a CA rotation that it has completed with them.
import { setTimeout as sleep } from "node:timers/promises";
import { writeWhole } from "@keelson/adapters/whole-file";
import { restartServers } from "@keelson/components";
import {
  createEnvelopeKeys,
  type EnvelopeKeys,
  certificateProblems,
  expirationsOf,
  settleMs,
  textOf,
} from "@keelson/pki";
import type { MachineFiles } from "../files.ts";
import { storeOnlyCertificates } from "../pki/store-only-certificates.ts";
import { repeat, repeatCheck } from "../repeat.ts";
import { OwnMember } from "../store/own-member.ts";
import { type CertificateRequest, type Delivery, readStoreMachines, writeOwnEntry } from "../store/store-machines.ts";
import type { AgentContext, RunningTask } from "../task.ts";
import { installDelivery } from "./delivery.ts";

const pollMs = 3_000;
const stateFile = "deliveries.json";
/** Renewal never lets a certificate get this close to its expiry. */
const expiryEveryMs = 60_000;
const warningMs = 30 * 24 * 60 * 60 * 1_000;

/** The private key never leaves the machine. */
type State = Pick<CertificateRequest, "rotation"> & { readonly keys: EnvelopeKeys };

export function installDeliveries(context: AgentContext): RunningTask {
  const { files, settings } = context;
  const member = new OwnMember(files, settings.address);
  const task = repeat("fetch this machine's certificates from the store", async (signal) => {
    const state = readState(files) ?? writeState(files, { keys: createEnvelopeKeys() });
    const { publicKey, privateKey } = state.keys;
    const request: CertificateRequest = { publicKey, rotation: state.rotation };
    const machines = await member.call(async (channel) => {
      await writeOwnEntry(channel, { entry: "request", value: JSON.stringify(request) });
      return readStoreMachines(channel);
    });
    const delivery = machines.find((machine) => machine.delivery?.publicKey === publicKey)?.delivery;
    if (delivery === undefined || signal.aborted) return { againMs: pollMs };
    await installDelivery(files, delivery, { ...settings, privateKey });
    const { rotation } = delivery;
    if (rotation === undefined || (rotation.id === state.rotation?.id && rotation.phase === state.rotation.completed))
      return { againMs: pollMs };
    writeState(files, await completePhase(rotation, { context, state, signal }));
    return { againMs: 0 };
  });
  const expiry = repeatCheck("the certificates", expiryEveryMs, () =>
    certificateProblems({ authorities: [], held: storeOnlyCertificates(files, context.settings) }, Date.now()),
  );
  return {
    warnings: () => [...expiryWarnings(context), ...task.warnings()],
    problems: expiry.problems,
    stop: async () => {
      await expiry.stop();
      await task.stop();
      member.close();
    },
  };
}

async function completePhase(
  { id, phase }: NonNullable<Delivery["rotation"]>,
  { context, state, signal }: { readonly context: AgentContext; readonly state: State; readonly signal: AbortSignal },
): Promise<State> {
  const rotation = { id, completed: phase };
  // The old key may be part of the leak.
  if (phase === "prepare") return { keys: createEnvelopeKeys(), rotation };
  if (phase === "restart") await restartServers(context.supervisor, signal);
  if (phase === "trust" || phase === "sign" || phase === "drop") await sleep(settleMs(phase), undefined, { signal });
  return { ...state, rotation };
}

function expiryWarnings({ files, settings }: AgentContext): readonly string[] {
  const { certificates } = expirationsOf({ authorities: [], held: storeOnlyCertificates(files, settings) });
  return certificates
    .filter(({ endsMs = 0 }) => endsMs - Date.now() < warningMs)
    .map(({ name }) => `certificate ${name} is about to expire or has expired, and no control plane has renewed it`);
}

function readState(files: MachineFiles): State | undefined {
  const text = textOf(files.pki(stateFile));
  return text === undefined ? undefined : (JSON.parse(text) as State);
}

function writeState(files: MachineFiles, state: State): State {
  writeWhole(files.pki(stateFile), `${JSON.stringify(state)}\n`);
  return state;
}
