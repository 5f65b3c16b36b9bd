#!/usr/bin/env node
// `keelson-hollow`.
"use strict";

require("../service.cjs").run("hollow");
