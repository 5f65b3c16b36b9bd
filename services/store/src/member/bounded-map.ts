// A Map of a limited size, which evicts the entry that was set longest ago.

export class BoundedMap<Key, Value> extends Map<Key, Value> {
  readonly #sizeMax: number;

  constructor(sizeMax: number) {
    super();
    this.#sizeMax = sizeMax;
  }

  override set(key: Key, value: Value): this {
    this.delete(key);
    if (this.size >= this.#sizeMax) this.delete(this.keys().next().value as Key);
    return super.set(key, value);
  }
}
