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
import type { VolumeView } from "@keelson/scheduling";
import type { VolumeRevisions } from "./volume-binder.ts";

export type VolumeCallbacks = {
  /** Something about this claim changed. */
  readonly onClaim: (key: ObjectKey) => void;
  /** A volume or storage class was added or changed, which may help any pod with an unbound claim. */
  readonly onVolume: () => void;
};

export class VolumeFollower implements VolumeView {
  readonly #claims: Informer<PersistentVolumeClaim>;
  readonly #volumes: Informer<PersistentVolume>;
  readonly #classes: Informer<StorageClass>;
  /** Volumes assumed for a claim, until the informer shows the write. */
  readonly #taken = new Map<string, ObjectKey>();

  constructor(informers: Informers, news: VolumeCallbacks) {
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

function claimKeyOf(ref: { readonly namespace?: string | undefined; readonly name?: string | undefined }): ObjectKey {
  return `${ref.namespace ?? ""}/${ref.name ?? ""}`;
}
