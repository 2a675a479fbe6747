# shellcheck shell=sh
# Runs mqadmin with the release's name servers, credentials and TLS settings. Usage: sh /scripts/cli.sh COMMAND [OPTION...]
# shellcheck disable=SC1091
. /scripts/java.sh
run_tool "$@"
