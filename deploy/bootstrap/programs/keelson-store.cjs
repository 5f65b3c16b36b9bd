#!/usr/bin/env node
// `keelson-store`.
"use strict";

require("../service.cjs").run("store");
