{{- include "rocketmq-topic-transfer.prepare" . -}}
{{/* The Jobs that carry a transfer out and take it back, with exactly the rights that they need: two ConfigMaps of their own. */}}
{{- $name := include "rocketmq-topic-transfer.fullName" . }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}-transfer
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq-topic-transfer.labels" $ | nindent 4 }}
    midships/component: hook
  {{- with include "rocketmq-topic-transfer.serviceAccountAnnotations" $ | fromJson }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-transfer
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq-topic-transfer.labels" $ | nindent 4 }}
    midships/component: hook
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
rules:
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-journal", "{{ $name }}-operations"]
    verbs: [get, update]
  - apiGroups: [""]
    resources: [events]
    verbs: [create]
  {{- if $.midships.uniqueObjects }}
  # To stop a running transfer before an uninstall.
  - apiGroups: [batch]
    resources: [jobs]
    resourceNames: ["{{ $name }}-transfer"]
    verbs: [delete]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-transfer
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq-topic-transfer.labels" $ | nindent 4 }}
    midships/component: hook
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}-transfer
subjects:
  - kind: ServiceAccount
    name: {{ $name }}-transfer
    namespace: {{ $.Release.Namespace | quote }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-transfer
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq-topic-transfer.labels" $ | nindent 4 }}
    midships/component: hook
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
data:
  # Lets the hook distinguish a rollback from an upgrade.
  revision: {{ .Release.Revision | quote }}
  {{- $input := merge (dict "gitOps" .midships.isGitOps "createsSecrets" .midships.createsSecrets) (dict) }}
  rendering.json: {{ toJson $input | quote }}
  {{- if .midships.mayHaveOlderHook }}
  # Hook images before 0.3.0 read these fields of rendering.json from keys of their own.
  gitops: {{ quote $input.gitOps }}
  creates-secrets: {{ quote $input.createsSecrets }}
  {{- with $input.connection }}
  connection.json: {{ toJson . | quote }}
  {{- end }}
  {{- end }}
  desired.json: {{ dict "format" 1 "chart" "rocketmq-topic-transfer" "chartVersion" "0.5.0" "release" .Release.Name "namespace" .Release.Namespace "fullName" $name "templates" dict "values" .midships.hookValues | toJson | quote }}
  # The changed values that only templates read, by path.
  manifest.json: {{ pick .midships "legacyDefaults" "fastStartup" | merge (dict "values" .midships.manifestValues) | toJson | quote }}
  # Defaults set when the chart was published. Tools that export the values omit them.
  defaults.json: "{\"hook\":{\"image\":{\"repository\":\"midships/hook\",\"tag\":\"0.5.0\",\"pullPolicy\":\"IfNotPresent\"}}}"
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-{{ ternary "undo" "transfer" $.midships.uniqueObjects }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq-topic-transfer.labels" $ | nindent 4 }}
    midships/component: hook
  annotations:
    helm.sh/hook: pre-delete
    helm.sh/hook-weight: "1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    {{- $logs := $.Values.hook.outputLogs | default "Auto" }}
    {{- if eq $logs "Always" }}
    helm.sh/hook-output-log-policy: hook-succeeded,hook-failed
    {{- else if or (eq $logs "OnFailure") (and (eq $logs "Auto") (not $.midships.hasFlux)) }}
    helm.sh/hook-output-log-policy: hook-failed
    {{- end }}
    {{- with $.Values.commonAnnotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  backoffLimit: 3
  activeDeadlineSeconds: {{ include "rocketmq-topic-transfer.deadlineSeconds" . }}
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
        {{- include "rocketmq-topic-transfer.podLabels" . | nindent 8 }}
        midships/component: hook
        {{- with .Values.hook.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with include "rocketmq-topic-transfer.jobAnnotations" (dict "root" . "annotations" .Values.hook.annotations) }}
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
      serviceAccountName: {{ $name }}-transfer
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
      {{- include "rocketmq-topic-transfer.override" (list $containerSecurity $.Values.containerSecurityContext $.Values.hook.containerSecurityContext) }}
      {{- $podDefaults := dict "runAsNonRoot" true "runAsUser" (65532) "runAsGroup" (65532) "seccompProfile" (dict "type" "RuntimeDefault") }}
      {{- $podSecurity := deepCopy $podDefaults }}
      {{- if and $.midships.openShift (not false) }}
      {{- $podSecurity = omit $podSecurity "runAsUser" "runAsGroup" "fsGroup" }}
      {{- end }}
      {{- include "rocketmq-topic-transfer.override" (list $podSecurity $.Values.podSecurityContext $.Values.hook.securityContext) }}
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
          image: {{ include "rocketmq-topic-transfer.image" (dict "root" $ "image" $.Values.hook.image) | quote }}
          imagePullPolicy: {{ $.Values.hook.image.pullPolicy }}
          args: [run, --phase, delete, --desired, /etc/midships/desired.json{{ if $.Values.accessControl.secretName }}, --credentials, /etc/midships-credentials{{ end }}{{ if $.Values.tls.secretName }}, --tls, /etc/midships-tls{{ end }}]
          env:
            - name: MIDSHIPS_IDENTITY
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: MIDSHIPS_JOB
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['job-name']
            - name: MIDSHIPS_LOG
              value: {{ eq ($.Values.hook.outputLogs | default "Auto") "Always" | ternary "full" "brief" }}
            {{- if not $.midships.isLive }}
            - name: MIDSHIPS_RENDERED_OFFLINE
              value: "true"
            {{- end }}
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            {{- include "rocketmq-topic-transfer.resources" $.Values.hook.resources | nindent 12 }}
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
          volumeMounts:
            - name: desired
              mountPath: /etc/midships
              readOnly: true
            {{- if $.Values.accessControl.secretName }}
            - name: credentials
              mountPath: /etc/midships-credentials
              readOnly: true
            {{- end }}
            {{- if $.Values.tls.secretName }}
            - name: certificates
              mountPath: /etc/midships-tls
              readOnly: true
            {{- end }}
      volumes:
        - name: desired
          configMap:
            name: {{ include "rocketmq-topic-transfer.fullName" $ }}-transfer
      {{- with $.Values.accessControl.secretName }}
        # Optional, so that the hook starts and reports a missing Secret.
        - name: credentials
          secret:
            secretName: {{ . | quote }}
            {{- if not $.awaitsPassword }}
            optional: true
            items:
              - key: accessKey
                path: accessKey
              - key: secretKey
                path: secretKey
            {{- end }}
      {{- end }}
      {{- with $.Values.tls.secretName }}
        - name: certificates
          secret:
            secretName: {{ . | quote }}
            optional: true
            items:
              - key: ca.crt
                path: ca.crt
              - key: tls.crt
                path: tls.crt

      {{- end }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-transfer
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq-topic-transfer.labels" $ | nindent 4 }}
    midships/component: hook
  annotations:
    helm.sh/hook: post-install,post-upgrade,post-rollback
    helm.sh/hook-weight: "1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    {{- $logs := $.Values.hook.outputLogs | default "Auto" }}
    {{- if eq $logs "Always" }}
    helm.sh/hook-output-log-policy: hook-succeeded,hook-failed
    {{- else if or (eq $logs "OnFailure") (and (eq $logs "Auto") (not $.midships.hasFlux)) }}
    helm.sh/hook-output-log-policy: hook-failed
    {{- end }}
    {{- with $.Values.commonAnnotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  backoffLimit: 3
  activeDeadlineSeconds: {{ include "rocketmq-topic-transfer.deadlineSeconds" . }}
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
        {{- include "rocketmq-topic-transfer.podLabels" . | nindent 8 }}
        midships/component: hook
        {{- with .Values.hook.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with include "rocketmq-topic-transfer.jobAnnotations" (dict "root" . "annotations" .Values.hook.annotations) }}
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
      serviceAccountName: {{ $name }}-transfer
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
      {{- include "rocketmq-topic-transfer.override" (list $containerSecurity $.Values.containerSecurityContext $.Values.hook.containerSecurityContext) }}
      {{- $podDefaults := dict "runAsNonRoot" true "runAsUser" (65532) "runAsGroup" (65532) "seccompProfile" (dict "type" "RuntimeDefault") }}
      {{- $podSecurity := deepCopy $podDefaults }}
      {{- if and $.midships.openShift (not false) }}
      {{- $podSecurity = omit $podSecurity "runAsUser" "runAsGroup" "fsGroup" }}
      {{- end }}
      {{- include "rocketmq-topic-transfer.override" (list $podSecurity $.Values.podSecurityContext $.Values.hook.securityContext) }}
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
          image: {{ include "rocketmq-topic-transfer.image" (dict "root" $ "image" $.Values.hook.image) | quote }}
          imagePullPolicy: {{ $.Values.hook.image.pullPolicy }}
          args: [run, --phase, after, --desired, /etc/midships/desired.json{{ if $.Values.accessControl.secretName }}, --credentials, /etc/midships-credentials{{ end }}{{ if $.Values.tls.secretName }}, --tls, /etc/midships-tls{{ end }}]
          env:
            - name: MIDSHIPS_IDENTITY
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: MIDSHIPS_JOB
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['job-name']
            - name: MIDSHIPS_LOG
              value: {{ eq ($.Values.hook.outputLogs | default "Auto") "Always" | ternary "full" "brief" }}
            {{- if not $.midships.isLive }}
            - name: MIDSHIPS_RENDERED_OFFLINE
              value: "true"
            {{- end }}
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            {{- include "rocketmq-topic-transfer.resources" $.Values.hook.resources | nindent 12 }}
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
          volumeMounts:
            - name: desired
              mountPath: /etc/midships
              readOnly: true
            {{- if $.Values.accessControl.secretName }}
            - name: credentials
              mountPath: /etc/midships-credentials
              readOnly: true
            {{- end }}
            {{- if $.Values.tls.secretName }}
            - name: certificates
              mountPath: /etc/midships-tls
              readOnly: true
            {{- end }}
      volumes:
        - name: desired
          configMap:
            name: {{ include "rocketmq-topic-transfer.fullName" $ }}-transfer
      {{- with $.Values.accessControl.secretName }}
        # Optional, so that the hook starts and reports a missing Secret.
        - name: credentials
          secret:
            secretName: {{ . | quote }}
            {{- if not $.awaitsPassword }}
            optional: true
            items:
              - key: accessKey
                path: accessKey
              - key: secretKey
                path: secretKey
            {{- end }}
      {{- end }}
      {{- with $.Values.tls.secretName }}
        - name: certificates
          secret:
            secretName: {{ . | quote }}
            optional: true
            items:
              - key: ca.crt
                path: ca.crt
              - key: tls.crt
                path: tls.crt

      {{- end }}
