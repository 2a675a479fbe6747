# The startup probe of a master, which passes when producers can find it.
# One whose sends wait for a replica starts closed, and is opened here when a replica is connected.
# A replica looks for its master every five seconds, and clients wait three for an answer.
<% from "macros" import closedMark, replicaWait, versionFile %>
set -u
. /scripts/asking.sh
. /scripts/registration.sh

port="${own#*:}"
if ! has_socket "$port" 0A; then
  echo "the broker is not listening on port $port yet"
  exit 1
fi

require_registration || exit 1

# Only now is it certain that the start has left its mark. A kubelet that was restarted probes again, and must not open a master that an
# operation has closed since.
[ -e << closedMark >> ] || exit 0

now="$(date +%s)"
[ -s << closedMark >> ] || echo $((now + << replicaWait >>)) ><< closedMark >>
why='no replica connected within << replicaWait >> s'
if has_socket $((port + << replicationAbove >>)) 01; then
  why='a replica is connected'
  # Before 5.0 it is sent nothing until its first heartbeat, which comes five to six seconds after it has connected.
  # Replicas are upgraded first, so none is older than its master.
  case "$(cat << versionFile >> 2>/dev/null)" in
    '' | 4.*) opens=$((now + 7)) ;;
    *) opens="$now" ;;
  esac
  [ "$(cat << closedMark >>)" -le "$opens" ] || echo "$opens" ><< closedMark >>
fi
if [ "$now" -lt "$(cat << closedMark >>)" ]; then
  echo 'the master stays read-only until a replica connects, for up to << replicaWait >> s'
  exit 1
fi

# Twice: a first registration that is under way may tell the new version of the topics with the permission of before, and name
# servers pass over a version that they know.
if ! { permit 6 && permit 6; }; then
  echo 'cannot make the master writable: check the credentials in accessControl.secretName and the certificate in tls.secretName'
  exit 1
fi
rm << closedMark >>
echo "the master is writable: $why" >/proc/1/fd/1
