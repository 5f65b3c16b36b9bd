#!/usr/bin/env node
// `keelson-pod-network`.
"use strict";

require("../service.cjs").run("pod-network");
