#!/usr/bin/env node
// The `keelson` command on any Node from 18 on: hands over to services/cli under Node 24.
"use strict";

const { ensureDependencies } = require("./toolchain.cjs");
const { handToMain } = require("./hand-to-main.cjs");

ensureDependencies();
handToMain("services/cli/src", process.argv.slice(2));
