// Proves what a healthy S3 service does not show: paging, retries, a wrong clock, a broken download, and escaped XML.
import { createHash } from "node:crypto";
import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { Readable } from "node:stream";
import { buffer, text } from "node:stream/consumers";
import * as fc from "fast-check";
import { expect, onTestFinished, test } from "vitest";
import { s3AttemptsMax, s3PartBytes } from "./limits.ts";
import { s3Storage } from "./s3-storage.ts";
import { element, rootOf, textOf } from "./s3-xml.ts";
import type { BackupStorage } from "./storage.ts";

async function storageServedBy(listener: RequestListener): Promise<BackupStorage> {
  const server = createServer(listener).listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestFinished(() => server.close().closeAllConnections());
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return s3Storage({
    bucket: "b",
    path: "p",
    access: { endpoint, region: "r", accessKeyId: "a", secretAccessKey: "s" },
  });
}

const page = (key: string, rest = ""): string =>
  `<ListBucketResult><Contents><Key>p/${key}</Key><Size>1</Size></Contents>${rest}</ListBucketResult>`;

test("a listing follows continuation tokens", async () => {
  const more = "<IsTruncated>true</IsTruncated><NextContinuationToken>a+&amp;=</NextContinuationToken>";
  const storage = await storageServedBy(({ url = "" }, response) => {
    response.end(url.endsWith("continuation-token=a%2B%26%3D") ? page("two") : page("one", more));
  });
  expect((await storage.list()).map(({ file }) => file)).toEqual(["one", "two"]);
});

test("a listing that was cut off is not taken for a short one", async () => {
  const storage = await storageServedBy((_, response) => response.end(page("one").replace("</ListBucketResult>", "")));
  await expect(storage.list()).rejects.toThrow("lacks a list of objects");
});

test("a failing service is asked a bounded number of times", async () => {
  let requests = 0;
  const storage = await storageServedBy((_, response) => {
    requests++;
    response.writeHead(503).end();
  });
  await expect(storage.list()).rejects.toMatchObject({ code: "backup.bucket-failed" });
  expect(requests).toBe(s3AttemptsMax);
});

test("a machine with a wrong clock signs with the service's time", async () => {
  const storage = await storageServedBy(({ headers }, response) => {
    if (String(headers["x-amz-date"]).startsWith("20010101")) response.end(page("one"));
    else response.writeHead(403, { date: "Mon, 01 Jan 2001 12:00:00 GMT" }).end();
  });
  expect(await storage.list()).toHaveLength(1);
});

test("a download is resumed for as long as it makes progress", async () => {
  const contents = "x".repeat(s3AttemptsMax) + "yz";
  const storage = await storageServedBy(({ headers: { range = "0" } }, response) => {
    const rest = contents.slice(Number(/\d+/.exec(range)?.[0]));
    response.writeHead(range === "0" ? 200 : 206, { "content-length": rest.length });
    response.write(rest.slice(0, 1), () => response.socket?.end());
  });
  expect(await text(storage.read("x"))).toBe(contents);
});

test.each([1, s3PartBytes + 1])("a bucket with Object Lock takes an object of %i bytes", async (size) => {
  let stored = 0;
  const storage = await storageServedBy((request, response) => {
    void buffer(request).then((body) => {
      const hasChecksum = request.headers["content-md5"] === createHash("md5").update(body).digest("base64");
      if (request.method === "PUT" && !hasChecksum)
        return response.writeHead(400).end("<Error><Code>InvalidRequest</Code></Error>");
      if (request.method === "PUT") stored += body.length;
      return response.writeHead(200, { etag: "e" }).end("<Result><UploadId>u</UploadId></Result>");
    });
  });
  await storage.write("x", Readable.from([Buffer.alloc(size)]), async () => {});
  expect(stored).toBe(size);
});

test("any text survives XML", async () => {
  const unit = fc.constantFrom("<Key>", "</Key>", "&", "amp;", "&#38;", "é", "\n", " ", '"');
  await fc.assert(
    fc.property(fc.string({ unit }), async (value) => {
      expect(textOf(await rootOf(`<A>${element("Key", value)}</A>`), "Key")).toBe(value);
    }),
    { seed: 1 },
  );
});
