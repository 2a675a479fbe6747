{{- include "rocketmq@0.8.0.prepare" . -}}
{{/* The hook Job that creates the missing generated keys. Helm does not own their Secrets, so they outlive an uninstall, as volumes do. */}}
{{- with .midships.generatedKeys }}
{{- $name := include "rocketmq@0.8.0.fullName" $ }}
{{- $exists := $.Release.IsUpgrade }}
{{- range . }}
{{- $exists = and $exists (lookup "v1" "Secret" $.Release.Namespace .) }}
{{- end }}
{{- $events := print "pre-install," (ternary "pre-upgrade," "" (not $exists)) "pre-rollback" }}
{{- $arguments := concat (list "make-password" "--keys" "--namespace" $.Release.Namespace "--cluster" $name) . }}
{{- /* Proxies and transfers reach every broker of shared name servers, so those releases start with one administrator. */}}
{{- $other := $.Values.nameServers.release }}
{{- $readable := list }}
{{- if and (eq $.Values.nameServers.source "Release") (eq (default $.Release.Namespace $other.namespace) $.Release.Namespace) $.midships.sharesKeys }}
{{- $shared := print (include "rocketmq@0.8.0.fullNameOf" $other.name) "-keys" }}
{{- $arguments = concat $arguments (list "--first-from" $shared) }}
{{- $readable = list $shared (first .) }}
{{- end }}
{{- with $ }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "rocketmq@0.8.0.hookMetadata" (merge (dict "events" $events "hookName" (print $name "-make-password") "isTemporary" true "weight" -5) $) | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "rocketmq@0.8.0.hookMetadata" (merge (dict "events" $events "hookName" (print $name "-make-password") "isTemporary" true "weight" -4) $) | nindent 2 }}
rules:
  # Who may create objects cannot be told which.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create]
  {{- with $readable }}
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: {{ toJson . }}
    verbs: [get]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "rocketmq@0.8.0.hookMetadata" (merge (dict "events" $events "hookName" (print $name "-make-password") "isTemporary" true "weight" -3) $) | nindent 2 }}
{{ include "rocketmq@0.8.0.bindOwnRole" (merge (dict "role" (print $name "-make-password")) $) }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "rocketmq@0.8.0.hookMetadata" (merge (dict "events" $events "hookName" (print $name "-make-password") "isJob" true
          "isTemporary" true "weight" (ternary -2 -1 (empty $readable))) $) | nindent 2 }}
spec:
  {{- include "rocketmq@0.8.0.hookJob" (merge (dict "account" (print $name "-make-password") "args" (toJson $arguments | trimAll "[]") "hasToken" true) $) | nindent 2 }}
{{- end }}
{{- end }}
