// Builds and sends the requests that set a volume up for a pod, with the Secrets, tokens and pod information that they carry.
import { formatTime, resources, type CSIDriverSpec, type ObjectKey, type Pod } from "@keelson/api";
import { decodeBase64Loose, emptyBytes, text } from "@keelson/base";
import { podInfoAttributes, tokenLifetime, volumeCapability, type CsiSource, type VolumeStats } from "@keelson/pods";
import { csi } from "@keelson/wire/external";
import type { PodTokens } from "../volumes/pod-tokens.ts";
import type { Driver } from "./drivers.ts";
import { csiError, objectOf, type CsiWorld } from "./world.ts";

type Strings = Readonly<Record<string, string>>;

/** One pod's use of a volume. */
export type Use = { readonly pod: Pod; readonly source: CsiSource; readonly tokens: PodTokens };

export type Call = Use & {
  readonly world: CsiWorld;
  readonly driver: Driver;
  /** Empty if the driver does not stage this volume. */
  readonly stagingTargetPath: string;
};

const tokensKey = "csi.storage.k8s.io/serviceAccount.tokens";

export async function stageVolume(call: Call, publishContext: Strings): Promise<void> {
  const { driver, source } = call;
  const secrets = await secretData(call.world, source.secrets.stage);
  const request = { ...commonFields(call), publishContext, secrets, volumeContext: source.attributes };
  await driver.call(csi.Node.NodeStageVolume, request);
}

export async function publishVolume(
  call: Call,
  {
    spec,
    ...own
  }: { readonly spec: CSIDriverSpec | undefined; readonly targetPath: string; readonly publishContext: Strings },
): Promise<void> {
  const { driver, pod, source } = call;
  const tokens = await tokensOf(call, spec);
  const areSecret = spec?.serviceAccountTokenInSecrets === true;
  await driver.call(csi.Node.NodePublishVolume, {
    ...commonFields(call),
    ...own,
    readonly: source.readOnly,
    secrets: { ...(await secretData(call.world, source.secrets.publish)), ...(areSecret ? tokens : {}) },
    volumeContext: {
      ...source.attributes,
      ...(spec?.podInfoOnMount === true ? podInfoAttributes(pod, source) : {}),
      ...(areSecret ? {} : tokens),
    },
  });
}

export async function expandVolume(call: Call, volumePath: string, requiredBytes: number): Promise<void> {
  const secrets = await secretData(call.world, call.source.secrets.expand);
  const request = { ...commonFields(call), volumePath, capacityRange: { requiredBytes }, secrets };
  await call.driver.call(csi.Node.NodeExpandVolume, request);
}

export async function measureVolume(call: Call, volumePath: string): Promise<VolumeStats> {
  const { driver, source, stagingTargetPath, world } = call;
  const request = { volumeId: source.volumeHandle, volumePath, stagingTargetPath };
  const { usage } = await driver.call(csi.Node.NodeGetVolumeStats, request);
  const [bytes, inodes] = [csi.Unit.BYTES, csi.Unit.INODES].map((wanted) => usage.find(({ unit }) => unit === wanted));
  return {
    atMs: world.clock.wallMs(),
    capacityBytes: bytes?.total ?? 0,
    availableBytes: bytes?.available ?? 0,
    usedBytes: bytes?.used ?? 0,
    inodes: inodes?.total ?? 0,
    inodesFree: inodes?.available ?? 0,
    inodesUsed: inodes?.used ?? 0,
  };
}

function commonFields({ driver, pod, source, stagingTargetPath }: Call) {
  return {
    volumeId: source.volumeHandle,
    stagingTargetPath,
    volumeCapability: volumeCapability(source, pod, driver.can),
  };
}

async function secretData({ client }: CsiWorld, key: ObjectKey | undefined): Promise<Strings> {
  if (key === undefined) return {};
  const { data = {} } = objectOf(await client.get(resources.secrets, key));
  return Object.fromEntries(
    Object.entries(data).map(([name, value]) => [name, text(decodeBase64Loose(value) ?? emptyBytes)]),
  );
}

async function tokensOf({ pod, tokens }: Use, spec: CSIDriverSpec | undefined): Promise<Strings> {
  const entries = [];
  for (const request of spec?.tokenRequests ?? []) {
    const answer = await tokens.get(pod, { ...request, path: "" }, () => Promise.resolve(undefined));
    if ("problem" in answer) throw csiError(`failed to fetch token: ${answer.problem}`);
    const { token } = answer;
    entries.push([request.audience, { token, expirationTimestamp: formatTime(tokenLifetime(token)?.expiresMs ?? 0) }]);
  }
  return entries.length === 0 ? {} : { [tokensKey]: JSON.stringify(Object.fromEntries(entries)) };
}
