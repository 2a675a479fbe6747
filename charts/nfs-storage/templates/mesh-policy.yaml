{{- include "nfs-storage@0.8.0.prepare" . -}}
{{/* A mesh delivers connections on its own port: 15008 for Istio ambient mode, 4143 for Linkerd's opaque transport. */}}
