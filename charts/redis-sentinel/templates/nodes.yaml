{{- include "redis-sentinel.prepare" . -}}
{{/* The hook Jobs that refuse pods which must keep apart and have too few nodes for it, before anything is made or changed. Each has as
     many pods as it stands in for, with the same choice of nodes. */}}
{{- $name := include "redis-sentinel.fullName" . }}
{{- if and (eq .Values.servers.antiAffinity "Hard") (not .Values.server.pod.affinity) (gt (add (int .Values.servers.replicas) 1) 1) }}
{{- $wanted := add (int .Values.servers.replicas) 1 }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}-server-nodes
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "redis-sentinel.labels" $ | nindent 4 }}
    midships/component: hook
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "-15"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    {{- with omit $.Values.commonAnnotations "argocd.argoproj.io/sync-wave" }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-server-nodes
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "redis-sentinel.labels" $ | nindent 4 }}
    midships/component: hook
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "-14"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    {{- with omit $.Values.commonAnnotations "argocd.argoproj.io/sync-wave" }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
rules:
  # Who may list objects cannot be told which.
  - apiGroups: [""]
    resources: [pods]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-server-nodes
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "redis-sentinel.labels" $ | nindent 4 }}
    midships/component: hook
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "-13"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    {{- with omit $.Values.commonAnnotations "argocd.argoproj.io/sync-wave" }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}-server-nodes
subjects:
  - kind: ServiceAccount
    name: {{ $name }}-server-nodes
    namespace: {{ .Release.Namespace | quote }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-server-nodes
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "redis-sentinel.labels" $ | nindent 4 }}
    midships/component: hook
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "-12"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    {{- $logs := $.Values.hook.outputLogs | default "Auto" }}
    {{- if eq $logs "Always" }}
    helm.sh/hook-output-log-policy: hook-succeeded,hook-failed
    {{- else if or (eq $logs "OnFailure") (and (eq $logs "Auto") (not $.midships.hasFlux)) }}
    helm.sh/hook-output-log-policy: hook-failed
    {{- end }}
    {{- with omit $.Values.commonAnnotations "argocd.argoproj.io/sync-wave" }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  backoffLimit: 3
  activeDeadlineSeconds: {{ ternary (include "redis-sentinel.deadlineSeconds" .) 360 .midships.isLive }}
  # Helm deletes a successful Job. A failed one is kept for a day.
  ttlSecondsAfterFinished: 86400
  # Retry only crashes. With this policy, a pod is replaced only after it has terminated.
  podFailurePolicy:
    rules:
      - action: FailJob
        onExitCodes:
          containerName: hook
          operator: In
          values: [10, 11, 12, 13, 64, 70]
      - action: Ignore
        onPodConditions:
          - type: DisruptionTarget
            status: "True"
  template:
    metadata:
      labels:
        {{- include "redis-sentinel.podLabels" . | nindent 8 }}
        midships/component: hook
        {{- with .Values.hook.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with include "redis-sentinel.jobAnnotations" (dict "root" . "annotations" .Values.hook.annotations) }}
      annotations:
        {{- . | nindent 8 }}
      {{- end }}
    spec:
      restartPolicy: Never
      {{- with $.Values.imagePullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ . | quote }}
        {{- end }}
      {{- end }}
      serviceAccountName: {{ $name }}-server-nodes
      automountServiceAccountToken: true
      enableServiceLinks: false
      terminationGracePeriodSeconds: 20
      {{- with $.Values.server.pod.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $.Values.server.pod.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- $containerDefaults := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
      {{- $containerSecurity := deepCopy $containerDefaults }}
      {{- include "redis-sentinel.override" (list $containerSecurity $.Values.containerSecurityContext $.Values.hook.containerSecurityContext) }}
      {{- $podDefaults := dict "runAsNonRoot" true "runAsUser" (65532) "runAsGroup" (65532) "seccompProfile" (dict "type" "RuntimeDefault") }}
      {{- $podSecurity := deepCopy $podDefaults }}
      {{- if and $.midships.openShift (not false) }}
      {{- $podSecurity = omit $podSecurity "runAsUser" "runAsGroup" "fsGroup" }}
      {{- end }}
      {{- include "redis-sentinel.override" (list $podSecurity $.Values.podSecurityContext $.Values.hook.securityContext) }}
      securityContext:
        {{- if ne (toJson $podSecurity) (toJson $podDefaults) }}
        {{- toYaml $podSecurity | nindent 8 }}
        {{- else }}
        runAsNonRoot: true
        runAsUser: {{ 65532 }}
        runAsGroup: {{ 65532 }}
        seccompProfile:
          type: RuntimeDefault
        {{- end }}
      containers:
        - name: hook
          image: {{ include "redis-sentinel.image" (dict "root" $ "image" $.Values.hook.image) | quote }}
          imagePullPolicy: {{ $.Values.hook.image.pullPolicy }}
          args: [count-nodes, {{ $wanted | quote }}, --field, servers.antiAffinity, --component, server, --namespace, {{ .Release.Namespace | quote }}, --cluster, {{ $name }}, --identity, $(MIDSHIPS_IDENTITY)]
          env:
            - name: MIDSHIPS_IDENTITY
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            {{- include "redis-sentinel.resources" $.Values.hook.resources | nindent 12 }}
          securityContext:
            {{- if not (deepEqual $containerSecurity $containerDefaults) }}
            {{- toYaml $containerSecurity | nindent 12 }}
            {{- else }}
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
            {{- end }}

      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  midships/cluster: {{ include "redis-sentinel.fullName" $ }}
                  batch.kubernetes.io/job-name: {{ $name }}-server-nodes

  parallelism: {{ $wanted }}
  completions: {{ $wanted }}
{{- end }}
{{- if and (eq .Values.sentinels.pod.antiAffinity "Hard") (not .Values.sentinels.pod.affinity) (gt (int .Values.sentinels.count) 1) }}
{{- $wanted := int .Values.sentinels.count }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}-sentinel-nodes
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "redis-sentinel.labels" $ | nindent 4 }}
    midships/component: hook
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "-11"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    {{- with omit $.Values.commonAnnotations "argocd.argoproj.io/sync-wave" }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-sentinel-nodes
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "redis-sentinel.labels" $ | nindent 4 }}
    midships/component: hook
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "-10"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    {{- with omit $.Values.commonAnnotations "argocd.argoproj.io/sync-wave" }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
rules:
  # Who may list objects cannot be told which.
  - apiGroups: [""]
    resources: [pods]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-sentinel-nodes
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "redis-sentinel.labels" $ | nindent 4 }}
    midships/component: hook
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "-9"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    {{- with omit $.Values.commonAnnotations "argocd.argoproj.io/sync-wave" }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}-sentinel-nodes
subjects:
  - kind: ServiceAccount
    name: {{ $name }}-sentinel-nodes
    namespace: {{ .Release.Namespace | quote }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-sentinel-nodes
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "redis-sentinel.labels" $ | nindent 4 }}
    midships/component: hook
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "-8"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    {{- $logs := $.Values.hook.outputLogs | default "Auto" }}
    {{- if eq $logs "Always" }}
    helm.sh/hook-output-log-policy: hook-succeeded,hook-failed
    {{- else if or (eq $logs "OnFailure") (and (eq $logs "Auto") (not $.midships.hasFlux)) }}
    helm.sh/hook-output-log-policy: hook-failed
    {{- end }}
    {{- with omit $.Values.commonAnnotations "argocd.argoproj.io/sync-wave" }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  backoffLimit: 3
  activeDeadlineSeconds: {{ ternary (include "redis-sentinel.deadlineSeconds" .) 360 .midships.isLive }}
  # Helm deletes a successful Job. A failed one is kept for a day.
  ttlSecondsAfterFinished: 86400
  # Retry only crashes. With this policy, a pod is replaced only after it has terminated.
  podFailurePolicy:
    rules:
      - action: FailJob
        onExitCodes:
          containerName: hook
          operator: In
          values: [10, 11, 12, 13, 64, 70]
      - action: Ignore
        onPodConditions:
          - type: DisruptionTarget
            status: "True"
  template:
    metadata:
      labels:
        {{- include "redis-sentinel.podLabels" . | nindent 8 }}
        midships/component: hook
        {{- with .Values.hook.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with include "redis-sentinel.jobAnnotations" (dict "root" . "annotations" .Values.hook.annotations) }}
      annotations:
        {{- . | nindent 8 }}
      {{- end }}
    spec:
      restartPolicy: Never
      {{- with $.Values.imagePullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ . | quote }}
        {{- end }}
      {{- end }}
      serviceAccountName: {{ $name }}-sentinel-nodes
      automountServiceAccountToken: true
      enableServiceLinks: false
      terminationGracePeriodSeconds: 20
      {{- with $.Values.sentinels.pod.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $.Values.sentinels.pod.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- $containerDefaults := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
      {{- $containerSecurity := deepCopy $containerDefaults }}
      {{- include "redis-sentinel.override" (list $containerSecurity $.Values.containerSecurityContext $.Values.hook.containerSecurityContext) }}
      {{- $podDefaults := dict "runAsNonRoot" true "runAsUser" (65532) "runAsGroup" (65532) "seccompProfile" (dict "type" "RuntimeDefault") }}
      {{- $podSecurity := deepCopy $podDefaults }}
      {{- if and $.midships.openShift (not false) }}
      {{- $podSecurity = omit $podSecurity "runAsUser" "runAsGroup" "fsGroup" }}
      {{- end }}
      {{- include "redis-sentinel.override" (list $podSecurity $.Values.podSecurityContext $.Values.hook.securityContext) }}
      securityContext:
        {{- if ne (toJson $podSecurity) (toJson $podDefaults) }}
        {{- toYaml $podSecurity | nindent 8 }}
        {{- else }}
        runAsNonRoot: true
        runAsUser: {{ 65532 }}
        runAsGroup: {{ 65532 }}
        seccompProfile:
          type: RuntimeDefault
        {{- end }}
      containers:
        - name: hook
          image: {{ include "redis-sentinel.image" (dict "root" $ "image" $.Values.hook.image) | quote }}
          imagePullPolicy: {{ $.Values.hook.image.pullPolicy }}
          args: [count-nodes, {{ $wanted | quote }}, --field, sentinels.pod.antiAffinity, --component, sentinel, --namespace, {{ .Release.Namespace | quote }}, --cluster, {{ $name }}, --identity, $(MIDSHIPS_IDENTITY)]
          env:
            - name: MIDSHIPS_IDENTITY
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            {{- include "redis-sentinel.resources" $.Values.hook.resources | nindent 12 }}
          securityContext:
            {{- if not (deepEqual $containerSecurity $containerDefaults) }}
            {{- toYaml $containerSecurity | nindent 12 }}
            {{- else }}
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
            {{- end }}

      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  midships/cluster: {{ include "redis-sentinel.fullName" $ }}
                  batch.kubernetes.io/job-name: {{ $name }}-sentinel-nodes

  parallelism: {{ $wanted }}
  completions: {{ $wanted }}
{{- end }}
