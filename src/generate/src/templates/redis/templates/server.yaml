{{/* The server: a Service for clients, a headless one of the pod, and a StatefulSet of one. A budget would have nothing to say: with
     one pod it could only forbid that a node is drained. */}}
<% from "shared/guards" import protected %>
<% from "shared/macros" import claims, metadata %>
<% from "macros" import ports, server_template %>
{{/* The pod of the server, as its StatefulSet has it. */}}
{{- define "redis.serverTemplate" }}
<< server_template() >>
{{- end }}

{{/* A digest of it, by which the hook program knows whether an upgrade changes it. */}}
{{- define "redis.serverTemplateDigest" -}}
{{- include "redis.serverTemplate" . | sha256sum }}
{{- end }}
{{- $name := printf "%s-server" (include "redis.fullName" .) }}
apiVersion: v1
kind: Service
<< metadata('{{ include "redis.fullName" $ }}', "server") >>
spec:
  selector:
    midships/cluster: {{ include "redis.fullName" . }}
    midships/component: server
  ports:
<< ports(4) >>
---
apiVersion: v1
kind: Service
<< metadata("{{ $name }}", "server") >>
spec:
  clusterIP: None
  # Operations reach a server that loads its data too.
  publishNotReadyAddresses: true
  selector:
    midships/cluster: {{ include "redis.fullName" . }}
    midships/component: server
  ports:
<< ports(4) >>
---
apiVersion: apps/v1
kind: StatefulSet
<< protected("{{ $name }}", "server", [], ['midships/template: {{ include "redis.serverTemplateDigest" . }}']) >>
spec:
  serviceName: {{ $name }}
  replicas: {{ ternary 0 1 $.Values.stopped }}
  updateStrategy:
    type: OnDelete
  {{- if eq .Values.persistence.storage.mode "StorageClass" }}
  persistentVolumeClaimRetentionPolicy:
    # The only scale-in is a stop.
    whenScaled: Retain
    whenDeleted: {{ .Values.persistence.storage.onUninstall }}
  {{- end }}
  selector:
    matchLabels:
      midships/cluster: {{ include "redis.fullName" . }}
      midships/component: server
  template:
{{- include "redis.serverTemplate" . }}
<< claims("persistence") >>
