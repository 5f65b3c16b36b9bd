// A bucket in memory, with what clouds and their administrators do to one: outages, lost answers, a rule that expires files,
// and old versions that can be brought back. It knows which store wrote each file.
import type { BackupStorage } from "@keelson/backup";
import type { Product } from "./product.ts";
import type { Store } from "./store.ts";

export type BucketObject = { readonly bytes: Uint8Array; readonly writer: Store; readonly writtenAtMs: number };

export type BucketOptions = {
  readonly product: Product;
  /** The true time, whatever the machines' clocks say. */
  readonly nowMs: () => number;
  /** Called when a store's shipper writes a file, and when it removes one. */
  readonly onPut: (store: Store, file: string) => void;
  readonly onRemove: (store: Store, file: string, object: BucketObject) => void;
};

export class Bucket {
  readonly objects = new Map<string, BucketObject>();
  /** The versions behind delete markers. */
  readonly deleted = new Map<string, BucketObject>();
  /** Asked at each request of a shipper. `lost` carries it out, and then fails. */
  fault: () => "down" | "lost" | undefined = () => undefined;
  readonly #options: BucketOptions;

  constructor(options: BucketOptions) {
    this.#options = options;
  }

  expire(ageMs: number): void {
    for (const [file, { writtenAtMs }] of this.objects)
      if (writtenAtMs < this.#options.nowMs() - ageMs) this.objects.delete(file);
  }

  /** `storeOf` gives the store whose shipper uses it now. Without it, it is for reading, and has no faults. */
  open(storeOf?: () => Store): BackupStorage {
    const { product, nowMs, onPut, onRemove } = this.#options;
    const request = async <T>(run: () => T): Promise<T> => {
      const fault = storeOf && this.fault();
      const result = fault === "down" ? undefined : run();
      if (fault !== undefined) throw new product.AppError("backup.bucket-unreachable", "cannot reach the bucket");
      return result as T;
    };
    const writer = (): Store => {
      if (storeOf === undefined) throw new Error("a restore or a verification has changed the location");
      return storeOf();
    };
    const { objects, deleted } = this;
    async function* read(file: string): AsyncGenerator<Uint8Array> {
      const object = await request(() => objects.get(file));
      if (object === undefined) throw new product.AppError("backup.not-found", `${file} does not exist`);
      yield object.bytes;
    }
    const put = (file: string, bytes: Uint8Array): Promise<void> =>
      request(() => {
        onPut(writer(), file);
        objects.set(file, { bytes, writer: writer(), writtenAtMs: nowMs() });
      });
    return {
      read,
      put,
      locate: (file) => `s3://bucket/${file}`,
      listUnfinished: async () => [],
      list: ({ prefix, after = "" } = { prefix: "" }) =>
        request(() =>
          [...objects].flatMap(([file, { bytes }]) =>
            file.startsWith(prefix) && file > after ? [{ file, bytes: bytes.length }] : [],
          ),
        ),
      write: async (file, contents, verify) => {
        await put(file, Buffer.concat(await Array.fromAsync(contents)));
        await verify(read(file));
      },
      remove: (file) =>
        request(() => {
          const object = objects.get(file);
          if (object === undefined) return;
          onRemove(writer(), file, object);
          objects.delete(file);
          deleted.set(file, object);
        }),
    };
  }
}
