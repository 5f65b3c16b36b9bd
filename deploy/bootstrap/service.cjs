// One service by itself, as `keelson-store` and the other programs start it: in this process.
"use strict";

const { join } = require("node:path");
const { ensureDependencies, isCheckout, root } = require("./toolchain.cjs");
const { handToMain } = require("./hand-to-main.cjs");

function run(service) {
  ensureDependencies();
  handToMain(`services/${service}/src`, process.argv.slice(2), { isServer: true, settings: memorySettingsOf(service) });
}

/** Returns the service's memory settings as environment variables. The user's own take precedence. */
function memorySettingsOf(service) {
  const table = require(join(root, isCheckout ? "." : "dist", "libs/platform/adapters/src/memory/programs.json"));
  const { nodeFlags, env } = table[service] ?? table.default;
  const variables = Object.entries(env).map(([name, value]) => [name, process.env[name] ?? value]);
  // Of two equal flags, the later one counts.
  return { ...Object.fromEntries(variables), NODE_OPTIONS: [...nodeFlags, process.env.NODE_OPTIONS ?? ""].join(" ") };
}

module.exports = { run };
