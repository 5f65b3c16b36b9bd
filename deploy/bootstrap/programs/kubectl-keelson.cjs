#!/usr/bin/env node
// `kubectl keelson …`: kubectl runs a program of this name as a plug-in.
"use strict";

require("../keelson.cjs");
