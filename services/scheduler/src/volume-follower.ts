// Provides the scheduler's view of claims, volumes and storage classes, and notifies the queue when they change.
import {
  changed,
  classOfClaim,
  classOfVolume,
  keyOf,
  resources,
  type ObjectKey,
  type PersistentVolume,
  type PersistentVolumeClaim,
  type StorageClass,
} from "@keelson/api";
import type { Informer, Informers } from "@keelson/control";
import type { CsiView, VolumeView } from "@keelson/scheduling";
import type { VolumeRevisions } from "./volume-binder.ts";

export type VolumeCallbacks = {
  /** Something about this claim changed. */
  readonly onClaim: (key: ObjectKey) => void;
  /** A volume, a storage class or the report of a CSI driver changed, which may help any pod with a claim. */
  readonly onVolume: () => void;
};

export class VolumeFollower implements VolumeView {
  readonly csi: CsiView;
  readonly #claims: Informer<PersistentVolumeClaim>;
  readonly #volumes: Informer<PersistentVolume>;
  readonly #classes: Informer<StorageClass>;
  /** Volumes assumed for a claim, until the informer shows the write. */
  readonly #taken = new Map<string, ObjectKey>();

  constructor(informers: Informers, news: VolumeCallbacks) {
    this.csi = followCsi(informers, news.onVolume);
    this.#claims = informers.of(resources.persistentvolumeclaims);
    this.#volumes = informers.of(resources.persistentvolumes, {
      indexes: {
        claim: ({ spec }) => (spec?.claimRef === undefined ? [] : [claimKeyOf(spec.claimRef)]),
        free: (volume) => (volume.spec?.claimRef === undefined ? [classOfVolume(volume)] : []),
      },
    });
    this.#classes = informers.of(resources.storageclasses);
    this.#claims.onChange((change) => news.onClaim(change.key));
    this.#volumes.onChange((change) => {
      this.#taken.delete(change.key);
      const ref = changed(change).spec?.claimRef;
      if (ref === undefined) news.onVolume();
      else news.onClaim(claimKeyOf(ref));
    });
    this.#classes.onChange(() => news.onVolume());
  }

  claim(key: ObjectKey): PersistentVolumeClaim | undefined {
    return this.#claims.get(key);
  }

  volume(name: string): PersistentVolume | undefined {
    return this.#volumes.get(name);
  }

  storageClass(name: string): StorageClass | undefined {
    return this.#classes.get(name);
  }

  candidates(claim: PersistentVolumeClaim): readonly PersistentVolume[] {
    const key = keyOf(claim);
    const free = this.#volumes.by("free", classOfClaim(claim) ?? "");
    return [
      ...this.#volumes.by("claim", key),
      ...free.filter(({ metadata }) => (this.#taken.get(metadata.name ?? "") ?? key) === key),
    ];
  }

  /** Resolves when the informers show these writes. */
  async reached({ claims, volumes }: VolumeRevisions): Promise<void> {
    await Promise.all([this.#claims.reached(claims), this.#volumes.reached(volumes)]);
  }

  take(volume: PersistentVolume, claim: PersistentVolumeClaim): void {
    this.#taken.set(keyOf(volume), keyOf(claim));
  }

  /** Undoes the assumption for a volume. */
  giveBack(volume: PersistentVolume): void {
    this.#taken.delete(keyOf(volume));
  }
}

function followCsi(informers: Informers, onChange: () => void): CsiView {
  const nodes = informers.of(resources.csinodes);
  const drivers = informers.of(resources.csidrivers);
  const capacities = informers.of(resources.csistoragecapacities, {
    indexes: { class: ({ storageClassName }) => [storageClassName] },
  });
  const attachments = informers.of(resources.volumeattachments, { indexes: { node: ({ spec }) => [spec.nodeName] } });
  for (const informer of [nodes, drivers, capacities]) informer.onChange(onChange);
  attachments.onChange(({ kind }) => {
    if (kind === "deleted") onChange();
  });
  return {
    node: (name) => nodes.get(name),
    driver: (name) => drivers.get(name),
    capacities: (storageClass) => capacities.by("class", storageClass),
    attachments: (node) => attachments.by("node", node),
  };
}

function claimKeyOf(ref: { readonly namespace?: string | undefined; readonly name?: string | undefined }): ObjectKey {
  return `${ref.namespace ?? ""}/${ref.name ?? ""}`;
}
