{{- include "redis-cluster@0.8.0.prepare" . -}}
{{/* The hook Jobs that refuse pods which must keep apart and have too few nodes for it, before anything is made or changed. Each has as
     many pods as it stands in for, with the same choice of nodes. */}}
{{- $name := include "redis-cluster@0.8.0.fullName" . }}
{{- if and (eq .Values.shards.antiAffinity "Hard") (not .Values.server.pod.affinity) (gt (add (int .Values.shards.replicasPerShard) 1) 1) }}
{{- $wanted := add (int .Values.shards.replicasPerShard) 1 }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "redis-cluster@0.8.0.hookMetadata"
      (merge (dict "events" "pre-install,pre-upgrade" "hookName" (print $name "-server-nodes") "isTemporary" true "weight" -11) $)
      | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "redis-cluster@0.8.0.hookMetadata"
      (merge (dict "events" "pre-install,pre-upgrade" "hookName" (print $name "-server-nodes") "isTemporary" true "weight" -10) $)
      | nindent 2 }}
rules:
  # Who may list objects cannot be told which.
  - apiGroups: [""]
    resources: [pods]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "redis-cluster@0.8.0.hookMetadata"
      (merge (dict "events" "pre-install,pre-upgrade" "hookName" (print $name "-server-nodes") "isTemporary" true "weight" -9) $)
      | nindent 2 }}
{{ include "redis-cluster@0.8.0.bindOwnRole" (merge (dict "role" (print $name "-server-nodes")) $) }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "redis-cluster@0.8.0.hookMetadata" (merge (dict "events" "pre-install,pre-upgrade"
          "hookName" (print $name "-server-nodes") "isJob" true "isTemporary" true "weight" -8) $) | nindent 2 }}
spec:
  {{- include "redis-cluster@0.8.0.hookJob" (merge (dict "account" (print $name "-server-nodes")
          "args" (print "count-nodes, " ($wanted | quote) ", --field, shards.antiAffinity, --component, server, --namespace, "
            (.Release.Namespace | quote) ", --cluster, " $name ", --identity, $(MIDSHIPS_IDENTITY)") "hasToken" true
          "placement" $.Values.server.pod) $) | nindent 2 }}

      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  midships/cluster: {{ include "redis-cluster@0.8.0.fullName" $ }}
                  batch.kubernetes.io/job-name: {{ $name }}-server-nodes

  parallelism: {{ $wanted }}
  completions: {{ $wanted }}
{{- end }}
