#!/usr/bin/env node
// `keelson-proxy`.
"use strict";

require("../service.cjs").run("kube-proxy");
