#!/usr/bin/env node
// `keelson-cloud-controller-manager`.
"use strict";

require("../service.cjs").run("cloud-controller-manager");
