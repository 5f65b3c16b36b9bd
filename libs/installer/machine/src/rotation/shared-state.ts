// Where a CA rotation keeps its state: the coordinator's in the ConfigMap kube-system/keelson-ca-rotation, each machine's in its
// own rotation.json, and each machine's report in an annotation of its Node. The API holds no secret in the clear,
// and does not decide who gets the keys: see key-exchange.ts.
import { writeWhole } from "@keelson/adapters/whole-file";
import { type ConfigMap, resources } from "@keelson/api";
import { AppError, jsonFields } from "@keelson/base";
import type { ApiClient } from "@keelson/control";
import { type EnvelopeKeys, type MachineReport, type RotationPhase, type RotationProgress, textOf } from "@keelson/pki";
import { put, refused } from "../api/api-access.ts";
import type { MachineFiles } from "../files.ts";
import { machinePki } from "../pki/shared-keys.ts";
import type { ReportingMachine } from "./rotating-machines.ts";

const name = "keelson-ca-rotation";
const namespace = "kube-system";
const reportAnnotation = "keelson.dev/ca-rotation";

export type Rotation = RotationProgress & {
  /** Fingerprint of the cluster CA that is being replaced. */
  readonly oldCa: string;
  /** The new cluster CA (PEM), once it exists. */
  readonly newCa?: string;
  /** `NextKeys`, encrypted to each control-plane machine. */
  readonly envelopes: Readonly<Record<string, string>>;
};

export type StoredRotation = { readonly rotation: Rotation; readonly resourceVersion: string };

/** Undefined when there has been none. Nodes may read the ConfigMap only since the first rotation. */
export async function readRotation(client: ApiClient): Promise<StoredRotation | undefined> {
  const found = await client.get(resources.configmaps, `${namespace}/${name}`);
  if (!found.ok && [403, 404].includes(found.status.code)) return undefined;
  if (!found.ok) throw refused(`the ConfigMap ${name}`, found.status);
  const rotation = parse<Rotation>(found.object.data?.["rotation"]);
  if (rotation === undefined) throw new AppError("machine.refused", `the ConfigMap ${name} is damaged: delete it`);
  return { rotation, resourceVersion: found.object.metadata?.resourceVersion ?? "" };
}

/** Replaces the state that was read as `over`. Returns false when another coordinator has changed it since. */
export async function writeRotation(
  client: ApiClient,
  rotation: Rotation,
  over: StoredRotation | undefined,
): Promise<boolean> {
  const metadata = { name, namespace, ...(over === undefined ? {} : { resourceVersion: over.resourceVersion }) };
  const object: ConfigMap = {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata,
    data: { rotation: JSON.stringify(rotation) },
  };
  const written = await (over === undefined
    ? client.create(resources.configmaps, object)
    : client.update(resources.configmaps, object));
  if (written.ok || written.status.code === 409) return written.ok;
  throw refused(`the ConfigMap ${name}`, written.status);
}

export async function allowNodesToRead(client: ApiClient): Promise<void> {
  const apiGroup = "rbac.authorization.k8s.io";
  const head = { apiVersion: `${apiGroup}/v1`, metadata: { name, namespace } } as const;
  const rules = [{ apiGroups: [""], resources: ["configmaps"], resourceNames: [name], verbs: ["get"] }];
  await put(client, resources.roles, { ...head, kind: "Role", rules });
  await put(client, resources.rolebindings, {
    ...head,
    kind: "RoleBinding",
    roleRef: { apiGroup, kind: "Role", name },
    subjects: [{ apiGroup, kind: "Group", name: "system:nodes" }],
  });
}

/** What each Node says of its machine's progress. */
export async function listReports(client: ApiClient): Promise<readonly ReportingMachine[]> {
  const nodes = await client.list(resources.nodes, { withoutOwners: true });
  if (!nodes.ok) throw refused("the list of nodes", nodes.status);
  return nodes.object.items.map(({ metadata }) => ({
    name: metadata.name ?? "",
    report: parse<MachineReport>(metadata.annotations?.[reportAnnotation]),
  }));
}

/** Undefined removes it. */
export async function sendReport(client: ApiClient, node: string, report: MachineReport | undefined): Promise<void> {
  const annotations = { [reportAnnotation]: report === undefined ? null : JSON.stringify(report) };
  const patched = await client.patch(resources.nodes, node, { metadata: { annotations } }, { type: "merge" });
  if (!patched.ok) throw refused(`the annotation of node ${node}`, patched.status);
}

/** `envelopeKeys`: only control-plane machines have them, and the private key never leaves the machine. */
export type OwnState = {
  readonly id: string;
  readonly completed?: RotationPhase;
  readonly envelopeKeys?: EnvelopeKeys;
  /** Absent in an older state file, whose envelopes have no approval in the store. */
  readonly needsApproval?: boolean;
};

export function readOwnState(files: MachineFiles): OwnState | undefined {
  return parse<OwnState>(textOf(machinePki(files).rotationFile));
}

/** A machine that has completed the last phase keeps its state until it sees that all others have. */
export function isUnfinished(own: OwnState | undefined): own is OwnState {
  return own !== undefined && own.completed !== "retire-token-key";
}

export function writeOwnState(files: MachineFiles, state: OwnState): void {
  writeWhole(machinePki(files).rotationFile, `${JSON.stringify(state)}\n`);
}

function parse<T extends { readonly id: string }>(text: string | undefined): T | undefined {
  const value = jsonFields(text);
  return typeof value["id"] === "string" ? (value as T) : undefined;
}
