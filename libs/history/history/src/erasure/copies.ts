// Finds the places that also hold the values which an erasure removes. It searches the object's namespace, and the Secrets
// and ConfigMaps of the others: first as they are, then their history.
import { type JsonObject, textAt } from "@keelson/api";
import { encodeBase64, utf8 } from "@keelson/base";
import { builtinRef, displayName, isResource, type ObjectRef } from "@keelson/findings/object-ref";
import { plainRef } from "../change.ts";
import { formatPath } from "../diff/path.ts";
import { isLease } from "../heartbeats.ts";
import { copySearch, readBatch } from "../limits.ts";
import { keyOfRef } from "../object-keys.ts";
import { isSecret } from "../presentation.ts";
import { batchesOf } from "../queries/page.ts";
import { state } from "../queries/state.ts";
import type { LoadedChange, Reader } from "../reader.ts";
import type { Row } from "../revision-index.ts";
import type { ErasurePlan, Copy } from "./contract.ts";
import { withoutEarlierValues } from "./last-applied.ts";
import { valueSourcesMax } from "./limits.ts";
import type { ErasureScope } from "./scope.ts";
import { holdsData, plainTextsOf, valuesOf } from "./values.ts";

type Copies = Pick<ErasurePlan, "copies" | "isComplete">;

/** The values are those that `root` or an object that it owns once had, and has no more. What the erasure removes is no copy. */
export async function findCopies(
  reader: Reader,
  root: ObjectRef,
  scope: ErasureScope & { readonly isDryRun: boolean },
): Promise<Copies> {
  const owned = scope.owned.map(({ ref }) => ref);
  const former = new Set(scope.formerRevisions.map(({ ref }) => keyOfRef(ref)));
  const search = new CopySearch(reader, {
    erased: new Set([root, ...owned].map(keyOfRef)),
    former,
    // A former revision that the client has not deleted before the erasure stays, and so is a copy.
    deleted: scope.isDryRun ? former : new Set(),
  });
  await search.collectValues(root, owned.filter((ref) => !isResource(ref, "pods")).slice(0, valueSourcesMax));
  await search.run(root);
  return search.result();
}

/** The keys whose earlier versions are erased, the former revisions among them, and those that are deleted first. */
type Covered = Readonly<Record<"erased" | "former" | "deleted", ReadonlySet<string>>>;

class CopySearch {
  readonly #reader: Reader;
  readonly #covered: Covered;
  readonly #workBefore: number;
  readonly #values = new Set<string>();
  readonly #copies = new Map<string, Copy>();
  /** Helm keeps every manifest of a release, compressed. */
  readonly #helmReleases = new Set<string>();
  #spellings: readonly string[] = [];
  #length = 0;
  #isComplete = true;

  constructor(reader: Reader, covered: Covered) {
    this.#reader = reader;
    this.#covered = covered;
    this.#workBefore = reader.work;
  }

  async collectValues(root: ObjectRef, owned: readonly ObjectRef[]): Promise<void> {
    const ofRoot = valuesOf(root, await this.#reader.get(root));
    for (const ref of [root, ...owned]) {
      const last = await this.#reader.get(ref);
      const isInUse = !this.#covered.former.has(keyOfRef(ref));
      const current = new Set([...ofRoot, ...(isInUse ? valuesOf(ref, last) : [])]);
      const collect = (version: JsonObject | undefined): void => {
        const earlier = valuesOf(ref, version).filter((value) => !current.has(value));
        for (const value of earlier) if (value.length >= copySearch.valueLengthMin) this.#values.add(value);
        if (earlier.length > 0)
          this.#helmReleases.add(textAt(version, "metadata", "annotations", helmReleaseAnnotation));
      };
      collect(last);
      const changes = this.#reader.changesOf(keyOfRef(ref)).filter(({ isStatus }) => !isStatus);
      for await (const { before } of this.#load(changes)) collect(before);
    }
    if (this.#values.size > copySearch.valuesMax) this.#isComplete = false;
    this.#spellings = [...this.#values].slice(0, copySearch.valuesMax).flatMap(spellingsOf);
  }

  async run(subject: ObjectRef): Promise<void> {
    if (this.#spellings.length === 0) return;
    const { namespace } = subject;
    if (!(await this.#reader.mayReadEverything())) this.#isComplete = false;
    for (const resource of [undefined, builtinRef("secrets", "", ""), builtinRef("configmaps", "", "")])
      await this.#searchState(resource, namespace);
    const isSearched = ({ ref, key, isStatus }: Row): boolean =>
      !this.#covered.erased.has(key) && (holdsData(ref) || (!isStatus && ref.namespace === namespace && !isLease(ref)));
    const rows = this.#reader.index.backward(this.#reader.revision).take(copySearch.rowsMax);
    for await (const { row, before } of this.#load(rows.filter(isSearched)))
      if (before !== undefined) this.#examine(row.ref, before, false);
    const oldest = this.#reader.index.backward(this.#reader.revision).drop(copySearch.rowsMax).next();
    if (oldest.done !== true) this.#isComplete = false;
  }

  result(): Copies {
    return { copies: [...this.#copies.values()], isComplete: this.#isComplete && this.#reader.lastWithheld === 0 };
  }

  async #searchState(resource: ObjectRef | undefined, namespace: string): Promise<void> {
    const query = { revision: this.#reader.revision, resource, namespace, limit: readBatch };
    for (let after: string | undefined = ""; after !== undefined && this.#hasRoom();) {
      const page = await state(this.#reader, { ...query, after });
      for (const { ref, object } of page.items) {
        const key = keyOfRef(ref);
        const cleaned = this.#covered.erased.has(key) ? withoutEarlierValues(ref, object) : undefined;
        if (!this.#covered.deleted.has(key)) this.#examine(ref, cleaned ?? object, true);
      }
      after = page.last;
    }
  }

  /** The changes whose earlier version the caller may see with its values. */
  async *#load(rows: Iterable<Row>): AsyncGenerator<LoadedChange, void> {
    for (const batch of batchesOf(rows, readBatch)) {
      if (!this.#hasRoom()) return;
      for (const change of await this.#reader.load(batch)) {
        this.#length += change.bytes;
        if (await this.#reader.maySeeValuesOf(change.row.ref, [change.before])) yield change;
        else this.#isComplete = false;
      }
    }
  }

  #hasRoom(): boolean {
    const hasRoom = this.#reader.work - this.#workBefore < copySearch.readsMax && this.#length < copySearch.bytesMax;
    if (!hasRoom) this.#isComplete = false;
    return hasRoom;
  }

  #examine(ref: ObjectRef, object: JsonObject, isCurrent: boolean): void {
    if (this.#copies.has(keyOfRef(ref))) return;
    const release =
      isSecret(ref) && ref.name.startsWith("sh.helm.") ? textAt(object, "metadata", "labels", "name") : "";
    const fields = release !== "" && this.#helmReleases.has(release) ? ["data.release"] : [];
    for (const [path, plain] of plainTextsOf(ref, object)) {
      if (isCurrent) this.#length += plain.length;
      if (this.#spellings.some((spelling) => plain.includes(spelling))) fields.push(formatPath(path));
    }
    if (fields.length === 0) return;
    if (this.#copies.size >= copySearch.copiesMax) this.#isComplete = false;
    else this.#copies.set(keyOfRef(ref), { object: displayName(ref), ref: plainRef(ref), fields, isCurrent });
  }
}

const helmReleaseAnnotation = "meta.helm.sh/release-name";

/** As it is, inside JSON, and in base64 without the last characters, which depend on what follows. */
function spellingsOf(value: string): readonly string[] {
  const bytes = utf8(value);
  const base64 = encodeBase64(bytes.subarray(0, bytes.length - (bytes.length % 3)));
  return [...new Set([value, JSON.stringify(value).slice(1, -1), base64])];
}
