// An index from each image name to the nodes that have the image.

export class ImageIndex {
  readonly #nodes = new Map<string, Map<number, number>>();

  /** `images`: names with sizes in bytes. */
  add(images: ReadonlyMap<string, number>, slot: number): void {
    for (const [name, bytes] of images) {
      const nodes = this.#nodes.get(name);
      if (nodes === undefined) this.#nodes.set(name, new Map([[slot, bytes]]));
      else nodes.set(slot, bytes);
    }
  }

  remove(images: ReadonlyMap<string, number>, slot: number): void {
    for (const name of images.keys()) {
      const nodes = this.#nodes.get(name);
      nodes?.delete(slot);
      if (nodes?.size === 0) this.#nodes.delete(name);
    }
  }

  /** Slots with sizes in bytes. */
  nodesWith(image: string): ReadonlyMap<number, number> | undefined {
    return this.#nodes.get(image);
  }
}
