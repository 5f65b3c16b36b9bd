// Who may use an image that was pulled with credentials. Without these records, any pod on the node could run another
// namespace's private image by naming it with `imagePullPolicy: IfNotPresent`. A pod that has no grant must pull the image
// itself, so the registry decides. An image without a record was preloaded, and the policy says whether pods may use it.
import type { Pod, Secret } from "@keelson/api";
import { fnv32Text, text } from "@keelson/base";
import { repositoryOf } from "@keelson/pods";
import type { Counter, FileTree, Metrics } from "@keelson/ports";
import { grantsPerImageMax } from "../limits.ts";
import { makeDirectories } from "../volumes/directories.ts";
import { writeRecord } from "../volumes/write-record.ts";
import { Semaphore } from "./semaphore.ts";

/** What a pull succeeded with: one line of a record. Undefined: without credentials, or with the node's. */
export type Grant = string | undefined;

export function secretGrant({ metadata }: Secret): string {
  return `secret ${metadata.uid}`;
}

/** For a credential provider that was given the pod's service account. */
export function providerGrant({ metadata, spec }: Pod): string {
  return `serviceaccount ${metadata.namespace}/${spec?.serviceAccountName}`;
}

/** The grant of a pull without credentials. */
const anyPod = "any pod";

export type PullRecordsWorld = {
  readonly files: FileTree;
  readonly metrics: Metrics;
  /** `--root-dir`. */
  readonly root: string;
  readonly presentImages: () => Promise<readonly { readonly id: string }[]>;
  /** The preloaded images that need no pull: repositories as pods name them, or prefixes followed by `*`. */
  readonly allowlist: readonly string[];
};

export class PullRecords {
  readonly #world: PullRecordsWorld;
  readonly #files: FileTree;
  readonly #directory: string;
  readonly #checks: Counter;
  readonly #lock = new Semaphore(1);
  /** The pulls with credentials that are under way, by the path of their intent. */
  readonly #pulls = new Map<string, { count: number; mustKeepIntent: boolean }>();

  constructor(world: PullRecordsWorld) {
    this.#world = world;
    this.#files = world.files;
    this.#directory = `${world.root}/image-pulls`;
    this.#checks = world.metrics.counter(
      "kubelet_imagemanager_image_mustpull_checks_total",
      "Checks whether a pod may use a present image, by result.",
    );
  }

  /** Whether a pod may use the present image without pulling it. `grants` is called only if the image has a record. */
  async allows(image: string, imageRef: string, grants: () => Promise<readonly string[]>): Promise<boolean> {
    let result = "error";
    try {
      result = await this.#check(image, imageRef, grants);
      return result !== "mustAuthenticate";
    } finally {
      this.#checks.add(1, { result });
    }
  }

  /** Sets the gauges of the files on disk. A pull does that too. */
  async count(): Promise<void> {
    const { metrics } = this.#world;
    const names = (await this.#exists(this.#directory)) ? await this.#files.list(this.#directory) : [];
    const countOf = (prefix: string): number => names.filter((name) => name.startsWith(prefix)).length;
    metrics.gauge("kubelet_imagemanager_ondisk_pullintents", "Pull intents on disk.").set(countOf("intent-"));
    metrics
      .gauge("kubelet_imagemanager_ondisk_pulledrecords", "Records of pulled images on disk.")
      .set(countOf("image-"));
  }

  async #check(
    image: string,
    imageRef: string,
    grants: () => Promise<readonly string[]>,
  ): Promise<"credentialPolicyAllowed" | "credentialRecordFound" | "mustAuthenticate"> {
    // The intent is read first, because a pull removes it only after it has written the record.
    const hasIntent = await this.#exists(this.#intentPath(image));
    const granted = await this.#read(imageRef);
    if (granted === undefined)
      return !hasIntent && isListed(image, this.#world.allowlist) ? "credentialPolicyAllowed" : "mustAuthenticate";
    const isGranted = granted.includes(anyPod) || (await grants()).some((grant) => granted.includes(grant));
    return isGranted ? "credentialRecordFound" : "mustAuthenticate";
  }

  /**
   * Runs a pull and records its grant. The runtime has the image before the record exists, and the kubelet may crash in between,
   * so a pull with credentials first leaves an intent, which closes all unrecorded images of its repository.
   */
  async recording<T extends { readonly imageRef: string; readonly grant: Grant }>(
    { image, hasCredentials }: { readonly image: string; readonly hasCredentials: boolean },
    pull: () => Promise<T>,
  ): Promise<T> {
    const intent = this.#intentPath(image);
    if (hasCredentials) await this.#lock.withPermit(() => this.#begin(intent));
    let pulled: T | undefined;
    try {
      pulled = await pull();
      return pulled;
    } finally {
      await this.#lock.withPermit(async () => {
        if (pulled !== undefined) await this.#record(pulled.imageRef, pulled.grant ?? anyPod);
        if (hasCredentials) await this.#end(intent, pulled !== undefined);
        await this.count();
      });
    }
  }

  async #begin(intent: string): Promise<void> {
    const pulls = this.#pulls.get(intent) ?? { count: 0, mustKeepIntent: await this.#exists(intent) };
    await makeDirectories(this.#files, this.#directory);
    await writeRecord(this.#files, intent, "");
    pulls.count++;
    this.#pulls.set(intent, pulls);
    await this.count();
  }

  /** An intent that a crash left stays until a pull succeeds, so that wrong credentials cannot clear it. */
  async #end(intent: string, hasSucceeded: boolean): Promise<void> {
    const pulls = this.#pulls.get(intent);
    if (pulls === undefined) return;
    if (hasSucceeded) pulls.mustKeepIntent = false;
    if (--pulls.count > 0) return;
    this.#pulls.delete(intent);
    if (!pulls.mustKeepIntent) await this.#files.remove(intent);
  }

  async #record(imageRef: string, grant: string): Promise<void> {
    const path = `${this.#directory}/${recordName(imageRef)}`;
    const granted = await this.#read(imageRef);
    if (granted?.some((other) => other === grant || other === anyPod) === true) return;
    await makeDirectories(this.#files, this.#directory);
    await this.#removeUnusedRecords();
    await writeRecord(this.#files, path, [...(granted ?? []), grant].slice(-grantsPerImageMax).join("\n"));
  }

  async #removeUnusedRecords(): Promise<void> {
    const present = new Set((await this.#world.presentImages()).map(({ id }) => recordName(id)));
    for (const name of await this.#files.list(this.#directory))
      if (name.startsWith("image-") && !present.has(name)) await this.#files.remove(`${this.#directory}/${name}`);
  }

  /** A record that a power cut left empty grants nothing. */
  async #read(imageRef: string): Promise<readonly string[] | undefined> {
    const path = `${this.#directory}/${recordName(imageRef)}`;
    return (await this.#exists(path)) ? text(await this.#files.read(path)).split("\n") : undefined;
  }

  async #exists(path: string): Promise<boolean> {
    return (await this.#files.look(path)) !== undefined;
  }

  /** Two repositories with the same hash only cause a needless pull. */
  #intentPath(image: string): string {
    return `${this.#directory}/intent-${fnv32Text(repositoryOf(image))}`;
  }
}

function isListed(image: string, allowlist: readonly string[]): boolean {
  const repository = image.replace(/@.*/, "").replace(/:[^/]*$/, "");
  return allowlist.some((entry) =>
    entry.endsWith("*") ? repository.startsWith(entry.slice(0, -1)) : entry === repository,
  );
}

/** A runtime's image ID ends with a digest. */
function recordName(imageRef: string): string {
  return `image-${imageRef.replaceAll(/\W/g, "-").slice(-64)}`;
}
