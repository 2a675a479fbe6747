{{- include "rabbitmq.prepare" . -}}
{{/* The hook Job that creates the missing generated Secrets. Random values in a template would change with every GitOps render. */}}
{{- $name := include "rabbitmq.fullName" . }}
{{- $exists := .Release.IsUpgrade }}
{{- $secrets := include "rabbitmq.generatedSecrets" . | fromJsonArray }}
{{- range $secrets }}
{{- $exists = and $exists (lookup "v1" "Secret" $.Release.Namespace .) }}
{{- end }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}-make-password
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rabbitmq.labels" $ | nindent 4 }}
    midships/component: hook
  annotations:
    helm.sh/hook: {{ if not $.midships.initsPassword }}pre-install,{{ end }}{{ if not $exists }}pre-upgrade,{{ end }}pre-rollback
    helm.sh/hook-weight: "-5"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    {{- with omit $.Values.commonAnnotations "argocd.argoproj.io/sync-wave" }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-make-password
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rabbitmq.labels" $ | nindent 4 }}
    midships/component: hook
  annotations:
    helm.sh/hook: {{ if not $.midships.initsPassword }}pre-install,{{ end }}{{ if not $exists }}pre-upgrade,{{ end }}pre-rollback
    helm.sh/hook-weight: "-4"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    {{- with omit $.Values.commonAnnotations "argocd.argoproj.io/sync-wave" }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
rules:
  # Who may create objects cannot be told which.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-make-password
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rabbitmq.labels" $ | nindent 4 }}
    midships/component: hook
  annotations:
    helm.sh/hook: {{ if not $.midships.initsPassword }}pre-install,{{ end }}{{ if not $exists }}pre-upgrade,{{ end }}pre-rollback
    helm.sh/hook-weight: "-3"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    {{- with omit $.Values.commonAnnotations "argocd.argoproj.io/sync-wave" }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}-make-password
subjects:
  - kind: ServiceAccount
    name: {{ $name }}-make-password
    namespace: {{ .Release.Namespace | quote }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-make-password
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rabbitmq.labels" $ | nindent 4 }}
    midships/component: hook
  annotations:
    helm.sh/hook: {{ if not $.midships.initsPassword }}pre-install,{{ end }}{{ if not $exists }}pre-upgrade,{{ end }}pre-rollback
    helm.sh/hook-weight: "-2"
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
  activeDeadlineSeconds: {{ include "rabbitmq.deadlineSeconds" . }}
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
        {{- include "rabbitmq.podLabels" . | nindent 8 }}
        midships/component: hook
        {{- with .Values.hook.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with include "rabbitmq.jobAnnotations" (dict "root" . "annotations" .Values.hook.annotations) }}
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
      serviceAccountName: {{ $name }}-make-password
      automountServiceAccountToken: true
      enableServiceLinks: false
      terminationGracePeriodSeconds: 20
      {{- with $.Values.hook.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $.Values.hook.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- $containerDefaults := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
      {{- $containerSecurity := deepCopy $containerDefaults }}
      {{- include "rabbitmq.override" (list $containerSecurity $.Values.containerSecurityContext $.Values.hook.containerSecurityContext) }}
      {{- $podDefaults := dict "runAsNonRoot" true "runAsUser" (65532) "runAsGroup" (65532) "seccompProfile" (dict "type" "RuntimeDefault") }}
      {{- $podSecurity := deepCopy $podDefaults }}
      {{- if and $.midships.openShift (not false) }}
      {{- $podSecurity = omit $podSecurity "runAsUser" "runAsGroup" "fsGroup" }}
      {{- end }}
      {{- include "rabbitmq.override" (list $podSecurity $.Values.podSecurityContext $.Values.hook.securityContext) }}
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
          image: {{ include "rabbitmq.image" (dict "root" $ "image" $.Values.hook.image) | quote }}
          imagePullPolicy: {{ $.Values.hook.image.pullPolicy }}
          args: [make-password, {{ $name }}-hook, --namespace, {{ $.Release.Namespace | quote }}, --cluster, {{ $name }}]
          env:
            - name: MIDSHIPS_IDENTITY
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            {{- include "rabbitmq.resources" $.Values.hook.resources | nindent 12 }}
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

        {{- range without $secrets (print $name "-hook") }}
        - name: {{ trimPrefix (print $name "-") . }}
          image: {{ include "rabbitmq.image" (dict "root" $ "image" $.Values.hook.image) | quote }}
          imagePullPolicy: {{ $.Values.hook.image.pullPolicy }}
          args: [make-password, {{ . }}, --namespace, {{ $.Release.Namespace | quote }}, --cluster, {{ $name }}]
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            {{- include "rabbitmq.resources" $.Values.hook.resources | nindent 12 }}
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
        {{- end }}
{{- if .midships.initsPassword }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}-init-password
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rabbitmq.labels" $ | nindent 4 }}
    midships/component: hook
  annotations:
    midships/temporary: "true"
    helm.toolkit.fluxcd.io/driftDetection: disabled
    {{- with $.Values.commonAnnotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-init-password
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rabbitmq.labels" $ | nindent 4 }}
    midships/component: hook
  annotations:
    midships/temporary: "true"
    helm.toolkit.fluxcd.io/driftDetection: disabled
    {{- with $.Values.commonAnnotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
rules:
  # Who may create objects cannot be told which.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create]
  # No hook may follow, so the Job gives up these permissions itself.
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [rolebindings]
    resourceNames: ["{{ $name }}-init-password"]
    verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-init-password
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rabbitmq.labels" $ | nindent 4 }}
    midships/component: hook
  annotations:
    midships/temporary: "true"
    helm.toolkit.fluxcd.io/driftDetection: disabled
    {{- with $.Values.commonAnnotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}-init-password
subjects:
  - kind: ServiceAccount
    name: {{ $name }}-init-password
    namespace: {{ .Release.Namespace | quote }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-init-password
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rabbitmq.labels" $ | nindent 4 }}
    midships/component: hook
  annotations:
    midships/temporary: "true"
    helm.toolkit.fluxcd.io/driftDetection: disabled
    {{- with $.Values.commonAnnotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  backoffLimit: 3
  activeDeadlineSeconds: {{ include "rabbitmq.deadlineSeconds" . }}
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
        {{- include "rabbitmq.podLabels" . | nindent 8 }}
        midships/component: hook
        {{- with .Values.hook.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with include "rabbitmq.jobAnnotations" (dict "root" . "annotations" .Values.hook.annotations) }}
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
      serviceAccountName: {{ $name }}-init-password
      automountServiceAccountToken: true
      enableServiceLinks: false
      terminationGracePeriodSeconds: 20
      {{- with $.Values.hook.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $.Values.hook.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- $containerDefaults := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
      {{- $containerSecurity := deepCopy $containerDefaults }}
      {{- include "rabbitmq.override" (list $containerSecurity $.Values.containerSecurityContext $.Values.hook.containerSecurityContext) }}
      {{- $podDefaults := dict "runAsNonRoot" true "runAsUser" (65532) "runAsGroup" (65532) "seccompProfile" (dict "type" "RuntimeDefault") }}
      {{- $podSecurity := deepCopy $podDefaults }}
      {{- if and $.midships.openShift (not false) }}
      {{- $podSecurity = omit $podSecurity "runAsUser" "runAsGroup" "fsGroup" }}
      {{- end }}
      {{- include "rabbitmq.override" (list $podSecurity $.Values.podSecurityContext $.Values.hook.securityContext) }}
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
          image: {{ include "rabbitmq.image" (dict "root" $ "image" $.Values.hook.image) | quote }}
          imagePullPolicy: {{ $.Values.hook.image.pullPolicy }}
          args: [make-password, {{ join ", " $secrets }}, --namespace, {{ .Release.Namespace | quote }}, --cluster, {{ $name }}]
          env:
            - name: MIDSHIPS_IDENTITY
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: MIDSHIPS_JOB
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['job-name']
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            {{- include "rabbitmq.resources" $.Values.hook.resources | nindent 12 }}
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

{{- end }}
