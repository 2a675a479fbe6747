{{- include "redis-cluster.prepare" . -}}
{{/* What the hook program writes to: the journal, and who may act. */}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "redis-cluster.fullName" $ }}-journal
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "redis-cluster.labels" $ | nindent 4 }}
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "redis-cluster.fullName" $ }}-operations
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "redis-cluster.labels" $ | nindent 4 }}
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
---
# The Jobs add the logs of the pods that they replace.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "redis-cluster.fullName" $ }}-logs
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "redis-cluster.labels" $ | nindent 4 }}
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- /* After a failed sync, Argo CD shows this pod's termination message in the Application's status. For a Job it shows only the exit code. */}}
{{- if not .midships.isLive }}
{{- $name := include "redis-cluster.fullName" . }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}-failure
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "redis-cluster.labels" $ | nindent 4 }}
    midships/component: hook
  annotations:
    argocd.argoproj.io/hook: SyncFail
    argocd.argoproj.io/hook-delete-policy: BeforeHookCreation,HookFailed
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    {{- with $.Values.commonAnnotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-failure
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "redis-cluster.labels" $ | nindent 4 }}
    midships/component: hook
  annotations:
    argocd.argoproj.io/hook: SyncFail
    argocd.argoproj.io/hook-delete-policy: BeforeHookCreation,HookFailed
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    {{- with $.Values.commonAnnotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
rules:
  - apiGroups: [""]
    resources: [pods, events]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-failure
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "redis-cluster.labels" $ | nindent 4 }}
    midships/component: hook
  annotations:
    argocd.argoproj.io/hook: SyncFail
    argocd.argoproj.io/hook-delete-policy: BeforeHookCreation,HookFailed
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    {{- with $.Values.commonAnnotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}-failure
subjects:
  - kind: ServiceAccount
    name: {{ $name }}-failure
    namespace: {{ .Release.Namespace | quote }}
---
apiVersion: v1
kind: Pod
metadata:
  name: {{ $name }}-failure
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- /* The same labels as the Jobs' pods, so that the same network policies apply. */}}
    {{- $own := dict "midships/component" "hook" }}
    {{- merge $own .Values.hook.labels (include "redis-cluster.labels" . | fromYaml) | toYaml | nindent 4 }}
  annotations:
    argocd.argoproj.io/hook: SyncFail
    argocd.argoproj.io/hook-delete-policy: BeforeHookCreation,HookFailed
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    {{- $logs := $.Values.hook.outputLogs | default "Auto" }}
    {{- if eq $logs "Always" }}
    helm.sh/hook-output-log-policy: hook-succeeded,hook-failed
    {{- else if or (eq $logs "OnFailure") (and (eq $logs "Auto") (not $.midships.hasFlux)) }}
    helm.sh/hook-output-log-policy: hook-failed
    {{- end }}
    {{- with include "redis-cluster.jobAnnotations" (dict "root" . "annotations" (merge (dict) .Values.hook.annotations .Values.commonAnnotations)) }}
    {{- . | nindent 4 }}
    {{- end }}
spec:
  activeDeadlineSeconds: 60
  restartPolicy: Never
  {{- with $.Values.imagePullSecrets }}
  imagePullSecrets:
    {{- range . }}
    - name: {{ . | quote }}
    {{- end }}
  {{- end }}
  serviceAccountName: {{ $name }}-failure
  automountServiceAccountToken: true
  enableServiceLinks: false
  terminationGracePeriodSeconds: 20
  {{- with $.Values.hook.nodeSelector }}
  nodeSelector:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with $.Values.hook.tolerations }}
  tolerations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- $containerDefaults := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
  {{- $containerSecurity := deepCopy $containerDefaults }}
  {{- include "redis-cluster.override" (list $containerSecurity $.Values.containerSecurityContext $.Values.hook.containerSecurityContext) }}
  {{- $podDefaults := dict "runAsNonRoot" true "runAsUser" (65532) "runAsGroup" (65532) "seccompProfile" (dict "type" "RuntimeDefault") }}
  {{- $podSecurity := deepCopy $podDefaults }}
  {{- if and $.midships.openShift (not false) }}
  {{- $podSecurity = omit $podSecurity "runAsUser" "runAsGroup" "fsGroup" }}
  {{- end }}
  {{- include "redis-cluster.override" (list $podSecurity $.Values.podSecurityContext $.Values.hook.securityContext) }}
  securityContext:
    {{- if ne (toJson $podSecurity) (toJson $podDefaults) }}
    {{- toYaml $podSecurity | nindent 4 }}
    {{- else }}
    runAsNonRoot: true
    runAsUser: {{ 65532 }}
    runAsGroup: {{ 65532 }}
    seccompProfile:
      type: RuntimeDefault
    {{- end }}
  containers:
    - name: hook
      image: {{ include "redis-cluster.image" (dict "root" $ "image" $.Values.hook.image) | quote }}
      imagePullPolicy: {{ $.Values.hook.image.pullPolicy }}
      args: [report-failure, --namespace, {{ quote .Release.Namespace }}{{ range splitList " " "before after pre-backup restore make-password preflight server-nodes sentinel-nodes" }}, {{ print $name "-" . | trunc 63 | trimSuffix "-" }}{{ end }}]
      env:
        - name: MIDSHIPS_IDENTITY
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
      terminationMessagePolicy: FallbackToLogsOnError
      resources:
        {{- include "redis-cluster.resources" $.Values.hook.resources | nindent 8 }}
      securityContext:
        {{- if not (deepEqual $containerSecurity $containerDefaults) }}
        {{- toYaml $containerSecurity | nindent 8 }}
        {{- else }}
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop:
            - ALL
        {{- end }}

{{- end }}
