#!/usr/bin/env node
// The `keelson` command: hands over to services/cli.
"use strict";

const { ensureDependencies } = require("./toolchain.cjs");
const { handToMain } = require("./hand-to-main.cjs");

ensureDependencies();
handToMain("services/cli/src", process.argv.slice(2));
