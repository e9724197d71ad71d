#!/bin/sh
# soak.sh - try the longer histories of the models: soak.sh SECONDS SEED
#
# They are exhaustive, so neither argument matters.
set -eu

export DEEPER=2
"${B:-build/plain}/tests/model-call"
"${B:-build/plain}/tests/model-resume"
