#!/usr/bin/env node
// `keelson-dns`.
"use strict";

require("../service.cjs").run("dns");
