#!/usr/bin/env node
// `keelson-scheduler`.
"use strict";

require("../service.cjs").run("scheduler");
