#!/bin/sh
# preStop hook: waits until every queue can spare this node, then transfers its leaders. $1 is the time limit of each command.
[ -e /run/midships/running ] || exit 0
timeout "$1" rabbitmq-upgrade await_online_quorum_plus_one --timeout "$1"
timeout "$1" rabbitmq-upgrade drain
exit 0
