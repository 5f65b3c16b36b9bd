// Chromium for tests of the dashboard. It records every script error and every violation of the content security policy.
import { spawnSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";

import { join } from "node:path";
import axe from "axe-core";
import { type Browser, type BrowserContextOptions, chromium, type Page } from "playwright-core";

export type TestBrowser = {
  /** A page with storage of its own. */
  readonly open: (url: string, options?: BrowserContextOptions) => Promise<Page>;
  readonly errors: readonly string[];
  readonly close: () => Promise<void>;
};

export function chromiumPath(): string | undefined {
  return spawnSync("sh", ["-c", "command -v chromium"], { encoding: "utf8" }).stdout.trim() || undefined;
}

/** `enter` are the words that run a command in the cluster's network namespace. */
export async function launchBrowser(folder: string, enter: readonly string[] = []): Promise<TestBrowser> {
  const executablePath = join(folder, "chromium");
  writeFileSync(executablePath, `#!/bin/sh\nexec ${[...enter, chromiumPath()].join(" ")} "$@"\n`, { mode: 0o700 });
  const browser: Browser = await chromium.launch({
    executablePath,
    args: ["--disable-gpu", "--disable-quic"],
    timeout: 120_000,
  });
  const errors: string[] = [];
  return {
    errors,
    close: () => browser.close(),
    open: async (url, options) => {
      const page = await browser.newPage({ viewport: { width: 1360, height: 820 }, locale: "en-GB", ...options });
      page.setDefaultTimeout(90_000);
      page.on("pageerror", (error) => errors.push(error.message));
      page.on(
        "console",
        (message) => /Content Security Policy|Trusted/.test(message.text()) && errors.push(message.text()),
      );
      await page.goto(url);
      return page;
    },
  };
}

/** What axe-core calls serious or critical on the page as it is now. */
export async function accessibilityViolations(page: Page): Promise<readonly string[]> {
  if (await page.evaluate("typeof axe === 'undefined'")) await page.evaluate(axe.source);
  type Violation = { id: string; impact: string; nodes: { html: string; failureSummary: string }[] };
  const violations = await page.evaluate<Violation[]>(
    "axe.run({ resultTypes: ['violations'], preload: false }).then((found) => found.violations)",
  );
  return violations
    .filter(({ impact }) => impact === "serious" || impact === "critical")
    .map(({ id, nodes: [node] }) => `${id}: ${node?.html}: ${node?.failureSummary}`);
}

/** Saves a picture if KEELSON_SCREENSHOTS names a folder. */
export async function screenshot(page: Page, name: string): Promise<void> {
  const folder = process.env["KEELSON_SCREENSHOTS"];
  if (folder === undefined) return;
  mkdirSync(folder, { recursive: true });
  await page.screenshot({ path: join(folder, `${name}.png`) });
}
