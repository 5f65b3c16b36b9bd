// The Node's `status.volumesInUse`, which keeps the attach-detach controller from detaching what may be mounted.
import { jsonEqual, resources, type Node } from "@keelson/api";
import { Semaphore } from "../pods/semaphore.ts";
import { objectOf, type CsiWorld } from "./world.ts";

/** The controller writes to the Node at the same moments. */
const conflictsMax = 5;

export class VolumesInUse {
  readonly #world: CsiWorld;
  readonly #names: () => readonly string[];
  readonly #writing = new Semaphore(1);

  constructor(world: CsiWorld, names: () => readonly string[]) {
    this.#world = world;
    this.#names = names;
  }

  /** Returns a current version of the Node that lists the volumes. Throws AppError. */
  report(): Promise<Node> {
    const { client, nodeName } = this.#world;
    return this.#writing.withPermit(async () => {
      for (let conflicts = 0; ; conflicts++) {
        const node = objectOf(await client.get(resources.nodes, nodeName));
        if (this.#isReported(node)) return node;
        // With a precondition, so that a write that timed out and arrives late cannot drop a newer entry.
        const { resourceVersion } = node.metadata;
        const patch = { metadata: { resourceVersion }, status: { volumesInUse: this.#names().toSorted() } };
        const written = await client.patch(resources.nodes, nodeName, patch, { type: "merge", subresource: "status" });
        if (written.ok || written.status.code !== 409 || conflicts === conflictsMax) return objectOf(written);
      }
    });
  }

  /** Repeats a failed write, and fills in a recreated Node. Throws AppError. */
  async sync(): Promise<void> {
    const node = this.#world.node();
    if (node !== undefined && !this.#isReported(node)) await this.report();
  }

  #isReported({ status }: Node): boolean {
    return jsonEqual(status?.volumesInUse ?? [], this.#names().toSorted());
  }
}
