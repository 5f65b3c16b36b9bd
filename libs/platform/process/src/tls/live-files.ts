// Reloads files that change while the process runs: certificates, keys, CAs and tokens. New connections always read the
// current content. Listeners are notified of a change, and if one rejects it the previous content is restored.

type Texts = Readonly<Record<string, string | undefined>>;

export class LiveFiles<Content extends Texts> {
  readonly #read: () => Content;
  readonly #listeners = new Set<() => void>();
  #current: Content;
  /** The content last read. It differs from the current content when it was rejected. */
  #seen: Content;

  /** Throws what `read` throws. */
  constructor(read: () => Content) {
    this.#read = read;
    this.#current = read();
    this.#seen = this.#current;
  }

  /** The last content that was accepted. */
  get current(): Content {
    return this.#current;
  }

  /** Subscribes to changes. The callback throws to reject the new content. Returns a function that unsubscribes. */
  onChange(callback: () => void): () => void {
    this.#listeners.add(callback);
    return () => void this.#listeners.delete(callback);
  }

  /** Reads the files and returns true when they changed. Throws, and keeps the old content, when they are rejected. */
  reload(): boolean {
    const fresh = this.#read();
    if (same(fresh, this.#seen)) return false; // rejected content is not tried again
    this.#seen = fresh;
    const before = this.#current;
    this.#current = fresh;
    try {
      for (const listener of this.#listeners) listener();
    } catch (error) {
      this.#current = before;
      // Some listeners may already have the new content, so give all of them the old one again.
      for (const listener of this.#listeners) listener();
      throw error;
    }
    return true;
  }
}

function same(one: Texts, other: Texts): boolean {
  return Object.entries(one).every(([name, text]) => other[name] === text);
}
