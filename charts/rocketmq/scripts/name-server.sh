# Starts a name server.
. /scripts/java.sh
. /scripts/store.sh
require_data_node nameServers

configuration=/var/rocketmq/name-server.conf
{
  echo 'listenPort=9876'
  echo 'kvConfigPath=/data/kvConfig.json'
  echo 'configStorePath=/data/namesrv.properties'
} >"$configuration"

become org.apache.rocketmq.namesrv.NamesrvStartup -c "$configuration"
