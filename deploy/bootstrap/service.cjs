// One service by itself, as `keelson-store` and the other programs start it: under Node 24, in this process.
"use strict";

const { ensureDependencies } = require("./toolchain.cjs");
const { handToMain } = require("./hand-to-main.cjs");

function run(service) {
  ensureDependencies();
  handToMain(`services/${service}/src`, process.argv.slice(2), { isServer: true });
}

module.exports = { run };
