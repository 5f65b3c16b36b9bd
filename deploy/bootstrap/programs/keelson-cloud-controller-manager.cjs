#!/usr/bin/env node
// `keelson-cloud-controller-manager`, on any Node from 18 on.
"use strict";

require("../service.cjs").run("cloud-controller-manager");
