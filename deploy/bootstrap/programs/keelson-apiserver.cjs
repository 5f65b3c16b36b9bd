#!/usr/bin/env node
// `keelson-apiserver`.
"use strict";

require("../service.cjs").run("apiserver");
