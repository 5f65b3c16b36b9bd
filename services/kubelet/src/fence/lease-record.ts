// Every value that the Node's lease annotation may have. After a write with an unknown outcome there are several, and the
// kernel must honour them all. They are kept on disk, so that a kubelet that starts without an API server can renew the lease.
import { type FenceLease, fenceLeaseOf, type FenceWitness, jsonEqual, type Node } from "@keelson/api";
import { text, tryParseJson } from "@keelson/base";
import type { Disk } from "@keelson/ports";
import { writeAtomically } from "@keelson/process";

export type LeaseRecordState = {
  /** Empty until the Node has been read. */
  readonly nodeUid: string;
  readonly leases: readonly FenceLease[];
  /** A write that is conditional on this resourceVersion may still take effect. */
  readonly pendingOn?: string | undefined;
};

export class LeaseRecord {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #path: string;
  #state: LeaseRecordState = { nodeUid: "", leases: [] };

  constructor(disk: Disk, directory: string) {
    this.#disk = disk;
    this.#directory = directory;
    this.#path = `${directory}/fence-lease.json`;
  }

  get state(): LeaseRecordState {
    return this.#state;
  }

  /** A quorum of each of these renews the lease. If there is none, no pod needs a lease. */
  get witnessLists(): readonly (readonly FenceWitness[])[] {
    return this.#state.leases.map(({ witnesses }) => witnesses).filter((witnesses) => witnesses.length > 0);
  }

  /** The pods that may be failed over. One can occur more than once. */
  get pods(): FenceLease["pods"] {
    return this.#state.leases.flatMap(({ pods, witnesses }) => (witnesses.length > 0 ? pods : []));
  }

  /** Without a readable file, the kernel's rules stay as they are until the Node has been read. */
  async load(): Promise<void> {
    if (!(await this.#disk.exists(this.#path))) return;
    const file = await this.#disk.open(this.#path, { readOnly: true });
    try {
      const saved = tryParseJson(text(await file.read(0, await file.size())));
      this.#state = (saved as LeaseRecordState | undefined) ?? this.#state;
    } finally {
      await file.close();
    }
  }

  /** Takes the newest version of the Node that this kubelet has seen. Any other version rules out the pending writes. */
  async settle(node: Node): Promise<void> {
    const { uid = "", resourceVersion } = node.metadata;
    if (resourceVersion === this.#state.pendingOn) return;
    const lease = fenceLeaseOf(node);
    await this.replace({ nodeUid: uid, leases: lease === undefined ? [] : [lease] });
  }

  /** Call before the lease is written to this version of the Node. */
  async propose(lease: FenceLease, node: Node): Promise<void> {
    const others = this.#state.leases.filter((other) => !jsonEqual(other, lease));
    await this.replace({ ...this.#state, leases: [...others, lease], pendingOn: node.metadata.resourceVersion });
  }

  async replace(state: LeaseRecordState): Promise<void> {
    if (jsonEqual(state, this.#state)) return;
    if (state.leases.length > 0) {
      await this.#disk.makeDirectory(this.#directory);
      await writeAtomically(this.#disk, { path: this.#path, text: JSON.stringify(state) });
    } else if (await this.#disk.exists(this.#path)) await this.#disk.remove(this.#path);
    this.#state = state;
  }
}
