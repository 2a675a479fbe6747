{{- include "redis-cluster@0.8.0.prepare" . -}}
{{/* What the hook program writes to: the journal, and who may act. */}}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "redis-cluster@0.8.0.metadata" (merge (dict "name" (print (include "redis-cluster@0.8.0.fullName" $) "-journal")) $) | nindent 2 }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "redis-cluster@0.8.0.metadata" (merge (dict "name" (print (include "redis-cluster@0.8.0.fullName" $) "-operations")) $) | nindent 2 }}
---
# The Jobs add the logs of the pods that they replace.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "redis-cluster@0.8.0.metadata" (merge (dict "name" (print (include "redis-cluster@0.8.0.fullName" $) "-logs")) $) | nindent 2 }}
{{- /* After a failed sync, Argo CD shows this pod's termination message in the Application's status. For a Job it shows only the exit code. */}}
{{- if not .midships.isLive }}
{{- $name := include "redis-cluster@0.8.0.fullName" . }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "redis-cluster@0.8.0.metadata" (merge (dict
          "annotations" (list "argocd.argoproj.io/hook: SyncFail"
            "argocd.argoproj.io/hook-delete-policy: BeforeHookCreation,HookFailed" "helm.sh/hook: test"
            "helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded") "component" "hook" "name" (print $name "-failure"))
        $) | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "redis-cluster@0.8.0.metadata" (merge (dict
          "annotations" (list "argocd.argoproj.io/hook: SyncFail"
            "argocd.argoproj.io/hook-delete-policy: BeforeHookCreation,HookFailed" "helm.sh/hook: test"
            "helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded") "component" "hook" "name" (print $name "-failure"))
        $) | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [pods, events]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "redis-cluster@0.8.0.metadata" (merge (dict
          "annotations" (list "argocd.argoproj.io/hook: SyncFail"
            "argocd.argoproj.io/hook-delete-policy: BeforeHookCreation,HookFailed" "helm.sh/hook: test"
            "helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded") "component" "hook" "name" (print $name "-failure"))
        $) | nindent 2 }}
{{ include "redis-cluster@0.8.0.bindOwnRole" (merge (dict "role" (print $name "-failure")) $) }}
---
apiVersion: v1
kind: Pod
metadata:
  name: {{ $name }}-failure
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- /* The same labels as the Jobs' pods, so that the same network policies apply. */}}
    {{- $own := dict "midships/component" "hook" }}
    {{- merge $own .Values.hook.labels (include "redis-cluster@0.8.0.labels" . | fromYaml) | toYaml | nindent 4 }}
  annotations:
    argocd.argoproj.io/hook: SyncFail
    argocd.argoproj.io/hook-delete-policy: BeforeHookCreation,HookFailed
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    {{- with include "redis-cluster@0.8.0.logPolicy" $ }}{{ . | nindent 4 }}{{ end }}
    {{- with include "redis-cluster@0.8.0.jobAnnotations" (dict "root" . "annotations" (merge (dict) .Values.hook.annotations .Values.commonAnnotations)) }}
    {{- . | nindent 4 }}
    {{- end }}
spec:
  activeDeadlineSeconds: 60
  {{- $jobs := list }}
  {{- range splitList " " "before after pre-backup restore test-storage make-password preflight server-nodes sentinel-nodes" }}
  {{- $jobs = append $jobs (print $name "-" . | trunc 63 | trimSuffix "-") }}
  {{- end }}
  {{- include "redis-cluster@0.8.0.hookPod" (merge (dict "account" (print $name "-failure")
          "args" (print "report-failure, --namespace, " (quote .Release.Namespace) ", " (join ", " $jobs)) "hasToken" true) $) |
      nindent 2 }}
{{- end }}
