{{/* The servers: a Service for clients, one for each pod, a headless one, a PodDisruptionBudget and a StatefulSet. Which of them is the
     master is for the Sentinels to say. */}}
<% from "shared/pods" import disruption_budget %>
<% from "shared/guards" import protected %>
<% from "shared/macros" import claims, metadata %>
<% from "macros" import ports, server_template, status_port %>
{{/* The pod of a server, as its StatefulSet has it. */}}
{{- define "<< chart >>.serverTemplate" }}
<< server_template() >>
{{- end }}

{{/* A digest of it, by which the hook program knows whether an upgrade changes it. */}}
{{- define "<< chart >>.serverTemplateDigest" -}}
{{- include "<< chart >>.serverTemplate" . | sha256sum }}
{{- end }}
{{- $full := include "<< chart >>.fullName" . }}
{{- $name := printf "%s-server" $full }}
# Any server that has the data: for those who read. Who writes asks the Sentinels for the master.
apiVersion: v1
kind: Service
<< metadata("{{ $full }}", "server") >>
spec:
  selector:
    midships/cluster: {{ $full }}
    midships/component: server
  ports:
<< ports(4) >>
---
apiVersion: v1
kind: Service
<< metadata("{{ $name }}-pods", "server") >>
spec:
  clusterIP: None
  # Also before they are ready: that is when they look for the master.
  publishNotReadyAddresses: true
  selector:
    midships/cluster: {{ $full }}
    midships/component: server
  ports:
<< ports(4) >>
<< status_port(4) >>
{{- range $number := until (add (int .Values.servers.replicas) 1 | int) }}
---
# Before 6.2, its address is how others know the server: it outlives the pod. It is there for newer ones too, which may have been older.
apiVersion: v1
kind: Service
<< metadata("{{ $name }}-{{ $number }}", "server") >>
spec:
  publishNotReadyAddresses: true
  selector:
    midships/cluster: {{ $full }}
    statefulset.kubernetes.io/pod-name: {{ $name }}-{{ $number }}
  ports:
<< ports(4) >>
{{- end }}
<# A replica that is getting its data is not ready, so that the server from which it gets them stays. One that does not serve may always go. #>
<< disruption_budget("{{ $name }}", "server", "sub $.Values.servers.replicas $.Values.servers.minReplicas") >>
---
apiVersion: apps/v1
kind: StatefulSet
<< protected("{{ $name }}", "server", [], ['midships/template: {{ include "' ~ chart ~ '.serverTemplateDigest" . }}']) >>
spec:
  serviceName: {{ $name }}-pods
  replicas: {{ ternary 0 (add (int .Values.servers.replicas) 1) $.Values.stopped }}
  # None waits for another one: it may be the one without which that is not ready.
  podManagementPolicy: Parallel
  updateStrategy:
    type: OnDelete
  {{- if eq .Values.persistence.storage.mode "StorageClass" }}
  persistentVolumeClaimRetentionPolicy:
    # The post-upgrade Job applies onScaleIn, and only to pods that were drained.
    whenScaled: Retain
    whenDeleted: {{ .Values.persistence.storage.onUninstall }}
  {{- end }}
  selector:
    matchLabels:
      midships/cluster: {{ $full }}
      midships/component: server
  template:
{{- include "<< chart >>.serverTemplate" . }}
<< claims("persistence") >>
