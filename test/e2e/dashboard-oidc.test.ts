// Proves sign-in to a shared dashboard through OpenID Connect, in a browser. One mock is both the provider and the API server.
import { createHash } from "node:crypto";
import { once } from "node:events";
import { rmSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { createServer } from "node:https";
import { text } from "node:stream/consumers";
import { serveDashboard } from "@keelson/dashboard";
import { createCa, issueCertificate } from "@keelson/pki";
import { expect, test } from "vitest";
import { chromiumPath, launchBrowser } from "./browser.ts";
import { temporaryDirectory } from "./local-cluster.ts";

const [providerPort, dashboardPort] = [21_590, 21_591];
const issuer = `https://127.0.0.1:${providerPort}`;
const publicUrl = new URL(`https://127.0.0.1:${dashboardPort}`);

test.skipIf(chromiumPath() === undefined)(
  "signs in with a code and PKCE, and refreshes an expired token (needs chromium)",
  async () => {
    await using cleanup = new AsyncDisposableStack();
    const authority = await createCa("test");
    const pair = await issueCertificate(authority, {
      commonName: "server",
      addresses: ["127.0.0.1"],
      usage: ["server"],
    });
    const tls = { cert: pair.certificate, key: pair.key };
    const state = { challenge: "", issued: 0, valid: "" };

    const answer = async (request: IncomingMessage): Promise<readonly [number, object, string?]> => {
      const { pathname, searchParams } = new URL(request.url ?? "", issuer);
      if (pathname === "/.well-known/openid-configuration")
        return [200, { issuer, authorization_endpoint: `${issuer}/authorize`, token_endpoint: `${issuer}/token` }];
      if (pathname === "/authorize") {
        state.challenge = searchParams.get("code_challenge") ?? "";
        return [302, {}, `${searchParams.get("redirect_uri")}?code=the-code&state=${searchParams.get("state")}`];
      }
      if (pathname === "/token") {
        const form = new URLSearchParams(await text(request));
        const digest = createHash("sha256")
          .update(form.get("code_verifier") ?? "")
          .digest("base64url");
        const isGranted =
          (form.get("code") === "the-code" && digest === state.challenge) ||
          form.get("refresh_token") === `refresh-${state.issued}`;
        if (!isGranted || request.headers.authorization !== `Basic ${btoa("dashboard:secret")}`)
          return [400, { error: "invalid_grant" }];
        state.valid = `id-${++state.issued}`;
        return [200, { id_token: state.valid, refresh_token: `refresh-${state.issued}` }];
      }
      if (request.headers.authorization !== `Bearer ${state.valid}`) return [401, { message: "Unauthorized" }];
      if (pathname.endsWith("/selfsubjectreviews"))
        return [201, { status: { userInfo: { username: `ada with ${state.valid}` } } }];
      if (pathname.endsWith("/selfsubjectaccessreviews")) return [200, {}];
      const kind = "APIGroupDiscoveryList";
      if (pathname === "/apis") return [200, { kind }];
      const resources = [{ resource: "namespaces", verbs: ["list", "watch"] }];
      return pathname === "/api"
        ? [200, { kind, items: [{ versions: [{ version: "v1", resources }] }] }]
        : [403, { message: "forbidden" }];
    };
    const provider = createServer(tls, async (request, response) => {
      const [status, body, location] = await answer(request);
      response
        .writeHead(status, { "content-type": "application/json", ...(location && { location }) })
        .end(JSON.stringify(body));
    });
    await once(provider.listen(providerPort, "127.0.0.1"), "listening");
    cleanup.defer(() => provider.close().closeAllConnections());

    const ca = authority.certificate;
    const dashboard = await serveDashboard({
      access: { mode: "shared", server: issuer, ca },
      ...{ host: "127.0.0.1", port: dashboardPort, publicUrl, loadTls: () => tls },
      oidc: { issuer, ca, clientId: "dashboard", clientSecret: "secret", scopes: [] },
    });
    cleanup.defer(dashboard.close);
    const home = cleanup.adopt(temporaryDirectory("oidc"), (path) => rmSync(path, { recursive: true, force: true }));
    const browser = cleanup.adopt(await launchBrowser(home), (one) => one.close());

    const page = await browser.open(`${dashboard.url}/callback?code=the-code&state=forged`, {
      ignoreHTTPSErrors: true,
    });
    await page.getByText("was not started in this tab").waitFor();
    await page.goto(`${dashboard.url}/changes?namespace=shop`);
    await page.getByRole("button", { name: "Sign in with your identity provider" }).click();
    await page.getByText("ada with id-1").waitFor();
    expect(page.url()).toBe(`${dashboard.url}/changes?namespace=shop`);
    state.valid = "expired";
    await page.getByRole("link", { name: "Control plane" }).click();
    await page.getByText("ada with id-2").waitFor();
    expect(browser.errors).toEqual([]);
  },
);
