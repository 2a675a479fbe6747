{{/* The servers: a Service for clients, a headless one of all pods, a PodDisruptionBudget, and a StatefulSet for each shard. Which of a
     shard's servers is its master is for the cluster to say. */}}
<% from "shared/pods" import disruption_budget %>
<% from "shared/guards" import protected %>
<% from "shared/macros" import claims, metadata %>
<% from "macros" import ports, server_template, status_port %>
<% set of_shard = ["midships/shard: {{ $shard | quote }}"] %>
{{/* The pod of a server, as its StatefulSet has it: takes the root with the shard in it. */}}
{{- define "redis-cluster.serverTemplate" }}
<< server_template() >>
{{- end }}

{{/* A digest of it, by which the hook program knows whether an upgrade changes it. */}}
{{- define "redis-cluster.serverTemplateDigest" -}}
{{- include "redis-cluster.serverTemplate" (merge (dict "shard" 0) .) | sha256sum }}
{{- end }}
{{- $name := include "redis-cluster.fullName" . }}
apiVersion: v1
kind: Service
<< metadata("{{ $name }}", "server") >>
spec:
  selector:
    midships/cluster: {{ $name }}
    midships/component: server
  ports:
<< ports(4) >>
---
# By it, servers find each other, and operations reach each of them by its name.
apiVersion: v1
kind: Service
<< metadata("{{ $name }}-servers", "server") >>
spec:
  clusterIP: None
  # Also before they are ready: that is when they look for each other.
  publishNotReadyAddresses: true
  selector:
    midships/cluster: {{ $name }}
    midships/component: server
  ports:
<< ports(4) >>
<< status_port(4) >>
{{- /* A replica that is getting its data is not ready, so that the server from which it gets them stays. One that does not serve may
       always go: the Jobs renew servers that cannot start. */}}
{{- if not .Values.shards.replicasPerShard }}
<# One for all shards: masters of several that go at once may leave no majority of them, without which no shard serves. #>
<< disruption_budget("{{ $name }}", "server", "$.Values.shards.replicasPerShard", []) >>
{{- end }}
{{- $digest := include "redis-cluster.serverTemplateDigest" . }}
{{- range $shard := until (int .Values.shards.count) }}
{{- if $.Values.shards.replicasPerShard }}
<# One for each shard: a master hands over before it goes, so that masters of several may go at once, and a drained node gets empty where
   its servers cannot start elsewhere. #>
<< disruption_budget("{{ $name }}-shard-{{ $shard }}", "server", "$.Values.shards.replicasPerShard", of_shard) >>
{{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
<< protected("{{ $name }}-shard-{{ $shard }}", "server", of_shard, ["midships/template: {{ $digest }}"]) >>
spec:
  serviceName: {{ $name }}-servers
  replicas: {{ ternary 0 (add (int $.Values.shards.replicasPerShard) 1) $.Values.stopped }}
  # None waits for another one: it may be the one without which that is not ready.
  podManagementPolicy: Parallel
  updateStrategy:
    type: OnDelete
  {{- if eq $.Values.persistence.storage.mode "StorageClass" }}
  # A shard that leaves is a StatefulSet that is deleted: a rule keeps onScaleIn and onUninstall alike.
  persistentVolumeClaimRetentionPolicy:
    # The post-upgrade Job applies onScaleIn, and only to pods that were drained.
    whenScaled: Retain
    whenDeleted: {{ $.Values.persistence.storage.onUninstall }}
  {{- end }}
  selector:
    matchLabels:
      midships/cluster: {{ $name }}
      midships/component: server
      midships/shard: {{ $shard | quote }}
  template:
{{- include "redis-cluster.serverTemplate" (merge (dict "shard" $shard) $) }}
<< claims("persistence") >>
{{- end }}
