#!/usr/bin/env node
// `keelson-controller-manager`.
"use strict";

require("../service.cjs").run("controller-manager");
