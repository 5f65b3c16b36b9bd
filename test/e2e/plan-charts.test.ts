// Proves with the real helm that a chart is rendered from the sources that the user allows, and from no other.
import { execFileSync, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import type { ChartRequest } from "@keelson/plan";
import { responseOf } from "@keelson/plan/testing";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { sourceFor } from "../../services/cli/src/plan/helm/chart-sources.ts";
import { chartsFrom } from "../../services/cli/src/plan/helm/charts.ts";
import { splitTemplateOutput } from "../../services/cli/src/plan/helm/template.ts";

test("an address is allowed only if it is the source, or plainly below a registry's", () => {
  const sources = ["oci://r.invalid/team", "https://c.invalid"].map((url) => ({ url, folder: undefined }));
  const allowed = ["oci://r.invalid/team/charts", "https://c.invalid/"];
  const others = [
    "oci://r.invalid/team2",
    "oci://r.invalid/team/../x",
    "https://c.invalid@other.invalid",
    "https://c.invalid/x",
  ];
  expect([...allowed, ...others].filter((url) => sourceFor(sources, url))).toEqual(allowed);
});

test("a folder stands for its repository in every spelling, and a download is allowed in only one", () => {
  const spellings = [
    "git@git.invalid:Team/deploy.git",
    "ssh://git@git.invalid:2222/team/deploy",
    "http://git.invalid/team/deploy/",
  ];
  const others = ["git@git.invalid:team/deploy2", "https://git.invalid@other.invalid/team/deploy"];
  const matching = (folder?: string) =>
    [...spellings, ...others].filter((url) => sourceFor([{ url: "https://git.invalid/team/deploy", folder }], url));
  expect([matching("."), matching()]).toEqual([spellings, []]);
});

test("only a crds folder holds definitions, and not a chart of that name", async () => {
  const files = [
    "crds/templates",
    "a/charts/crds/templates",
    "a/templates/crds",
    "crds/crds",
    "a/charts/crds/crds",
    "a/crds/templates",
  ];
  const output = files.map(
    (path, at) => `---\n# Source: ${path}/x.yaml\napiVersion: v1\nkind: X\nmetadata: {name: n${at}}\n`,
  );
  const { definitions } = await splitTemplateOutput(output.join(""));
  expect(definitions.map(({ metadata }) => metadata.name)).toEqual(["n3", "n4", "n5"]);
});

describe.skipIf(["helm", "kubectl"].some((name) => spawnSync(name, ["help"]).error))(
  "charts (needs kubectl and helm)",
  { timeout: 120_000 },
  () => {
    const requests: string[] = [];
    const server = createServer(({ url: path = "" }, response) => {
      requests.push(path);
      response.end(/^\/(?:index\.yaml|app-1\.0\.0\.tgz)$/.test(path) ? readFileSync(join(home, basename(path))) : "{}");
    });
    let home = "";
    let url = "";
    const git = "https://git.invalid/deploy";

    async function render(allowed: string, request: Pick<ChartRequest, "chart"> & Partial<ChartRequest>) {
      const send = async () => responseOf(200, { gitVersion: "v1.34.0" });
      const charts = await chartsFrom([allowed], { send, env: { PATH: process.env["PATH"], HOME: home } });
      requests.length = 0;
      return charts.render({
        release: "shop",
        namespace: "shop",
        isUpgrade: true,
        values: [],
        parameters: [],
        postRenderers: [],
        ...request,
      });
    }

    beforeAll(async () => {
      home = mkdtempSync(join(tmpdir(), "charts-"));
      await once(server.listen(0, "127.0.0.1"), "listening");
      url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
      mkdirSync(join(home, "git/app/templates"), { recursive: true });
      writeFileSync(join(home, "git/app/Chart.yaml"), "{apiVersion: v2, name: app, version: 1.0.0}");
      writeFileSync(
        join(home, "git/app/templates/all.yaml"),
        "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: {{ .Release.Name }}\ndata: {{ toJson .Values }}",
      );
      for (const words of [
        ["package", "git/app"],
        ["repo", "index", "."],
      ])
        execFileSync("helm", words, { cwd: home });
      writeFileSync(join(home, "git/app/values.schema.json"), JSON.stringify({ $ref: `${url}/schema.json` }));
      writeFileSync(join(home, "git/prod.yaml"), "{a: file, b: file}");
      symlinkSync(join(home, "index.yaml"), join(home, "git/link.yaml"));
    }, 120_000);

    afterAll(() => {
      server.close();
      rmSync(home, { recursive: true, force: true });
    });

    test("a repository is asked only if it is allowed", async () => {
      const chart = { url, name: "app", version: "1.x" };
      expect([await render(`${url}/other`, { chart }), requests]).toEqual([
        { problem: `--chart-source does not allow ${url}` },
        [],
      ]);
      expect([await render(url, { chart: { ...chart, name: `${url}/x.tgz` } }), requests]).toMatchObject([
        { hasFailed: true },
        [],
      ]);
      expect(await render(url, { chart })).toMatchObject({ objects: [{ metadata: { name: "shop" } }] });
    });

    test("a local chart gets its values, parameters and patches in order, and fetches nothing", async () => {
      const rendered = await render(`${git}=${home}/git`, {
        chart: { url: `${git}.git`, path: "./app" },
        values: [{ url: git, path: "app/../prod.yaml", isOptional: false }, { inline: { b: "inline", c: "inline" } }],
        parameters: [{ name: "c", value: "1,2", isString: true }],
        postRenderers: [
          { patches: [{ target: { kind: "ConfigMap" }, patch: "- {op: add, path: /data/d, value: patch}" }] },
        ],
      });
      expect([rendered, requests]).toMatchObject([
        { objects: [{ data: { a: "file", b: "inline", c: "1,2", d: "patch" } }] },
        [],
      ]);
    });

    test("a folder gives the names of its files and Argo CD's overrides, and a source that is not asked for is unused", async () => {
      const send = async () => responseOf(200, {});
      const charts = await chartsFrom([`${git}=${home}/git`, url], { send, env: {} });
      writeFileSync(join(home, "git/.argocd-source.yaml"), "helm: {}");
      expect(await charts.readFolder?.({ url: git, path: "." })).toEqual(
        new Map([
          [".argocd-source.yaml", "helm: {}"],
          ["link.yaml", ""],
          ["prod.yaml", ""],
        ]),
      );
      symlinkSync(join(home, "index.yaml"), join(home, "git/.argocd-source-a.yaml"));
      expect(await charts.readFolder?.({ url: git, path: "." })).toMatchObject({ hasFailed: true });
      expect(charts.unused?.()).toEqual([{ url, isLocal: false }]);
    });

    test.for(["../index.yaml", "link.yaml", ".git/config"])("the values cannot be %s", async (path) => {
      const request = { chart: { url: git, path: "app" }, values: [{ url: git, path, isOptional: true }] };
      expect(await render(`${git}=${home}/git`, request)).toMatchObject({
        problem: expect.stringContaining("outside the folder"),
      });
    });
  },
);
