#!/usr/bin/env node
// `keelson-kubelet`.
"use strict";

require("../service.cjs").run("kubelet");
