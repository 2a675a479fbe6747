# Keeps a copy of a release from joining its original. Sourced by the start scripts.
# shellcheck shell=sh

# Exits if this pod's objects were copied from another namespace, as a namespace restore does: they name the original's servers and
# HostPath directories. $1 is a DNS name from the pod's environment, which may be older than its ConfigMap.
refuse_copy() {
  own_namespace="$(sed -n 's/^search[[:space:]]*\([^. ]*\)\.svc\..*$/\1/p' /etc/resolv.conf 2>/dev/null || true)"
  named_namespace="$(printf '%s\n' "$1" | sed -n 's/^\(.*\.\)\{0,1\}\([^.]*\)\.svc\..*$/\2/p')"
  for rendered_for in $(cat /scripts/namespace 2>/dev/null || true) $named_namespace; do
    if [ -n "$own_namespace" ] && [ "$rendered_for" != "$own_namespace" ]; then
      refusal="refusing to start: this pod is in namespace $own_namespace, but was copied from a release in $rendered_for and would join it. \
Do not run helm upgrade or helm uninstall here, which would change the original. Delete the copied objects except PVCs and Secrets with \
credentials, then run helm install in $own_namespace."
      echo "$refusal" >&2
      echo "$refusal" 2>/dev/null >/dev/termination-log || true
      exit 1
    fi
  done
}
