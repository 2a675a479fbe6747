#!/bin/sh
# Mounted as rabbitmq-env.conf, which the server and the CLI tools source. Variables from server.pod.env take precedence.
# shellcheck disable=SC2034

# Containers share CPUs, so schedulers must neither spin nor bind to a core.
SCHEDULER_BUSY_WAIT_THRESHOLD=none
SCHEDULER_BIND_TYPE=u
CTL_ERL_ARGS="+S 1:1 +sbwt none +sbwtdcpu none +sbwtdio none"
# Each scheduler has its own allocators, and by default there is one for each CPU of the Kubernetes node.
if [ -n "${MIDSHIPS_SMALL_NODE:-}" ]; then
  SERVER_ADDITIONAL_ERL_ARGS="+S 1:1 +P 65536" ERL_MAX_PORTS="${ERL_MAX_PORTS:-8192}"
fi
# Erlang sizes its port table by the open file limit, which costs gigabytes on some container runtimes.
export ERL_MAX_PORTS="${ERL_MAX_PORTS:-131072}"
family=inet transport=tcp distribution=
if [ -n "${MIDSHIPS_INTER_NODE_TLS:-}" ]; then
  transport=tls distribution="-ssl_dist_optfile /etc/rabbitmq/inter-node-tls.config"
fi
case "${MIDSHIPS_POD_IP:-}" in
  *:*)
    export ERL_INETRC=/etc/rabbitmq/inetrc-ipv6
    family=inet6 distribution="$distribution -osiris replica_ip_address_family inet6"
    ;;
esac
if [ -n "$distribution" ]; then
  SERVER_START_ARGS="-proto_dist ${family}_$transport $distribution"
  CTL_ERL_ARGS="$CTL_ERL_ARGS $SERVER_START_ARGS"
fi
