#!/usr/bin/env node
// `keelson-ingress`.
"use strict";

require("../service.cjs").run("ingress");
