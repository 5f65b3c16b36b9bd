// Paginated lists, including continuation after compaction, and resources that have no Table form.
import assert from "node:assert/strict";
import { ApiError } from "../framework/api.ts";
import type { Tests } from "../framework/suite.ts";
import type { TestContext } from "../framework/test-context.ts";

type ListMetadata = {
  readonly resourceVersion: string;
  readonly continue?: string;
  readonly remainingItemCount?: number;
};
type Page = {
  readonly metadata: ListMetadata;
  readonly items: readonly { readonly metadata: { readonly name: string } }[];
};

const total = 400;
const nameOf = (index: number): string => `template-${String(index).padStart(4, "0")}`;

async function createTemplates(context: TestContext): Promise<void> {
  const template = { spec: { containers: [{ name: "test", image: "test2" }] } };
  let next = 0;
  const work = async (): Promise<void> => {
    while (next < total) await context.create("podtemplates", { metadata: { name: nameOf(next++) }, template });
  };
  await Promise.all(Array.from({ length: 20 }, work));
}

function readPage(context: TestContext, limit: number, token = ""): Promise<Page> {
  return context.read<Page>(`podtemplates?limit=${limit}&continue=${encodeURIComponent(token)}`);
}

/** Checks a page that begins with the object of this index; returns the index that the next one begins with. */
function checkPage({ metadata, items }: Page, limit: number, start: number): number {
  assert.ok(items.length <= limit, `${items.length} objects in a page of ${limit}`);
  const end = start + items.length;
  assert.deepEqual(
    items.map((item) => item.metadata.name),
    Array.from({ length: items.length }, (_, index) => nameOf(start + index)),
  );
  assert.equal(metadata.remainingItemCount, (metadata.continue ?? "") === "" ? undefined : total - end);
  return end;
}

/** Reads the pages that follow this one, all at its revision, to the end. */
async function checkRest(context: TestContext, first: Page, limit: number, start: number): Promise<void> {
  let page = first;
  let end = checkPage(page, limit, start);
  while ((page.metadata.continue ?? "") !== "") {
    page = await readPage(context, limit, page.metadata.continue);
    assert.equal(page.metadata.resourceVersion, first.metadata.resourceVersion);
    end = checkPage(page, limit, end);
  }
  assert.equal(end, total);
}

/** The token with which the server lets the reader go on once this one has expired. */
async function newTokenFor(context: TestContext, token: string | undefined): Promise<string | undefined> {
  try {
    await readPage(context, 1, token);
    return undefined;
  } catch (error) {
    if (!(error instanceof ApiError) || error.status !== 410) throw error;
    const { metadata } = JSON.parse(error.text) as { readonly metadata: ListMetadata };
    assert.ok((metadata.continue ?? "") !== "", error.text);
    return metadata.continue;
  }
}

export const tests: Tests = {
  "Servers with support for API chunking should return chunks of results for list calls": async (context) => {
    await createTemplates(context);
    for (let time = 0; time < 3; time++) await checkRest(context, await readPage(context, 17), 17, 0);
    assert.equal((await readPage(context, total + 1)).items.length, total);
  },

  "Servers with support for API chunking should support continue listing from the last key if the original version has been compacted away, though the list is inconsistent [Slow]":
    async (context) => {
      await createTemplates(context);
      const limit = total / 10;
      const first = await readPage(context, limit);
      const start = checkPage(first, limit, 0);
      // Upstream compacts a revision after five to ten minutes.
      const token = await context.eventually(
        "the token to expire",
        () => newTokenFor(context, first.metadata.continue),
        600_000,
      );
      const second = await readPage(context, limit, token);
      assert.notEqual(second.metadata.resourceVersion, first.metadata.resourceVersion);
      assert.equal(second.items.length, limit);
      await checkRest(context, second, limit, start);
    },

  "Servers with support for Table transformation should return a 406 for a backend which does not implement metadata":
    async (context) => {
      const review = { spec: { nonResourceAttributes: { path: "/", verb: "get" } } };
      const path = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews";
      const accept = "application/json;as=Table;v=v1;g=meta.k8s.io";
      await assert.rejects(context.api.call("POST", path, review, { accept }), { status: 406 });
    },
};
