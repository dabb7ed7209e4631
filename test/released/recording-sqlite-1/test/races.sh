#!/bin/sh
# Written by `lightcone --write-test`. It fails if a finding comes back, and if the search reaches no verdict.
# Its arguments, such as --database URL, are passed on.
cd "$(dirname "$0")"/.. || exit
status=0
npx --no-install lightcone check ./lightcone/program.mjs --only race:orderEnlarge+orderEnlarge:orders "$@" || status=$?
exit "$status"
